/** The results on generated inputs that are worse than in the last release on purpose. */

export interface Price {
  readonly family: string;
  /** The seed of an input that shows it. Each comparison runs that input, and fails if it no longer shows it. */
  readonly example: number;
  /** The names of the amounts that may grow. */
  readonly facts: readonly string[];
  /** By how much each may exceed the old build's, given the description of an input. It is 0 for other kinds of input. */
  allowance(input: string): number;
  readonly reason: string;
  /** The heading in docs/reference/compatibility.md or the changelog, under which the figure is stated or allowed. */
  readonly heading: string;
}

/** The hint, and the 13 more polls with which the named waiter goes from an interval of 20 ms to the usual one. */
const REQUESTS_PER_TURN = 14;

export const PRICES: readonly Price[] = [
  {
    family: 'locks',
    example: 2,
    facts: ['requests a minute'],
    allowance(input) {
      const holdS = /hold a mutex for ([\d.]+) s/.exec(input)?.[1];
      return holdS === undefined ? 0 : (REQUESTS_PER_TURN * 60) / Number(holdS);
    },
    reason: 'A caller that has waited 2 s names itself, and then polls more often, so that no caller starves.',
    heading: 'Upgrading from 0.8',
  },
];
