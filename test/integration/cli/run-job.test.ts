/** `tenure run` with a schedule, with real processes. */
import { describe, expect } from 'vitest';
import { scrape } from '../../support/prometheus.js';
import { until } from '../../support/until.js';
import { isAlive, linesOf, test } from './cli.js';
import { tenure } from './in-process.js';

const LEASE = ['--lease', '30s', '--heartbeat', '2s', '--grace', '200ms'];
/** Its latest firing stays the same during a test, unless that runs at the start of a leap day. */
const LEAP_DAYS = ['--cron', '0 0 29 2 *', '--time-zone', 'Asia/Tokyo', ...LEASE];
const shell = (script: string) => ['--', 'sh', '-c', script];

/** The `run` events in the output of `--json`. */
const runsIn = (err: string): Record<string, unknown>[] =>
  err
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
    .filter(({ event }) => event === 'run');

describe.concurrent('tenure run with a schedule', () => {
  test('two hosts run each firing once, and exit with 0 on SIGTERM', async ({ cli, scene }) => {
    const FILE = cli.file('runs');
    const args = ['run', scene.name, '--cron', '* * * * * *', ...LEASE, ...shell('echo $TENURE_FIRING >> "$FILE"')];
    const hosts = [cli.start(args, { env: { FILE } }), cli.start(args, { env: { FILE } })];
    for (const host of hosts) await host.waitForOutput('keeping the schedule * * * * * * (UTC)');
    const before = linesOf(FILE).length;
    await until('three firings', () => linesOf(FILE).length >= before + 3);
    for (const host of hosts) host.kill('SIGTERM');
    const ended = await Promise.all(hosts.map((host) => host.ended));
    expect(ended.map(({ code }) => code)).toEqual([0, 0]);
    expect(linesOf(FILE)).toEqual([...new Set(linesOf(FILE))].sort());
    expect(ended.map(({ err }) => err).join()).toMatch(/the run for .* succeeded on .*; next firing at/);
  });

  test('--once retries, records how each try ended, and does not run the firing again', async ({ cli, scene }) => {
    const script = 'echo $TENURE_TRY $TENURE_FIRING; [ $TENURE_TRY = 1 ] && kill -KILL $$; exit 7';
    const args = ['run', scene.name, ...LEAP_DAYS, '--once', '--max-tries', '2', '--backoff', '10ms', '--quiet'];
    const { code, out, err } = await cli.run([...args, '--json', ...shell(script)]);
    expect(code).toBe(7);
    expect(out).toMatch(/^1 (\d{4}-02-28T15:00:00.000Z)\n2 \1\n$/);
    expect(runsIn(err)).toMatchObject([
      { outcome: 'failed', try: 1, error: 'CommandFailed: the command ended by SIGKILL' },
      { outcome: 'failed', try: 2, error: 'CommandFailed: the command ended with exit code 7' },
    ]);
    const again = await cli.run([...args, ...shell(script)]);
    expect(again).toMatchObject({ code: 5, out: '', err: expect.stringContaining('its last try has failed') });
  });

  test('--once exits with 0 on a host that comes after the run, and with 75 after the deadline', async ({
    cli,
    scene,
  }) => {
    // A request that takes longer than one and a half heartbeats is reported, even with --quiet.
    const once = ['run', scene.name, ...LEAP_DAYS, '--heartbeat', '8s', '--once'];
    const run = (...flags: string[]) => cli.run([...once, ...flags, '--', 'echo']);
    const late = await run('--starting-deadline', '1s', '--quiet');
    expect(late).toMatchObject({ code: 75, out: '', err: expect.stringContaining('was missed') });
    expect(await run('--quiet')).toMatchObject({ code: 0, out: '\n', err: '' });
    expect(await run()).toMatchObject({ code: 0, out: '', err: expect.stringContaining('it has already succeeded') });
  });

  test('--timeout ends the process group without waiting for --drain', async ({ cli, scene }) => {
    const flags = ['--period', '1s', ...LEASE, '--timeout', '1s', '--drain', '15m'];
    const host = cli.start(['run', scene.name, ...flags, ...shell(`trap '' TERM; sleep 1000 & echo $$ $!; wait`)]);
    const [, ...pids] = await host.waitFor(/(\d+) (\d+)\n/, 'out');
    await until('the end of the group', () => !pids.map(Number).some(isAlive));
    await host.waitForOutput('timed out on');
  });

  test('--once exits with 124 at the timeout', async ({ cli, scene }) => {
    const flags = [...LEAP_DAYS, '--once', '--timeout', '100ms', '--json'];
    const { code, err } = await cli.run(['run', scene.name, ...flags, '--', 'sleep', '1000']);
    expect(code).toBe(124);
    expect(runsIn(err)).toMatchObject([{ outcome: 'timeout' }]);
  });

  test('reports a run that outlasts its period, and a shutdown fails that run', async ({ cli, scene }) => {
    const host = cli.start(['run', scene.name, '--period', '1s', ...LEASE, '--quiet', '--', 'sleep', '1000']);
    await host.waitForOutput('If the job can hang, give it --timeout.');
    host.kill('SIGTERM');
    expect(await host.ended).toMatchObject({ code: 0, err: expect.stringContaining('the command was stopped') });
  });

  test.for(['1', '3'])('--once exits with 75 if SIGTERM stops try 1 of %s', async (maxTries, { cli, scene }) => {
    const flags = [...LEAP_DAYS, '--once', '--max-tries', maxTries];
    const host = cli.start(['run', scene.name, ...flags, ...shell('echo ready; exec sleep 1000')]);
    await host.waitFor(/ready/, 'out');
    host.kill('SIGTERM');
    expect((await host.ended).code).toBe(75);
  });

  test('--once exits with 128 + n if it is interrupted while it waits for the lease', async ({ cli, scene }) => {
    await scene.dead({ leaseMs: { N: '600000' } });
    const via = await scene.proxy();
    const host = cli.start(['run', scene.name, ...LEAP_DAYS, '--once', '--endpoint', via.endpoint, '--', 'true']);
    await until("a read of the job's record", () => via.log.some(({ body }) => JSON.stringify(body).includes('"run"')));
    host.kill('SIGTERM');
    expect((await host.ended).code).toBe(143);
  });

  test.for([0, 7])('--record-timeout ends the wait in an outage, with the code %i', async (code, { cli, scene }) => {
    const via = await scene.proxy();
    const flags = ['--cron', '0 0 29 2 *', '--once', '--max-tries', '2', '--lease', '8s', '--record-timeout', '1s'];
    const script = shell(`trap 'exit ${code}' USR1; echo ready; while :; do sleep 0.1; done`);
    const host = cli.start(['run', scene.name, ...flags, '--endpoint', via.endpoint, ...script]);
    await host.waitFor(/ready/, 'out');
    via.on(() => ({ kind: 'reset' }));
    host.kill('SIGUSR1');
    expect(await host.ended).toMatchObject({ code, err: expect.stringContaining('--record-timeout has elapsed') });
  });

  test('--record-timeout does not limit the wait for the next try', async ({ cli, scene }) => {
    const flags = [...LEAP_DAYS, '--once', '--max-tries', '2', '--backoff', '7s', '--record-timeout', '6s'];
    const { code, err } = await cli.run(['run', scene.name, ...flags, ...shell('[ "$TENURE_TRY" = 2 ]')]);
    expect([code, err]).toEqual([0, expect.not.stringContaining('--record-timeout')]);
  });

  test.for([
    ['lets the command finish', 'SIGUSR1', 0, 'succeeded'],
    ['kills the command at a second signal', 'SIGTERM', 143, 'ended by SIGKILL'],
  ] as const)('--finish-on-shutdown %s', async ([, next, code, outcome], { cli, scene }) => {
    const flags = [...LEAP_DAYS, '--once', '--timeout', '1h', '--finish-on-shutdown'];
    const script = shell(`trap 'exit 0' USR1; echo ready; while :; do sleep 0.1; done`);
    const host = cli.start(['run', scene.name, ...flags, ...script]);
    await host.waitFor(/ready/, 'out');
    host.kill('SIGTERM');
    await host.waitForOutput('a second signal kills it');
    host.kill(next);
    expect(await host.ended).toMatchObject({ code, err: expect.stringContaining(outcome) });
  });

  test("/metrics shows another host's failure, the next run and a pause", async ({ cli, scene }) => {
    await cli.run(['run', scene.name, ...LEAP_DAYS, '--once', '--id', 'ada', '--', 'false']);
    const host = cli.start(['run', scene.name, ...LEAP_DAYS, '--metrics', '0', '--', 'true']);
    const [url] = await host.waitFor(/http:\S+\/metrics/);
    const scrapeWhen = (health: string) =>
      until(`the health ${health}`, async () => {
        const found = await scrape(url);
        return found.value('tenure_job_health', { tenure_job_health: health }) === 1 ? found : undefined;
      });
    const failed = await scrapeWhen('failed');
    expect(failed.labels('tenure_job_last_run_time_seconds')).toMatchObject([
      { tenure_job_outcome: 'failed', tenure_job_host: 'ada', tenure_job_error: expect.stringContaining('code 1') },
    ]);
    expect(failed.value('tenure_job_next_run_time_seconds', {})).toBeGreaterThan(Date.now() / 1_000);
    await cli.runInProcess(['job', 'pause', scene.name]);
    expect((await scrapeWhen('paused')).value('tenure_job_health', { tenure_job_health: 'failed' })).toBe(0);
  });

  test.for([
    ['--cron 61_*_*_*_*', /--cron: .* is not valid.*Examples/],
    ['--cron TZ=UTC_0_0_*_*_*', /time zone as --time-zone/],
    ['--cron @every_5m', /interval as --period/],
    ['--cron @daily --time-zone London', /--time-zone: .*"Europe\/London"/],
    ['--cron @daily --period 1h', /--period.* cannot be used with .*--cron/],
    ['--period 1d --time-zone UTC', /--time-zone has no effect without --cron/],
    ['--period 60', /--period needs a unit/],
    ['--period 0s', /--period must be from 1ms to 366d/],
    ['--period 1h --max-tries 0', /--max-tries.* from 1 to 100/],
    ['--period 1h --apart 1s', /--apart has no effect with --cron or --period/],
    ['--period 1h --finish-on-shutdown', /--finish-on-shutdown needs --timeout/],
    ['--backoff 1s', /--backoff has no effect without --cron or --period/],
  ] as const)('refuses %s', async ([flags, message], { scene }) => {
    const words = flags.split(' ').map((word) => word.replaceAll('_', ' '));
    const { endpoint, tableName } = scene.table;
    const refused = await tenure(
      'run',
      scene.name,
      '--endpoint',
      endpoint,
      '--table',
      tableName,
      ...words,
      '--',
      'true',
    );
    expect(refused).toMatchObject({ code: 2, err: expect.stringMatching(message) });
  });
});
