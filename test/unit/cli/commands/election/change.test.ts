/** An operator's request in the history, however the term then ends. */
import { expect, test } from 'vitest';
import { OPERATOR_RANK } from '../../../../../lib/candidate/challenge-rules.js';
import { changeJson, changeRow, changesOf } from '../../../../../lib/cli/commands/election/change.js';
import type { LeadershipEvent } from '../../../../../lib/serverless/leadership-event.js';

const detail = { format: 1, election: 'billing', term: 1, beat: 5, at: 0, previous: 'ada' } as const;
const elected = (reason: string): LeadershipEvent => ({
  type: 'Leader Elected',
  detail: { ...detail, term: 2, holder: 'ben', reason },
});

function changesAfter(rank: number, events: readonly LeadershipEvent[]) {
  const challenger = { M: { id: { S: 'cli' }, why: { S: 'kernel update' }, rank: { N: String(rank) } } };
  return changesOf({ dynamodb: { OldImage: { challenger } } }, { election: 'billing', events, metrics: [] });
}

test.for<[string, LeadershipEvent[]]>([
  ['a resignation', [{ type: 'Leader Resigned', detail }]],
  ['a revocation', [{ type: 'Leader Revoked', detail }]],
  ['an expiry, and not the election in the same write', [{ type: 'Leader Expired', detail }, elected('expired')]],
  ['a hand-over', [elected('yielded')]],
])('is shown with %s', ([, events]) => {
  const [first, ...rest] = changesAfter(OPERATOR_RANK, events);
  expect(changeRow(first!)[2]).toMatch(/; an operator \(cli\) had asked for a hand-over: kernel update$/);
  expect(changeJson(first!)).toMatchObject({ challenger: { id: 'cli', why: 'kernel update' } });
  expect(rest).toEqual(events.slice(1));
});

test("a candidate's challenge is not shown, because the leader may have refused it", () => {
  const events: LeadershipEvent[] = [{ type: 'Leader Resigned', detail }];
  expect(changesAfter(5, events)).toEqual(events);
});
