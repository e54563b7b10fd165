/** Keeps the suspects of one process apart in their last two starts; see `blame.ts`. */
import type { Latch } from '../../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import { isSuspect, runsApart } from './blame.js';
import type { TaskRecord } from './store.js';

/** For how long one start of a suspect can keep other suspects waiting. */
const MAX_TURN_LEASES = 240;

export class Turns {
  /** The suspects that are being claimed or run, by the latches that end their turns. */
  readonly #suspects = new Map<Latch, TaskRecord>();

  constructor(private readonly cluster: Pick<ClusterContext, 'clock' | 'timings'>) {}

  /** @param next a task's record, as it would be once claimed */
  hasRoomFor(next: TaskRecord): boolean {
    if (!isSuspect(next) || this.#suspects.size === 0) return true;
    return ![next, ...this.#suspects.values()].some(runsApart);
  }

  /** Returns whether a task may be claimed now. A suspect then has a turn until `turnOver` is set or its time is up. */
  admit(next: TaskRecord, turnOver: Latch): boolean {
    const { clock, timings } = this.cluster;
    this.#suspects.delete(turnOver); // a refused claim that is tried again must not wait for itself
    if (!isSuspect(next)) return true;
    if (!this.hasRoomFor(next)) return false;
    this.#suspects.set(turnOver, next);
    turnOver.onceSet(() => this.#suspects.delete(turnOver));
    turnOver.onceSet(clock.after(MAX_TURN_LEASES * timings.leaseMs, () => turnOver.set()));
    return true;
  }
}
