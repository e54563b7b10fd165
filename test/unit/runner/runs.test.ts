/** A check that no run includes would never fail. */
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { CLIENTS } from '../../robustness/clients/clients.js';
import { KINDS } from '../../robustness/simulation/kinds.js';
import { runOf, TEST_FILES, TESTS } from '../../runner/files.mjs';
import { firstSeedOf } from '../../runner/first-seed.mjs';
import { lastPassed } from '../../runner/last-passed.mjs';
import { planOf } from '../../runner/plan.mjs';
import { LONG_PARTS, SUITES } from '../../runner/runs.mjs';
import { filesIn, read } from '../../support/markdown.js';

const commandsOf = (...args: string[]): string[][] => {
  const { first, runs } = planOf(args, () => ['lib/lease/', 'lib/cells/gateway/']);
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
    'package.json',
    'cdk.json',
  ];
  const prefixes = [
    ...Object.values(TESTS).flatMap((listed) => listed.map((prefix) => `test/${prefix}`)),
    ...[...Object.values(SUITES), ...Object.values(LONG_PARTS)].flatMap(({ subject = [] }) => subject),
  ];
  expect(prefixes.filter((prefix) => !files.some((file) => file.startsWith(prefix)))).toEqual([]);
});

describe('a change selects', () => {
  const chosen = (all: object, args: string[], file: string) => {
    const { unchanged } = planOf(args, () => [file]);
    return Object.keys(all).filter((name) => !unchanged.includes(name));
  };

  test.each([
    ['lib/cells/etcd/protocol.ts', ['cells']],
    ['lib/cli/commands/tasks/work.ts', ['tasks', 'tools']],
    ['lambda/job.ts', ['aws', 'templates']],
    ['test/integration/console/page.test.ts', ['tools']],
    ['test/integration/cli/run.test.ts', []],
    ['lib/base/clock.ts', []],
  ])('for %s the suites %j', (file, suites) => {
    expect(chosen(SUITES, ['--since', 'base'], file)).toEqual(suites);
  });

  test('of the slowest parts, those whose subject it touches, unless one is named', () => {
    expect(chosen(lastPassed(), ['--long'], 'spec/main.ts')).toEqual(['models']);
    expect(planOf(['--long', 'etcd'], () => []).runs).toMatchObject([{ recordAs: 'etcd' }]);
    expect(planOf(['--long', '--due', 'etcd'], () => []).runs).toEqual([]);
  });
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
