/** Differences from a release that are intended. Each has an upgrade step. A removed name needs no entry here. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './builds.js';
import type { INTERFACES } from './interfaces/index.js';
import { commitOf } from './release-table.js';
import { isListedRemoval, removedNames } from './removed-names.js';
import { OF_LAST_RELEASE } from './snapshots.js';

export type Part = keyof typeof INTERFACES | 'data' | 'outputs';

export interface Accepted {
  readonly release: string;
  /** Each pattern must match a change that is reported for its part. */
  readonly changes: Partial<Record<Part, readonly RegExp[]>>;
  readonly reason: string;
  /** The heading in the changelog. */
  readonly heading: string;
}

export const ACCEPTED: readonly Accepted[] = [
  {
    release: commitOf('0.1'),
    heading: "A challenger's attempt",
    reason: 'The token let a reader act as the next leader. It is still stored, but no longer shown.',
    changes: { data: [/^elections\.held\.challenger\.attempt was removed$/] },
  },
  {
    release: commitOf('0.1'),
    heading: 'The minute tick',
    reason: 'The output named a rule that a schedule has replaced.',
    changes: { stacks: [/^Tenure-demo\.output TickRule1 was removed$/] },
  },
  {
    release: commitOf('0.1'),
    heading: 'The bus and the queues',
    reason: 'The releases have different logical ids, and only one set can be kept.',
    changes: {
      stacks: [
        /::Queue (A|B|Billing|Election|Global)(DeadLetters|WatchdogNotices)\w{8} was removed$/,
        /::EventBus \w+OfficeEventsBus\w{8} was removed$/,
        /::LogGroup (\w+OfficeEventsPublisher|(A|B|Billing|Election|Global)Watchdog|AHeartbeaterAHeartbeater)Logs\w{8} was removed$/,
        /^Separate\.AWS::Events::EventBus EventsBus\w{8}\.Name changed/,
      ],
    },
  },
  {
    release: commitOf('0.1'),
    heading: 'An app of two stacks',
    reason: 'Export names contain the logical ids of the bus and the notice queue.',
    changes: { stacks: [/^Shared\.export \S+Billing(WatchdogNotices|OfficeEventsBus)\w+ was removed$/] },
  },
];

const REMOVED = removedNames(readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8'));

/** The changes that are not accepted, and the accepted ones that no longer occur. */
export function unexplained(release: string, part: Part, changes: string[], accepted = ACCEPTED): string[] {
  const patterns = accepted.filter((one) => one.release === release).flatMap((one) => one.changes[part] ?? []);
  const stale = patterns.filter((pattern) => !changes.some((change) => pattern.test(change)));
  // No entry of the changelog excuses the loss of stored data or of a resource.
  const isListed = (change: string) => OF_LAST_RELEASE.includes(part) && isListedRemoval(change, REMOVED);
  return [
    ...changes.filter((change) => !isListed(change) && !patterns.some((pattern) => pattern.test(change))),
    ...stale.map((pattern) => `${pattern} matches no change: remove it from accepted.ts`),
  ];
}
