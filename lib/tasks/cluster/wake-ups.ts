/** Ends the sleep between two polls early. Anyone can send the datagram that causes a wake-up, so their rate is limited. */
import type { Clock } from '../../base/clock.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';

/** How many wake-ups act at once after a quiet time, and the time between later ones. */
const RATE = { burst: 20, everyMs: 200 };

export class WakeUps {
  /** Undefined until a loop asks for it. Datagrams that arrive together thus count as one wake-up. */
  #next: Latch | undefined;
  /** The monotonic time at which the rate allows the last wake-up. */
  #allowedAt = Number.NEGATIVE_INFINITY;
  #isScheduled = false;

  constructor(private readonly clock: Clock) {}

  /** Set at the next wake-up. Get it before a read, so that a change during the read is not missed. */
  get next(): ReadonlyLatch {
    this.#next ??= new Latch();
    return this.#next;
  }

  wake(): void {
    if (this.#next === undefined || this.#isScheduled) return;
    const { mono } = this.clock.now();
    this.#allowedAt = Math.max(this.#allowedAt, mono - RATE.burst * RATE.everyMs) + RATE.everyMs;
    this.#isScheduled = this.#allowedAt > mono;
    if (this.#isScheduled) this.clock.after(this.#allowedAt - mono, () => this.#fire());
    else this.#fire();
  }

  #fire(): void {
    const due = this.#next!;
    this.#next = undefined;
    this.#isScheduled = false;
    due.set();
  }
}
