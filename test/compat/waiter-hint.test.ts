import { expect, test } from 'vitest';
import * as recipes from '../../lib/recipes/index.js';
import { queueUnderFaults } from '../support/simulation/recipes/queue-scenarios.js';
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';

test('locks stay safe under random faults beside the last release', async () => {
  const older = await load(await buildLastRelease(), 'tenure/recipes');
  await expect(queueUnderFaults(recipes, older)).resolves.toBeUndefined();
});
