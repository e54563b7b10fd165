/** A refusal that no retry can overcome reaches the caller, and leaves the election usable. */
import { expect, vi } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../lib/lease/key.js';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const storeOf = ({ table, name }: Scene) => new DynamoLeaseStore(table.client, table.tableName, electionKeys(name));

test.for(['held', 'already revoked'])(
  'a revoke that an unchanged record keeps refusing fails with RefusedUnchanged: %s',
  async (state, { scene }) => {
    await scene.dead();
    const store = storeOf(scene);
    const { election } = scene.candidate({ effects: { store } });
    if (state === 'already revoked') await election.revoke({ term: 1, holder: 'ghost' });
    const revoke = vi.spyOn(store, 'revoke').mockImplementation(async ({ seen }) => ({ applied: false, record: seen }));
    await expect(election.revoke({ term: 1, holder: 'ghost', dead: true })).rejects.toMatchObject({
      code: 'RefusedUnchanged',
    });
    expect(revoke.mock.calls.length).toBeGreaterThan(1);
    revoke.mockRestore();
    await election.revoke({ term: 1, holder: 'ghost', dead: true });
    expect(await scene.item()).toMatchObject({ reason: { S: 'revoked' }, dead: { BOOL: true } });
  },
);

test('a candidate that may not write the fence releases the lease, and its campaign fails', async ({ scene }) => {
  const store = storeOf(scene);
  vi.spyOn(store, 'raise').mockRejectedValue(new TenureError('AccessDenied', 'not allowed'));
  const a = scene.candidate({ effects: { store } });
  await expect(a.election.campaign()).rejects.toMatchObject({ code: 'AccessDenied' });
  expect(a.seen('elected')).toEqual([]);
  expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned' });
});

test('`succession` with a custom store is refused unless a roster is given too', ({ scene }) => {
  expect(() => scene.candidate({ succession: 'priority', effects: { store: storeOf(scene) } })).toThrow(
    expect.objectContaining({ code: 'BadOption', message: expect.stringContaining('`effects.roster`') }),
  );
});

test('a shared client that retries in adaptive mode is reported as an error', async ({ scene }) => {
  const client = scene.table.clientAt(scene.table.endpoint, { retryMode: 'adaptive' });
  const a = scene.candidate({ client, sharedConnections: true });
  const error = await until('an error', () => a.seen('error')[0]);
  expect(error).toMatchObject({ code: 'BadOption', message: expect.stringContaining('adaptive') });
});
