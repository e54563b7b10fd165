/** A Lambda worker of a pool. It runs tasks while any are due, until its invocation ends. */

import { realClock, sleep } from '../base/clock.js';
import type { TenureError } from '../base/errors.js';
import { badOption, checkHandler, checkKeys } from '../base/option-checks.js';
import { variablesOf } from '../election/environment.js';
import type { Cluster } from '../tasks/cluster/cluster.js';
import type { Handler } from '../tasks/workforce/run/handler.js';
import type { Workforce } from '../tasks/workforce/workforce.js';
import { logCrashes } from './crashes.js';
import { createClientsNow, type LambdaContext } from './lambda.js';
import { checkExitOnOverrun, OverrunWatch } from './overrun.js';
import { withRetries } from './retries.js';

/** The interval between checks for due tasks. */
const POLL_MS = 5_000;
/** The final fraction of an invocation, in which no task starts, so that running tasks can finish. */
const DRAIN_FRACTION = 1 / 3;
/** Tasks still running this long before the timeout are aborted. Capped at an eighth of the invocation. */
const END_MS = 15_000;

/** Options of {@link taskWorker}. */
export interface TaskWorkerOptions {
  /** The number of concurrent tasks, from 1 to 1 000. Default: `TENURE_CONCURRENCY`, or 10. */
  readonly concurrency?: number | undefined;
  /** Called for errors that the worker recovers from. Default: the message is logged. */
  readonly onError?: ((error: TenureError) => void) | undefined;
  /**
   * Ends the process, which fails the invocation, if a handler is still running when the invocation is over. With `false`,
   * Lambda freezes that handler and thaws it in a later invocation, beside the task's next try. Default: as for
   * `leaderOnly()`.
   */
  readonly exitOnOverrun?: boolean | undefined;
}

/**
 * Creates a Lambda handler that is a worker of a pool. It returns at once if no task is due or the pool is paused.
 * Otherwise it joins the cluster and runs tasks until none is due, the pool is paused or its time is up. It starts no task in the last third of its time. Tasks
 * still running shortly before the timeout (15 s, or an eighth of the time) are aborted through their `signal` and
 * released. One that has run for over a third of the time is reported as `WorkOverran`, or counts towards `maxDeaths` if
 * it ignores the signal. Its settings come from the environment that `WorkPool.addLambdaWorker()` sets.
 *
 * @param work handles one task, as in `Workforce.work`. It should stop when its `signal` aborts; whether it then returns
 * or throws, the task is handed back. If it is still running a second later, the task is handed back too, and the
 * process ends
 * @param options see {@link TaskWorkerOptions}
 * @returns a handler that resolves to the number of tasks that it started
 * @throws TenureError `BadOption` for invalid arguments. An invocation rejects with `BadOption` for an invalid
 * environment, or with the error that stopped it
 * @example
 * export const handler = taskWorker(async ({ payload, signal }) => print(payload, { signal }));
 */
export function taskWorker(
  work: Handler,
  options: TaskWorkerOptions = {},
): (event: unknown, context: LambdaContext) => Promise<{ begun: number }> {
  checkHandler('The work of taskWorker()', 'a function that receives a task', work);
  checkKeys('taskWorker()', options, ['concurrency', 'onError', 'exitOnOverrun']);
  checkExitOnOverrun(options.exitOnOverrun);
  const { onError = ({ message }) => console.error(message) } = options;
  if (typeof onError !== 'function') throw badOption('`onError`', 'a function', onError);
  logCrashes('worker');
  createClientsNow(openPool);
  return async (_event, context) => {
    const { concurrency = variablesOf(process.env).number('concurrency') } = options;
    const leftMs = context.getRemainingTimeInMillis();
    const { cluster, pool } = await openPool();
    pool.dropIdleConnections(); // they may have died while the function was frozen
    cluster.on('error', onError);
    const draining = new AbortController();
    const cancel = realClock.after(leftMs * (1 - DRAIN_FRACTION), () => draining.abort());
    let begun = 0;
    const overrun = new OverrunWatch('worker', options.exitOnOverrun);
    const counted: Handler = overrun.watch((task) => {
      begun += 1;
      return work(task);
    });
    try {
      if (!(await withRetries(() => hasWork(pool)))) return { begun };
      const worker = pool.work(await cluster.join({ signal: draining.signal }), counted, { concurrency });
      do await sleep(realClock, POLL_MS, draining.signal);
      while (!draining.signal.aborted && (await hasWork(pool).catch(() => true)));
      const graceMs = context.getRemainingTimeInMillis() - Math.min(END_MS, leftMs / 8);
      // A timer instead of `graceMs`, whose maximum a long invocation may exceed.
      const cancelAbort = realClock.after(graceMs, () => worker.expire(leftMs * DRAIN_FRACTION));
      await worker.close().finally(cancelAbort);
      return { begun };
    } finally {
      cancel();
      await pool.close(); // Lambda freezes the process once the handler returns
      await cluster.close();
      await overrun.end({ pool: variablesOf(process.env).required('pool') });
    }
  };
}

async function openPool(): Promise<{ cluster: Cluster; pool: Workforce }> {
  const { required } = variablesOf(process.env);
  const place = { name: required('pool'), tableName: required('workTable') };
  // Loaded lazily, because the other exports of this entry do not need them.
  const [{ Cluster }, { Workforce }] = await Promise.all([
    import('../tasks/cluster/cluster.js'),
    import('../tasks/workforce/workforce.js'),
  ]);
  const cluster = Cluster.fromEnvironment();
  return { cluster, pool: new Workforce({ cluster, ...place }) };
}

async function hasWork(pool: Workforce): Promise<boolean> {
  const isPaused = (await pool.paused()) !== undefined;
  return !isPaused && (await pool.lanes({ max: 1 })).some(({ oldestMs }) => oldestMs > 0);
}
