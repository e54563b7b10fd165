/** A step is one program of a test run. This file builds steps, runs them, and counts their results. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The line by which a program reports a suite that it could not run. */
const LEFT_OUT = /^[\w -]+: left out \(.*/gm;
const VITEST_SETUP = ['vitest.config.ts', 'test/support/engines.ts'];

/**
 * @typedef {import('./tally.mjs').Tally} Tally
 * @typedef {object} Step
 * @property {string} title
 * @property {string[]} command
 * @property {Record<string, string>} [env]
 * @property {string} [within] the part of the long tier that contains all of its checks
 * @property {string[]} [onlyAfter] prefixes of paths: a release leaves it out unless one of them has changed
 * @property {string[]} [dueAfter] prefixes of paths: it runs at the end of work on one of them, and not for a release
 * @property {string[]} [uses] the files that it runs, besides those in its command
 * @property {(tally: Tally, output: string) => void} [count] counts its single checks; without it, the step is one check
 */

/** A program that a dependency installs. @returns {Step} */
export const tool = (title, name, ...args) => ({ title, command: [join(ROOT, 'node_modules', '.bin', name), ...args] });

/** A TypeScript program of this repository. @returns {Step} */
export const script = (title, file, ...args) => tool(title, 'tsx', file, ...args);

/**
 * Some test files, whose tests are counted one by one. `node` is a major version to run them on, and `sdk` is `lowest` or `newest`.
 * @param {string[]} args files, parts of their paths, and options of vitest
 * @returns {Step}
 */
export function vitest(title, args, { node, sdk, env } = {}) {
  const report = join(tmpdir(), `tenure-report-${randomUUID()}.json`);
  const cpuReport = `${report}.cpu`;
  const all = ['run', '--reporter=default', '--reporter=json', `--outputFile.json=${report}`, ...args];
  let step = tool(title, 'vitest', ...all);
  if (node) step = script(title, 'test/runner/on-node.ts', node, 'node_modules/vitest/vitest.mjs', ...all);
  if (sdk) step = script(title, 'test/compat/sdk.ts', sdk, ...all);
  const count = (tally) => countTests(tally, title, report, takeCpuTimes(cpuReport));
  return { ...step, env: { ...env, TENURE_CPU_REPORT: cpuReport }, uses: VITEST_SETUP, count };
}

/** The seconds of each file, as `test/support/cpu-time.ts` has reported them. */
function takeCpuTimes(file) {
  if (!existsSync(file)) return new Map();
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  rmSync(file);
  return new Map(lines.map((line) => JSON.parse(line)));
}

function countTests(tally, title, file, cpuTimes) {
  let report;
  try {
    report = JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    return tally.fail(`${title}: no report`, error.message);
  }
  rmSync(file);
  if (report.numPassedTests + report.numFailedTests === 0) tally.fail(`${title}: no test ran`);
  tally.passed += report.numPassedTests;
  for (const { name, status, message, assertionResults, startTime, endTime } of report.testResults) {
    tally.fileTook(title, relative(ROOT, name), (endTime - startTime) / 1000, cpuTimes.get(name));
    const failed = assertionResults.filter((one) => one.status === 'failed');
    for (const one of failed) tally.fail(`${relative(ROOT, name)}: ${one.fullName}`, one.failureMessages.join('\n'));
    const skipped = assertionResults.filter((one) => one.status !== 'passed' && one.status !== 'failed');
    for (const one of skipped) tally.skip(`${relative(ROOT, name)}: ${one.fullName}`, one.meta?.excuse);
    // A file that cannot be loaded has no tests that could fail.
    if (status === 'failed' && failed.length === 0) tally.fail(relative(ROOT, name), message);
  }
}

/** The Python client's tests, counted by pytest's summary. @returns {Step} */
export function pytest(title, ...args) {
  const count = (tally, output) => {
    const passed = Number(/(\d+) passed.* in [\d.]+s/.exec(output)?.[1] ?? 0);
    tally.passed += passed;
    const summary = output.split('short test summary info')[1] ?? '';
    for (const [, what] of summary.matchAll(/^(?:FAILED|ERROR) (.*)/gm)) tally.fail(`${title}: ${what}`);
    for (const [, what] of summary.matchAll(/^SKIPPED (.*)/gm)) tally.skip(`${title}: ${what}`);
    if (passed === 0 && summary === '') tally.fail(`${title}: no test ran`, output);
  };
  return { ...script(title, 'test/runner/python/pytest.ts', '--color=no', ...args), count };
}

/** Counts a step's checks by the summary of its `Report`. @param {Step} step @returns {Step} */
export function withReport(step) {
  const count = (tally, output) => {
    // A scenario may print the totals of a report of its own, so the last ones count.
    const totals = [...output.matchAll(/^(\d+) passed, \d+ failed/gm)].at(-1);
    tally.passed += Number(totals?.[1] ?? 0);
    const failures = (output.split(/^failed:$/m)[1] ?? '').matchAll(/^- (.*)\n((?: {4}.*\n)*)/gm);
    for (const [, what, why] of failures) tally.fail(`${step.title}: ${what}`, why);
  };
  return { ...step, count };
}

/** Scenarios on the AWS emulator. @returns {Step} */
export const endToEnd = (title, ...args) =>
  withReport({ title, command: [process.execPath, 'test/e2e/aws/run.mjs', ...args] });

/** Runs a step, showing its output as it comes. @param {Tally} tally @param {Step} step */
export async function run(tally, { title, command: [file, ...args], env, count }) {
  console.log(`\n== ${title}`);
  const startedAt = performance.now();
  const child = spawn(file, args, { cwd: ROOT, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const collect = (text) => {
    output += text;
    process.stdout.write(text);
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', collect);
  child.on('error', (error) => collect(`Cannot run ${file}: ${error.message}\n`));
  const code = await new Promise((resolve) => child.on('close', resolve));
  tally.took(title, (performance.now() - startedAt) / 1000);

  const failedBefore = tally.failed;
  count?.(tally, output);
  for (const [line] of output.matchAll(LEFT_OUT)) tally.skip(`${title}: ${line}`);
  // This includes a failure outside any single check, such as an unhandled error or coverage below its threshold.
  if (code !== 0 && tally.failed === failedBefore)
    tally.fail(title, output.trimEnd().split('\n').slice(-30).join('\n'));
  else if (count === undefined && tally.failed === failedBefore) tally.passed += 1;
}
