/** Checks that no term starts during a pause, and that only the resume of its own term ends one (S28). */

import { isPaused } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';

export class Pauses {
  /** The terms that have ended in a pause. */
  readonly #paused = new Set<number>();
  /** The terms whose pause an operator has asked to end. */
  readonly #resumed = new Set<number>();

  constructor(private readonly violated: (what: string) => void) {}

  /** Called for every write that the table applies. */
  changed(was: LeaseRecord | undefined, is: LeaseRecord): void {
    if (isPaused(is)) this.#paused.add(is.term);
    if (was === undefined || !isPaused(was)) return;
    if (is.term !== was.term) this.violated(`S28: a pause did not prevent term ${is.term}`);
    else if (!this.#resumed.has(was.term)) this.violated(`S28: nobody resumed the pause of term ${was.term}`);
  }

  /** An operator was told that the election is paused. */
  reported(term: number): void {
    if (!this.#paused.has(term)) this.violated(`S28: a pause of term ${term} was reported, but never stored`);
  }

  /** An operator asks to end the pause of this term. */
  resuming(term: number): void {
    this.#resumed.add(term);
  }
}
