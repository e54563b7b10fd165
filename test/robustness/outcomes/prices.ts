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

/** The longest timeout of a generated ZooKeeper client. */
const SESSION_TIMEOUT_S = 30;

/** The long tasks of an input, if its neighbours crash at least twice `maxDeaths` times. */
function longTasksBesideCrashes(input: string): number {
  const numberIn = (pattern: RegExp) => Number(pattern.exec(input)?.[1] ?? 0);
  const crashes = numberIn(/(\d+) tasks, [^;]* crashes once/);
  return crashes >= 2 * numberIn(/maxDeaths (\d+)/) ? numberIn(/(\d+) healthy tasks/) : 0;
}

export const PRICES: readonly Price[] = [
  {
    family: 'a cell under faults',
    example: 32,
    facts: ["mean wait for a dead client's lock, in s", "longest wait for a dead client's lock, in s"],
    allowance: (input) => (/^zookeeper .* has (crashed|vanished)/.test(input) ? SESSION_TIMEOUT_S : 0),
    reason:
      'A disconnected ZooKeeper client may be waiting for a gateway that has crashed, so it has one more timeout.',
    heading: 'Upgrading from 0.6',
  },
  {
    family: 'tasks with troublesome neighbours',
    example: 5,
    facts: ['healthy tasks given up', 'healthy tasks not done'],
    allowance: longTasksBesideCrashes,
    reason: 'Twice `maxDeaths` losses end a task, so that a crash loop ends although no worker is reserved for it.',
    heading: 'Upgrading from 0.6',
  },
  {
    family: 'surrounded apps of 0.5',
    example: 4,
    facts: ['emitters of two series for each metric'],
    allowance: (input) => (/series: both.*\/ConnectedTask1 /.test(input) ? 1 : 0),
    reason: "Connected ECS tasks have their variables again, including the one that `series: 'both'` sets.",
    heading: 'Upgrading from 0.6',
  },
];
