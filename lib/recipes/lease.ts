/** What a process holds that has acquired something: for as long as it renews its lease, and until it gives it back. */

import type { Fence } from '../election/fence.js';
import type { Leadership } from '../election/term/leadership.js';

/**
 * A lease that this process holds. It is renewed by itself until it is released. Made by `acquire()` and `tryAcquire()`.
 *
 * @example
 * await using lease = await lock.readLock.acquire();
 * const prices = await readPrices();
 * lease.assertHeld(); // all of it was read while no process wrote
 */
export class Lease implements AsyncDisposable {
  readonly #leadership: Leadership;
  readonly #released: () => void;

  /** @internal Made by the recipes alone. */
  constructor(leadership: Leadership, released: () => void) {
    this.#leadership = leadership;
    this.#released = released;
  }

  /**
   * Aborts a tenth of `leaseMs` before the lease ends, if it could not be renewed, and when it is released or revoked: stop then. Its
   * `reason` is a `TenureError` `LeadershipLost`.
   */
  get signal(): AbortSignal {
    return this.#leadership.signal;
  }

  /** For how long this process surely holds it without hearing from the table again, in ms; 0 once that is over. */
  remainingMs(): number {
    return this.#leadership.remainingMs();
  }

  /**
   * Passes while this process holds the lease, by its own clocks.
   * @throws TenureError `LeadershipLost`, with the reason in `details.reason`
   */
  assertHeld(): void {
    this.#leadership.assertHeld();
  }

  /** Gives it back, so that others need not wait until it runs out. Idempotent; never throws. */
  async release(): Promise<void> {
    await this.#leadership.resign();
    this.#released();
  }

  /** The same as {@link release}, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** A lease that no other process has at the same time, and the fence that keeps late writes out after it has ended. */
export class FencedLease extends Lease {
  /** Rises from holder to holder: any system that can compare refuses what is lower than it has seen. */
  readonly token: number;
  /** Makes your writes to DynamoDB safe, as `leadership.fence` does for a leader. Its term is the token. */
  readonly fence: Fence;

  /** @internal Made by the recipes alone. */
  constructor(leadership: Leadership, released: () => void) {
    super(leadership, released);
    this.token = leadership.term;
    this.fence = leadership.fence;
  }
}
