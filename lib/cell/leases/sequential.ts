/**
 * Recognises a client that renews its leases one after the other. Holding back its renewal gains nothing, because it sends
 * no other until this one is answered, and a long loop would lose leases.
 */

/** The trust ends after this time, and the next renewal waits again to renew it. */
const TRUST_MS = 60_000;

export class SequentialClient {
  #unanswered = 0;
  /** When the oldest unanswered renewal came, or undefined if another came while it waited. */
  #aloneSince: number | undefined;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #trustedUntil = Number.NEGATIVE_INFINITY;

  /** @param holdMs how long a renewal is held back at most */
  constructor(private readonly holdMs: number) {}

  /** Records a renewal. Returns whether it continues a loop, and so should be written at once. */
  onRenewal(now: number): boolean {
    this.#aloneSince = this.#unanswered === 0 ? now : undefined;
    if (this.#unanswered > 0) this.#trustedUntil = Number.NEGATIVE_INFINITY;
    this.#unanswered += 1;
    return now < this.#trustedUntil && now - this.#answeredAt < this.holdMs;
  }

  /** A client is trusted once it has waited for an answer without sending anything else. */
  onAnswer(now: number): void {
    if (this.#aloneSince !== undefined && now - this.#aloneSince >= this.holdMs / 2)
      this.#trustedUntil = now + TRUST_MS;
    this.#unanswered -= 1;
    this.#answeredAt = now;
  }
}
