/** `fence.refused()` for a fence that has kept its term, as after an operator's change of a lane's checkpoint. */
import { expect, test } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { Fence } from '../../../lib/candidate/fence/fence.js';

const fence = new Fence({ tableName: 'tenure', election: 'feed', term: 7, attempt: 'mine', multiRegion: false });

function cancelledBy(attempt: string, sk = 'fence') {
  const Item = { pk: { S: 'election#feed' }, sk: { S: sk }, term: { N: '7' }, attempt: { S: attempt } };
  const CancellationReasons = [{ Code: 'ConditionalCheckFailed', Item }];
  return Object.assign(new Error('cancelled'), { name: 'TransactionCanceledException', CancellationReasons });
}

const lost = (details: object) =>
  new TenureError('LeadershipLost', 'lost', { details: { election: 'feed', term: 7, fenceTerm: 7, ...details } });

test.each([
  ['the fence with another owner', cancelledBy('operator'), true],
  ['a save that another owner has refused', lost({ reason: 'superseded' }), true],
  ['the fence with its own owner', cancelledBy('mine'), false],
  ["an item of the user's", cancelledBy('operator', 'order'), false],
  ["an earlier term's save", lost({ reason: 'superseded', term: 6 }), false],
  ['a write that was never sent', lost({}), false],
])('%s', (_, error, isRefused) => {
  expect(fence.refused(error)).toBe(isRefused);
});
