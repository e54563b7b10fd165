/** The steps of `npm test`, of the gate, of each suite and of each part of the long tier. test/README.md describes them. */
import { pagesWith } from '../support/markers.mjs';
import { isComputing, runOf, TEST_FILES } from './files.mjs';
import { firstSeedOf } from './first-seed.mjs';
import { endToEnd, pytest, script, tool, vitest, withReport } from './steps.mjs';

/**
 * @typedef {object} Run
 * @property {import('./steps.mjs').Step[]} steps
 * @property {string[]} [subject] prefixes of paths: what it tests, and what it reads or starts without an import.
 * Only a suite has one
 */

const SIMULATE = 'test/robustness/simulation/main.ts';
const NEMESIS = 'test/robustness/nemesis/main.ts';
const ALARMS = 'test/robustness/alarms/main.ts';
const PACKAGE = 'test/e2e/package/smoke.ts';
const PREPARE = 'test/support/prepare.ts';
const TONIGHT = firstSeedOf(new Date());

/** Marks a short form, which is left out of a run that has the long part. */
const within = (part, step) => ({ ...step, within: part });

/** Stands for the built templates in a list of paths. */
export const BUILT_TEMPLATES = 'dist/templates/';

/** Marks steps of a suite that a release needs only if one of these paths has changed since the last one. */
const onlyAfter = (paths, ...steps) => steps.map((step) => ({ ...step, onlyAfter: paths }));

/** Marks steps that no release waits for. They run each night, and at the end of work on one of these paths. */
const dueAfter = (paths, ...steps) => steps.map((step) => ({ ...step, dueAfter: paths }));

const LEASE = ['lib/lease/', 'lib/dynamo/'];
const ELECTION_LAYERS = ['lib/candidate/', 'lib/jobs/', 'lib/election/'];
const ELECTION = [...LEASE, ...ELECTION_LAYERS];
const REHEARSAL = 'test/robustness/rehearsal/';
const CELL_IMAGE = ['lib/cloud/cell/', 'lib/names/node-version.ts'];
const ALL_CELLS = ['lib/cells/', 'lib/log/'];
const MUTANTS = 'test/robustness/mutants/';
const SIMULATORS = ['test/support/simulation/', 'test/robustness/simulation/'];
const TASK_CHECKERS = 'test/support/simulation/tasks/';
const FAULTS = [...ELECTION, 'test/robustness/nemesis/'];

const seeds = (kind, count) =>
  script(`${count} seeds from ${TONIGHT}: ${kind}`, SIMULATE, kind, '--seeds', `${count}`, '--from', `${TONIGHT}`);
const mutants = (title, ...args) => script(title, SIMULATE, 'mutants', ...args);
const rehearsal = (title, ...args) => script(`rehearsal: ${title}`, 'test/robustness/rehearsal/main.ts', ...args);
const client = (name) => script(`${name} on gateways`, 'test/robustness/clients/main.ts', name);
/** Other projects' clients depend on the protocol and on the image. */
const clients = (protocol, ...names) =>
  dueAfter(
    [`lib/cells/${protocol}/`, ...CELL_IMAGE, `test/robustness/cells/${protocol}/`, 'test/robustness/clients/'],
    ...names.map(client),
  );
const requestLayer = (sdk) => vitest(`the request layer on the ${sdk} AWS SDK`, ['test/integration/dynamo/'], { sdk });

const filesOf = (run) => TEST_FILES.filter((file) => runOf(file) === run);
const some = (title, files, options) => (files.length === 0 ? [] : [vitest(title, files, options)]);
const computing = (title, files, options) => some(`${title}: tests that compute`, files.filter(isComputing), options);
const waiting = (title, files, options) =>
  some(
    `${title}: tests on real engines and leases`,
    files.filter((file) => !isComputing(file)),
    options,
  );
const tests = (title, files = filesOf(title), options = {}) => [
  ...computing(title, files, options),
  ...waiting(title, files, options),
];

export const FETCH_ENGINE = script('DynamoDB Local', PREPARE, 'engine');
export const BUILD = script('the build for the tests', PREPARE, 'package');
const BUILD_LAST_RELEASE = script('the build of the last release', PREPARE, 'last-release');
const FETCH_CONSUL = script('Consul, from conda-forge', 'test/robustness/cells/registry/prepare.ts');
const LINT_AND_TYPES = [
  tool('lint and format', 'biome', 'check', '--error-on-warnings', '.'),
  tool('types', 'tsc', '-p', 'tsconfig.json'),
];
const GATE_FILES = [...filesOf('quick'), ...filesOf('gate')];

/** `first` needs no engine, and runs while that is downloaded. The budgets are seconds of CPU time, after the install. */
export const QUICK = {
  budget: 350,
  first: [...LINT_AND_TYPES, ...computing('quick', filesOf('quick')), BUILD],
  steps: waiting('quick', filesOf('quick')),
};

/** Everything in `QUICK`, and more. */
export const GATE = {
  budget: 650,
  first: [
    ...LINT_AND_TYPES,
    tool('unused files, exports and dependencies', 'knip'),
    script('ruff and mypy', 'test/runner/python/main.ts'),
    script('the build of the package', PREPARE, 'whole-package'),
  ],
  steps: [
    ...computing('gate', GATE_FILES),
    mutants('the fixed mutants', '--fixed'),
    ...waiting('gate', GATE_FILES),
    script('the packed package, installed and imported', PACKAGE, '--short'),
  ],
};

const CELLS = ['lib/cells/', 'lib/log/', 'lib/cli/commands/cell/', 'lib/cloud/cell/', 'test/support/cells/'];
const TASKS = ['lib/tasks/', 'lib/cli/commands/tasks/', 'lib/cli/commands/cluster/', 'lib/cloud/cluster/'];

const COMMAND = ['bin/tenure.ts', 'lib/cli/process/'];
const PACKED = [
  'package.json',
  'entries/',
  'scripts/build/',
  'scripts/install',
  'scripts/prepare',
  'scripts/postpack',
  'lib/index.ts',
];
const TESTS_OF_TEMPLATES = [
  'test/e2e/templates/',
  'examples/terraform/',
  'test/e2e/aws/requirements.txt',
  'test/e2e/aws/conflict-proxy-program',
];

/** Shared code, such as `lib/base`, selects the suites that import it. @type {Record<string, Run>} */
export const SUITES = {
  election: {
    subject: [...ELECTION_LAYERS, 'lib/simulation/'],
    steps: [
      vitest('300 more seeds of the election', ['test/simulation/election/simulation'], {
        env: { SIMULATION_SEED: '101', SIMULATION_SEEDS: '300' },
      }),
    ],
  },
  cells: {
    subject: [...CELLS, ...COMMAND, 'test/support/simulation/cells/', 'test/robustness/cells/zookeeper/clients/kazoo/'],
    steps: [
      FETCH_CONSUL,
      within('mutants', mutants('the mutants of cells', '--in', 'lib/cells/')),
      ...tests('cells'),
      within('clients', client('kazoo')),
      ...(process.platform === 'linux'
        ? [within('rehearsal', rehearsal('each image starts and takes a snapshot', '--short'))]
        : []),
    ],
  },
  tasks: {
    subject: [...TASKS, ...COMMAND, 'test/support/simulation/tasks/'],
    steps: [within('mutants', mutants('the mutants of tasks', '--in', 'lib/tasks/')), ...tests('tasks')],
  },
  locks: {
    subject: ['lib/recipes/', 'lib/http/api/', 'test/support/simulation/lock-scoreboard/'],
    steps: tests('locks'),
  },
  postgres: {
    subject: [
      'lib/postgres/',
      'test/integration/postgres/',
      'lib/cli/commands/local/functions/',
      'examples/local-loop/',
    ],
    steps: [
      script('the ORMs, and the last release', 'test/integration/postgres/prepare.ts'),
      within('mutants', mutants('the mutants of the fence in PostgreSQL', '--in', 'lib/postgres/')),
      ...tests('postgres'),
    ],
  },
  forward: {
    subject: ['lib/forward/', 'examples/forward/', 'test/integration/forward/'],
    steps: [within('mutants', mutants('the mutants of forwarding', '--in', 'lib/forward/')), ...tests('forward')],
  },
  tools: {
    subject: [
      ...COMMAND,
      'scripts/start',
      'lib/cli/',
      'lib/http/',
      'lib/console/',
      'lib/local/',
      'demo/',
      'examples/http/',
    ],
    steps: tests('tools'),
  },
  languages: {
    subject: [
      'lib/http/',
      'lambda/lease-api',
      'examples/http/',
      'examples/go-lock/',
      'test/integration/languages/',
      'clients/python/',
      'lib/recipes/',
      'lib/tasks/',
    ],
    steps: tests('languages'),
  },
  python: {
    subject: [
      'clients/python/',
      'examples/http/',
      'examples/terraform/billing.py',
      'lib/http/',
      'test/runner/python/',
      ...pagesWith('once-python'),
    ],
    steps: [
      pytest('the Python client'),
      { ...pytest('the Python client on Python 3.14'), env: { TENURE_PYTHON: '3.14' } },
      pytest('the Python client, installed in each way', '-n', '2', 'tests/installs.py'),
    ],
  },
  aws: {
    subject: [
      ...['lib/cloud/', 'lib/serverless/', 'lib/dynamo/', 'lambda/', 'bin/app', 'bin/config', 'bin/stack'],
      ...['bin/ecs-candidate', 'bin/printed-commands', 'scripts/templates/', 'cdk.json', ...pagesWith('aws-')],
      ...['test/e2e/aws/', 'test/e2e/contract/', 'test/robustness/alarms/', 'test/support/account'],
      'test/support/lambda-runtime/',
      ...['test/e2e/cdk-versions/', 'examples/order-locks/', 'lib/recipes/', 'clients/python/src/', 'lib/http/api/'],
    ],
    steps: [
      within('mutants', mutants('the mutants of the guardians', '--in', 'lib/election/guardian/')),
      ...tests('aws'),
      within('alarms', script('functions and their alarms, in short', ALARMS, '--short')),
      within(
        'e2e',
        endToEnd(
          "the README's steps, the printed template, a crash, a job, locks, Python, an upgrade and an account run's removal on the emulator",
          '--only',
          'crash,printed,contract,jobs,readme,container-job,order-locks,account-faults,languages,upgrade',
        ),
      ),
      script('the examples across the peer range of the CDK', 'test/e2e/cdk-versions/main.ts'),
      requestLayer('lowest'),
    ],
  },
  templates: {
    subject: [
      ...[
        'scripts/templates/',
        'scripts/build/templates',
        'lib/cli/commands/operations/template/',
        'lib/cli/commands/operations/print/hcl',
      ],
      ...['lib/cloud/', 'lambda/', 'clients/python/src/'],
      ...pagesWith('terraform-'),
      ...TESTS_OF_TEMPLATES,
    ],
    steps: onlyAfter(
      [BUILT_TEMPLATES, 'lib/cli/commands/operations/template/', ...TESTS_OF_TEMPLATES],
      withReport(script('Terraform, SAM and an upgrade on the emulator', 'test/e2e/templates/main.ts')),
    ),
  },
  docs: {
    subject: [
      ...COMMAND,
      ...PACKED,
      'README.md',
      'CHANGELOG.md',
      'CONTRIBUTING.md',
      'docs/',
      'examples/',
      'scripts/reference/',
      'test/e2e/site/',
    ],
    steps: [FETCH_CONSUL, script('the docs site', 'test/e2e/site/main.ts'), ...tests('docs')],
  },
  package: {
    subject: [...PACKED, 'test/e2e/package/'],
    steps: [within('package', script('the package, installed from git and by each package manager', PACKAGE))],
  },
  harness: {
    subject: ['test/support/', 'test/e2e/aws/', 'test/robustness/nemesis/', 'test/robustness/rehearsal/'],
    steps: tests('harness'),
  },
  upgrade: {
    subject: ['lib/', 'lambda/', 'bin/', 'test/robustness/outcomes/'],
    steps: [BUILD_LAST_RELEASE, ...tests('upgrade').map((step) => within('outcomes', step))],
  },
};

/** The number of seeds of each simulation of cells. */
const SEEDS_OF_CELLS = {
  cell: 2_000,
  'cell-with-pokes': 500,
  'cell-forwarding': 1_000,
  'cell-relays': 300,
  'cell-damage': 500,
  'cell-lost-table': 150,
  'cell-partial': 300,
  'cell-lasting': 200,
  'etcd-partial': 300,
  'etcd-lasting': 200,
  'registry-partial': 300,
  'registry-lasting': 200,
  etcd: 2_000,
  registry: 2_000,
};
const OF_UNITS_AND_STORES = GATE_FILES.filter((file) => /^test\/(unit|contract)\//.test(file));
/** Coverage is measured for the lease, the election and the functions, which the other products' tests add nothing to. */
const OF_COVERED_CODE = GATE_FILES.filter((file) => !/\/(cells|cloud|cli|robustness|package)\//.test(file));

/** @type {Record<string, Run>} */
export const LONG_PARTS = {
  versions: {
    steps: dueAfter(
      ['package-lock.json', 'lib/dynamo/', 'lib/base/'],
      ...tests('Node 24, on which the Terraform modules run the functions', OF_UNITS_AND_STORES, { node: '24.24.1' }),
      requestLayer('newest'),
    ),
  },
  mutants: {
    steps: [
      ...dueAfter(['lib/', MUTANTS, ...SIMULATORS], mutants('the mutants outside cells', '--outside', 'lib/cells/')),
      ...dueAfter([...ALL_CELLS, MUTANTS], mutants('the mutants of cells', '--in', 'lib/cells/')),
    ],
  },
  alarms: {
    steps: dueAfter(
      ['lib/cloud/', 'lib/serverless/', 'lambda/', 'test/robustness/alarms/'],
      script('functions and their alarms', ALARMS),
    ),
  },
  e2e: { steps: [endToEnd('all scenarios on the emulator')] },
  robustness: {
    steps: dueAfter([...ALL_CELLS, 'test/robustness/cells/'], ...tests('robustness')),
  },
  releases: {
    steps: [
      BUILD_LAST_RELEASE,
      ...tests('releases'),
      vitest("real gateways and commands on every release's data", ['test/compat/stored-data'], {
        env: { TENURE_FORM: 'full' },
      }),
    ],
  },
  outcomes: {
    steps: [
      BUILD_LAST_RELEASE,
      vitest('generated inputs, beside the last release', filesOf('upgrade'), {
        env: { TENURE_FORM: 'full', TENURE_SEED: `${TONIGHT}` },
      }),
      vitest('ordinary programs, beside the last release', filesOf('outcomes')),
    ],
  },
  package: {
    steps: [script('the package, on each Node', PACKAGE, '--long')],
  },
  coverage: { steps: dueAfter([], vitest('branch coverage', [...OF_COVERED_CODE, '--coverage'])) },
  'all-seeds': {
    steps: [
      ...dueAfter([...ELECTION, 'lib/simulation/'], seeds('election', 20_000)),
      ...dueAfter([...ELECTION, 'lib/log/', 'lib/tasks/cluster/', TASK_CHECKERS], seeds('cluster', 2_000)),
      ...dueAfter([...ELECTION, 'lib/tasks/', TASK_CHECKERS], seeds('workforce', 300), seeds('shards', 300)),
      ...dueAfter(
        [...ALL_CELLS, 'test/support/simulation/cells/'],
        ...Object.entries(SEEDS_OF_CELLS).map(([kind, count]) => seeds(kind, count)),
      ),
      ...dueAfter(
        [...ELECTION, 'lib/recipes/', 'lib/http/api/once', 'test/support/simulation/recipes/'],
        vitest(`5000 seeds from ${TONIGHT}: work that runs once`, ['test/simulation/recipes/once-world'], {
          env: { SIMULATION_SEEDS: '5000', SIMULATION_SEED: `${TONIGHT}` },
        }),
      ),
      ...dueAfter(
        ['lib/jobs/', 'test/support/simulation/jobs/'],
        vitest(`2000 seeds from ${TONIGHT}: unfinished firings`, ['test/simulation/election/firings'], {
          env: { SIMULATION_SEEDS: '2000', SIMULATION_SEED: `${TONIGHT}` },
        }),
      ),
      ...dueAfter(
        [...LEASE, 'lib/simulation/'],
        vitest('the simulated table beside the engines', ['test/contract/simulation/'], {
          env: { SIMULATION_OPERATIONS: '4000', SIMULATION_SEED: `${TONIGHT}` },
        }),
      ),
    ],
  },
  models: {
    steps: [
      ...dueAfter(['spec/', 'lib/lease/writes.ts'], script('models', 'spec/main.ts', '--nightly')),
      ...dueAfter(['lib/lease/'], script("the model's traces on the code", 'spec/main.ts', 'replay')),
    ],
  },
  nemesis: {
    steps: [
      script('nemesis: elections', NEMESIS, '--seconds', '60'),
      script('nemesis: locks', NEMESIS, '--locks', '--each', '12'),
      script('nemesis: PostgreSQL', NEMESIS, '--postgres', '--each', '12'),
      script('nemesis: saves', NEMESIS, '--saves', '--each', '12'),
      script('nemesis: groups', NEMESIS, '--groups', '--each', '12'),
      script('nemesis: containers', NEMESIS, '--containers', '--each', '4'),
      script('nemesis: commands', NEMESIS, '--commands', '--each', '4'),
      ...dueAfter(['lib/tasks/', ...FAULTS], script('nemesis: workers', NEMESIS, '--workers', '--each', '24')),
      ...dueAfter([...ALL_CELLS, ...FAULTS], script('nemesis: gateways', NEMESIS, '--gateways', '--each', '24')),
    ],
  },
  rehearsal: {
    steps: [
      ...dueAfter([...ALL_CELLS, ...CELL_IMAGE, REHEARSAL], rehearsal('each protocol')),
      ...dueAfter(
        [...['zookeeper', 'etcd', 'registry'].map((protocol) => `lib/cells/${protocol}/`), ...CELL_IMAGE, REHEARSAL],
        rehearsal('a table that fails in part', '--partial'),
        rehearsal('stock clients behind a load balancer', '--cloud-map', '--props', '{"loadBalancer":true}'),
        rehearsal('stock clients without a load balancer', '--cloud-map'),
        rehearsal(
          'the smallest gateways',
          '--light',
          '--protocol',
          'zookeeper',
          '--props',
          '{"memoryLimitMiB":512,"writeBudget":25}',
        ),
        rehearsal('a blocked Put must fail it', '--plant', 'blocked-put', '--expect', 'its event loop was blocked'),
      ),
    ],
  },
  clients: {
    steps: clients('zookeeper', 'kazoo', 'go', 'curator', 'kafka', 'sasl', 'solr'),
  },
  etcd: {
    steps: clients('etcd', 'etcdctl', 'python', 'patroni', 'jetcd', 'locks', 'concurrency', 'robustness', 'kubernetes'),
  },
  registry: {
    steps: clients('registry', 'consul', 'eureka', 'rolling'),
  },
};

/** Everything besides the gate. @type {Record<string, Run>} */
export const LONG_TIER = {
  ...Object.fromEntries(Object.entries(SUITES).map(([name, suite]) => [`suite:${name}`, suite])),
  ...LONG_PARTS,
};
