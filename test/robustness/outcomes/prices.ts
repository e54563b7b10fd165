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

const poolsOf = (input: string): number => input.match(/\bpool: /g)?.length ?? 0;

function failingLanes(family: string, example: number): Price[] {
  const reason = 'Each pool has the alarm lanesFailing, without which a broken worker looks healthy.';
  const price = { family, example, reason, heading: 'Shards and discovery' };
  return [
    { ...price, facts: ['alarms', 'billed alarm metrics', 'custom metrics that are read'], allowance: poolsOf },
    // An alarm that notifies a function also needs the permission to invoke it.
    { ...price, facts: ['resources'], allowance: (input) => 2 * poolsOf(input) },
  ];
}

export const PRICES: readonly Price[] = [
  ...failingLanes('apps', 5),
  ...failingLanes('surrounded apps', 1),
  {
    family: 'leaderOnly()',
    example: 31,
    facts: ['requests for each trigger with a good run'],
    allowance: (input) => (/ and hangs(;|$)/.test(input) ? 60 : 0),
    reason: 'A function whose work is slow to stop gives notice, so the next one polls faster for its release.',
    heading: 'Upgrading from 0.15',
  },
];
