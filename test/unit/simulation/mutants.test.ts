/** The known-bad variants are run by a command of their own, which takes minutes. That each still has its place in the code is seen here. */
import { expect, test } from 'vitest';
import { MUTANTS } from '../../robustness/mutants/mutants.js';
import { WORLD_MUTANTS } from '../../robustness/mutants/simulator.js';
import { GATEWAY_PLANT, PLANTS, WORK_PLANT } from '../../robustness/nemesis/plants.js';
import { patched } from '../../support/simulation/build.js';

const all = [...MUTANTS, ...WORLD_MUTANTS];

test('each variant finds the text that it changes', async () => {
  const faults = await Promise.all(
    all.map(({ number, patches }) =>
      patched(patches).then(
        () => [],
        (error: Error) => [`${number}: ${error.message}`],
      ),
    ),
  );
  expect(faults.flat()).toEqual([]);
});

test.each([...PLANTS, WORK_PLANT, GATEWAY_PLANT])(
  'so does the build that the nemesis plants: $name',
  async ({ patches }) => {
    await patched(patches);
  },
);
