/** `tenure simulate`, run as the built program. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { suggest } from '../../../lib/cli/commands/local/completion.js';
import { makeProgram } from '../../../lib/cli/program.js';
import { MUTANTS } from '../../robustness/mutants/mutants.js';
import { bundle } from '../../support/simulation/build.js';
import { type Ended, PROGRAM, Tenure } from './cli.js';

/** No Region or credentials, so any use of AWS would fail. */
const ENV = { PATH: process.env.PATH, AWS_EC2_METADATA_DISABLED: 'true' };

async function simulate(args: string, program?: string): Promise<Ended> {
  const tenure = new Tenure(['simulate', ...args.split(' ')], ENV, '', program);
  onTestFinished(() => tenure.stop());
  return tenure.ended;
}

const json = async (args: string) => JSON.parse((await simulate(`${args} --json`)).out);

describe('one seed', () => {
  test('prints its settings, timeline and result', async () => {
    const { code, out, err } = await simulate('--seed 3 --lease 10s --heartbeat 3s --fault kill');
    expect(err).toBe('');
    expect(out).toContain('timings         lease 10 s, heartbeat 3.0 s, drift 0.01');
    expect(out).toMatch(/kill: the machine of p\d, the leader, is lost/);
    expect(out).toMatch(/p\d is restarted/);
    expect(out).toMatch(/p\d leads term 2/);
    expect(out).toMatch(/no leader for [\d,]+ ms \(crash\)/);
    expect(out).toMatch(/a crash +\d+ +[\d.]+ s/);
    expect(out).toMatch(/Every invariant held after each of [\d,]+ events\.$/m);
    expect(code).toBe(0);
  });

  test('is reproducible, as text and as JSON', async () => {
    for (const args of ['--seed 11', '--seed 12 --lease 5s --candidates 4 --pace 2s --json']) {
      const first = await simulate(args);
      expect(first.out.length).toBeGreaterThan(300);
      expect(await simulate(args)).toEqual(first);
    }
  });

  test('has its settings, timeline and failovers in JSON', async () => {
    const result = await json('--seed 3 --lease 10s --candidates 2 --delay 20ms --fault kill');
    expect(result).toMatchObject({ seed: 3, violations: [] });
    expect(result.world).toMatchObject({ leaseMs: 10_000, renewMs: 3_000, processes: 2, functions: 0, maxDelayMs: 20 });
    expect(Object.keys(result.world.faults).length).toBe(1);
    expect(result.timeline[0]).toMatchObject({
      kind: 'record',
      what: expect.stringMatching(/^the record: term 1 is led by p\d$/),
    });
    expect(result.failovers[0]).toMatchObject({ cause: 'crash', withoutLeaderMs: expect.any(Number) });
  });
});

describe('many seeds', () => {
  test('give the same output however the threads are scheduled', async () => {
    for (const args of ['--seeds 8', '--seeds 8 --seed 100 --lease 3s --json']) {
      const { out, code } = await simulate(args);
      expect(code).toBe(0);
      expect((await simulate(args)).out).toBe(out);
    }
  });

  test('failover after a crash takes the rest of the configured lease', async () => {
    for (const [leaseMs, renewMs] of [
      [10_000, 3_000],
      [4_000, 500],
    ] as const) {
      const result = await json(`--seeds 8 --fault kill --lease ${leaseMs}ms --heartbeat ${renewMs}ms --delay 10ms`);
      expect(result.faults).toEqual({ kill: expect.any(Number) });
      const { times, ms } = result.failovers.find(({ cause }: { cause: string }) => cause === 'crash');
      expect(times).toBeGreaterThan(10);
      expect(ms.p50).toBeGreaterThan(leaseMs - renewMs);
      // "Bounded failover": one heartbeat to observe, the lease with both drift margins, 1,250 ms of stagger delay, and
      // requests.
      expect(ms.max).toBeLessThan(renewMs + leaseMs * (1.01 / 0.99) + 1_250 + 500);
      expect(ms.p50).toBeLessThanOrEqual(ms.p90);
    }
  });

  test('without faults there is no failover, and reads are counted', async () => {
    const result = await json('--seeds 6 --lease 10s --fault none');
    expect(result).toMatchObject({ elections: 6, failovers: [], faults: {} });
    expect(result.readsAtRest).toBeGreaterThan(0.9);
    expect(result.readsAtRest).toBeLessThan(1.2);
  });
});

test.each([
  ['--fault', /--fault.*argument missing/],
  ['--fault gremlins', /'gremlins' is invalid.*Unknown fault\. Choose from: none, request-lost,/],
  ['--fault kill --fault none', /--fault none cannot be combined with --fault kill/],
  ['--lease 10s --fault mixed-leases', /--fault mixed-leases cannot be combined with fixed timings/],
  ['--seeds 0', /'0' is invalid. It must be a whole number from 1 to/],
  ['--seed -1', /'-1' is invalid. It must be a whole number from 0 to/],
  ['--lease soon', /--lease must be a duration such as 10s, 500ms, 15m, 2h or 7d, but is "soon"/],
  [
    '--lease 10s --heartbeat 9s',
    /--heartbeat 9s\) take 18s.* 9\.9s of the lease can be used\. Use --lease 25\.5s, or a shorter --heartbeat/,
  ],
  ['--lease 20m', /--lease must be from 100ms to 15m, but is 20m/],
  ['--lease 10ms', /--lease must be from 100ms to 15m, but is 10ms/],
  ['--drift lots', /'lots' is invalid. It must be a fraction of the lease, such as 0.01/],
  ['--drift 0.9', /from 0\.0001 to 0\.25 .* but is 0\.9/],
  ['--candidates 99', /'99' is invalid. It must be a whole number from 1 to 20/],
  ['--delay 2s', /--delay must be from 1ms to 750ms, but is "2s"/],
  ['--pace 1ms', /--pace must be from a tenth of the lease.*but is "1ms"/],
  ['billing', /too many arguments/],
])('%s is refused with an explanation', async (args, message) => {
  expect((await refusal(args.split(' '))).replaceAll('\n', ' ')).toMatch(message);
});

test('a usage error exits with 2 and prints no result', async () => {
  for (const args of ['--fault gremlins', '--lease soon']) {
    expect(await simulate(args)).toMatchObject({ code: 2, out: '' });
  }
});

test('completion offers the faults', async () => {
  const names = { elections: async () => [], standbys: async () => [] };
  const offered = await suggest(makeProgram({ exitCode: 0 }), ['simulate', '--fault', 'one'], names);
  expect(offered.map(({ value }) => value)).toEqual(['one-way-partition']);
});

/** The error message for an invalid command line. */
async function refusal(args: readonly string[]): Promise<string> {
  const program = makeProgram({ exitCode: 0 });
  let message = '';
  const writeErr = (text: string) => {
    message += text;
  };
  for (const command of program.commands) command.configureOutput({ writeErr });
  const end = await program.parseAsync(['simulate', ...args], { from: 'user' }).then(
    () => 'it was accepted',
    (error: Error) => error.message,
  );
  return message + end;
}

test('a violation exits with 1, and prints the command that reproduces it', async () => {
  // The real CLI, bundled with a mutant whose takeover does not increase the term.
  const { patches } = MUTANTS.find(({ number }) => number === 7)!;
  const program = await bundle('bin/tenure.ts', patches, ['lib/simulation/election/worker.ts']);
  onTestFinished(program.remove);
  const { code, out } = await simulate('--seeds 4 --lease 10s --fault kill', program.file);
  expect(code).toBe(1);
  const [, repeat] = /to reproduce: tenure simulate (--seed \d+ --fault kill --lease 10s)$/m.exec(out)!;
  const again = await simulate(repeat!, program.file);
  expect(again.out).toMatch(/^at [\d.]+ ms: S3/m);
  expect(again.out).toContain(`to reproduce: tenure simulate ${repeat}`);
  expect(again.code).toBe(1);
  expect((await simulate(repeat!, PROGRAM)).code).toBe(0);
});
