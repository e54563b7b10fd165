/** The checks of each tier, and their order. CONTRIBUTING.md describes them. */
import { endToEnd, inBackground, run, script, tool, vitest } from './steps.mjs';

const SIMULATE = 'test/robustness/simulation/main.ts';
const NEMESIS = 'test/robustness/nemesis/main.ts';
const PACKAGE = 'test/e2e/package/smoke.ts';

const seeds = (kind, count, from) =>
  script(`${count} seeds: ${kind}`, SIMULATE, kind, '--seeds', `${count}`, '--from', `${from}`);
const rehearsal = (title, ...args) => script(`rehearsal: ${title}`, 'test/robustness/rehearsal/main.ts', ...args);
const client = (name) => script(`${name} on gateways`, 'test/robustness/clients/main.ts', name);
/** Concurrent test runs would each download DynamoDB Local. */
const fetchEngine = script('DynamoDB Local', 'test/support/prepare.ts');

export async function quick(tally) {
  await Promise.all([
    run(tally, tool('types', 'tsc', '-p', 'tsconfig.json')),
    run(tally, tool('lint and format', 'biome', 'check', '--error-on-warnings', '.')),
    run(tally, fetchEngine),
  ]);
  await Promise.all([
    inBackground(tally, vitest('unit tests', ['unit'])),
    run(tally, vitest('contract, compatibility and smoke tests', ['contract', 'compat', 'smoke'])),
  ]);
}

export function selected(tally, files) {
  return run(tally, vitest('selected tests', [], { args: files }));
}

export async function ci(tally) {
  await quick(tally);
  if (process.platform !== 'linux') tally.skip('the rehearsal', 'it needs Linux');
  // Checks on real leases mostly wait, and need a core promptly when they do not. CPU-bound checks use what is left.
  await Promise.all([
    run(
      tally,
      script('Consul, from conda-forge', 'test/robustness/registry/prepare.ts'),
      vitest('integration tests', ['integration']),
      script('the package, installed outside the checkout', PACKAGE),
      vitest('contract tests on Node 24', ['contract'], { node: '24' }),
      endToEnd('cdk deploy, the printed template and failovers on the emulator', '--only', '3,13'),
      client('kazoo'),
      ...(process.platform === 'linux' ? [rehearsal('each image starts and takes a snapshot', '--short')] : []),
    ),
    inBackground(
      tally,
      vitest('unit tests on Node 24', ['unit'], { node: '24' }),
      tool('unused files, exports and dependencies', 'knip'),
      script('the docs site', 'test/e2e/site/main.ts'),
      seeds('election', 3_000, 100_001),
      script('a sample of the mutants', SIMULATE, 'mutants', '--sample', '30'),
    ),
  ]);
}

export const LONG_PARTS = {
  seeds: [
    seeds('election', 20_000, 100_001),
    seeds('cluster', 2_000, 1),
    seeds('workforce', 300, 1),
    seeds('cell', 2_000, 1),
    seeds('cell-with-pokes', 500, 1),
    seeds('cell-forwarding', 1_000, 1),
    seeds('etcd', 2_000, 1),
    seeds('registry', 2_000, 1),
  ],
  mutants: [script('all mutants', SIMULATE, 'mutants')],
  models: [script('models', 'spec/main.ts')],
  nemesis: [
    script('nemesis: elections', NEMESIS, '--seconds', '60'),
    script('nemesis: workers', NEMESIS, '--workers', '--each', '24'),
    script('nemesis: gateways', NEMESIS, '--gateways', '--each', '24'),
  ],
  rehearsal: [
    rehearsal('each protocol'),
    rehearsal('a blocked Put must fail it', '--plant', 'blocked-put', '--expect', 'its event loop was blocked'),
  ],
  e2e: [endToEnd('all scenarios on the emulator')],
  clients: ['kazoo', 'go', 'curator', 'kafka', 'sasl'].map(client),
  robustness: [vitest('mixed builds, and comparisons with the real servers', ['robustness'])],
  etcd: ['etcdctl', 'python', 'patroni', 'jetcd', 'locks', 'concurrency', 'robustness', 'kubernetes'].map(client),
  registry: ['consul', 'eureka', 'rolling'].map(client),
  package: [script('the package, on each Node', PACKAGE, '--long')],
  coverage: [
    vitest('branch coverage', ['unit', 'contract', 'compat', 'smoke', 'integration'], { args: ['--coverage'] }),
  ],
};

export function long(tally, parts) {
  const chosen = parts.length > 0 ? parts : Object.keys(LONG_PARTS);
  return run(tally, fetchEngine, ...chosen.flatMap((part) => LONG_PARTS[part]));
}
