/**
 * Keeps the suspects of one process apart in their last two starts; see `blame.ts`.
 *
 * The turns are kept in memory, for all pools of a `Cluster`. A worker asks for one before the claim, so a waiting task
 * loses no start, and any other process may take it. Being kept apart must cost no start, so the last two starts store
 * no `alone` beforehand, and an earlier one withdraws it when it keeps a suspect waiting.
 *
 * A turn ends when its handler awaits a task through the library, because that task may be a suspect too. A wait in
 * another process, such as a command's, is not seen, and only the turn's limit ends it.
 */
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import type { TaskRecord } from '../store/task-record.js';
import { isSuspect, runsApart } from './blame.js';

/** For how long one start of a suspect can keep other suspects waiting. */
const MAX_TURN_LEASES = 240;

export class Turns {
  /** The suspects that are being claimed or run, by the latches that end their turns. */
  readonly #suspects = new Map<Latch, TaskRecord>();
  #contested = new Latch();

  constructor(private readonly cluster: Pick<ClusterContext, 'clock' | 'timings'>) {}

  /** Set once the suspects that have turns now have kept another waiting. */
  get contested(): ReadonlyLatch {
    return this.#contested;
  }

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
    if (!this.hasRoomFor(next)) {
      this.#contested.set();
      return false;
    }
    if (this.#suspects.size === 0) this.#contested = new Latch();
    this.#suspects.set(turnOver, next);
    turnOver.onceSet(() => this.#suspects.delete(turnOver));
    turnOver.onceSet(clock.after(MAX_TURN_LEASES * timings.leaseMs, () => turnOver.set()));
    return true;
  }
}
