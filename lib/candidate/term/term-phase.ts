/** The state machine of one term, from the holder's point of view. */
import { Latch, type ReadonlyLatch } from '../../base/latch.js';

/**
 * - `acquired`: the record names this candidate, and the fence is being raised.
 * - `leading`: the work runs.
 * - `stopping`: the work has been asked to stop. It may finish while the lease lasts, which after a voluntary stop is
 *   still renewed.
 * - `releasing`: the lease is being released. It is no longer used, and no late reply restores it.
 * - `over`: final, whatever the record shows.
 */
export type Phase = 'acquired' | 'leading' | 'stopping' | 'releasing' | 'over';

const ORDER: readonly Phase[] = ['acquired', 'leading', 'stopping', 'releasing', 'over'];

const TRANSITIONS: Readonly<Record<Phase, readonly Phase[]>> = {
  acquired: ['leading', 'releasing', 'over'],
  leading: ['stopping', 'over'],
  stopping: ['releasing', 'over'],
  releasing: ['over'],
  over: [],
};

export class TermPhase {
  #now: Phase = 'acquired';
  readonly #reached = new Map<Phase, Latch>(ORDER.map((phase) => [phase, new Latch()]));

  get now(): Phase {
    return this.#now;
  }

  is(phase: Phase, or: Phase = phase): boolean {
    return this.#now === phase || this.#now === or;
  }

  /** Moves to `next`. Returns false, and changes nothing, if the transition is not allowed. */
  enter(next: Phase): boolean {
    if (!TRANSITIONS[this.#now].includes(next)) return false;
    this.#now = next;
    for (const phase of ORDER.slice(0, ORDER.indexOf(next) + 1)) this.#reached.get(phase)!.set();
    return true;
  }

  /** Set once this phase or a later one has been entered. */
  reached(phase: Phase): ReadonlyLatch {
    return this.#reached.get(phase)!;
  }
}
