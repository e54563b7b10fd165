/**
 * `npm test`: everything that must pass, from a fresh clone with no step before it. Prints each step as it begins, how long
 * each took, and ends with one line that counts all of it. With `--ci`, what a release needs besides: the build, the
 * package, real faults, the simulated worlds, the models, and the end-to-end run on an emulated AWS, where that can be had.
 */
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from '../bin/install.mjs';
import { endToEnd } from './runner/end-to-end.mjs';
import { Steps } from './runner/steps.mjs';
import { installSystemPackages } from './runner/system-packages.mjs';
import { Tally } from './runner/tally.mjs';
import { tests } from './runner/tests.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const ci = process.argv.includes('--ci');
const chosen = process.argv.slice(2).filter((argument) => argument !== '--ci');

/** The package: built, looked at as it will be published, and used. */
async function thePackage(steps) {
  const build = { title: 'build', command: 'npm', args: ['run', '--silent', 'build'] };
  const unused = steps.of('unused files, exports and dependencies (knip)', 'knip');
  if (!(await steps.together([build, unused]))) return;
  const used = steps.of('package (installed, and used on each Node)', 'tsx', ['test/e2e/package/smoke.ts']);
  const site = steps.of('documentation as a site', 'tsx', ['test/e2e/site/main.ts']);
  await steps.together([used, site].map((step) => steps.modest(step))); // the emulator's leases run meanwhile
}

/** @param {Promise<void> | false} systemPackages their installation, which is under way */
async function everything(steps, systemPackages) {
  const types = steps.of('types', 'tsc', ['-p', 'tsconfig.json']);
  const lint = steps.of('lint and format', 'biome', ['check', '--error-on-warnings', '.']);
  const engine = steps.of('DynamoDB Local', 'tsx', ['test/support/prepare.ts']);
  await Promise.all([steps.together([types, lint]), steps.check(engine), systemPackages]);
  if (!ci) return tests(steps, chosen);

  // What computes and times nothing takes what other steps leave: they wait for the registry, and for the emulator, most of the time.
  const worlds = steps.of('simulated worlds', 'tsx', [
    'test/robustness/simulation/main.ts',
    '--seeds',
    '12000',
    '--from',
    '100001',
  ]);
  const variants = steps.of('known-bad variants', 'tsx', ['test/robustness/simulation/main.ts', 'mutants']);
  const models = steps.of('models', 'tsx', ['spec/main.ts']);
  const onGateways = (name) =>
    steps.of(`${name}, on gateways`, 'tsx', ['test/robustness/zookeeper/clients/main.ts', name]);
  await steps.beside([[worlds, variants], [models]], async () => {
    const others = async () => {
      await thePackage(steps);
      await steps.together(['go', 'curator', 'kafka'].map(onGateways));
    };
    await Promise.all([endToEnd(steps), others()]); // they wait most of their time
    await steps.check(onGateways('kazoo')); // some of its tests wait for five seconds at most until a server is back
  });
  await tests(steps, chosen); // they need a core when they ask for one
  // Last and alone: it asks how quick the machine is, and takes all that it can get.
  await steps.check(steps.of('real faults', 'tsx', ['test/robustness/nemesis/main.ts', '--seconds', '60']));
}

const tally = new Tally();
const steps = new Steps(root, tally);
const systemPackages = ci && installSystemPackages(steps); // beside npm, which uses one core
try {
  await ensureInstalled(root);
} catch (error) {
  await systemPackages; // apt must not be left half done
  console.error(error.message);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
await everything(steps, systemPackages);
process.exitCode = tally.close();
