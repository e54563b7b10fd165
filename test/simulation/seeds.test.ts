/** A few seeds of the random simulations outside cells. `test/simulation` has many more, and the directed scenarios. */
import { expect, test } from 'vitest';
import { simulate } from '../../lib/simulation/election/run.js';
import { importBundled } from '../support/simulation/build.js';

const { CHAOS } = await importBundled<typeof import('../support/simulation/chaos.js')>(
  'test/support/simulation/chaos.ts',
);

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])('election, seed %i', async (seed) => {
  expect((await simulate(seed)).violations).toEqual([]);
});

test.each(['cluster', 'shards', 'workforce'] as const)('%s, seed 1', async (kind) => {
  const { world } = await CHAOS[kind](1);
  expect(world.events).toBeGreaterThan(0);
});
