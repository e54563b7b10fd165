/**
 * Stryker's test command: runs seeds, then every directed scenario, in one thread. Exits with 1 if the mutant was
 * caught.
 */
import { prepareThread, runSeeds } from '../../../lib/simulation/election/seeds.js';
import { SCENARIOS } from '../../support/simulation/election/scenarios.js';

/** Most planned mutants are caught within 15 seeds. More would slow down every survivor. */
const SEEDS = 150;

prepareThread();
const caught = (by: string) => {
  console.log(by);
  process.exit(1);
};
try {
  await runSeeds({ from: 1, end: 1 + SEEDS, step: 1, untilViolated: true }, ({ violated }) => {
    for (const { seed, violations } of violated) caught(`seed ${seed}: ${violations[0]}`);
  });
  for (const [name, { play }] of Object.entries(SCENARIOS)) {
    const [violation] = await play();
    if (violation !== undefined) caught(`scenario ${name}: ${violation}`);
  }
} catch (error) {
  caught((error as Error).message);
}
process.exit(0); // finished runs leave promises that never settle
