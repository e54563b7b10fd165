/** A check that no run includes would never fail. */
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { CLIENTS } from '../../robustness/clients/clients.js';
import { KINDS } from '../../robustness/simulation/kinds.js';
import { runOf, TEST_FILES, TESTS } from '../../runner/files.mjs';
import { firstSeedOf } from '../../runner/first-seed.mjs';
import { lastPassed, whyDue } from '../../runner/last-passed.mjs';
import { planOf } from '../../runner/plan.mjs';
import { LONG_PARTS, LONG_TIER, SUITES } from '../../runner/runs.mjs';
import { filesIn, read } from '../../support/markdown.js';

const commandsOf = (...args: string[]): string[][] => {
  const { first, runs } = planOf(args, () => ['package-lock.json']);
  return [...first, ...runs.flatMap(({ steps }) => steps)].map(({ command }) => command);
};
const LONG = commandsOf('--long');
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
    ...Object.values(LONG_TIER).flatMap(({ subject }) => subject),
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

  test('of the slowest parts, those whose subject it touches, unless one is named', () => {
    const selected = chosen(LONG_TIER, ['--long'], 'spec/main.ts');
    expect(selected.filter((name) => LONG_TIER[name].onlyIfDue)).toEqual(['models']);
    expect(selected).toEqual(expect.arrayContaining(['suite:cells', 'seeds']));
    expect(planOf(['--long', 'etcd'], () => []).runs).toMatchObject([{ recordAs: 'etcd' }]);
    expect(planOf(['--long', '--due', 'etcd'], () => []).runs).toEqual([]);
  });
});

describe('before a release', () => {
  test('a part is due until it has passed, and again after a change since its own commit', () => {
    const changes = (commit: string) => (commit === 'monday' ? ['lib/base/clock.ts', 'lib/lease/writes.ts'] : []);
    const passed = { models: 'monday', 'suite:locks': 'tuesday' };
    expect(['seeds', 'models', 'suite:locks'].map((part) => whyDue(part, changes, passed))).toEqual([
      'no pass is recorded',
      'changed since monday: lib/base/clock.ts and 1 more',
      undefined,
    ]);
  });

  test('the record of one part makes no other part due, and names only parts that exist', () => {
    const isDue = (part: string) => whyDue(part, () => ['test/runner/last-passed.json'], { [part]: 'monday' });
    expect(Object.keys(LONG_TIER).filter(isDue)).toEqual([]);
    expect(Object.keys(LONG_TIER)).toEqual(expect.arrayContaining(Object.keys(lastPassed())));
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
