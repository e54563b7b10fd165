/** The recipes in virtual time: a lock never has more holders than it allows, and no waiter starves. */
import { expect, test } from 'vitest';
import { ReadWriteLock } from '../../../lib/recipes/index.js';
import { RECIPE_SCENARIOS } from '../../support/simulation/recipes/scenarios.js';
import { OPTIONS, RecipeSimulation } from '../../support/simulation/recipes/simulation.js';

test.each(Object.values(RECIPE_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});

test('overlapping readers do not accumulate items', async () => {
  const sim = new RecipeSimulation(1);
  const { readLock } = new ReadWriteLock(OPTIONS, sim.start().effects);
  for (let n = 0; n < 4; n += 1) await sim.answer(readLock.acquire());
  for (let n = 0; n < 40; n += 1) await sim.answer(readLock.run(() => {}));
  expect([...sim.table.items.keys()].filter((key) => key.includes('reader#')).length).toBeLessThanOrEqual(12);
});
