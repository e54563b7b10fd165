/** A unit test of a heartbeater's work, with vitest. */
import { TestWorld } from 'tenure/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lead } from '../serverless-election/work.js';

// #region test-lead
test('after a crash another function continues the work', async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const world = new TestWorld();
  for (const { election, wait } of [world.candidate('a'), world.candidate('b')]) {
    void election.run((leadership) => lead(leadership, wait));
  }
  (await world.nextLeader()).kill();
  await world.nextLeader();
  await world.pass(5_000);
  expect(log.mock.calls.filter(([line]) => line === 'working in term 2').length).toBeGreaterThanOrEqual(5);
});
// #endregion
