/**
 * The leader's proclaimed value, treated as desired state: every heartbeat carries the latest value until it is stored.
 * So an older value never overwrites a newer one, and an invalid value does not stop the heartbeats.
 */

interface PendingCall {
  readonly serial: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** A value that is not yet stored. */
export interface PendingValue {
  readonly serial: number;
  readonly value: unknown;
}

export class Proclamation {
  #serial = 0;
  #wanted: PendingValue | undefined;
  #waiting: PendingCall[] = [];

  /** The value for the next heartbeat; undefined if the record already has the latest one. */
  get wanted(): PendingValue | undefined {
    return this.#wanted;
  }

  /** Sets the desired value. Resolves when it, or a later one, is stored. */
  set(value: unknown): Promise<void> {
    this.#serial += 1;
    const serial = this.#serial;
    this.#wanted = { serial, value };
    return new Promise((resolve, reject) => this.#waiting.push({ serial, resolve, reject }));
  }

  landed({ serial }: PendingValue): void {
    if (this.#wanted?.serial === serial) this.#wanted = undefined;
    this.#settle(serial, ({ resolve }) => resolve());
  }

  /** Drops a value that the table rejected as invalid. A later value stays pending. */
  refused({ serial }: PendingValue, error: unknown): void {
    if (this.#wanted?.serial === serial) this.#wanted = undefined;
    this.#settle(serial, ({ reject }) => reject(error));
  }

  /** Rejects all pending calls because the term is over. */
  end(error: () => unknown): void {
    this.#wanted = undefined;
    if (this.#waiting.length === 0) return;
    const why = error();
    this.#settle(this.#serial, ({ reject }) => reject(why));
  }

  #settle(upTo: number, how: (waiting: PendingCall) => void): void {
    const settled = this.#waiting.filter(({ serial }) => serial <= upTo);
    this.#waiting = this.#waiting.filter(({ serial }) => serial > upTo);
    for (const waiting of settled) how(waiting);
  }
}
