/**
 * Streams changes of leadership in order (monotonic observers). While this process is campaigning, the candidate's own
 * requests keep the view current. Otherwise the observer polls once per heartbeat with eventually consistent reads,
 * which cost half as much.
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

  /** @param covered whether this process's candidate currently keeps the view up to date */
  constructor(
    private readonly context: Context,
    private readonly covered: () => boolean,
    private readonly closed: Once,
  ) {
    this.#watcher = new RecordWatcher(context);
  }

  /** Polls now, because something has changed or the candidate has stopped polling. */
  wake(): void {
    this.#wake.set();
  }

  /** Discards observations made by the process that this one was cloned from. */
  forget(): void {
    this.#watcher.forget();
    this.wake();
  }

  async *observe(signal: AbortSignal | undefined): AsyncGenerator<LeaderStatus, void, undefined> {
    const { view, election, clock } = this.context;
    const left = new Latch();
    const stop = firstOf(signal, this.closed, left);
    this.#users += 1;
    // Not in `finally`, which an abandoned generator never reaches.
    stop.onceSet(() => {
      stop.release();
      this.#users -= 1;
      if (this.#users === 0) this.wake();
    });
    try {
      // The view may be old, so the first status comes from a fresh read.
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

  /** The poll loop that all iterators share. It ends with the last of them. */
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
