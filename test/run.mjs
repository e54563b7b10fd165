/** Runs checks from a fresh clone, installing what they need, and ends with the line `N passed, N failed`. */
import { ensureInstalled } from '../scripts/install.mjs';
import { planOf, USAGE } from './runner/plan.mjs';
import { FETCH_ENGINE } from './runner/runs.mjs';
import { ROOT, run } from './runner/steps.mjs';
import { installSystemPackages } from './runner/system-packages.mjs';
import { Tally } from './runner/tally.mjs';

let plan;
try {
  plan = planOf(process.argv.slice(2));
} catch (error) {
  console.error(`${error.message}\n${USAGE}`);
  process.exit(2);
}
const { first, runs, budget, allowsSkips = false, needsSystemPackages, unchanged = [], due } = plan;
if (unchanged.length > 0) console.log(`Left out, because these changes do not need them: ${unchanged.join(', ')}`);
if (due) console.log(`These changes also call for the long parts ${due.parts.join(', ')}. Run: ${due.command}`);
if (runs.length === 0) {
  console.log('0 passed, 0 failed');
  process.exit(0);
}

try {
  await ensureInstalled(ROOT);
} catch (error) {
  console.error(error.message);
  console.log('0 passed, 1 failed');
  process.exit(1);
}

const tally = new Tally({ allowsSkips, budget });

/** One step at a time, so that no computation runs beside real leases. */
async function runAll(steps) {
  for (const step of steps) {
    if (budget !== undefined && tally.failed > 0) tally.skip(step.title, 'an earlier step has failed');
    else await run(tally, step);
  }
}

if (needsSystemPackages) await installSystemPackages(tally);
await Promise.all([run(tally, FETCH_ENGINE), runAll(first)]);
for (const { steps, name } of runs) {
  const [failedBefore, startedAt] = [tally.failed, performance.now()];
  await runAll(steps);
  if (name !== undefined) tally.partTook(name, (performance.now() - startedAt) / 1000, tally.failed === failedBefore);
}
tally.saveTimes(new URL('../test-times.json', import.meta.url));
process.exitCode = tally.close();
