/** A unit test of a lane's work, with vitest. */
// #region testing-lanes
import { TestWorld } from 'tenure/testing';
import { expect, test } from 'vitest';
import { poll } from '../shards/poll.js';

test('each payment is added once, although its owner crashes', async () => {
  const world = new TestWorld();
  for (const worker of [world.candidate('ada'), world.candidate('ben')]) {
    const nextPayment = (_partition: number, cursor: number, signal: AbortSignal) =>
      worker.wait(1_000, { id: cursor + 1, amount: 10 * (cursor + 1) }, { signal });
    void worker.own((lane) => poll(lane, nextPayment));
  }
  const owner = await world.nextLeader();
  await world.until(() => world.savedItems.length === 2);
  owner.kill();
  await world.until(() => world.savedItems.length === 4); // the other worker continues
  const amounts = world.savedItems.map(({ Update }) => Update?.ExpressionAttributeValues?.[':amount']);
  expect(amounts).toEqual([10, 20, 30, 40]);
});
// #endregion
