/**
 * The leader's proclaimed value, treated as desired state: every heartbeat carries the latest value until it is stored.
 * So an older value never overwrites a newer one, and an invalid value does not stop the heartbeats.
 */

/** A value that is not yet stored. */
export interface PendingValue {
  readonly value: unknown;
}

interface PendingCall extends PendingValue {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class Proclamation {
  /** Oldest first. */
  readonly #pending: PendingCall[] = [];

  /** The value for the next heartbeat; undefined if the record already has the latest one. */
  get wanted(): PendingValue | undefined {
    return this.#pending.at(-1);
  }

  /** Sets the desired value. Resolves when it, or a later one, is stored. */
  set(value: unknown): Promise<void> {
    return new Promise((resolve, reject) => this.#pending.push({ value, resolve, reject }));
  }

  landed(stored: PendingValue): void {
    for (const { resolve } of this.#pending.splice(0, this.#indexOf(stored) + 1)) resolve();
  }

  /** Drops a value that the table rejected as invalid. Earlier and later values stay pending. */
  refused(invalid: PendingValue, error: unknown): void {
    const index = this.#indexOf(invalid);
    if (index >= 0) this.#pending.splice(index, 1)[0]!.reject(error);
  }

  /** Rejects all pending calls because the term is over. */
  end(error: () => unknown): void {
    if (this.#pending.length === 0) return;
    const why = error();
    for (const { reject } of this.#pending.splice(0)) reject(why);
  }

  #indexOf(value: PendingValue): number {
    return this.#pending.indexOf(value as PendingCall);
  }
}
