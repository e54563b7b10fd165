/** What a known-bad variant is, and how it is caught. */
import type { Patch } from '../../support/simulation/build.js';

export interface Mutant {
  /** Its number, the same for ever. */
  readonly number: number;
  readonly name: string;
  readonly patches: readonly Patch[];
  /** Killed by these seeds (limit), a directed scenario, or the check on a real engine. */
  readonly by:
    | { readonly seeds: number; readonly from?: number }
    | { readonly scenario: string }
    | { readonly engine: true };
  /** The guarantee, or the words of the scenario's assertion, that must report it. */
  readonly breaks: string;
}

/** A crash or an unrelated timeout does not show that the checks can see this bug. */
export function isCaughtBy({ breaks }: Mutant, violation: string): boolean {
  return violation
    .split(breaks)
    .slice(1)
    .some((rest) => !/^\d/.test(rest)); // S1 is not S16
}

/** How a place of this file is changed. */
export const at =
  (file: string) =>
  (find: string, replace: string): Patch => ({ file, find, replace });

/** Tried from `from` on: where a rare one is known to die, so that this need not be found anew each time. */
export const seeds = (seeds: number, from = 1) => ({ seeds, from });
