/** `tenure run`, with real processes and signals. */
import { writeFileSync } from 'node:fs';
import { describe, expect } from 'vitest';
import { until } from '../../support/until.js';
import { type Cli, isAlive, linesOf, type Tenure, test } from './cli.js';
import { tenure } from './in-process.js';

/** For tests in which the lease expires. Long enough to outlast a stall. */
const LEASE = ['--lease', '10s'];
/** For all other tests: a long lease, with a short heartbeat for a quick shutdown. */
const LONG_LEASE = ['--lease', '30s', '--heartbeat', '2s', '--grace', '8s'];

/** Records its candidate, term and pid, and runs until it is stopped. */
const WORKER = 'echo "$TENURE_CANDIDATE $TENURE_TERM $$" >> "$FILE"; exec sleep 1000';
/** The same, with a grandchild. Both ignore SIGTERM. */
const STUBBORN = `trap '' TERM; sleep 1000 & echo "$TENURE_CANDIDATE $TENURE_TERM $$ $!" >> "$FILE"; wait; sleep 1000`;
/** Records a timestamp every 5 ms. Timestamps are comparable, because all processes share the host's clock. */
const TICKER = `
  const { appendFileSync } = require('node:fs');
  process.on('SIGTERM', () => {});
  const { FILE, TENURE_TERM } = process.env;
  appendFileSync(FILE + '.pids', process.pid + '\\n');
  setInterval(() => appendFileSync(FILE, TENURE_TERM + ' ' + process.hrtime.bigint() / 1000n + '\\n'), 5);
`;

interface Run {
  readonly candidate: string;
  readonly term: number;
  readonly pids: number[];
}

/** The recorded runs, in order. */
const runsIn = (file: string): Run[] =>
  linesOf(file).map((line) => {
    const [candidate = '', term, ...pids] = line.split(' ');
    return { candidate, term: Number(term), pids: pids.map(Number) };
  });

const runAfter = (file: string, term: number): Promise<Run> =>
  until(`a run after term ${term}`, () => runsIn(file).find((run) => run.term > term));

function startCandidate(cli: Cli, name: string, id: string, command: string[], options: string[] = LONG_LEASE): Tenure {
  return cli.start(['run', name, '--id', id, ...options, '--', ...command], { env: { FILE: cli.file('runs') } });
}

const shell = (script: string) => ['sh', '-c', script];
const gone = (pids: number[]) => until(`${pids} gone`, () => !pids.some(isAlive));

describe.concurrent('tenure run', () => {
  test('with --yield-to priority, stops the command and hands over to a higher priority', async ({ cli, scene }) => {
    startCandidate(cli, scene.name, 'fallback', shell(WORKER), [...LONG_LEASE, '--yield-to', 'priority']);
    const first = await runAfter(cli.file('runs'), 0);
    startCandidate(cli, scene.name, 'preferred', shell(WORKER), [...LONG_LEASE, '--priority', '1']);
    expect(await runAfter(cli.file('runs'), first.term)).toMatchObject({ candidate: 'preferred' });
    expect(first.pids.some(isAlive)).toBe(false);
  });

  test('runs the command with the term in its environment, its input and its output', async ({ cli, scene }) => {
    const script = 'read line; echo "$line $TENURE_ELECTION $TENURE_TERM $TENURE_CANDIDATE $TENURE_TABLE"; exit 7';
    const args = ['run', scene.name, '--once', '--id', 'ada', ...LONG_LEASE, '--', ...shell(script)];
    const { code, out, err } = await cli.run(args, { input: 'hello\n' });
    expect(out).toBe(`hello ${scene.name} 1 ada ${scene.table.tableName}\n`);
    expect(code).toBe(7);
    expect(err).toContain(': elected: term 1');
    expect(err).toContain('ended with exit code 7');
    expect(await scene.item(), 'the standbys learn that it has failed').toHaveProperty('failedTerm');
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test('exits with 128 + n when signal n ends the command', async ({ cli, scene }) => {
    const { code } = await cli.run(['run', scene.name, '--once', ...LONG_LEASE, '--', ...shell('kill -KILL $$')]);
    expect(code).toBe(128 + 9);
  });

  test('refuses a missing command before campaigning', async ({ cli, scene }) => {
    const commands = ['no-such-command', `${cli.file('.')}/nothing`, '/etc/passwd'];
    const runs = commands.map((command) => cli.run(['run', scene.name, '--', command]));
    const [missing, folder, notExecutable] = await Promise.all(runs);
    expect(missing).toMatchObject({ code: 127, err: expect.stringContaining('"no-such-command" was not found') });
    expect(folder?.code).toBe(127);
    expect(notExecutable?.code).toBe(126);
    expect(await scene.item()).toBeUndefined();
  });

  test('refuses impossible timings, and explains why', async () => {
    const { code, err } = await tenure('run', 'billing', '--lease', '3s', '--grace', '3s', '--', 'true');
    expect(code).toBe(2);
    expect(err).toMatch(/--lease 3s could not survive one lost heartbeat.*\(--grace\) 3\.06s.*Use --lease \d/);
    expect(err).not.toMatch(/renewMs|stepDownMs|leaseMs/);
    const wrong = [
      ['--lease', 'long'],
      ['--grace', '-1'],
      ['--priority', 'high'],
      ['--yield-to', 'all'],
      ['--on-lost', 'weep'],
      ['--succession', 'eldest'],
    ].map((option) => tenure('run', 'billing', ...option, '--', 'true'));
    for (const refused of await Promise.all(wrong)) expect(refused.code).toBe(2);
  });

  test('kill -9 of the leader ends the whole process group of its command', async ({ cli, scene }) => {
    const ada = startCandidate(cli, scene.name, 'ada', shell(STUBBORN), LEASE);
    const { candidate, pids } = await runAfter(cli.file('runs'), 0);
    expect(candidate).toBe('ada');
    expect(pids.every(isAlive)).toBe(true);
    ada.kill('SIGKILL');
    await gone(pids);
  });

  test('SIGTERM stops the command gracefully, and releases the lease', async ({ cli, scene }) => {
    const script = `trap 'echo bye; exit 3' TERM; echo here; while :; do sleep 0.05; done`;
    const ada = startCandidate(cli, scene.name, 'ada', shell(script), LONG_LEASE);
    await ada.waitForOutput('here', 'out');
    ada.kill('SIGTERM');
    const { code, out, err } = await ada.ended;
    expect(out).toBe('here\nbye\n');
    expect(err).toContain('stopped gracefully');
    expect(code).toBe(0);
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test('keeps renewing while the command finishes after SIGTERM', async ({ cli, scene }) => {
    const finish = `until [ -e "$FILE" ]; do sleep 0.05; done; exit 0`;
    const script = `trap 'echo finishing; ${finish}' TERM; echo here; while :; do sleep 0.05; done`;
    const ada = startCandidate(cli, scene.name, 'ada', shell(script), ['--lease', '10s', '--heartbeat', '1s']);
    await ada.waitForOutput('here', 'out');
    ada.kill('SIGTERM');
    await ada.waitForOutput('finishing', 'out');
    const beat = async () => Number((await scene.item())?.beat?.N);
    const from = await beat();
    await until('heartbeats beyond the grace period', async () => (await beat()) >= from + 3 || !ada.isAlive);
    writeFileSync(cli.file('runs'), '');
    const { code, err } = await ada.ended;
    expect([code, err]).toEqual([0, expect.stringContaining('stopped gracefully')]);
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test('kills a command that outlasts --drain, and still releases the lease', async ({ cli, scene }) => {
    const ada = startCandidate(cli, scene.name, 'ada', shell(STUBBORN), [...LONG_LEASE, '--drain', '300ms']);
    const { pids } = await runAfter(cli.file('runs'), 0);
    ada.kill('SIGTERM');
    expect((await ada.ended).err).toMatch(/SIGKILL after 300 ms.*the command was killed/s);
    await gone(pids);
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test('a wait that is too short for a dead holder says how long it must be', async ({ cli, scene }) => {
    await scene.dead({ renewedAt: { N: `${Date.now() - 3_600_000}` }, leaseMs: { N: '60000' } });
    const { code, err } = await cli.run(['run', scene.name, '--wait', '10ms', ...LONG_LEASE, '--', 'true']);
    expect([code, err]).toEqual([75, expect.stringMatching(/ghost holds term 1 but looks dead.* more than 60\.6 s/)]);
    expect(err).not.toContain('ghost leads');
  });

  test('a second SIGTERM kills the command at once', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const ada = startCandidate(cli, scene.name, 'ada', shell(STUBBORN), ['--lease', '60s']);
    const { pids } = await runAfter(file, 0);
    ada.kill('SIGTERM');
    await ada.waitForOutput('stopping when the next heartbeat');
    ada.kill('SIGTERM'); // long before the next heartbeat is due
    expect((await ada.ended).code).toBe(128 + 15);
    await gone(pids);
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test.for([
    ['--once', 'is ended by it', '', 143],
    ['--wait 1m', 'exits with 3', "trap 'exit 3' TERM;", 3],
    ['--try --drain 300ms', 'is killed', "trap '' TERM;", 137],
    ['--once', 'still succeeds', "trap 'exit 0' TERM;", 0],
  ] as const)('%s after SIGTERM has the code of a command that %s', async ([flags, , trap, code], { cli, scene }) => {
    const script = `${trap} echo here; while :; do sleep 0.05; done`;
    const ada = startCandidate(cli, scene.name, 'ada', shell(script), [...LONG_LEASE, ...flags.split(' ')]);
    await ada.waitForOutput('here', 'out');
    ada.kill('SIGTERM');
    expect((await ada.ended).code).toBe(code);
  });

  test('a single run that is interrupted before it is elected exits with 128 + n', async ({ cli, scene }) => {
    await scene.dead({ leaseMs: { N: '600000' } });
    const ben = startCandidate(cli, scene.name, 'ben', shell(WORKER), [...LONG_LEASE, '--wait', '1h']);
    await ben.waitForOutput('campaigning for');
    ben.kill('SIGINT');
    expect((await ben.ended).code).toBe(128 + 2);
  });

  test('a standby exits on SIGINT', async ({ cli, scene }) => {
    const ada = startCandidate(cli, scene.name, 'ada', shell(WORKER));
    await runAfter(cli.file('runs'), 0);
    const ben = startCandidate(cli, scene.name, 'ben', shell(WORKER));
    await ben.waitForOutput('campaigning for');
    ben.kill('SIGINT');
    expect((await ben.ended).code).toBe(0);
    expect(runsIn(cli.file('runs'))).toHaveLength(1);
    ada.kill('SIGTERM');
    expect((await ada.ended).code).toBe(0);
  });

  test('forwards SIGUSR1 to the command', async ({ cli, scene }) => {
    const script = `trap 'echo one; exit 0' USR1; echo here; while :; do sleep 0.05; done`;
    const ada = startCandidate(cli, scene.name, 'ada', shell(script), [...LONG_LEASE, '--once']);
    await ada.waitForOutput('here', 'out');
    ada.kill('SIGUSR1');
    const { code, out } = await ada.ended;
    expect({ code, out }).toEqual({ code: 0, out: 'here\none\n' });
  });

  test('after a revoke, kills a group that ignores SIGTERM, and campaigns again', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const ada = startCandidate(cli, scene.name, 'ada', shell(STUBBORN), [...LEASE, '--drain', '1s']);
    const first = await runAfter(file, 0);
    const revoked = await cli.run(['revoke', scene.name, '--term', '1', '--yes']);
    expect(revoked.code).toBe(0);
    await ada.waitForOutput('(revoked)');
    await gone(first.pids);
    await ada.waitForOutput('the command was killed');
    const second = await runAfter(file, 1);
    expect(second.candidate).toBe('ada');
    ada.kill('SIGTERM');
    expect((await ada.ended).code).toBe(0);
    await gone(second.pids);
  });

  test('--apart runs the job once when several hosts start it', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const host = () =>
      cli
        .run(['run', scene.name, '--apart', '1h', '--lease', '10m', '--', ...shell(`echo run >> ${file}`)])
        .then(({ code }) => code);
    expect((await Promise.all([host(), host()])).sort()).toEqual([0, 75]);
    expect(await host()).toBe(75); // a host whose clock is behind
    expect(linesOf(file)).toEqual(['run']);
  });

  test('--try, --wait and --timeout exit with 75 while another candidate leads', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const ada = startCandidate(cli, scene.name, 'ada', shell(WORKER), [...LONG_LEASE, '--timeout', '1h']);
    await runAfter(file, 0);
    const others = [['--try'], ['--wait', '10ms'], ['--timeout', '10ms']].map((limit) =>
      cli.run(['run', scene.name, '--lease', '60s', ...limit, '--', ...shell(WORKER)]),
    );
    for (const { code, err } of await Promise.all(others)) {
      expect(code).toBe(75);
      expect(err).toMatch(/ada leads term 1|not elected/);
    }
    expect(linesOf(file)).toHaveLength(1);
    ada.kill('SIGTERM');
    await ada.ended;
  });

  test('--on-lost exit exits with 75', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const ada = startCandidate(cli, scene.name, 'ada', shell(WORKER), [...LONG_LEASE, '--on-lost', 'exit']);
    const { pids } = await runAfter(file, 0);
    expect((await cli.run(['resign', scene.name])).code).toBe(0);
    expect((await ada.ended).code).toBe(75);
    await gone(pids);
  });

  test.for([
    ['a leader', []],
    ['a job', ['--period', '1d']],
  ] as const)(
    'no process in the group outlives the command of %s, and even --quiet says so',
    async ([, flags], { cli, scene }) => {
      const script = `sleep 1000 & echo "x 1 $!" >> "$FILE"; exit 0`;
      const ada = startCandidate(cli, scene.name, 'ada', shell(script), [...LONG_LEASE, ...flags, '--once', '--quiet']);
      const { code, err } = await ada.ended;
      expect(code).toBe(0);
      expect(err).toContain('left processes in its group');
      await gone(runsIn(cli.file('runs'))[0]!.pids);
    },
  );

  test('SIGSTOP beyond the lease: the command is dead before the next one runs', async ({ cli, scene }) => {
    const file = cli.file('runs');
    const ticker = [process.execPath, '-e', TICKER];
    const inScript = ['sh', '-c', 'timeout 600 "$@"; :', 'sh', ...ticker]; // in a process group of its own
    const ada = startCandidate(cli, scene.name, 'ada', inScript, [...LEASE, '--drain', '1s']);
    await until('ada works', () => linesOf(file).length > 0);
    const ben = startCandidate(cli, scene.name, 'ben', ticker, [...LEASE, '--drain', '1s']);
    await ben.waitForOutput('campaigning for');
    ada.kill('SIGSTOP');
    await until('ben works', () => linesOf(file).some((line) => line.startsWith('2 ')));
    const [first] = linesOf(`${file}.pids`).map(Number);
    expect(isAlive(first!)).toBe(false); // its parent is stopped, so the deadline enforcer killed it
    ada.kill('SIGCONT');
    await ada.waitForOutput('term 1 is over');
    ben.kill('SIGTERM');
    await ben.ended;
    const ticks = linesOf(file).map((line) => line.split(' ').map(Number) as [number, number]);
    const lastOfAda = Math.max(...ticks.filter(([term]) => term === 1).map(([, at]) => at));
    const firstOfBen = Math.min(...ticks.filter(([term]) => term === 2).map(([, at]) => at));
    expect(lastOfAda).toBeLessThan(firstOfBen);
  });

  test('--json prints events on standard error', async ({ cli, scene }) => {
    const { err, out } = await cli.run(['run', scene.name, '--json', '--once', '--lease', '60s', '--', 'echo', 'x']);
    expect(out).toBe('x\n');
    const events = err
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(events.map(({ event }) => event)).toEqual(['stands', 'elected', 'serves', 'command ended']);
    expect(events.at(-1)).toMatchObject({ term: 1, exitCode: 0, election: scene.name });
  });
});
