/** `npm start` as a real process: its output, its exit codes and its cleanup. */
import { describe, expect, test } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import type { Subprocess } from '../../../lib/local/process/subprocess.js';
import { until } from '../../support/until.js';
import { isDead, isGone } from '../local/helpers.js';
import { launch, start, startWithConflicts } from './npm-start.js';

/** For concurrent tests. A long lease lengthens the request timeouts, and does not delay the first election. */
const LONG_LEASE = ['--tour', '--lease', '15000', '--engine', 'dynoxide'];

/** Waits for the first election, and returns the candidates' pids and the engine's endpoint. */
async function elected(tour: Subprocess): Promise<{ pids: number[]; endpoint: string }> {
  await tour.waitFor('is elected: term 1');
  const pids = [...tour.output.matchAll(/\(process (\d+)\)/g)].map((match) => Number(match[1]));
  const endpoint = /on (http:\S+)/.exec(tour.output)?.[1] as string;
  return { pids, endpoint };
}

async function untilAllGone({ pids, endpoint }: { pids: number[]; endpoint: string }): Promise<void> {
  expect(pids).toHaveLength(3);
  await until('the candidates to be gone', () => pids.every(isGone));
  await until('the engine to be gone', () => isDead(endpoint));
}

describe('npm start without a terminal', () => {
  test('prints the whole tour and its summary, and exits with code 0', async (context) => {
    const tour = await startWithConflicts(context, '--tour', '--lease', '8000', '--heartbeat', '1200');
    const { pids } = await elected(tour);
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const steps = [
      /engine: http.*nothing was started/,
      /lease 8,000 ms, heartbeat every 1,200 ms/,
      /1\. An election/,
      /is elected: term 1/,
      /heartbeat \d+ of \w+ took/,
      /\b(8|9|\d\d) heartbeats: \d+ writes by the leader, \d+ reads by 2 standbys/,
      /3\. SIGKILL/,
      /is killed/,
      /is elected: term \d+, [\d,]+ ms after the (lease was released|last heartbeat)/,
      /joins as a standby/,
      /4\. Machine loss/,
      /and its guardian are killed/,
      /is elected: term \d+, [\d,]+ ms after the last heartbeat/,
      /joins as a standby/,
      /5\. SIGSTOP/,
      /prepares two fenced writes/,
      /is elected: term \d+, [\d,]+ ms after the last heartbeat/,
      /is resumed/,
      /both stale writes were rejected/,
      /6\. SIGTERM/,
      /has exited with code 0/,
      /Measurements/,
      /loss of \w+ +[\d,]+ ms +8,000 ms +\+/,
      /SIGSTOP of \w+ +[\d,]+ ms +8,000 ms +\+/,
      /guarded crash +the next leader after [\d,]+ ms/,
      /no leader for [\d,]+ ms/,
      /reads +[\d.]+ per heartbeat and standby/,
      /writes +[\d.]+ per heartbeat/,
      /fenced writes +\d+ accepted \(\d+ by stamp, \d+ by check\), \d+ rejected/,
      /invariants: all held/,
      /one leader at a time +\d+ successful/,
      /The tour passed/,
    ];
    let rest = tour.output;
    for (const step of steps) {
      expect(rest).toMatch(step);
      rest = rest.slice(rest.search(step) + 1);
    }
    // The record is read while the first heartbeats are shown, so its line has no fixed place among them.
    expect(tour.output).toMatch(/is elected: term 1.*proclaims "process \d+".*2\. Steady state/s);
    // Each rejection names both terms. The rejections may come in either order.
    for (const where of ['the item carries', 'the fence is at']) {
      const refusal = new RegExp(`fenced write is rejected: it carried term (\\d+), and ${where} term (\\d+)`);
      const [, carried, met] = refusal.exec(tour.output) ?? [];
      expect(Number(met)).toBeGreaterThan(Number(carried));
    }
    expect(pids).toHaveLength(3);
    await until('the candidates to be gone', () => pids.every(isGone));
  });
});

describe.concurrent('an interrupted npm start', () => {
  test.for<[string, NodeJS.Signals, number | null]>([
    ['terminated', 'SIGTERM', 143],
    ['interrupted', 'SIGINT', 130],
    ['killed', 'SIGKILL', null],
  ])('%s, it leaves no process behind', async ([, signal, code], context) => {
    const tour = start(context, ...LONG_LEASE);
    const ends = await elected(tour);
    // A stopped process handles no signals, but must be cleaned up too.
    process.kill(ends.pids[0] as number, 'SIGSTOP');
    tour.kill(signal);
    expect(await tour.closed).toEqual({ code, signal: code === null ? signal : null });
    await untilAllGone(ends);
  });

  test.for<NodeJS.Signals>(['SIGTERM', 'SIGKILL'])(
    'leaves no process behind if npm receives %s',
    async (signal, context) => {
      const npm = launch(context, ['npm', 'start', '--prefix', packageRoot(), '--', ...LONG_LEASE]);
      const ends = await elected(npm);
      npm.kill(signal);
      await untilAllGone(ends);
      // The output closes when the last process that holds it has exited.
      await npm.closed;
      expect(npm.output).not.toMatch(/Measurements/);
    },
  );

  test('fails with a clear message if a candidate exits unexpectedly', async (context) => {
    const tour = start(context, ...LONG_LEASE);
    const ends = await elected(tour);
    process.kill(ends.pids[1] as number, 'SIGKILL');
    expect(await tour.closed).toEqual({ code: 1, signal: null });
    expect(tour.output).toMatch(/ben exited unexpectedly \(SIGKILL\)/);
    expect(tour.output).toMatch(/To reproduce: npm start -- --tour --lease 15000 --engine dynoxide/);
    await untilAllGone(ends);
  });
});

describe.concurrent('invalid arguments', () => {
  // start-options.test.ts checks each message.
  test('exit with code 2 and a one-line message', async (context) => {
    const tour = start(context, '--lease', '50');
    expect(await tour.closed).toEqual({ code: 2, signal: null });
    expect(tour.output.trim()).toBe('`leaseMs` must be a whole number of milliseconds from 100 to 900000, but is 50.');
  });

  test('--help lists the options', async (context) => {
    const tour = start(context, '--help');
    expect(await tour.closed).toEqual({ code: 0, signal: null });
    for (const option of ['--tour', '--lease', '--heartbeat', '--engine', '--candidates'])
      expect(tour.output).toContain(option);
  });
});
