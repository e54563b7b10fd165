/** The results on generated inputs that are worse than in the last release on purpose. */

export interface Price {
  readonly family: string;
  /** The seed of an input that shows it. Each comparison runs that input, and fails if it no longer shows it. */
  readonly example: number;
  /** The names of the amounts that may grow. */
  readonly facts: readonly string[];
  /** By how much each may exceed the old build's, given the description of an input. It is 0 for other kinds of input. */
  allowance(input: string): number;
  /** The entries that a list may lose, such as a resource. */
  readonly lost?: RegExp;
  readonly reason: string;
  /** The heading in the changelog, under which the figure is stated or allowed. */
  readonly heading: string;
}

export const PRICES: readonly Price[] = [];
