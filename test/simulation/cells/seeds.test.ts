/** The first seed of each random simulation of cells. */
import { expect, test } from 'vitest';
import { KINDS } from '../../robustness/simulation/kinds.js';
import { importBundled } from '../../support/simulation/build.js';

const { CHAOS } = await importBundled<typeof import('../../support/simulation/chaos.js')>(
  'test/support/simulation/chaos.ts',
);

test.each(KINDS.filter((kind) => kind !== 'cluster' && kind !== 'workforce'))('%s, seed 1', async (kind) => {
  const { world } = await CHAOS[kind](1);
  expect(world.events).toBeGreaterThan(0);
});
