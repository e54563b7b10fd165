/** The recipes in worlds of their own time: at no moment do more hold something than may, and each that waits gets its turn. */
import { expect, test } from 'vitest';
import { ReadWriteLock } from '../../../lib/recipes/index.js';
import { RECIPE_SCENARIOS } from '../../support/simulation/recipes/scenarios.js';
import { OPTIONS, RecipeWorld } from '../../support/simulation/recipes/world.js';

test.each(Object.values(RECIPE_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});

test('readers that overlap do not leave more and more items', async () => {
  const world = new RecipeWorld(1);
  const { readLock } = new ReadWriteLock(OPTIONS, world.start().effects);
  for (let n = 0; n < 4; n += 1) await world.answer(readLock.acquire());
  for (let n = 0; n < 40; n += 1) await world.answer(readLock.run(() => {}));
  expect([...world.table.items.keys()].filter((key) => key.includes('reader#')).length).toBeLessThanOrEqual(12);
});
