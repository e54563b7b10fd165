/**
 * Events that happen again and again, where a {@link Latch} happens once. A loop passes one to `sleep()` or `anySet()`, so that
 * it can be woken early. Use a {@link WakeUp} for one loop, and a {@link Broadcast} for any number of waiters.
 */
import { Latch, type ReadonlyLatch } from './latch.js';

/**
 * Wakes one loop. A wake-up is kept until the loop clears it, so one that comes while the loop is busy ends its next sleep.
 * Clear it before the work that it asks for: a wake-up during that work then causes another round.
 */
export class WakeUp implements ReadonlyLatch {
  #latch = new Latch();

  get isSet(): boolean {
    return this.#latch.isSet;
  }

  onceSet(run: () => void): () => void {
    return this.#latch.onceSet(run);
  }

  set(): void {
    this.#latch.set();
  }

  /** @returns whether it was set */
  clear(): boolean {
    const wasSet = this.#latch.isSet;
    if (wasSet) this.#latch = new Latch();
    return wasSet;
  }
}

/** Wakes everyone who is waiting now. Nothing is kept for a later waiter, so take {@link next} before you check your condition. */
export class Broadcast {
  #next = new Latch();

  /** Set by the next {@link notify}. */
  get next(): ReadonlyLatch {
    return this.#next;
  }

  notify(): void {
    const waiters = this.#next;
    if (waiters.isSet) return;
    this.#next = new Latch();
    waiters.set();
  }

  /** Wakes all waiters, now and in future. */
  end(): void {
    this.#next.set();
  }
}
