/** A unit test of a scheduled job, with vitest. */
// #region testing-job
import type { JobHandler } from 'tenure';
import { TestWorld } from 'tenure/testing';
import { expect, test } from 'vitest';

test('after a crash the other host repeats the firing, with the same key', async () => {
  const world = new TestWorld();
  const keys: string[] = [];
  for (const { election, wait } of [world.candidate('ada'), world.candidate('ben')]) {
    const bill: JobHandler = async ({ signal }, { firing }) => {
      keys.push(`invoices/${firing}`);
      await wait(5_000, undefined, { signal });
    };
    election.on('error', () => {}); // the crash is reported as WorkFailed
    void election.schedule(bill, { cron: '30 22 * * *', maxTries: 2 });
  }
  await world.until(() => keys.length === 1, 3_600_000);
  const first = await world.nextLeader();
  first.kill();
  await world.until(() => keys.length === 2);
  expect(keys).toEqual(['invoices/2023-11-14T22:30:00.000Z', 'invoices/2023-11-14T22:30:00.000Z']);
});
// #endregion
