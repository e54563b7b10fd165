/** `npm start` as a newcomer runs it: a process of its own, with candidates of its own, and what is left of it after. */
import { describe, expect, test } from 'vitest';
import type { Subprocess } from '../../../lib/local/process/subprocess.js';
import { until } from '../../support/until.js';
import { isDead, isGone } from '../local/helpers.js';
import { launch, PROGRAM, start } from './npm-start.js';

/** For several at a time: a request has as much longer to be answered, and the first election waits for no lease. */
const PATIENT = ['--tour', '--lease', '15000', '--engine', 'dynoxide'];

/** As npm calls it: with a shell in between. */
const AS_NPM = `const { spawn } = require('node:child_process');
  spawn('sh', ['-c', '"$0" "$@"; exit $?', ...process.argv.slice(1)], { stdio: 'inherit' }).on('exit', process.exit);`;

/** Waits until a leader has been elected; gives the candidates' processes and the engine's endpoint. */
async function elected(tour: Subprocess): Promise<{ pids: number[]; endpoint: string }> {
  await tour.waitFor('is elected: term 1');
  const pids = [...output.matchAll(/\(process (\d+)\)/g)].map((match) => Number(match[1]));
  const endpoint = /on (http:\S+)/.exec(tour.output)?.[1] as string;
  return { pids, endpoint };
}

async function untilAllGone({ pids, endpoint }: { pids: number[]; endpoint: string }): Promise<void> {
  expect(pids).toHaveLength(3);
  await until('the candidates to be gone', () => pids.every(isGone));
  await until('the engine to be gone', () => isDead(endpoint));
}

describe('npm start without a terminal', () => {
  test('prints the whole tour, sums it up, and ends with exit code 0', async (context) => {
    const tour = start(context, '--tour', '--engine', 'dynoxide');
    const ends = await elected(tour);
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const steps = [
      /engine: dynoxide .*it was asked for/,
      /lease 3,000 ms, heartbeat every 900 ms/,
      /1\. An election/,
      /is elected: term 1/,
      /proclaims "process \d+"/,
      /heartbeat \d+ of \w+ landed/,
      /8 heartbeats: \d+ writes by the leader, \d+ reads by 2 standbys/,
      /2\. SIGKILL/,
      /is killed/,
      /is elected: term \d+, [\d,]+ ms after the (office became vacant|last heartbeat)/,
      /joins the line as a standby/,
      /3\. The machine is gone/,
      /and its guardian are killed/,
      /is elected: term \d+, [\d,]+ ms after the last heartbeat/,
      /joins the line as a standby/,
      /4\. SIGSTOP/,
      /two fenced writes ready/,
      /is elected: term \d+, [\d,]+ ms after the last heartbeat/,
      /is continued/,
      /neither late write did any harm/,
      /5\. SIGTERM/,
      /has ended with exit code 0/,
      /What was measured/,
      /loss of \w+ +[\d,]+ ms +3,000 ms +\+/,
      /SIGSTOP of \w+ +[\d,]+ ms +3,000 ms +\+/,
      /guarded crash +the next leader after \d+ ms/,
      /nobody led for \d+ ms/,
      /reads +[\d.]+ per heartbeat and standby/,
      /writes +[\d.]+ per heartbeat/,
      /fenced writes +\d+ accepted \(\d+ by stamp, \d+ by check\), \d+ refused/,
      /invariants: all held/,
      /one leader at a time +\d+ passings/,
      /All went as it should/,
    ];
    let rest = tour.output;
    for (const step of steps) {
      expect(rest).toMatch(step);
      rest = rest.slice(rest.search(step) + 1);
    }
    // Both terms of each refusal, in whatever order they came.
    for (const where of ['the item carries', 'the fence is at']) {
      const refusal = new RegExp(`fenced write is refused: it carried term (\\d+), and ${where} term (\\d+)`);
      const [, carried, met] = refusal.exec(tour.output) ?? [];
      expect(Number(met)).toBeGreaterThan(Number(carried));
    }
    await untilAllGone(ends);
  });
});

describe.concurrent('npm start that does not come to its end', () => {
  test.for<[string, NodeJS.Signals, number | null]>([
    ['asked to end', 'SIGTERM', 143],
    ['interrupted', 'SIGINT', 130],
    ['killed', 'SIGKILL', null],
  ])('%s, it leaves no process behind', async ([, signal, code], context) => {
    const tour = start(context, ...PATIENT);
    const ends = await elected(tour);
    // One that stands still can hear nothing, and has to go all the same.
    process.kill(ends.pids[0] as number, 'SIGSTOP');
    tour.kill(signal);
    expect(await tour.closed).toEqual({ code, signal: code === null ? signal : null });
    await untilAllGone(ends);
  });

  test.for<NodeJS.Signals>(['SIGTERM', 'SIGKILL'])(
    'an npm that is ended by %s leaves no process behind',
    async (signal, context) => {
      const npm = launch(context, [process.execPath, '-e', AS_NPM, ...PROGRAM, ...PATIENT], {
        npm_lifecycle_event: 'start',
      });
      const ends = await elected(npm);
      npm.kill(signal);
      await untilAllGone(ends);
      // The output ends when the last that holds it has ended.
      await npm.closed;
      expect(npm.output).not.toMatch(/What was measured/);
    },
  );

  test('a candidate that ends by itself fails the tour, in a sentence', async (context) => {
    const tour = start(context, ...PATIENT);
    const ends = await elected(tour);
    process.kill(ends.pids[1] as number, 'SIGKILL');
    expect(await tour.closed).toEqual({ code: 1, signal: null });
    expect(tour.output).toMatch(/ben ended by itself \(SIGKILL\)/);
    expect(tour.output).toMatch(/To see it again: npm start -- --tour --lease 15000 --engine dynoxide/);
    await untilAllGone(ends);
  });
});

describe.concurrent('arguments that cannot be used', () => {
  // What is said of each of them is in start-options.test.ts.
  test('end with exit code 2 and one sentence', async (context) => {
    const tour = start(context, '--lease', '50');
    expect(await tour.closed).toEqual({ code: 2, signal: null });
    expect(tour.output.trim()).toBe('`leaseMs` must be a whole number of milliseconds from 100 to 900000, but is 50.');
  });

  test('--help shows what there is', async (context) => {
    const tour = start(context, '--help');
    expect(await tour.closed).toEqual({ code: 0, signal: null });
    for (const option of ['--tour', '--lease', '--heartbeat', '--engine', '--candidates'])
      expect(tour.output).toContain(option);
  });
});
