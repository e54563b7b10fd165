/** The hints with which an election's standbys decide who goes first after failures. */
import { expect, test } from 'vitest';
import { AT, by, LeaseFixture, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';

onEachEngine("a standby's hint", (endpoint) => {
  test('refuses an unread acquisition that does not know it, and is removed by one that does', async () => {
    const { store } = new LeaseFixture(await freshTable(endpoint));
    const first = ownershipOf('a');
    await store.create({ ownership: first, declare: TERM_SETTINGS, at: AT });
    const { record: seen } = await store.resign({ ...by(first), beat: 1, at: AT, hasFailed: true });
    await store.nameWaiter({ waiter: '1 1', seen: undefined });

    const write = { seen, ownership: ownershipOf('b', 2), declare: TERM_SETTINGS, at: AT, freeAfter: ['resigned'] };
    expect(await store.acquire({ ...write, knownHints: [] })).toMatchObject({ applied: false });
    const { record } = await store.acquire({ ...write, knownHints: ['1 1'] });
    expect(record).toMatchObject({ holder: 'b', failedTerm: 1 });
    expect(record).not.toHaveProperty('waiter');
  });
});
