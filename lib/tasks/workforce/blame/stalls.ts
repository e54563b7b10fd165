/** Measures for how long the event loop was blocked, and by whom. That tells a task's doing from an outage or a neighbour's. */
import { every } from '../../../base/clock.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';

const TICKS_PER_LEASE = 30;

/** A time in which a timer was overdue, in monotonic ms. */
interface Stall {
  readonly from: number;
  readonly to: number;
}

/** One start of a task. All starts of a task have the same `by`. */
interface Owner {
  readonly task: { readonly by: string };
}

interface Stretch extends Stall {
  readonly owner: Owner;
}

export class Stalls {
  #stalls: Stall[] = [];
  /** The long stretches of handlers' synchronous code, and the current one. */
  #stretches: Stretch[] = [];
  #current: Omit<Stretch, 'to'> | undefined;
  readonly #culprits = new WeakSet<object>();
  #tick = { at: 0, idleMs: 0 };
  #watchers = 0;
  #cancel = () => {};

  constructor(private readonly cluster: Pick<ClusterContext, 'clock' | 'timings' | 'idleMs'>) {}

  /** Measures until the latch is set. */
  watch(until: ReadonlyLatch): void {
    if (this.#watchers === 0) {
      this.#tick = this.#now();
      this.#cancel = every(this.cluster.clock, this.#tickMs, () => this.#measure());
    }
    this.#watchers += 1;
    until.onceSet(() => {
      this.#watchers -= 1;
      if (this.#watchers === 0) this.#cancel();
    });
  }

  /** Times synchronous code of this owner, until the returned function is called. */
  startTiming(owner: Owner): () => void {
    const { clock } = this.cluster;
    const from = clock.now().mono;
    this.#current = { owner, from };
    return () => {
      const to = clock.now().mono;
      this.#current = undefined;
      if (to - from >= this.cluster.timings.leaseMs) this.#culprits.add(owner);
      if (to - from > this.#tickMs) this.#stretches = [...this.#recent(this.#stretches, to), { owner, from, to }];
    };
  }

  /** Whether this owner has ever blocked for a whole lease. No neighbour that blocks before or after it excuses that. */
  hasOutlastedLease(owner: object): boolean {
    return this.#culprits.has(owner);
  }

  /**
   * Who has blocked the event loop for long enough to lose a lease that has just ended: this owner, or code that is not
   * known. Undefined if nobody has, or only a neighbour. A lease survives half of its time without renewals.
   * @param since in monotonic ms; earlier stalls are ignored
   */
  fatalBlock(owner: Owner, leaseMs: number, since: number): 'own block' | 'unknown block' | undefined {
    this.#measure();
    const { timings } = this.cluster;
    const now = this.#tick.at;
    const start = Math.max(since, now - leaseMs);
    const msOf = (all: readonly Stall[]) =>
      all.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, start)), 0);
    const fatalMs = Math.min(leaseMs, timings.leaseMs) * (0.5 - timings.drift);
    const stretches = [...this.#stretches, ...(this.#current ? [{ ...this.#current, to: now }] : [])];
    // A handler that an earlier start has left behind is no neighbour, or a task could excuse itself for ever.
    const msOfOwner = ({ task }: Owner) => msOf(stretches.filter((stretch) => stretch.owner.task.by === task.by));
    if (msOfOwner(owner) >= fatalMs) return 'own block';
    const worstMs = Math.max(0, ...stretches.map((stretch) => msOfOwner(stretch.owner)));
    // Only a neighbour that is to blame by itself counts, or two tasks could excuse each other for ever.
    const neighbourMs = worstMs >= fatalMs ? worstMs : 0;
    return msOf(this.#stalls) - neighbourMs >= fatalMs ? 'unknown block' : undefined;
  }

  #recent<T extends Stall>(all: readonly T[], now: number): T[] {
    return all.filter(({ to }) => to > now - this.cluster.timings.leaseMs);
  }

  get #tickMs(): number {
    return this.cluster.timings.leaseMs / TICKS_PER_LEASE;
  }

  #now() {
    return { at: this.cluster.clock.now().mono, idleMs: this.cluster.idleMs?.() ?? 0 };
  }

  /** A process that is paused while it waits for events is late too, but its event loop counts that time as idle. */
  #measure(): void {
    const before = this.#tick;
    this.#tick = this.#now();
    const { at, idleMs } = this.#tick;
    const from = before.at + Math.max(this.#tickMs, idleMs - before.idleMs);
    if (at - from < 1) return;
    this.#stalls = [...this.#recent(this.#stalls, at), { from, to: at }];
  }
}
