/** The outcomes of the last release that the working tree changes on purpose. */
import type { Outcome } from './programs/report.js';

export interface Correction {
  /** The file in `programs`, and the title of the program. */
  readonly program: readonly [file: string, title: string];
  /** Exactly the facts that differ, on the last release and on the working tree. */
  readonly was: Outcome;
  readonly now: Outcome;
  readonly reason: string;
  /** The heading in the changelog. */
  readonly heading: string;
}

export const CORRECTIONS: readonly Correction[] = [];
