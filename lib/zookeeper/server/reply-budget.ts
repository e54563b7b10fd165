/** Limits the memory of the responses that are being encoded in slices. They wait only for the gateway, never for a client. */

const MAX_BYTES = 32 << 20;

interface Waiter {
  wake(): void;
}

export class ReplyBudget {
  readonly #held = new Map<Waiter, number>();
  readonly #waiting = new Set<Waiter>();
  #bytes = 0;

  /** Whether another such response may start. If not, the waiter is woken later. */
  hasRoomFor(waiter: Waiter): boolean {
    if (this.#bytes >= MAX_BYTES) this.#waiting.add(waiter);
    return this.#bytes < MAX_BYTES;
  }

  take(holder: Waiter, bytes: number): void {
    this.#held.set(holder, (this.#held.get(holder) ?? 0) + bytes);
    this.#bytes += bytes;
  }

  /** Returns all that a connection has taken. */
  release(holder: Waiter): void {
    this.#bytes -= this.#held.get(holder) ?? 0;
    if (!this.#held.delete(holder)) return;
    const woken = [...this.#waiting];
    this.#waiting.clear();
    for (const waiter of woken) waiter.wake();
  }
}
