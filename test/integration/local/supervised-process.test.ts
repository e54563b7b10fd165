/** Supervised processes: their task, reports, commands, pauses and exits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { programBeside } from '../../../lib/base/thread.js';
import type { Exit } from '../../../lib/local/process/subprocess.js';
import { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import { until } from '../../support/until.js';
import { afterwards, isGone, isolateEachTest } from './helpers.js';

isolateEachTest();
afterEach(() => vi.restoreAllMocks());

const PROGRAM = programBeside(import.meta.url, 'echo-program');

async function start(options: { program?: string; env?: Record<string, string> } = {}) {
  const program = options.program ?? PROGRAM;
  const reports: unknown[] = [];
  const exits: Exit[] = [];
  const errors: Error[] = [];
  const child = new SupervisedProcess<unknown, string>({
    program,
    task: { id: 'ada', lease: 3_000 },
    endpoint: 'http://127.0.0.1:8000',
    env: options.env,
    onReport: (report) => reports.push(report),
    onExit: (exit) => exits.push(exit),
    onError: (error) => errors.push(error),
  });
  afterwards(() => child.end());
  return { child, reports, exits, errors };
}

const firstReport = ({ reports }: { reports: unknown[] }) => until('the first report', () => reports.length > 0);

test('receives its task, engine and environment, and answers commands', async () => {
  const started = await start({ env: { MARK: 'x' } });
  const { child, reports } = started;
  await firstReport(started);
  expect(reports[0]).toEqual({ task: { id: 'ada', lease: 3_000 }, engine: 'http://127.0.0.1:8000', mark: 'x' });
  child.send('hello');
  await until('the answer', () => reports.length > 1);
  expect(reports[1]).toEqual({ echo: 'hello' });
  expect(child).toMatchObject({ isAlive: true, isPaused: false, endRequested: false, exit: undefined });
});

test('exits cleanly on SIGTERM, and after closing its channel', async () => {
  const [ended, finished] = [await start(), await start()];
  await Promise.all([firstReport(ended), firstReport(finished)]);
  expect(await ended.child.end('SIGTERM')).toEqual({ code: 0, signal: null });
  expect(ended.reports.at(-1)).toBe('ending');
  expect(ended.child).toMatchObject({ isAlive: false, endRequested: true });
  finished.child.send('finish');
  expect(await finished.child.exited).toEqual({ code: 0, signal: null });
  expect(finished.child.endRequested).toBe(false);
  finished.child.send('too late'); // dropped
  expect(await finished.child.end()).toEqual({ code: 0, signal: null });
  expect(finished.exits).toHaveLength(1);
});

test('does nothing while paused, and is resumed before SIGTERM', async () => {
  const started = await start();
  const { child, reports } = started;
  await firstReport(started);
  child.pause();
  child.send('while paused');
  await sleep(200); // Far longer than a message takes, to show that none arrives.
  expect(child.isPaused).toBe(true);
  expect(reports).toHaveLength(1);
  child.resume();
  await until('the answer', () => reports.length > 1);
  child.pause();
  expect(await child.end('SIGTERM')).toEqual({ code: 0, signal: null });
  expect(child.isPaused).toBe(false);
});

test('distinguishes a crash from a requested exit, and keeps the last output', async () => {
  const [crashed, killed] = [await start(), await start()];
  await Promise.all([firstReport(crashed), firstReport(killed)]);
  crashed.child.send('crash');
  expect(await crashed.child.exited).toEqual({ code: 3, signal: null });
  await until('its output', () => crashed.child.lastOutput.includes('about to crash'));
  expect(crashed.child.endRequested).toBe(false);
  killed.child.pause(); // SIGKILL also ends a stopped process
  expect(await killed.child.end()).toEqual({ code: null, signal: 'SIGKILL' });
  expect(isGone(killed.child.pid)).toBe(true);
});

test('a failed start counts as an exit, and end() still resolves', async () => {
  vi.spyOn(process, 'execPath', 'get').mockReturnValue('/nonexistent/node');
  const { child, exits, errors } = await start({ program: '/nonexistent/program.js' });
  expect(await child.end()).toEqual({ code: null, signal: null });
  expect(exits).toEqual([{ code: null, signal: null }]);
  expect(errors[0]?.message).toContain('ENOENT');
  expect(child).toMatchObject({ isAlive: false, pid: 0 });
});
