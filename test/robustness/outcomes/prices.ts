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

const numberIn = (input: string, pattern: RegExp): number => Number(pattern.exec(input)?.[1] ?? 0);

/** The long tasks that can wait for their turn, if hosts crash often enough to bring them to their last two starts. */
function waitingSuspects(input: string): number {
  const hasSuspects = numberIn(input, /(\d+) times a crash/) >= 2 * numberIn(input, /maxDeaths (\d+)/) - 2;
  return hasSuspects ? numberIn(input, /(\d+) healthy tasks/) - numberIn(input, /(\d+) workers/) : 0;
}

const SUSPECTS_TAKE_TURNS = {
  family: 'tasks under faults',
  example: 282100004,
  reason: 'Suspects run one after another in their last two starts, so they finish later. No more may be given up.',
  heading: 'Upgrading from 0.7',
};

export const PRICES: readonly Price[] = [
  { ...SUSPECTS_TAKE_TURNS, facts: ['healthy tasks not done'], allowance: waitingSuspects },
  {
    ...SUSPECTS_TAKE_TURNS,
    facts: ['mean delay of a healthy task in s'],
    allowance: (input) => (waitingSuspects(input) > 0 ? numberIn(input, /healthy tasks of ([\d.]+) s/) : 0),
  },
];
