/** A check that no run includes would never fail. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { LAST_COMMIT } from '../../compat/release-table.js';
import { CLIENTS } from '../../robustness/clients/clients.js';
import { KINDS } from '../../robustness/simulation/kinds.js';
import { runOf, TEST_FILES, TESTS } from '../../runner/files.mjs';
import { firstSeedOf } from '../../runner/first-seed.mjs';
import { planOf } from '../../runner/plan.mjs';
import { BUILT_TEMPLATES, LONG_PARTS, LONG_TIER, SUITES } from '../../runner/runs.mjs';
import { comparableTemplates } from '../../runner/templates.mjs';
import { filesIn, read } from '../../support/markdown.js';

const commandsOf = (...args: string[]): string[][] => {
  const { first, runs } = planOf(args, () => ['lib/log/any.ts']);
  return [...first, ...runs.flatMap(({ steps }) => steps)].map(({ command }) => command);
};
const LONG = commandsOf('--long', ...Object.keys(LONG_TIER));
const firstArguments = (program: string) => LONG.filter(([, file]) => file === program).map(([, , first]) => first);

test('the workflows run every suite, and every part of the long tier', () => {
  const [nightly, onChange] = ['nightly', 'test'].map((name) => parse(read(`.github/workflows/${name}.yml`)));
  expect(nightly.jobs.long.strategy.matrix.part).toEqual(Object.keys(LONG_PARTS));
  const commands: string[] = onChange.jobs.test.strategy.matrix.include.map(({ command }) => command);
  expect(commands.flatMap((command) => /--suite (\w+)/.exec(command)?.[1] ?? [])).toEqual(Object.keys(SUITES));
});

test("the long tier runs every client's suite and every simulation", () => {
  expect(new Set(firstArguments('test/robustness/clients/main.ts'))).toEqual(new Set(Object.keys(CLIENTS)));
  expect(firstArguments('test/robustness/simulation/main.ts')).toEqual(expect.arrayContaining(['election', ...KINDS]));
});

test('the gate or the long tier runs every test file, and the gate all those of `npm test`', () => {
  const gate = commandsOf('--ci').flat();
  const all = [...gate, ...LONG.flat()];
  expect(TEST_FILES.filter((file) => !all.includes(file))).toEqual([]);
  expect(TEST_FILES.filter((file) => runOf(file) === 'quick' && !gate.includes(file))).toEqual([]);
});

test('every listed path exists', () => {
  const files = [
    ...['lib', 'lambda', 'bin', 'scripts', 'demo', 'entries', 'docs', 'examples', 'spec', 'test'].flatMap(filesIn),
    ...filesIn('clients'),
    'README.md',
    'CHANGELOG.md',
    'CONTRIBUTING.md',
    'package.json',
    'package-lock.json',
    'cdk.json',
    BUILT_TEMPLATES,
  ];
  const prefixes = [
    ...Object.values(TESTS).flatMap((listed) => listed.map((prefix) => `test/${prefix}`)),
    ...Object.values(LONG_TIER).flatMap(({ subject = [] }) => subject),
    ...Object.values(LONG_TIER).flatMap(({ steps }) =>
      steps.flatMap(({ onlyAfter = [], dueAfter = [] }) => [...onlyAfter, ...dueAfter]),
    ),
  ];
  expect(prefixes.filter((prefix) => !files.some((file) => file.startsWith(prefix)))).toEqual([]);
});

describe('a change selects', () => {
  const chosen = (all: object, args: string[], file: string) => {
    const { unchanged } = planOf(args, () => [file]);
    return Object.keys(all).filter((name) => !unchanged.includes(name));
  };

  test.each([
    ['package-lock.json', Object.keys(SUITES)],
    ['lib/lease/writes.ts', Object.keys(SUITES)],
    ['lambda/job.ts', ['aws', 'templates', 'upgrade']],
    ['test/integration/console/page.test.ts', ['tools']],
    ['test/integration/cli/run.test.ts', []],
    ['LICENSE', []],
    ['test/integration/permissions/module-program.ts', ['tools']],
    ['test/runner/runs.mjs', Object.keys(SUITES)],
    ['bin/tenure.ts', ['cells', 'tasks', 'tools', 'docs', 'upgrade']],
  ])('for %s the suites %j', (file, suites) => {
    expect(chosen(SUITES, ['--since', 'base'], file)).toEqual(suites);
  });

  test.each([
    ['lib/recipes/lock.ts', ['locks', 'tools', 'languages'], 'cells'],
    ['lib/cells/etcd/protocol.ts', ['cells', 'tools'], 'locks'],
    ['test/support/dynamo-rules/conflicts.ts', ['tasks', 'aws', 'templates'], 'package'],
  ])('for %s the suites %j, which import it, but not %s', (file, suites, other) => {
    const selected = chosen(SUITES, ['--since', 'base'], file);
    expect(selected).toEqual(expect.arrayContaining(suites));
    expect(selected).not.toContain(other);
  });
});

describe('the end of a piece of work', () => {
  const linesAfter = (file: string) =>
    planOf(['--long', '--since', 'base'], () => [file]).runs.flatMap(({ steps }) =>
      steps.map(({ command }) => command.join(' ')),
    );

  test.each([
    ['LICENSE', undefined],
    ['package-lock.json', ['versions']],
    ['lib/election/election.ts', ['mutants', 'all-seeds', 'nemesis']],
    ['lib/cloud/shared/function.ts', ['mutants', 'alarms']],
    ['lib/tasks/workforce/worker.ts', ['mutants', 'all-seeds', 'nemesis']],
    ['lib/log/log.ts', ['mutants', 'robustness', 'all-seeds', 'nemesis', 'rehearsal']],
    ['lib/cells/etcd/protocol.ts', ['mutants', 'robustness', 'all-seeds', 'nemesis', 'rehearsal', 'etcd']],
    ['lib/names/node-version.ts', ['mutants', 'rehearsal', 'clients', 'etcd', 'registry']],
    ['test/robustness/cells/etcd/leave.test.ts', ['robustness', 'etcd']],
    ['test/robustness/rehearsal/main.ts', ['rehearsal']],
    ['spec/tenure.pml', ['models']],
  ])('on %s names the long parts %j, and the command that runs them', (file, parts) => {
    const { due } = planOf(['--since', 'base'], () => [file]);
    expect(due).toEqual(parts && { parts, command: 'npm run test:long -- --since base' });
    const { runs } = planOf(['--long', '--since', 'base'], () => [file]);
    expect(runs.map(({ name }) => name)).toEqual(parts ?? []);
  });

  test('runs only the steps of a part whose subject has changed', () => {
    const words = ['cell-relays', '--in lib/cells/', '--gateways', 'main.ts election', '--workers', '--locks'];
    const runAfter = (file: string) => words.filter((word) => linesAfter(file).some((line) => line.includes(word)));
    expect(runAfter('lib/log/log.ts')).toEqual(['cell-relays', '--in lib/cells/', '--gateways']);
    expect(runAfter('lib/election/election.ts')).toEqual(['--gateways', 'main.ts election', '--workers']);
  });

  test('runs the models whole only after a change to them or to the writes, and otherwise replays their traces', () => {
    const isWhole = (file: string) =>
      linesAfter(file).flatMap((line) => (line.includes('spec/main.ts') ? line.includes('--nightly') : []));
    expect([isWhole('lib/lease/writes.ts'), isWhole('lib/lease/record.ts')]).toEqual([[true, false], [false]]);
  });
});

describe('a release', () => {
  const PARTS = ['e2e', 'releases', 'outcomes', 'package', 'nemesis'];
  const planAfter = (file: string, ...args: string[]) =>
    planOf(
      ['--long', ...args],
      (commit) => (commit === LAST_COMMIT ? [file] : []),
      () => false,
    );
  const leftOut = (file: string, ...args: string[]) => planAfter(file, ...args).unchanged;
  const stepsOf = (plan: ReturnType<typeof planOf>) => plan.runs.flatMap(({ steps }) => steps);

  test.each([
    ['lib/base/errors.ts', false],
    ['lib/cells/etcd/protocol.ts', false],
    ['lib/lease/writes.ts', false],
    ['test/e2e/templates/jobs.ts', true],
    ['lib/cli/commands/operations/template/folder.ts', true],
  ])('after a change to %s runs the suites and five parts; with the templates: %s', (file, hasTemplates) => {
    const others = Object.keys(LONG_PARTS).filter((name) => !PARTS.includes(name));
    expect(leftOut(file)).toEqual([...(hasTemplates ? [] : ['suite:templates']), ...others]);
  });

  test("runs the core's nemesis, but not that of workers or gateways", () => {
    const flags = stepsOf(planAfter('lib/log/log.ts', '--release', 'nemesis')).flatMap(({ command }) => command);
    expect(['--seconds', '--locks', '--workers', '--gateways'].filter((flag) => flags.includes(flag))).toEqual([
      '--seconds',
      '--locks',
    ]);
  });

  test('runs on fixed seeds, like the gate, and a part that is only named does not', () => {
    vi.stubEnv('TENURE_SEED', undefined);
    const seedsOf = (plan: ReturnType<typeof planOf>) => new Set(stepsOf(plan).map(({ env }) => env?.TENURE_SEED));
    expect([seedsOf(planAfter('LICENSE')), seedsOf(planOf(['--ci']))]).toEqual([new Set(['1']), new Set(['1'])]);
    expect(seedsOf(planAfter('LICENSE', 'outcomes', 'nemesis'))).not.toContain('1');
  });

  test("deploys templates that differ from the last release's, and builds them only for that decision", () => {
    const differ = vi.fn(() => true);
    planOf(['--long', '--release', 'models'], () => [], differ);
    planOf(['--long', 'suite:templates'], () => [], differ);
    expect(differ).not.toHaveBeenCalled();
    const { unchanged } = planOf(['--long'], () => [], differ);
    expect(differ.mock.calls).toEqual([[LAST_COMMIT]]);
    expect(unchanged).not.toContain('suite:templates');
  });

  test.each([
    ['the version', true, {}],
    ["a function's code", true, { 'built/watchdog.zip': 'other code' }],
    ['a resource', false, { 'built/election.terraform.json': 'Tenure 0.2.0: two tables' }],
    ['the set of archives', false, { 'built/publisher.zip': 'code' }],
    ['the tutorial', false, { 'docs/tutorial.md': '<!-- test: terraform-tutorial --> npm add tenure-0.2.0.tgz' }],
  ])('after a change to %s takes the templates for the same: %s', (_, isSame, changed) => {
    const templatesOf = (version: string, others: object = {}) => {
      const root = mkdtempSync(join(tmpdir(), 'tenure-checkout-'));
      onTestFinished(() => rmSync(root, { recursive: true }));
      const files = {
        'package.json': JSON.stringify({ version }),
        'built/election.terraform.json': `Tenure ${version}: a table`,
        'built/watchdog.zip': 'code',
        'docs/tutorial.md': `<!-- test: terraform-tutorial --> npm install tenure-${version}.tgz`,
        'docs/recovery.md': '<!-- test: terraform-recovery --> tofu apply',
        ...others,
      };
      for (const [file, text] of Object.entries(files)) {
        mkdirSync(dirname(join(root, file)), { recursive: true });
        writeFileSync(join(root, file), text);
      }
      return comparableTemplates(root, join(root, 'built'));
    };
    expect(isDeepStrictEqual(templatesOf('0.1.0'), templatesOf('0.2.0', changed))).toBe(isSame);
  });

  test.each(['etcd', 'models', 'suite:templates'])('runs %s if it is named without --release', (part) => {
    expect([leftOut('LICENSE', part), leftOut('LICENSE', '--release', part)]).toEqual([[], [part]]);
  });

  test('runs a short form only without the part that contains it', () => {
    const shortForms = (file: string, ...parts: string[]) =>
      planAfter(file, ...parts).runs.flatMap(({ steps }) => steps.flatMap(({ within }) => within ?? []));
    expect(new Set(shortForms('LICENSE'))).toEqual(new Set(['mutants', 'clients', 'rehearsal', 'alarms']));
    expect(shortForms('LICENSE', 'suite:aws')).toEqual(['mutants', 'alarms', 'e2e']);
  });

  test('is published only by hand, after the gate and the parts that it needs', () => {
    const { on, jobs } = parse(read('.github/workflows/release.yml'));
    expect(Object.keys(on)).toEqual(['workflow_dispatch']);
    const suites = Object.keys(SUITES).map((name) => `suite:${name}`);
    expect(jobs[jobs.publish.needs].strategy.matrix.part).toEqual(['gate', ...suites, ...PARTS]);
  });
});

test('no test of the gate builds a release', () => {
  const building = TEST_FILES.filter((file) => runOf(file) === 'gate' && read(file).includes('buildLastRelease('));
  expect(building).toEqual([]);
});

test('no test builds another release than the last', () => {
  const building = filesIn('test').filter((file) => /\.(ts|mjs)$/.test(file) && /buildRelease\(/.test(read(file)));
  expect(building.toSorted()).toEqual([
    'test/compat/builds.ts',
    'test/compat/record.ts',
    'test/compat/release-table.ts',
    'test/runner/compare-templates.mjs',
  ]);
});

test.each([
  [['--suite', 'cell'], 'There is no suite "cell"'],
  [['--long', 'etc'], 'There is no part "etc"'],
  [['--ci', 'test/unit'], 'do not go together'],
  [['--long', '--release', '--since', 'base'], 'do not go together'],
  [['--fast'], "'--fast'"],
])('%j is refused', (args, message) => {
  expect(() => planOf(args)).toThrow(message);
});

test('each night has seeds of its own, and the models have their larger bounds', () => {
  const [first, next] = ['2027-01-01', '2027-01-02'].map((day) => firstSeedOf(new Date(day)));
  const numberOf = (flag: string, command: string[]) => Number(command[command.indexOf(flag) + 1]);
  const days = [0, 86_400_000].map((ago) => firstSeedOf(new Date(Date.now() - ago))); // midnight may have passed
  for (const command of LONG.filter((one) => one.includes('--seeds'))) {
    expect(days).toContain(numberOf('--from', command));
    expect(numberOf('--seeds', command)).toBeLessThanOrEqual(next! - first!);
  }
  expect(LONG_PARTS.models.steps[0]!.command).toContain('--nightly');
});
