/** The known-bad variants are run by a command of their own, which takes minutes. That each still has its place in the code is seen here. */
import { readFileSync } from 'node:fs';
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

test('docs/internals/verification.md counts them', () => {
  const caughtBy = (what: string) => all.filter(({ by }) => what in by).length;
  const text = readFileSync(new URL('../../../docs/internals/verification.md', import.meta.url), 'utf8').replaceAll(
    '\n',
    ' ',
  );
  expect(text).toContain(`with one place changed, ${all.length} times`);
  expect(text).toContain(`${caughtBy('seeds')} are caught by seeds.`);
  expect(text).toContain(
    `${caughtBy('scenario')} have a directed scenario, and ${caughtBy('engine')} are caught on a real engine`,
  );
});
