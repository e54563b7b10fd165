/** A unit test of a failover, with vitest. Nothing is started, and ten seconds pass in milliseconds. */
// #region testing-vitest
import { TestWorld } from 'tenure/testing';
import { expect, test } from 'vitest';
import { sendInvoices } from './invoices.js';

test('after a crash the other worker goes on', async () => {
  const world = new TestWorld();
  const terms = new Set(); // the terms in which invoices were sent
  for (const { election, wait } of [world.candidate('ada'), world.candidate('ben')]) {
    void sendInvoices(election, (term) => terms.add(term), wait);
  }
  const first = await world.nextLeader();
  first.kill();
  const second = await world.nextLeader(); // after the first one's lease expires
  expect(second.id).not.toBe(first.id);
  expect([...terms]).toEqual([1, 2]);
});
// #endregion
