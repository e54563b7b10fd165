/** Ends the sleep between two polls early. Anyone can send the datagram that causes a wake-up, so their rate is limited. */
import type { Clock } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { Broadcast } from '../../base/wake-up.js';

/** How many wake-ups act at once after a quiet time, and the time between later ones. */
const RATE = { burst: 20, everyMs: 200 };

export class WakeUps {
  readonly #woken = new Broadcast();
  /** Whether a loop has asked for {@link next} since the last wake-up. Datagrams that arrive together thus count as one. */
  #isAwaited = false;
  /** The monotonic time at which the rate allows the last wake-up. */
  #allowedAt = Number.NEGATIVE_INFINITY;
  #isScheduled = false;

  constructor(private readonly clock: Clock) {}

  /** Set at the next wake-up. Get it before a read, so that a change during the read is not missed. */
  get next(): ReadonlyLatch {
    this.#isAwaited = true;
    return this.#woken.next;
  }

  wake(): void {
    if (!this.#isAwaited || this.#isScheduled) return;
    const { mono } = this.clock.now();
    this.#allowedAt = Math.max(this.#allowedAt, mono - RATE.burst * RATE.everyMs) + RATE.everyMs;
    this.#isScheduled = this.#allowedAt > mono;
    if (this.#isScheduled) this.clock.after(this.#allowedAt - mono, () => this.#fire());
    else this.#fire();
  }

  #fire(): void {
    this.#isAwaited = false;
    this.#isScheduled = false;
    this.#woken.notify();
  }
}
