/** The read path of a gateway: it keeps the local copy of the replicated state up to date with the log. */
import { sleep } from '../../../base/clock.js';
import { isTenureError, isTransient } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';
import type { Slot } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import { Notifications } from '../peers/notifications.js';
import { repaired } from '../recovery/recovery.js';
import type { SlotBody } from './batch.js';
import type { AppliedEntry, ReplicatedState } from './replicated-state.js';

const MAX_SLOTS_PER_READ = 64;

export class Replica<M extends MachineTypes> {
  /** Takes the notifications from the network, which anyone can send. */
  readonly notifications: Notifications;
  /** The read in flight, and the one that is queued behind it. */
  #reading: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  readonly #notified = new WakeUp();
  /**
   * The size of the first read: one more than the previous read found. Reading ahead is not free, because an unwritten
   * position still holds a slot of the previous lap, which is billed by its size.
   */
  #expected = 1;
  /** Since when every poll has failed. */
  #failingSince: number | undefined;
  /** When a read last reached the end of the log, unless one has failed since. */
  #readAt = Number.NEGATIVE_INFINITY;

  /**
   * @param onApplied called for each entry right after it is applied
   * @param onSlot called after each slot
   * @param hasLease whether the log has accepted a write of this gateway within a lease
   */
  constructor(
    private readonly context: CellContext<M>,
    readonly replicated: ReplicatedState<M>,
    private readonly onApplied: (entry: AppliedEntry<M['command'], M['event']>) => void,
    private readonly onSlot: (slot: Slot, body: SlotBody<M['command']>) => void = () => {},
    readonly hasLease: () => boolean = () => false,
  ) {
    this.notifications = new Notifications(context.clock, replicated, () => this.notify());
  }

  /** Whether reads of the table have been failing for a lease. */
  get isCutOff(): boolean {
    const { clock, timings } = this.context;
    return this.#failingSince !== undefined && clock.now().mono - this.#failingSince > timings.leaseMs;
  }

  /**
   * Applies a slot if it is the next one. Duplicates are normal: slots arrive from reads, rejected writes and the writer.
   */
  applyIfNext(slot: Slot): void {
    if (slot.slot === this.replicated.slot + 1) this.onSlot(slot, this.replicated.apply(slot, this.onApplied));
  }

  /**
   * Applies everything that was written before this call. Concurrent callers share a read, but never one that is
   * already in flight, because its result may predate the call.
   */
  catchUp(): Promise<void> {
    this.#next ??= this.#reading
      .catch(() => {}) // its own callers get the error
      .then(() => {
        this.#reading = this.#next!;
        this.#next = undefined;
        return this.#readOn(false);
      });
    return this.#next;
  }

  /**
   * Like {@link catchUp}, but does not take a slot that was deleted or rolled back for the end of the log. A gateway that has
   * been away would otherwise write into the gap.
   */
  async catchUpToEnd(): Promise<void> {
    await this.catchUp();
    const { slot } = this.replicated;
    if (this.context.log.damage === undefined || (await this.context.log.readOn(slot + 2, 1)).slots.length === 0)
      return;
    await this.catchUp();
    if (this.replicated.slot === slot) throw new OutOfSync();
  }

  /**
   * Repairs the position of the next slot, if the item of the previous lap is missing or damaged. That item could also have
   * been the next slot itself, so only a gateway that is up to date may do it.
   * @returns whether it did
   */
  async unblock(): Promise<boolean> {
    const { log, title, report } = this.context;
    const { slot } = this.replicated;
    if (log.damage === undefined || !this.hasLease() || !(await log.damage.isBlocked(slot + 1))) return false;
    if ((await log.damage.firstAfter(slot)) !== undefined || !(await log.damage.unblock(slot + 1))) return false;
    const message = `The item for slot ${slot + 1} of the log of ${title} was missing or damaged, and has been replaced.`;
    report(repaired(message));
    return true;
  }

  /** Triggers an immediate read. */
  notify(): void {
    this.#notified.set();
  }

  /**
   * Polls the log until `stop` is set.
   * @param pauseMs returns for how long after a read no poll is needed
   * @param onSkipped called for a poll that is left out. It counts as answered, or else a gateway would give up on the table
   * sooner in an outage that follows
   */
  async follow(stop: ReadonlyLatch, pauseMs: () => number, onSkipped: () => void): Promise<void> {
    const { clock, timings } = this.context;
    for (let failures = 0; !stop.isSet;) {
      await sleep(clock, timings.pollMs * 2 ** Math.min(failures, 5), stop, this.#notified);
      const isNotified = this.#notified.clear();
      if (stop.isSet) return;
      const startedAt = clock.now().mono;
      if (!isNotified && startedAt + timings.pollMs < this.#readAt + pauseMs()) {
        onSkipped();
        continue;
      }
      try {
        // After a notification the read is strongly consistent: an eventually consistent one could miss the new slot.
        await this.#readOn(!isNotified);
        this.notifications.onRead();
        failures = 0;
      } catch (error) {
        reportRecoverable(this.context, error);
        failures += 1;
        this.#failingSince ??= startedAt;
      }
    }
  }

  /** Rethrows the error of a read, unless it is about an item that is no longer in the way. */
  async #retryIfRepaired(slot: number, error: unknown): Promise<undefined> {
    this.#readAt = Number.NEGATIVE_INFINITY;
    if (!isTenureError(error, 'MalformedRecord')) throw error;
    if (this.replicated.slot >= slot || (await this.unblock())) return;
    await this.context.log.readOn(slot, 1); // another gateway may have repaired it
  }

  async #readOn(eventual: boolean): Promise<void> {
    let found = 0;
    for (let max = this.#expected; ; max = Math.min(MAX_SLOTS_PER_READ, max * 4)) {
      const next = this.replicated.slot + 1;
      const range = await this.context.log
        .readOn(next, max, { eventual })
        .catch((error) => this.#retryIfRepaired(next, error));
      if (range === undefined) continue;
      const { slots, lapped, isEnd } = range;
      for (const slot of slots) this.applyIfNext(slot);
      found += slots.length;
      if (lapped && this.replicated.slot < next) throw new OutOfSync();
      // If the slot was overwritten but a concurrent read has applied it, keep reading. Stop at the first gap, or a
      // busy log would never end.
      if (isEnd || (slots.length === 0 && !lapped)) break;
    }
    this.#failingSince = undefined;
    this.#readAt = this.context.clock.now().mono;
    this.#expected = Math.min(MAX_SLOTS_PER_READ, found + 1);
  }
}

/**
 * The log no longer continues from this replica's state, usually because the ring has wrapped. The state must be
 * reloaded.
 */
export class OutOfSync extends Error {
  override readonly name = 'OutOfSync';
}

const RECOVERABLE: readonly string[] = ['InternalError', 'SnapshotGone'];

/** Reports an error that is transient, or that an operator can fix while the cell waits. Rethrows any other error. */
export function reportRecoverable({ report }: Pick<CellContext, 'report'>, error: unknown): void {
  if (!isTenureError(error) || !(error.permanent || isTransient(error) || RECOVERABLE.includes(error.code)))
    throw error;
  report(error);
}
