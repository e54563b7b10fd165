/** Tells whether an election's leader keeps changing. It counts terms by their numbers, so it need not see each one. */
import type { LeaderStatus } from '../candidate/leader-status.js';

const WINDOW_MS = 60_000;
const MIN_CHANGES = 5;

export const FLAPPING_TEXT = `The leader has changed at least ${MIN_CHANGES} times within a minute. Look in the candidates' logs for work that fails or returns at once.`;

export class Flapping {
  isOn = false;
  /** When each recent term was last seen, and the leaders that its record named. The oldest is first. */
  #seen: { readonly term: number; readonly at: number; readonly leaders: readonly string[] }[] = [];

  /** Takes each read of the record. Returns whether {@link isOn} has changed. */
  see({ term, holder, previous, reason, successor }: LeaderStatus, at: number): boolean {
    // A function starts a term for each relay and for each run, and reserves the lease for itself after a good one.
    const isIntended =
      previous !== undefined && (previous === successor || (previous === holder && reason === 'yielded'));
    this.#seen = isIntended ? [] : this.#seen.filter((one) => one.term < term && at - one.at < WINDOW_MS);
    this.#seen.push({ term, at, leaders: [holder, previous].filter((id) => id !== undefined) });
    const was = this.isOn;
    const leaders = new Set(this.#seen.flatMap((one) => one.leaders));
    this.isOn = leaders.size > 1 && term - this.#seen[0]!.term >= MIN_CHANGES;
    return this.isOn !== was;
  }
}
