/**
 * Cancels the waiting tasks of a pool or a group. It finds them all first and then cancels only those, so it ends even if
 * tasks keep arriving, and an operator can confirm their number in between. A task whose worker is dead counts as waiting.
 */
import { TenureError } from '../../../base/errors.js';
import { MAX_LEASE_MS } from '../../../lease/timing.js';
import type { PoolContext } from '../pool/context.js';
import { forBulkCall, readEach, tryTogether, updateGroupOf, withRetries } from '../pool/requests.js';
import { batchesOf, settleAll } from '../store/batches.js';
import { expiresAt } from '../store/policy.js';
import { type IndexEntry, MAX_READ_BATCH, type TaskRecord } from '../store/task-record.js';
import type { Cancellation } from '../store/task-store.js';
import { checkTaskKey } from '../submit/submission.js';
import { laneNumbers, mapInBatches, unlessDenied } from './overview.js';
import { type PoolWorkers, watchWorkers } from './worker-liveness.js';

const INDEX_PAGE = 1_000;
const CONCURRENT_REQUESTS = 32;
/**
 * A transaction takes twice the write units of single writes. DynamoDB bills a cancelled one in full, so they are smaller
 * than it allows.
 */
const TRANSACTION_SIZE = 25;

/** The result of `Workforce.cancelAll`. */
export interface Cancelled {
  /** The number of tasks that were cancelled. */
  readonly cancelled: number;
  /** The number of tasks that were left alone, because a worker that may be alive had started them. */
  readonly running: number;
  /** One error per malformed task, which was left as it is. */
  readonly malformed: readonly TenureError[];
}

type Target = Pick<TaskRecord, 'key' | 'by' | 'retentionMs' | 'attempt' | 'worker'>;

/** One bulk cancellation. Its counts show the progress. */
export class BulkCancellation implements Cancelled {
  /** The number of waiting tasks found. */
  waiting = 0;
  cancelled = 0;
  running = 0;
  readonly malformed: TenureError[] = [];
  readonly #unordered: Target[] = [];
  /** The open tasks of each ordered group, from its last to its first. */
  readonly #groups = new Map<string, Target[]>();
  /** The claimed tasks, which are left alone. Those of dead workers are taken out. */
  readonly #claimed = new Set<Target>();

  /** @throws TenureError `BadOption` */
  constructor(
    private readonly context: PoolContext,
    private readonly group: string | undefined,
  ) {
    if (group !== undefined) checkTaskKey('group', group);
  }

  /** Finds the waiting tasks, and changes nothing. */
  async find(signal?: AbortSignal): Promise<void> {
    const { context, group } = this;
    const groups = new Set(group === undefined ? [] : [group]);
    const keys = new Set<string>();
    const list = async (lane: number) => {
      for (const entry of await this.#entriesOf(lane, signal)) {
        if (entry.group === undefined) keys.add(entry.due.key);
        else if (group === undefined) groups.add(entry.group);
      }
    };
    await mapInBatches(await laneNumbers(context), list, CONCURRENT_REQUESTS);
    await mapInBatches([...batchesOf(keys, MAX_READ_BATCH)], async (batch) => {
      const tasks = await this.#read(batch, signal);
      const wanted = tasks.filter((task) => !task.ordered && (group === undefined || task.group === group));
      this.#unordered.push(...this.#targetsOf(wanted));
    });
    await mapInBatches([...groups], (name) => this.#findInGroup(name, signal));
    if (this.#claimed.size > 0) await this.#findOrphans(signal);
  }

  /** Cancels the tasks that were found, unless they have started since. */
  async cancel(signal?: AbortSignal): Promise<void> {
    const steps = this.#steps(signal);
    // A failure closes the shared generator, which stops the other loops too.
    const run = async () => {
      for (const step of steps) await step();
    };
    await settleAll(Array.from({ length: CONCURRENT_REQUESTS }, run));
  }

  *#steps(signal: AbortSignal | undefined): Generator<() => Promise<void>> {
    for (const [group, targets] of this.#groups) yield () => this.#cancelGroup(group, targets, signal);
    for (const target of this.#unordered) yield () => this.#cancelOne(target, signal);
  }

  /** Reads only keys, which is faster than tasks can arrive in a lane. */
  async #entriesOf(lane: number, signal: AbortSignal | undefined): Promise<IndexEntry[]> {
    const { context } = this;
    const entries: IndexEntry[] = [];
    for (;;) {
      signal?.throwIfAborted();
      const from = `${entries.at(-1)?.due.sortKey ?? ''} `; // no character of a key sorts before the space
      const { page, isCut } = await withRetries(context, () => context.tasks.entries(lane, from, INDEX_PAGE));
      entries.push(...page);
      if (!isCut) return entries;
    }
  }

  async #findInGroup(name: string, signal: AbortSignal | undefined): Promise<void> {
    const { context } = this;
    const targets: Target[] = [];
    for await (const entries of context.groups.entriesFromLast(name, (send) => withRetries(context, send))) {
      const tasks = await this.#read([...new Set(entries.map(({ key }) => key))], signal);
      // A retried or replaced task has left its earlier entry.
      const own = entries.flatMap(({ key, by }) => tasks.find((task) => task.key === key && task.by === by) ?? []);
      targets.push(...this.#targetsOf(own));
    }
    this.#groups.set(name, targets);
  }

  /** Finds the claimed tasks whose worker is known to be dead. If in doubt, a task is left alone. */
  async #findOrphans(signal: AbortSignal | undefined): Promise<void> {
    const claimed = [...this.#claimed].filter(({ worker }) => worker !== undefined);
    const isInDoubt = ({ of }: PoolWorkers) => {
      signal?.throwIfAborted();
      return claimed.some(({ worker }) => of(worker!).is === 'unconfirmed');
    };
    // Half of a worker's lease ends the doubt.
    const workers = await watchWorkers(this.context, isInDoubt, MAX_LEASE_MS).catch(unlessDenied);
    for (const target of claimed) {
      const liveness = workers?.of(target.worker!).is;
      if (liveness !== 'dead' && liveness !== 'gone') continue;
      this.#claimed.delete(target);
      this.running -= 1;
      this.waiting += 1;
    }
  }

  /** The open tasks among these keys. */
  async #read(keys: readonly string[], signal: AbortSignal | undefined): Promise<TaskRecord[]> {
    signal?.throwIfAborted();
    const found = [...(await readEach(this.context, keys)).values()];
    this.malformed.push(...found.filter((task) => task instanceof TenureError));
    return found.filter((task): task is TaskRecord => !(task instanceof TenureError) && task?.state === 'open');
  }

  /** Counts open tasks. It keeps little of each, because there may be millions. */
  #targetsOf(tasks: readonly TaskRecord[]): Target[] {
    const targets = tasks.map(({ key, by, retentionMs, attempt, worker }) => ({
      key,
      by,
      retentionMs,
      attempt,
      worker,
    }));
    const claimed = targets.filter(({ attempt }) => attempt !== undefined);
    for (const target of claimed) this.#claimed.add(target);
    this.waiting += targets.length - claimed.length;
    this.running += claimed.length;
    return targets;
  }

  async #cancelGroup(group: string, targets: readonly Target[], signal: AbortSignal | undefined): Promise<void> {
    const context = forBulkCall(this.context, signal);
    const waiting = targets.filter((target) => !this.#claimed.has(target));
    // In order, so that no task is ever left waiting behind a cancelled one.
    for (const batch of batchesOf(waiting, TRANSACTION_SIZE)) {
      signal?.throwIfAborted();
      if (batch.length > 1 && (await this.#cancelTogether(batch))) continue;
      for (const target of batch) await this.#cancelOne(target, signal);
    }
    // Also without targets, because an earlier run may have been killed at this point.
    if (waiting.length === targets.length) {
      // This only saves time: the update below takes the remaining steps, and reports a failure that lasts.
      await context.groups.skipEnded(group, expiresAt(context.cluster.clock.now().wall)).catch(() => {});
    }
    await updateGroupOf(context, { group, ordered: true });
  }

  /** @returns false if they must be cancelled one by one, which retries, and also counts those that this has cancelled */
  async #cancelTogether(targets: readonly Target[]): Promise<boolean> {
    const send = () => this.context.tasks.cancelTogether(targets.map((target) => this.#cancellationOf(target)));
    if (!(await tryTogether(this.context, targets.length, send))) return false;
    this.cancelled += targets.length;
    return true;
  }

  #cancellationOf(target: Target): Cancellation {
    const { cluster, retentionMs } = this.context;
    return { ...target, expiresAt: expiresAt(cluster.clock.now().wall, target.retentionMs ?? retentionMs) };
  }

  async #cancelOne(target: Target, signal: AbortSignal | undefined): Promise<void> {
    if (this.#claimed.has(target)) return;
    signal?.throwIfAborted();
    const context = forBulkCall(this.context, signal);
    const cancellation = this.#cancellationOf(target);
    const { task } = await withRetries(context, () => context.tasks.cancelWaiting(cancellation));
    if (task?.by !== target.by) return;
    if (task.state === 'cancelled') this.cancelled += 1;
    else this.running += 1;
  }
}

export async function cancelAll(context: PoolContext, group?: string, signal?: AbortSignal): Promise<Cancelled> {
  const bulk = new BulkCancellation(context, group);
  await bulk.find(signal);
  await bulk.cancel(signal);
  const { cancelled, running, malformed } = bulk;
  return { cancelled, running, malformed };
}
