/** The face of a pool, as users call it. It checks what comes in and wires the parts; they do the work. */

import { show, TenureError } from '../base/errors.js';
import { firstOf, Latch, type Once } from '../base/latch.js';
import { Limiter } from '../base/limiter.js';
import { bad, checkKeys, wholeMs, wholeNumber } from '../base/option-checks.js';
import type { Cluster } from '../cluster/cluster.js';
import type { Membership } from '../cluster/membership.js';
import { type Lent, lendClient, type Sender } from '../dynamo/client.js';
import { isTableName } from '../dynamo/table-name.js';
import { checkSignal } from '../election/election-calls.js';
import { MAX_LEASE_MS } from '../lease/timing.js';
import type { PoolContext } from './context.js';
import { DynamoPlanStore, poolsOf } from './lanes/dynamodb.js';
import { LaneHolder } from './lanes/holder.js';
import { lanesOf } from './lanes/lane-count.js';
import { type LaneWork, workOn } from './lanes/owned-lane.js';
import { type LaneView, lanesNow } from './overview.js';
import { expiresAt, type Handler } from './tasks/claim.js';
import { DynamoTaskStore } from './tasks/dynamodb.js';
import { Groups } from './tasks/groups.js';
import { resultsOf, type TaskResult } from './tasks/results.js';
import { TaskRunner } from './tasks/runner.js';
import { checkTaskKey, type SubmitOptions, type Submitted, submit, submitAll } from './tasks/submission.js';
import { withTimeLimit } from './tasks/time-limit.js';
import { Worker } from './worker.js';

/** The options of a {@link Workforce}. Only `cluster`, `name` and `tableName` are needed. */
export interface WorkforceOptions {
  /** The cluster whose members do the work. It stays open when the workforce is closed. */
  readonly cluster: Cluster;
  /** The name of the pool: letters, digits, `_`, `-`. With the name of the cluster it has 58 of them at most. */
  readonly name: string;
  /** The DynamoDB table of the tasks, or its ARN: another than that of the leases. {@link createWorkTable} makes one. */
  readonly tableName: string;
  /**
   * Into how many parts the work is divided: 1 to 1 024. No more members than that have work. It is fixed when the pool is first used;
   * later another number is refused. Default 64, or what the pool has.
   */
  readonly lanes?: number | undefined;
  /**
   * Lanes move when workers come. A task that is running then may go on for so long, in ms: from half the cluster's `leaseMs` to
   * 900 000. After that it is begun anew by another worker. Meanwhile nothing new is begun on its lane. It is fixed like `lanes`.
   * Default: the cluster's `leaseMs` (30 000).
   */
  readonly drainMs?: number | undefined;
}

/** How `Workforce.work` works. */
export interface WorkOptions {
  /** How many tasks this process runs at a time: 1 to 1 000. Default 10. */
  readonly concurrency?: number | undefined;
  /** After so many ms a try counts as failed: its `signal` aborts, and its handler is not waited for. Up to a day. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** Where waiting for results ends. */
export interface WaitOptions {
  /** Ends the waiting, not the tasks. Default: only {@link Workforce.close} does. */
  readonly signal?: AbortSignal | undefined;
}

/** The limit of a request with its second try, in ms. */
const REQUEST_TIMEOUT_MS = 3_000;
/** Requests at a time. A thousand would time each other out, and the heartbeats too. Lanes leave room for what is running. */
const AT_A_TIME = { tasks: 64, lanes: 32 };

/**
 * A pool of work that the members of a cluster share. A leader that they elect deals its lanes to them; each lane has one member at a
 * time. Each task has one result, whichever process dies. Making it sends nothing.
 *
 * @example
 * await using pool = new Workforce({ cluster, name: 'invoices', tableName: 'tenure-work' });
 * await using worker = pool.work(me, async ({ payload, signal }) => print(payload, { signal }));
 * const { key } = await pool.submit({ invoice: 17 }, { key: 'invoice-17' });
 * const { state, value } = await pool.result(key);
 */
export class Workforce implements AsyncDisposable {
  readonly #context: PoolContext;
  readonly #lent: Lent | undefined;
  readonly #closed = new Latch();
  readonly #workers = new Set<Worker>();
  #closing: Promise<void> | undefined;
  #hasEnded = false;

  /**
   * @param options see {@link WorkforceOptions}
   * @param client reaches both tables; for simulations and tests
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: WorkforceOptions, client?: Sender) {
    checkKeys('A Workforce', options, ['cluster', 'name', 'tableName', 'lanes', 'drainMs']);
    const { name, tableName, lanes, drainMs } = options;
    const cluster = options.cluster?.context;
    if (cluster === undefined) throw bad('`cluster`', 'a Cluster', options.cluster);
    if (typeof name !== 'string' || !/^[A-Za-z0-9_-]+$/.test(name) || cluster.name.length + name.length > 58) {
      throw bad('`name`', 'letters, digits, `_` or `-`: with the name of the cluster 58 at most', name);
    }
    if (typeof tableName !== 'string' || !isTableName(tableName) || tableName === cluster.tableName) {
      throw bad('`tableName`', 'the name or ARN of a DynamoDB table, and not that of the cluster', tableName);
    }
    if (lanes !== undefined) wholeNumber('lanes', lanes, 1, 1024);
    if (drainMs !== undefined) wholeMs('drainMs', drainMs, Math.ceil(cluster.timings.leaseMs / 2), MAX_LEASE_MS);
    const requestTimeoutMs = REQUEST_TIMEOUT_MS;
    this.#lent = client ? undefined : lendClient({ tableName, requestTimeoutMs, client: cluster.client });
    const place = { cluster: cluster.name, pool: name };
    const plans = new DynamoPlanStore(client ?? cluster.lent!.client, { tableName: cluster.tableName, ...place });
    const [sender, turns] = [client ?? this.#lent!.client, new Limiter(AT_A_TIME.tasks)];
    const send = (command: never, how: never) => turns.run(async () => sender.send(command, how));
    const tasks = new DynamoTaskStore({ send } as Sender, { tableName, ...place });
    this.#context = {
      cluster,
      pool: name,
      tableName,
      plans,
      laneTurns: new Limiter(AT_A_TIME.lanes),
      lanes: lanesOf(plans, { tableName, lanes, drainMs }, cluster.timings.leaseMs),
      tasks,
      groups: new Groups({ send } as Sender, { tableName, ...place }, tasks),
      appending: new Map(),
    };
  }

  /** @internal For operators' tools. */
  get context(): PoolContext {
    return this.#context;
  }

  /**
   * Submits a task. What fails is tried again, so that there is one task however often the answer is lost. With a `key` of your own
   * you may do so too.
   *
   * @param payload what the handler is given: 8 KB of JSON at most
   * @param options see {@link SubmitOptions}
   * @throws TenureError `BadOption`, `RecordTooLarge`, `RequestFailed` if its outcome is unknown, or a permanent failure
   * @example const { key, created } = await pool.submit({ invoice: 17 }, { key: 'invoice-17', priority: 1 });
   */
  async submit(payload: unknown, options: SubmitOptions = {}): Promise<Submitted> {
    return submit(this.#open(), payload, options);
  }

  /**
   * Submits many tasks, and returns their keys: for {@link gather}, here or in another process.
   *
   * @param tasks an array is checked before the first task is sent; any other iterable as it is read
   * @throws TenureError as {@link submit}. After `RequestFailed` some may have been submitted
   * @example const keys = await pool.scatter(pages.map((page) => ({ payload: page })));
   */
  async scatter(tasks: Iterable<{ payload: unknown } & SubmitOptions>): Promise<string[]> {
    return submitAll(this.#open(), tasks);
  }

  /**
   * Waits until a task has ended. Each poll costs half a read unit.
   *
   * @throws TenureError `BadOption` if there is no such task, or a permanent failure; `Closed`; or the reason of `signal`
   * @example const { state, value, error } = await pool.result('invoice-17', { signal: AbortSignal.timeout(60_000) });
   */
  async result(key: string, options: WaitOptions = {}): Promise<TaskResult> {
    for await (const result of this.gather([key], options)) return result;
    throw this.#closedError();
  }

  /**
   * The results of many tasks, in the order of their keys.
   *
   * @throws TenureError as {@link result}
   * @example for await (const { key, state, value } of pool.gather(keys)) console.log(key, state, value);
   */
  async *gather(keys: Iterable<string>, options: WaitOptions = {}): AsyncGenerator<TaskResult, void, undefined> {
    const signal = checkSignal('gather()', options, ['signal']);
    const left = new Latch();
    const stop = firstOf(signal, this.#closed, left);
    try {
      yield* resultsOf(this.#context, keys, stop);
    } finally {
      left.set(); // the consumer may have gone
      stop.release();
    }
    if (signal?.aborted) throw signal.reason;
    if (this.#closed.isSet) throw this.#closedError();
  }

  /**
   * Cancels a task. A worker that runs it is not interrupted, but its result is refused.
   * @returns false if it has ended in another way, or does not exist
   * @throws TenureError `RequestFailed` if its outcome is unknown: cancel it again
   */
  async cancel(key: string): Promise<boolean> {
    const now = this.#context.cluster.clock.now().wall;
    const { task } = await this.#open().tasks.cancel(checkTaskKey('key', key), { expiresAt: expiresAt(now) });
    return task?.state === 'cancelled';
  }

  /**
   * Runs tasks in this process until it is closed, or no member any more. A task may be begun more than once, when a worker dies or
   * loses its lane; it has one result all the same. `task.fence` makes your own writes as safe.
   *
   * @param member this process as a member of the cluster: what `cluster.join()` gave
   * @param handler does one task; see {@link Handler}
   * @throws TenureError `BadOption` or `Closed`
   * @example
   * await using worker = pool.work(me, async ({ payload, signal }) => print(payload, { signal }), { concurrency: 4 });
   */
  work(member: Membership, handler: Handler, options: WorkOptions = {}): Worker {
    checkKeys('work()', options, ['concurrency', 'timeoutMs']);
    const concurrency = wholeNumber('concurrency', options.concurrency ?? 10, 1, 1000);
    this.#checkWork(member, handler);
    const limited = withTimeLimit(handler, this.#context.cluster.clock, options.timeoutMs);
    const runner = new TaskRunner(this.#context, member, limited, concurrency);
    return this.#employ(member, runner.holder, (stop) => runner.run(stop));
  }

  /**
   * Owns lanes themselves, without tasks: the parts of anything else of which each must have one owner. It costs no heartbeats but
   * the member's. A pool has either this or tasks.
   *
   * @param member as for {@link work}
   * @param work runs for each lane that this process has; see {@link LaneWork}
   * @throws TenureError `BadOption` or `Closed`
   * @example
   * await using shards = pool.own(me, async ({ number, signal, fence }) => {
   *   while (!signal.aborted) await pollPartition(number, fence);
   * });
   */
  own(member: Membership, work: LaneWork): Worker {
    this.#checkWork(member, work);
    const context = this.#context;
    const holder: LaneHolder = new LaneHolder(context, member, (lane) => {
      void lane.work(() => workOn(context, lane, holder.name, work));
    });
    return this.#employ(member, holder, async () => {});
  }

  /**
   * The lanes as they are now, for people and metrics: which member has each, and what is open there. It reads the plan, the members
   * and the index of each lane.
   *
   * @param options.most of each lane it counts about so many tasks, and no further: 1 to 1 000. Default 100
   * @returns none if the pool was never used
   * @throws TenureError `BadOption`, `RequestFailed`, or a permanent failure
   * @example const idle = (await pool.lanes()).filter(({ owner }) => owner === undefined).length;
   */
  async lanes(options: { most?: number | undefined } = {}): Promise<LaneView[]> {
    checkKeys('lanes()', options, ['most']);
    return lanesNow(this.#open(), wholeNumber('most', options.most ?? 100, 1, 1000));
  }

  /** Ends all work and waiting, and closes the connections. Once it has resolved, calls fail with `Closed`. Idempotent; never throws. */
  close(): Promise<void> {
    this.#closed.set();
    this.#closing ??= Promise.all([...this.#workers].map((worker) => worker.close())).then(() => {
      this.#hasEnded = true;
      this.#lent?.release();
    });
    return this.#closing;
  }

  /** The same as {@link close}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Open until the last handler has ended: it may submit what follows from its task. */
  #open(): PoolContext {
    if (this.#hasEnded) throw this.#closedError();
    return this.#context;
  }

  #employ(member: Membership, holder: LaneHolder, run: (stop: Once) => Promise<void>): Worker {
    const worker: Worker = new Worker(this.#context, member, holder, run, () => this.#workers.delete(worker));
    this.#workers.add(worker);
    return worker;
  }

  #checkWork(member: Membership, work: unknown): void {
    if (this.#closed.isSet) throw this.#closedError();
    if (!(member?.signal instanceof AbortSignal)) throw bad('`member`', 'what cluster.join() gave', member);
    const { name } = this.#context.cluster;
    if (member.clusterName !== name) throw bad('The cluster of `member`', show(name), member.clusterName);
    if (typeof work !== 'function') throw bad('The work', 'a function', work);
  }

  #closedError(): TenureError {
    return new TenureError('Closed', `The workforce of pool ${show(this.#context.pool)} is closed: make a new one.`);
  }
}

/**
 * The pools of a cluster: those that were ever used.
 *
 * @param cluster where its members work
 * @returns of each its name, and the table of its tasks
 * @throws TenureError `RequestFailed`, or a permanent failure
 * @example const pools = (await listPools(cluster)).map((pool) => new Workforce({ cluster, ...pool }));
 */
export async function listPools(cluster: Cluster): Promise<{ name: string; tableName: string }[]> {
  const { lent, tableName, name } = cluster.context;
  return poolsOf(lent!.client, { tableName, cluster: name });
}
