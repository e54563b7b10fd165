/** A unit test of a leader that is paused for too long, with node:test. */
// #region testing-node
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestWorld } from 'tenure/testing';
import { sendInvoices } from './invoices.js';

test('a worker that was paused for too long sends nothing more', async () => {
  const world = new TestWorld();
  const sent = new Map(); // the sender of each term's last invoice
  for (const { id, election, wait } of [world.candidate('ada'), world.candidate('ben')]) {
    void sendInvoices(election, (term) => sent.set(term, id), wait);
  }
  const first = await world.nextLeader();
  first.pause();
  const second = await world.nextLeader();
  first.resume();
  await world.pass(5_000);
  assert.deepEqual(
    [...sent],
    [
      [1, first.id],
      [2, second.id],
    ],
  );
  assert.equal(first.election.state, 'standby');
});
// #endregion
