/** The state of this gateway, and how it learns what others have written. */
import { sleep } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import { Latch, type Once } from '../base/latch.js';
import type { Slot } from '../log/store.js';
import type { CellContext } from './context.js';
import type { Fold, Ran } from './replicated-state.js';

/** How many slots are read at a time, at most. */
const MOST_SLOTS = 64;

export class Replica<State, Command, Result, Event> {
  /** The read that is under way, and the one that begins after it. */
  #reading: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #poked = new Latch();
  /**
   * How many slots are asked for first: one more than there were the last time. A place that is not written yet holds a slot of a lap
   * before, and to ask for it costs as much as that is large.
   */
  #expected = 1;

  /** @param ran called for each entry as soon as it has run */
  constructor(
    private readonly context: CellContext<State, Command, Result, Event>,
    readonly fold: Fold<State, Command, Result, Event>,
    private readonly ran: (ran: Ran<Command, Event>) => void,
  ) {}

  /** Applies a slot if it is the next one. Slots come by reads, and by the refusals of one's own writes: most come more than once. */
  take(slot: Slot): void {
    if (slot.slot === this.fold.slot + 1) this.fold.apply(slot, this.ran);
  }

  /**
   * Applies all that was written before this call. Those who ask at the same time share a read, but never one that is under way: it
   * may have been answered already.
   */
  catchUp(): Promise<void> {
    this.#next ??= this.#reading
      .catch(() => {}) // its own callers hear of it
      .then(() => {
        this.#reading = this.#next!;
        this.#next = undefined;
        return this.#readOn(false);
      });
    return this.#next;
  }

  /** Somebody says that a slot was written. It is never trusted: it only makes this gateway look now. */
  poke(): void {
    this.#poked.set();
  }

  /** Looks for what others have written, again and again. */
  async follow(stop: Once): Promise<void> {
    const { clock, timings } = this.context;
    for (let failures = 0; !stop.isSet; ) {
      await sleep(clock, timings.pollMs * 2 ** Math.min(failures, 5), stop, this.#poked);
      const isPoked = this.#poked.isSet;
      if (isPoked) this.#poked = new Latch();
      if (stop.isSet) return;
      try {
        // What was written a moment ago may be missing in an eventually consistent read.
        await this.#readOn(!isPoked);
        failures = 0;
      } catch (error) {
        reportPassing(this.context, error);
        failures += 1;
      }
    }
  }

  async #readOn(eventual: boolean): Promise<void> {
    let found = 0;
    for (let most = this.#expected; ; most = Math.min(MOST_SLOTS, most * 4)) {
      const next = this.fold.slot + 1;
      const { slots, lapped, isEnd } = await this.context.log.readOn(next, most, { eventual });
      for (const slot of slots) this.take(slot);
      found += slots.length;
      if (lapped && this.fold.slot < next) throw new OutOfStep();
      // Where it was overwritten there is more to read: another read has brought this slot. Of a log that is written to without a pause,
      // no read is the last one.
      if (isEnd || (slots.length === 0 && !lapped)) break;
    }
    this.#expected = Math.min(MOST_SLOTS, found + 1);
  }
}

/**
 * What stands in the log does not follow what this gateway knows: the log has gone on by a whole lap, as a rule. The state is loaded
 * anew.
 */
export class OutOfStep extends Error {
  override readonly name = 'OutOfStep';
}

const PASSING: readonly string[] = ['RequestFailed', 'SnapshotGone'];

/** Reports a failure that passes, or that somebody can repair while the cell waits. @throws any other error */
export function reportPassing(
  { report }: Pick<CellContext<never, never, never, never>, 'report'>,
  error: unknown,
): void {
  if (!isTenureError(error) || !(error.permanent || PASSING.includes(error.code))) throw error;
  report(error);
}
