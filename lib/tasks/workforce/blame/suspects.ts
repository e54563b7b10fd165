/**
 * Decides which suspects one process may run side by side: in its last two starts, a suspect runs beside no other. A
 * suspect is a task with two losses or more; see `blame.ts`.
 *
 * The list is kept in memory, for all pools of a `Cluster`. A worker asks for admission before the claim, so a waiting
 * task loses no start, and any other process may take it. Being kept apart must cost no start either. So the last two
 * starts store no `alone` beforehand, and an earlier start withdraws its `alone` when it keeps a suspect waiting.
 *
 * A suspect's isolation ends when its handler awaits a task through the library, because that task may be a suspect
 * too. A wait in another process, such as a command's, is not seen, and only the time limit ends that isolation.
 */
import { Latch, type ReadonlyLatch } from '../../../base/latch.js';
import type { ClusterContext } from '../../cluster/context.js';
import type { TaskRecord } from '../store/task-record.js';
import { isSuspect, runsApart } from './blame.js';

/** For how long one start of a suspect can keep other suspects waiting. */
const MAX_ISOLATION_LEASES = 240;

export class Suspects {
  /** The suspects that are being claimed or run, by the latches that end their isolation. */
  readonly #suspects = new Map<Latch, TaskRecord>();
  #contested = new Latch();

  constructor(private readonly cluster: Pick<ClusterContext, 'clock' | 'timings'>) {}

  /** Set once the current suspects have kept another waiting. */
  get contested(): ReadonlyLatch {
    return this.#contested;
  }

  /** @param next a task's record, as it would be once claimed */
  hasRoomFor(next: TaskRecord): boolean {
    if (!isSuspect(next) || this.#suspects.size === 0) return true;
    return ![next, ...this.#suspects.values()].some(runsApart);
  }

  /** Returns whether a task may be claimed now. A suspect is then isolated until `isolationOver` is set or its time is up. */
  admit(next: TaskRecord, isolationOver: Latch): boolean {
    const { clock, timings } = this.cluster;
    this.#suspects.delete(isolationOver); // a refused claim that is tried again must not wait for itself
    if (!isSuspect(next)) return true;
    if (!this.hasRoomFor(next)) {
      this.#contested.set();
      return false;
    }
    if (this.#suspects.size === 0) this.#contested = new Latch();
    this.#suspects.set(isolationOver, next);
    isolationOver.onceSet(() => this.#suspects.delete(isolationOver));
    isolationOver.onceSet(clock.after(MAX_ISOLATION_LEASES * timings.leaseMs, () => isolationOver.set()));
    return true;
  }
}
