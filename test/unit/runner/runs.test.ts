/** A check that no run includes would never fail. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { commitOf, LAST_RELEASE, liveReleasesFrom, RELEASES } from '../../compat/release-table.js';
import { CLIENTS } from '../../robustness/clients/clients.js';
import { KINDS } from '../../robustness/simulation/kinds.js';
import { runOf, TEST_FILES, TESTS } from '../../runner/files.mjs';
import { firstSeedOf } from '../../runner/first-seed.mjs';
import { planOf } from '../../runner/plan.mjs';
import { LONG_PARTS, LONG_TIER, SUITES } from '../../runner/runs.mjs';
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
    'cdk.json',
  ];
  const prefixes = [
    ...Object.values(TESTS).flatMap((listed) => listed.map((prefix) => `test/${prefix}`)),
    ...Object.values(LONG_TIER).flatMap(({ subject = [] }) => subject),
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
    ['lambda/job.ts', ['aws', 'templates']],
    ['test/integration/console/page.test.ts', ['tools']],
    ['test/integration/cli/run.test.ts', []],
    ['LICENSE', []],
    ['test/integration/permissions/module-program.ts', ['tools']],
    ['test/runner/runs.mjs', Object.keys(SUITES)],
    ['bin/tenure.ts', ['cells', 'tasks', 'tools', 'docs']],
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

describe('a release', () => {
  const LEFT_OUT = ['robustness', 'coverage', 'rehearsal', 'clients', 'etcd', 'registry'];
  const planAfter = (file: string, ...args: string[]) =>
    planOf(['--long', ...args], (commit) => (commit === commitOf(LAST_RELEASE) ? [file] : []));
  const leftOut = (file: string, ...args: string[]) => planAfter(file, ...args).unchanged;

  test.each([
    ['lib/base/errors.ts', LEFT_OUT],
    ['package-lock.json', LEFT_OUT],
    ['lib/cells/etcd/protocol.ts', ['coverage']],
    ['lib/log/log.ts', ['coverage']],
    ['lib/names/node-version.ts', ['coverage']],
  ])('after a change to %s leaves out %j', (file, parts) => {
    expect(leftOut(file)).toEqual(parts);
  });

  test("runs the cells' seeds, mutants and nemesis only if they have changed, and the others' always", () => {
    const [ofCells, others] = [
      ['cell-relays', '--in lib/cells/', '--gateways'],
      ['main.ts election', 'main.ts workforce', '--outside lib/cells/', '--locks'],
    ];
    const runAfter = (file: string) => {
      const lines = planAfter(file).runs.flatMap(({ steps }) => steps.map(({ command }) => command.join(' ')));
      return [...ofCells, ...others].filter((words) => lines.some((line) => line.includes(words)));
    };
    expect([runAfter('LICENSE'), runAfter('lib/log/log.ts')]).toEqual([others, [...ofCells, ...others]]);
  });

  test('runs the programs of the oldest release and the last two, and the night those of all', () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const releasesIn = (...args: string[]) => {
      vi.stubEnv('TENURE_FEW_RELEASES', planAfter('LICENSE', ...args).runs[0].steps.at(-1).env.TENURE_FEW_RELEASES);
      return liveReleasesFrom('0.2');
    };
    expect(releasesIn('--release', 'releases')).toEqual(['0.2', ...RELEASES.slice(-2)]);
    expect(releasesIn('releases')).toEqual(RELEASES.slice(1));
  });

  test('runs a part that is named, unless it is asked only for what it needs', () => {
    expect([leftOut('LICENSE', 'etcd'), leftOut('LICENSE', '--release', 'etcd')]).toEqual([[], ['etcd']]);
  });

  test('runs a short form only without the part that contains it', () => {
    const shortForms = (file: string, ...parts: string[]) =>
      planOf(['--long', ...parts], () => [file]).runs.flatMap(({ steps }) =>
        steps.flatMap(({ within }) => within ?? []),
      );
    expect(shortForms('lib/log/any.ts')).toEqual([]);
    expect(shortForms('LICENSE')).toContain('clients');
    expect(shortForms('LICENSE', 'suite:aws')).toEqual(['mutants', 'alarms', 'e2e']);
  });

  test('is published only by hand, after the long parts', () => {
    const { on, jobs } = parse(read('.github/workflows/release.yml'));
    expect(Object.keys(on)).toEqual(['workflow_dispatch']);
    expect(jobs[jobs.publish.needs].uses).toBe('./.github/workflows/nightly.yml');
  });
});

test('of the tests in the gate, only the comparison with the last release builds a release', () => {
  const building = TEST_FILES.filter((file) => runOf(file) === 'gate' && read(file).includes('buildRelease('));
  expect(building).toEqual(['test/robustness/outcomes/generated.test.ts']);
});

test.each([
  [['--suite', 'cell'], 'There is no suite "cell"'],
  [['--long', 'etc'], 'There is no part "etc"'],
  [['--ci', 'test/unit'], 'do not go together'],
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
