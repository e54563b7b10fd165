/**
 * The guarantees that remain after a rewind: the table is restored to an earlier state, with or without its fence, or
 * the record is deleted.
 *
 * Nothing can stop a leader from before the rewind until its lease ends, because the record that would reject its
 * heartbeat is gone. So for one lease, a term from before the rewind may overlap a term from after it. The checker
 * still requires:
 *
 * - One leader, on record: immediately among terms acquired since the rewind, and among all terms one lease later.
 * - Increasing terms and a linearizable record, from the restored state on.
 * - No late write by `check()`, if the fence survived: it is never raised to the same term twice.
 * - No late write by `stamp()`, because users' items were not restored.
 * - A save continues the checkpoint that the raise of its term found. If a rewind has undone that raise, a duplicate of
 *   it can put the same nonce on an older checkpoint, and the save then replaces that one.
 * - An observer goes back only after reporting `TermFell` or `RecordVanished`, and never reports those without a
 *   rewind.
 * - Without other faults, a rewind that removes a term older than one lease is reported within two leases.
 */

import type { FenceRecord } from '../../lease/record.js';
import type { Scheduler } from '../kernel/scheduler.js';
import { raisedTo } from './table.js';

const REPORTED_WITHIN_LEASES = 2;

interface Rewind {
  readonly at: number;
  /** It removed a term older than one lease, which every standby had seen. */
  readonly fell: boolean;
  readonly withFence: boolean;
}

export class Rewinds {
  readonly #all: Rewind[] = [];
  readonly #reports: number[] = [];
  /** The epoch of each term: the number of rewinds before it was acquired. */
  readonly #epochs = new Map<string, number>();
  /** The fence after each raise, and the number of rewinds before it. */
  readonly #raises: { readonly fence: FenceRecord; readonly epoch: number }[] = [];
  #acquiredAt = 0;

  /** @param longestLeaseMs the longest lease of any candidate */
  constructor(
    private readonly world: Scheduler,
    private readonly longestLeaseMs: number,
  ) {}

  /** The number of rewinds. */
  get count(): number {
    return this.#all.length;
  }

  happened(fell: boolean, withFence: boolean): void {
    const wasSeenByAll = this.world.now - this.#acquiredAt > this.longestLeaseMs;
    this.#all.push({ at: this.world.now, fell: fell && wasSeenByAll, withFence });
  }

  /** A duplicated acquisition that is applied again after a rewind keeps its first epoch. */
  acquired(term: number, attempt: string): void {
    const key = raisedTo({ term, attempt });
    this.#epochs.set(key, this.#epochs.get(key) ?? this.count);
    this.#acquiredAt = this.world.now;
  }

  raised(fence: FenceRecord): void {
    this.#raises.push({ fence, epoch: this.count });
  }

  /** The fences that the raise with this nonce produced before the last rewind. */
  earlierRaises(mark: string | undefined): FenceRecord[] {
    return this.#raises
      .filter(({ fence, epoch }) => fence.mark === mark && epoch < this.count)
      .map(({ fence }) => fence);
  }

  reported(): void {
    this.#reports.push(this.world.now);
  }

  epochOf(term: number, attempt: string): number {
    return this.#epochs.get(raisedTo({ term, attempt })) ?? 0;
  }

  /** Whether a lease from before the last rewind can still be running. */
  get isRecent(): boolean {
    const last = this.#all.at(-1);
    return last !== undefined && this.world.now - last.at <= this.longestLeaseMs;
  }

  /** Whether the fence was rewound so recently that an applied raise may have been undone. */
  get tookFence(): boolean {
    return this.isRecent && this.#all.at(-1)!.withFence;
  }

  /** Whether a term of this epoch may still disagree with the record. */
  excuses(epoch: number): boolean {
    return epoch < this.count && this.isRecent;
  }

  /** The times of rewinds that no candidate reported in time. */
  unreported(): readonly number[] {
    const withinMs = REPORTED_WITHIN_LEASES * this.longestLeaseMs;
    const due = this.#all.filter(({ at, fell }) => fell && at + withinMs < this.world.now);
    return due.map(({ at }) => at).filter((at) => !this.#reports.some((when) => when >= at && when <= at + withinMs));
  }
}
