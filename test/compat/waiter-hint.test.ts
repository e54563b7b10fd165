import { expect, test } from 'vitest';
import * as recipes from '../../lib/recipes/index.js';
import { turnsUnderFaults } from '../support/simulation/recipes/turn-scenarios.js';
import { buildRelease, load } from './builds.js';
import { commitOf } from './release-table.js';

test('locks stay safe under random faults beside release 0.8, which ignores the hint', async () => {
  const older = await load(await buildRelease(commitOf('0.8')), 'tenure/recipes');
  await expect(turnsUnderFaults(recipes, older)).resolves.toBeUndefined();
});
