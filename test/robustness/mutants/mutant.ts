/** A mutant: a planted bug, and the check that must catch it. */
import type { Patch } from '../../support/simulation/build.js';

export interface Mutant {
  /** Never reused. */
  readonly number: number;
  readonly name: string;
  readonly patches: readonly Patch[];
  /** The run that exposes it: a range of seeds, a directed scenario, the comparison with a real engine, or a test. */
  readonly by:
    | { readonly seeds: number; readonly from?: number }
    | { readonly scenario: string }
    | { readonly engine: true }
    | { readonly file: string; readonly test: string };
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

/** Returns a builder of patches for this file. */
export const at =
  (file: string) =>
  (find: string, replace: string): Patch => ({ file, find, replace });

/** `from` starts near a seed that is known to expose a rare bug. */
export const seeds = (seeds: number, from = 1) => ({ seeds, from });
