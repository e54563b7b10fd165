/** A result that pages share. It is refreshed only when one asks, and a slow table does not hold up the answer. */
import { type Clock, realClock, sleep } from '../base/clock.js';
import { Latch } from '../base/latch.js';

/** It has neither field while the answer is awaited. */
export interface Reading<T> {
  readonly value?: T;
  readonly trouble?: string | undefined;
}

/** How long a request waits for a refresh. */
const WAIT_MS = 1_000;
/** How long an expired result is still returned, so that a refresh does not make the page flicker. */
const GRACE_MS = 10_000;

export interface SampleOptions<T> {
  readonly load: () => Promise<T>;
  /** For how many ms a result is used. */
  readonly freshMs: (reading: Reading<T>) => number;
  readonly describe: (error: unknown) => string;
}

export class Sample<T> {
  #reading: Reading<T> = {};
  #expiresAt = Number.NEGATIVE_INFINITY;
  /** Set when the refresh in progress ends. */
  #refreshed: Latch | undefined;

  constructor(
    private readonly options: SampleOptions<T>,
    private readonly clock: Clock = realClock,
  ) {}

  async read(): Promise<Reading<T>> {
    if (this.clock.now().mono < this.#expiresAt) return this.#reading;
    this.#refreshed ??= this.#refresh();
    await sleep(this.clock, WAIT_MS, this.#refreshed);
    return this.clock.now().mono < this.#expiresAt + GRACE_MS ? this.#reading : {};
  }

  /** Makes the next read refresh the result. */
  expire(): void {
    this.#expiresAt = Math.min(this.#expiresAt, this.clock.now().mono);
  }

  #refresh(): Latch {
    const { load, freshMs, describe } = this.options;
    const refreshed = new Latch();
    const keep = (reading: Reading<T>) => {
      this.#reading = reading;
      this.#expiresAt = this.clock.now().mono + freshMs(reading);
      this.#refreshed = undefined;
      refreshed.set();
    };
    load().then(
      (value) => keep({ value }),
      (error: unknown) => keep({ trouble: describe(error) }),
    );
    return refreshed;
  }
}
