/** A slot of a cluster's log is input. */
import { expect, test } from 'vitest';
import { changesIn } from '../../../lib/cluster/changes.js';

const member = { id: 'a', incarnation: 'i', joinedAt: 1, status: 'up', metadata: {} };
const read = (body: unknown) => changesIn('shop', { slot: 7, by: 'x', body });

test('what a later version adds is left out', () => {
  const changes = [{ what: 'left', why: 'left', more: 1, member: { ...member, more: 1 } }];
  expect(read({ changes })).toStrictEqual([{ what: 'left', why: 'left', member }]);
});

test.each([
  [null, 'changes must be a list'],
  [{ changes: [null] }, 'changes.0.what must be one of joined, changed, left'],
  [{ changes: [{ what: 'left' }] }, 'changes.0.member.id must be a text'],
  [{ changes: [{ what: 'left', member: { ...member, zone: 7 } }] }, 'zone must be a text, but is 7'],
  [{ changes: [{ what: 'left', member: { ...member, metadata: { n: 1 } } }] }, 'metadata must be a map of texts'],
])('%j is refused', (body, words) => {
  expect(() => read(body)).toThrow(
    expect.objectContaining({ code: 'MalformedRecord', message: expect.stringContaining(words) }),
  );
});
