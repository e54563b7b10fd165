/**
 * Decides whether a lane is failing, which it is after three failed calls without progress. Progress is a changed
 * checkpoint, a call that does not fail, or one that lasts long enough. That is a guess, so it feeds only the views and
 * the alarm, and moves nothing.
 */
import type { Clock } from '../../../base/clock.js';

const FAILING_AFTER = 3;
/** A call that has lasted this long has made progress, however long the failed ones before it were. */
const MAX_PROOF_MS = 900_000;

export class LaneProgress {
  #failures = 0;
  /** The longest call among those failures. */
  #failedAfterMs = 0;
  /** Whether the running call has made progress. */
  #hasProgressed = (): boolean => false;

  constructor(
    private readonly clock: Clock,
    private readonly leaseMs: number,
  ) {}

  get isFailing(): boolean {
    return this.#failures >= FAILING_AFTER && !this.#hasProgressed();
  }

  /** Counts a call that could not start. */
  failedToStart(): void {
    this.#failures += 1;
  }

  /**
   * Call it when the work is called.
   * @param checkpoint returns the stored checkpoint as text
   * @returns a function to call with the outcome
   */
  begin(checkpoint: () => string | undefined): (hasFailed: boolean) => void {
    const startedAt = this.clock.now().mono;
    const ranMs = () => this.clock.now().mono - startedAt;
    const startedFrom = checkpoint();
    // A call that fails after a long timeout, or after a backoff that doubles, must not pass for progress.
    const proofMs = Math.min(MAX_PROOF_MS, Math.max(this.leaseMs, 3 * this.#failedAfterMs));
    this.#hasProgressed = () => checkpoint() !== startedFrom || ranMs() >= proofMs;
    return (hasFailed) => {
      if (!hasFailed || this.#hasProgressed()) this.#failures = 0;
      // The first failure may have ended a long, healthy call, so it counts only for the call after it.
      const longestMs = this.#failures <= 1 ? 0 : this.#failedAfterMs;
      if (hasFailed) this.#failures += 1;
      this.#failedAfterMs = hasFailed ? Math.max(longestMs, ranMs()) : 0;
      this.#hasProgressed = () => false;
    };
  }
}
