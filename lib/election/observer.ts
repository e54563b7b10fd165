/**
 * Observing: changes of office, the latest state, in order, none older than the last (S8). While this process stands
 * for the office itself, it knows already; otherwise it polls, in the leader's rhythm and at half the price.
 */
import { sleep } from '../base/clock.js';
import { anySet, firstOf, Latch, type Once } from '../base/latch.js';
import type { Context } from './context.js';
import { type LeaderStatus, officeOf } from './leader-status.js';
import { RecordWatcher } from './record-watcher.js';

export class Observer {
  readonly #watcher: RecordWatcher;
  #users = 0;
  #looking: Promise<void> | undefined;
  #wake = new Latch();

  /** @param covered whether the candidate of this process sees the record by itself at present */
  constructor(
    private readonly context: Context,
    private readonly covered: () => boolean,
    private readonly closed: Once,
  ) {
    this.#watcher = new RecordWatcher(context);
  }

  /** Look now: something has changed, or the candidate has just stopped looking. */
  wake(): void {
    this.#wake.set();
  }

  /** What was seen was seen by a process of which this one is a copy. */
  forget(): void {
    this.#watcher.forget();
    this.wake();
  }

  async *observe(signal: AbortSignal | undefined): AsyncGenerator<LeaderStatus, void, undefined> {
    const { view, election, clock } = this.context;
    const left = new Latch();
    const stop = firstOf(signal, this.closed, left);
    this.#users += 1;
    // Not in `finally`: a generator that nobody asks for more never gets there.
    stop.onceSet(() => {
      stop.release();
      this.#users -= 1;
      if (this.#users === 0) this.wake();
    });
    try {
      // What was seen long ago is not the latest state: the first office is a fresh one.
      let fresh = this.covered() && view.offices > 0;
      while (!fresh && !stop.isSet) {
        fresh = (await this.#watcher.look()) !== undefined;
        if (!fresh) await sleep(clock, this.#watcher.nextAt - clock.now().mono, stop);
      }
      if (stop.isSet) return;
      this.#looking ??= this.#look();
      for (let seen = 0; !stop.isSet; ) {
        if (view.offices > seen) {
          seen = view.offices;
          yield officeOf(election, view.latest, clock.now().wall);
        } else {
          await anySet(view.changed, stop);
        }
      }
    } finally {
      left.set();
    }
  }

  /** Looks for all that observe, until none does. */
  async #look(): Promise<void> {
    const { clock } = this.context;
    while (this.#users > 0 && !this.closed.isSet) {
      if (this.covered()) await anySet(this.#wake, this.closed);
      else await sleep(clock, this.#watcher.nextAt - clock.now().mono, this.#wake, this.closed);
      if (this.#wake.isSet) this.#wake = new Latch();
      if (this.#users > 0 && !this.closed.isSet && !this.covered()) await this.#watcher.look({ eventual: true });
    }
    this.#looking = undefined;
  }
}
