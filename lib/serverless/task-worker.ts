/** A worker of a pool that is a Lambda function: it does tasks for as long as some are due, within its invocation. */

import { realClock, sleep } from '../base/clock.js';
import type { TenureError } from '../base/errors.js';
import { bad, checkKeys } from '../base/option-checks.js';
import { variablesOf } from '../election/environment.js';
import type { Handler } from '../workforce/tasks/claim.js';
import type { Workforce } from '../workforce/workforce.js';
import type { LambdaContext } from './lambda.js';

/** How often it looks whether anything is due still, in ms. */
const LOOK_MS = 5_000;
/** Of the time of an invocation, in this part nothing new is begun: what is running can end. */
const REST = 1 / 3;
/** What is still running so long before the end is aborted, in ms; at most an eighth of the time. */
const END_MS = 15_000;

/** How a {@link taskWorker} is made. All of it is optional. */
export interface TaskWorkerOptions {
  /** How many tasks it does at a time: 1 to 1 000. Default: `TENURE_CONCURRENCY`, or 10. */
  readonly concurrency?: number | undefined;
  /** Called with what went wrong while it goes on. Default: its message is logged. */
  readonly onError?: ((error: TenureError) => void) | undefined;
}

/**
 * Makes a Lambda handler that works in a pool. If no task is due, it ends at once. Else it joins the cluster and works until none is due any
 * more, or its time is up. In the last third of its time it begins nothing new. What is still running shortly before the end (15 s, or an
 * eighth of the time) is aborted by its `signal` and handed back. It reads its settings from the environment, which
 * `WorkPool.addLambdaWorker()` sets.
 *
 * @param work does one task, as in `Workforce.work`. It must throw when its `signal` aborts: a task whose handler returns is done
 * @param options see {@link TaskWorkerOptions}
 * @returns a handler whose result says how many tasks it has begun
 * @throws TenureError `BadOption`, at once; in an invocation, `BadOption` for its environment, or what keeps it from working
 * @example
 * export const handler = taskWorker(async ({ payload, signal }) => print(payload, { signal }));
 */
export function taskWorker(
  work: Handler,
  options: TaskWorkerOptions = {},
): (event: unknown, context: LambdaContext) => Promise<{ begun: number }> {
  if (typeof work !== 'function') throw bad('The work of taskWorker()', 'a function that is given a task', work);
  checkKeys('taskWorker()', options, ['concurrency', 'onError']);
  const { onError = ({ message }) => console.error(message) } = options;
  if (typeof onError !== 'function') throw bad('`onError`', 'a function', onError);
  return async (_event, context) => {
    const { number, required } = variablesOf(process.env);
    const { concurrency = number('concurrency') } = options;
    const place = { name: required('pool'), tableName: required('workTable') };
    const leftMs = context.getRemainingTimeInMillis();
    // Loaded here: the other functions of this entry have no use for them.
    const [{ Cluster }, { Workforce }] = await Promise.all([
      import('../cluster/cluster.js'),
      import('../workforce/workforce.js'),
    ]);
    const enough = new AbortController();
    const cancel = realClock.after(leftMs * (1 - REST), () => enough.abort());
    const cluster = Cluster.fromEnvironment();
    cluster.on('error', onError);
    const pool = new Workforce({ cluster, ...place });
    let begun = 0;
    const counted: Handler = (task) => {
      begun += 1;
      return work(task);
    };
    try {
      if (!(await isDue(pool))) return { begun };
      const worker = pool.work(await cluster.join({ signal: enough.signal }), counted, { concurrency });
      do await sleep(realClock, LOOK_MS, enough.signal);
      while (!enough.signal.aborted && (await isDue(pool).catch(() => true)));
      const graceMs = context.getRemainingTimeInMillis() - Math.min(END_MS, leftMs / 8);
      await worker.close({ graceMs: Math.max(0, Math.floor(graceMs)) });
      return { begun };
    } finally {
      cancel();
      await pool.close(); // a function that has returned is frozen
      await cluster.close();
    }
  };
}

async function isDue(pool: Workforce): Promise<boolean> {
  return (await pool.lanes({ max: 1 })).some(({ oldestMs }) => oldestMs > 0);
}
