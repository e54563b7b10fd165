/** A takeover compares the owner token too, because a deleted or restored record repeats its version numbers. */
import { beforeAll, expect, test } from 'vitest';
import { AT, LeaseFixture, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';

onEachEngine('versions', (endpoint) => {
  let table: TestTable;
  beforeAll(async () => {
    table = await freshTable(endpoint);
  });

  // Regression: a delayed acquisition took a recreated record from its healthy leader.
  test('an acquisition or expiry of an earlier record with the same term and beat is rejected', async () => {
    const stage = new LeaseFixture(table);
    const seen = { ...(await stage.held()), attempt: 'of a record that was deleted' };
    const record = await stage.store.read();
    const acquire = { seen, ownership: ownershipOf('b', 2), declare: TERM_SETTINGS, at: AT + 5 };
    expect(await stage.store.acquire(acquire)).toEqual({ applied: false, record });
    expect(await stage.store.expire({ seen, at: AT + 5 })).toEqual({ applied: false, record });
  });
});
