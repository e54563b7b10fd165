/**
 * A cluster in worlds of their own time. After every write it is asked whether a member was expired that lives (S13), whether the log
 * has a hole or says a thing twice (S19), and whether too many were expired (S21); in the end, whether all agree (L8).
 */
import { expect, test } from 'vitest';
import { importBundled } from '../../support/simulation/build.js';

const { CLUSTER_SCENARIOS } = await importBundled<typeof import('../../support/simulation/cluster/scenarios.js')>(
  'test/support/simulation/cluster/scenarios.ts',
);

test.each(Object.values(CLUSTER_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});
