/** The order in which CI runs its steps, with small programs in their place. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Tally } from '../runner/tally.mjs';
import { ci } from '../runner/tiers.mjs';
import { until } from '../support/until.js';

/** Writes its priority into a file, and exits with the code that appears in another. */
const PROGRAM = `
  const fs = require('node:fs');
  const file = process.argv[1];
  fs.writeFileSync(file, String(require('node:os').getPriority()));
  setInterval(() => {
    const code = fs.existsSync(file + '.exit') && fs.readFileSync(file + '.exit', 'utf8');
    if (code || !fs.existsSync(file)) process.exit(Number(code));
  }, 10);`;

test('steps on real leases run in pairs or alone, wait for no background step, and continue after a failure', async () => {
  for (const method of ['log', 'error'] as const) {
    const spy = vi.spyOn(console, method).mockImplementation(() => {});
    onTestFinished(() => spy.mockRestore());
  }
  const folder = mkdtempSync(join(tmpdir(), 'steps-'));
  const step = (title: string) => ({ title, command: [process.execPath, '-e', PROGRAM, join(folder, title)] });
  const started = (title: string) => until(`${title} to start`, () => existsSync(join(folder, title)));
  const end = (title: string, code = 0) => writeFileSync(join(folder, `${title}.exit`), `${code}`);

  const tally = new Tally({ allowsSkips: false });
  const running = ci(tally, {
    background: [step('lint'), step('seeds')],
    first: [step('engine')],
    paired: ['long', 'short', 'next'].map(step),
    alone: ['integration', 'rehearsal'].map(step),
  });
  await started('lint');
  for (const title of ['engine', 'short', 'next', 'long', 'integration', 'rehearsal', 'lint', 'seeds']) {
    await started(title);
    end(title, title === 'short' ? 1 : 0);
  }
  await running;
  expect([tally.passed, tally.failed]).toEqual([7, 1]);

  tally.saveTimes(join(folder, 'times.json'));
  const { steps } = JSON.parse(readFileSync(join(folder, 'times.json'), 'utf8'));
  const timeOf = (title: string) => steps.find((one: { title: string }) => one.title === title);
  const ROUNDING = 0.2;
  for (const [earlier, later] of [
    ['engine', 'long'],
    ['short', 'next'],
    ['long', 'integration'],
    ['integration', 'rehearsal'],
    ['lint', 'seeds'],
  ] as const)
    expect(timeOf(earlier).start + timeOf(earlier).seconds).toBeLessThan(timeOf(later).start + ROUNDING);

  const priorityOf = (title: string) => Number(readFileSync(join(folder, title), 'utf8'));
  expect(['long', 'integration', 'lint'].map(priorityOf)).toEqual([
    getPriority(),
    getPriority(),
    process.platform === 'win32' ? getPriority() : Math.min(getPriority() + 15, 19),
  ]);
});
