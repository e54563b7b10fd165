/** Slots of the membership log are validated like any other input. */
import { expect, test } from 'vitest';
import { changesIn, unloggedChanges } from '../../../../lib/tasks/cluster/changes.js';

const member = { id: 'a', incarnation: 'i', joinedAt: 1, status: 'up', metadata: {} };
const read = (body: unknown) => changesIn('shop', { slot: 7, by: 'x', body });

test('fields added by a later version are ignored', () => {
  const changes = [{ what: 'left', why: 'left', more: 1, member: { ...member, more: 1 } }];
  expect(read({ changes })).toStrictEqual([{ what: 'left', why: 'left', member }]);
});

test.each([
  [null, 'changes must be a list'],
  [{ changes: [null] }, 'changes.0.what must be one of joined, changed, left'],
  [{ changes: [{ what: 'left' }] }, 'changes.0.member.id must be a string'],
  [{ changes: [{ what: 'left', member: { ...member, zone: 7 } }] }, 'zone must be a string, but is 7'],
  [{ changes: [{ what: 'left', member: { ...member, metadata: { n: 1 } } }] }, 'metadata must be a map of strings'],
])('%j is refused', (body, words) => {
  expect(() => read(body)).toThrow(
    expect.objectContaining({ code: 'MalformedRecord', message: expect.stringContaining(words) }),
  );
});

test('a crash is stored as an expiry with a field of its own, because release 0.15 refuses another reason', () => {
  const leaveAfter = (reason: string) => {
    const entry = { record: { reason, beat: 3 }, logged: { slot: 1, left: false, member } };
    return read({ changes: unloggedChanges([entry as never]) });
  };
  expect(leaveAfter('crashed')).toStrictEqual([{ what: 'left', why: 'expired', crashed: true, member }]);
  expect(leaveAfter('expired')).toStrictEqual([{ what: 'left', why: 'expired', member }]);
});
