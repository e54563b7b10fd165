/** One wait for a batch of tasks: which workers it asks to report their ends, and when it reads before its next poll. */
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';
import type { PoolContext } from '../pool/context.js';
import { idOf } from '../pool/end-datagrams.js';
import type { LanePlan } from '../store/plan.js';
import { laneOf, type TaskRecord } from '../store/task-record.js';

/** In a larger pool, a waiter asks only the workers that are likely to run its tasks. */
const MAX_WORKERS_TO_ASK_ALL = 8;
/** A request can be lost or forgotten, and a firewall lets its reply in for only about 30 s. So it is repeated. */
const REPEAT_MS = 10_000;

/**
 * The names and addresses of the workers to ask. In a large pool, those are the owners of the tasks' lanes, to which a
 * submitter sends its hints, and the workers that are known to be running them.
 */
export function workersToAsk(
  plan: LanePlan | undefined,
  keys: readonly string[],
  running: ReadonlySet<string>,
): [name: string, address: string][] {
  const { lanes = [], claimants } = plan ?? {};
  const listening = [...(claimants?.workers ?? [])].flatMap(([name, { wakeAt }]): [string, string][] =>
    wakeAt === undefined ? [] : [[name, wakeAt]],
  );
  if (listening.length <= MAX_WORKERS_TO_ASK_ALL) return listening;
  const owners = new Set(keys.map((key) => lanes[laneOf(key, lanes.length)]?.owner));
  return listening.filter(([name]) => owners.has(name) || running.has(name));
}

export class EndWatch {
  /** The ids of the tasks that no read has found ended, by key. */
  readonly #open: Map<string, string>;
  /** The keys whose end has been announced, and whether a read has checked that. Only the first announcement counts. */
  readonly #announced = new Map<string, 'new' | 'checked'>();
  readonly #asked = new Set<string>();
  /** The workers that a read has found running one of the tasks. */
  readonly #running = new Set<string>();
  /** When all workers were last asked, in monotonic ms. */
  #askedAt: number;
  #hasPolled = false;
  readonly #news = new WakeUp();
  readonly #closed = new Latch();

  /**
   * Asks the workers of the plan that this process has last read. Call it before the first read of the tasks, so that each
   * end is either read or announced.
   * @param stop closes it, because the consumer of `gather()` may never ask for the next result
   */
  constructor(
    private readonly context: Pick<PoolContext, 'cluster' | 'ends' | 'plans' | 'waker'>,
    keys: readonly string[],
    stop: ReadonlyLatch,
  ) {
    this.#open = new Map(keys.map((key) => [key, idOf(key)]));
    for (const [key, id] of this.#open) this.#closed.onceSet(context.ends.subscribe(id, () => this.#onAnnounced(key)));
    this.#closed.onceSet(stop.onceSet(() => this.close()));
    this.#askedAt = context.cluster.clock.now().mono;
    this.#ask();
  }

  /**
   * Set when the open tasks should be read at once. Announcements count only when every open task has one, because
   * waking for each would cost a request for each.
   */
  get news(): ReadonlyLatch {
    return this.#news;
  }

  /** Call it before each read. @returns whether there was {@link news}, so that all open tasks need a consistent read */
  takeNews(): boolean {
    if (!this.#news.clear()) return false;
    for (const key of this.#announced.keys()) this.#announced.set(key, 'checked');
    return true;
  }

  /** Notes that a read has found these tasks ended, or missing. */
  foundEnded(keys: readonly string[]): void {
    for (const key of keys) this.#open.delete(key);
    this.#checkNews();
  }

  /** Notes that a poll has found a task open, and asks the workers that the first requests may have missed. */
  foundOpen({ worker }: TaskRecord): void {
    if (this.#closed.isSet) return;
    const { cluster, waker } = this.context;
    if (worker !== undefined) this.#running.add(worker);
    const now = cluster.clock.now().mono;
    const isRepeatDue = now - this.#askedAt >= REPEAT_MS;
    if (isRepeatDue) this.#askedAt = now;
    this.#askLate({ again: isRepeatDue });
    // A process that only waits has no plan or an old one, whereas a worker reads it at each poll.
    const mayBeOutdated = !this.#hasPolled || this.#isUnlisted(worker) || (isRepeatDue && this.#asked.size > 0);
    if (waker.local.size === 0 && mayBeOutdated) void waker.recentPlan().then(() => this.#askLate());
    this.#hasPolled = true;
  }

  /** Notes a task that a poll has found. If workers listen, and its worker is new, later waits and hints need its address. */
  foundByPoll({ worker }: TaskRecord): void {
    const { waker } = this.context;
    if (waker.local.size === 0 && this.#asked.size > 0 && this.#isUnlisted(worker))
      void waker.recentPlan(1).then(() => this.#askLate());
  }

  /** Idempotent. */
  close(): void {
    this.#closed.set();
  }

  #isUnlisted(worker: string | undefined): boolean {
    return worker !== undefined && !this.context.plans.lastSeen?.claimants?.workers.has(worker);
  }

  #onAnnounced(key: string): void {
    if (this.#announced.has(key)) return;
    this.#announced.set(key, 'new');
    this.#checkNews();
  }

  #checkNews(): void {
    if (this.#open.size > 0 && this.#open.keys().every((key) => this.#announced.get(key) === 'new')) this.#news.set();
  }

  #askLate(options?: { again: boolean }): void {
    const before = this.#asked.size;
    this.#ask(options);
    if (this.#asked.size > before) this.#news.set(); // that worker may have ended a task since the last read
  }

  /** @param options.again whether to include the workers that have been asked before */
  #ask({ again } = { again: false }): void {
    if (this.#closed.isSet) return;
    const { ends, plans } = this.context;
    for (const [worker, address] of workersToAsk(plans.lastSeen, [...this.#open.keys()], this.#running)) {
      if (again || !this.#asked.has(worker)) void ends.request(worker, address, [...this.#open.values()]);
      this.#asked.add(worker);
    }
  }
}
