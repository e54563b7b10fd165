/** After resigning, a candidate lets others acquire first for one lease duration. Repeated resignations double that. */
import type { Clock } from '../../base/clock.js';
import type { LeaseRecord } from '../../lease/record.js';

/** The longest hold-off, in leases. Leading for as long resets the hold-off to one lease. */
const MAX_LEASES = 10;

export class HoldOff {
  #leases = 1;
  #until = 0;
  #term = 0;
  #challengesFrom = 0;

  constructor(
    private readonly clock: Clock,
    private readonly leaseMs: number,
  ) {}

  /**
   * Starts a hold-off after `term`. It blocks challenges until it ends, and acquisitions only until a later term is
   * seen.
   */
  start(term: number): void {
    this.#until = this.clock.now().mono + this.#leases * this.leaseMs;
    this.#challengesFrom = this.#until;
    this.#term = term;
    this.#leases = Math.min(MAX_LEASES, this.#leases * 2);
  }

  /** The time before which this candidate does not acquire, in monotonic ms. */
  untilFor(record: LeaseRecord | undefined): number {
    if (record !== undefined && record.term > this.#term) this.lift();
    return this.#until;
  }

  get mayChallenge(): boolean {
    return this.clock.now().mono >= this.#challengesFrom;
  }

  /** Allows acquisitions again. */
  lift(): void {
    this.#until = 0;
  }

  /** Records the length of a term that has ended. */
  recordTerm(ms: number): void {
    if (ms >= MAX_LEASES * this.leaseMs) this.#leases = 1;
  }
}
