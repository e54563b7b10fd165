/**
 * A workforce in worlds of their own time. After every event it is asked whether a lane has two owners (S14), and after every write
 * whether a plan, a task or an effect went back (S15 to S18, S20, S22); when an ordered task begins, whether it is next (S23);
 * in the end, whether every task has ended and every lane has an
 * owner (L7).
 */
import { expect, test } from 'vitest';
import { importBundled } from '../../support/simulation/build.js';

const { WORKFORCE_SCENARIOS } = await importBundled<typeof import('../../support/simulation/workforce/scenarios.js')>(
  'test/support/simulation/workforce/scenarios.ts',
);

test.each(Object.values(WORKFORCE_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});
