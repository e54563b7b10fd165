/** Pools of shards in virtual time. Lane ownership is checked after every event, and tokens at every write and call. */
import { expect, test } from 'vitest';
import { importBundled } from '../../../support/simulation/build.js';

const { SHARD_SCENARIOS } = await importBundled<typeof import('../../../support/simulation/tasks/shards/scenarios.js')>(
  'test/support/simulation/tasks/shards/scenarios.ts',
);

test.each(Object.values(SHARD_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});
