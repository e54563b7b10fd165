/** The recipes in virtual time: a lock never has more holders than it allows, and no waiter starves. */
import { expect, test } from 'vitest';
import * as recipes from '../../../lib/recipes/index.js';
import { buildRelease, load } from '../../compat/builds.js';
import { RECIPE_SCENARIOS } from '../../support/simulation/recipes/scenarios.js';
import { OPTIONS, RecipeSimulation } from '../../support/simulation/recipes/simulation.js';
import { turnsUnderFaults } from '../../support/simulation/recipes/turn-scenarios.js';

test.each(Object.values(RECIPE_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});

test('turns under random faults, beside release 0.8', async () => {
  const older = await load(await buildRelease('9975d773'), 'tenure/recipes');
  await expect(turnsUnderFaults(recipes, older)).resolves.toBeUndefined();
});

test('overlapping readers do not accumulate items', async () => {
  const sim = new RecipeSimulation(1);
  const { readLock } = new recipes.ReadWriteLock(OPTIONS, sim.start().effects);
  for (let n = 0; n < 4; n += 1) await sim.answer(readLock.acquire());
  for (let n = 0; n < 40; n += 1) await sim.answer(readLock.run(() => {}));
  expect([...sim.table.items.keys()].filter((key) => key.includes('reader#')).length).toBeLessThanOrEqual(12);
});
