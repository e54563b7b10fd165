/** The commands for unfinished firings, and `tenure pause` as one window for elections and jobs. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { Election, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { runCommands } from '../../support/runbook.js';
import { LONG_TIMINGS, latch, type Scene, untilAborted } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';

ignoreStalls();

const YEARLY = { cron: '0 0 1 1 *' };
const THIS_YEAR = new Date().getUTCFullYear();
const firingOf = (yearsAgo: number): string => `${THIS_YEAR - yearsAgo}-01-01T00:00:00.000Z`;

function hostOf(scene: Scene, name = scene.name, { tableName, client } = scene.table): Election {
  const host = new Election({ name, tableName, client, ...LONG_TIMINGS });
  host.on('error', () => {});
  scene.afterwards(() => host.close());
  return host;
}

/** The firing of three years ago has failed, the next two were missed, and this year's has succeeded. */
async function fallBehind(host: Election): Promise<void> {
  const failing = host.runOnce(() => Promise.reject(new Error('Down.')), { ...YEARLY, at: new Date(firingOf(3)) });
  await expect(failing).rejects.toThrow('Down.');
  await host.runOnce(() => {}, YEARLY);
}

/** Serves requests until the test ends. @returns the firings that have started */
function serve(scene: Scene, host: Election, failing?: string): string[] {
  const started: string[] = [];
  const work = (_: unknown, { firing }: { firing: string }) => {
    started.push(firing);
    if (firing === failing) throw new Error('Still down.');
  };
  let isOver = false;
  scene.afterwards(() => {
    isOver = true;
  });
  void (async () => {
    for (; !isOver; await wait(200)) await host.runDue(work, YEARLY).catch(() => {});
  })();
  return started;
}

async function setAttribute({ table }: Scene, name: string, attribute: string, value: object): Promise<void> {
  const command = new UpdateItemCommand({
    TableName: table.tableName,
    Key: { pk: { S: `election#${name}` }, sk: { S: 'run' } },
    UpdateExpression: `SET ${attribute} = :value`,
    ExpressionAttributeValues: { ':value': value as never },
  });
  await table.client.send(command);
}

describe.concurrent('unfinished firings', () => {
  test('are shown by `job status` and `ls` after a later success', async ({ cli, scene }) => {
    const table = await freshTable();
    scene.afterwards(() => table.client.destroy());
    const run = (...args: string[]) => cli.runInProcess(args, table.tableName);
    await hostOf(scene, 'healthy', table).runOnce(() => {}, YEARLY);
    expect((await run('ls')).out).not.toContain('UNFINISHED');
    await fallBehind(hostOf(scene, 'charges', table));
    expect((await run('ls')).out).toMatch(/STATE +UNFINISHED .*\ncharges +ok +3 .*\nhealthy +ok +- /);
    const { code, out } = await run('job', 'status', 'charges');
    expect(code).toBe(0);
    expect(out).toMatch(new RegExp(`unfinished 1 failed: ${THIS_YEAR - 3}-01-01 00:00:00Z\n +2 missed: `));
    expect(out).toMatch(/`tenure job run charges --table \S+ --endpoint \S+ --unfinished`/);
  });

  test('run oldest first under their own keys, up to one that fails', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    const started = serve(scene, host, firingOf(2));
    const run = (...flags: string[]) => cli.runInProcess(['job', 'run', scene.name, '--unfinished', ...flags]);
    expect(await run()).toMatchObject({ code: 2, err: expect.stringContaining('2 missed') });
    const failed = await run('--yes');
    expect([failed.code, started]).toEqual([5, [firingOf(3), firingOf(2)]]);
    await runCommands(cli, `${/give up this firing: (.*)/.exec(failed.err)![1]} --yes`);
    expect(await run('--yes')).toMatchObject({ code: 0, out: expect.stringContaining('has no unfinished firing') });
    expect(started).toEqual([3, 2, 1].map(firingOf));
  });

  test('a range runs in order after a confirmation, and prints how to go on after a failure', async ({
    cli,
    scene,
  }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    const started = serve(scene, host, firingOf(1));
    const run = (from: string, until: string, ...flags: string[]) =>
      cli.runInProcess(['job', 'run', scene.name, '--from', from, '--until', until, ...flags]);
    const refused = [
      await run(firingOf(4), firingOf(0)),
      await run(firingOf(0), firingOf(4), '--yes'),
      await run(firingOf(-1), firingOf(-2), '--yes'),
      await run('2026-03-01', firingOf(0), '--yes'),
    ];
    expect([refused.map(({ code }) => code), started]).toEqual([[2, 2, 2, 2], []]);
    expect(refused[0]!.err).toContain('5 firings');
    const failed = await run(firingOf(4), firingOf(0), '--yes');
    expect([failed.code, started]).toEqual([5, [4, 3, 2, 1].map(firingOf)]);
    expect(failed.err).toContain(`--from ${firingOf(1)} --until ${firingOf(0)}`);
    expect([(await run(firingOf(0), firingOf(-5), '--yes')).code, started.slice(4)]).toEqual([0, [firingOf(0)]]);
  });

  test('a range that a pause holds back names its pending firing, and only continues there', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    const started: string[] = [];
    const serveOne = () => host.runDue((_, { firing }) => void started.push(firing), YEARLY);
    const untilRequested = (yearsAgo: number) =>
      until('the request', async () => (await host.jobStatus())?.reruns?.includes(Date.parse(firingOf(yearsAgo))));
    const job = (...args: string[]) => cli.runInProcess(['job', args[0]!, scene.name, ...args.slice(1)]);
    const range = job('run', '--from', firingOf(3), '--until', firingOf(1), '--yes', '--timeout', '10s');
    await untilRequested(3);
    await serveOne();
    await untilRequested(2);
    await job('pause');
    const { code, err } = await range;
    expect([code, err]).toEqual([4, expect.not.stringContaining('repeat this command')]);
    expect(err).toContain(`The firing of ${THIS_YEAR - 2}-01-01 00:00:00Z stays pending`);
    const continued = runCommands(cli, `${/continue with: (.*)/.exec(err)![1]} --yes`);
    await until('the rest to run', () => serveOne().then(() => started.length === 3));
    await continued;
    expect(started).toEqual([3, 2, 1].map(firingOf));
  });

  test('a single firing that a pause holds back is started by the same command', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    const waiting = cli.runInProcess(['job', 'run', scene.name, '--firing', firingOf(2), '--timeout', '10s']);
    await until('the request', async () => (await host.jobStatus())?.reruns);
    await cli.runInProcess(['job', 'pause', scene.name]);
    expect(await waiting).toMatchObject({ code: 4, err: expect.stringContaining('repeat this command') });
  });

  test('whose host looks dead are refused with the end of the doubt, and a way around it', async ({ cli, scene }) => {
    const host = hostOf(scene);
    host.runOnce(untilAborted, YEARLY).catch(() => {});
    await until('the run', async () => (await host.jobStatus())?.state === 'running');
    await until('the run to look crashed', async () => {
      const renewedAt = { N: `${Date.now() - LONG_TIMINGS.leaseMs - 1}` };
      await scene.table.put(scene.name, { ...(await scene.item()), renewedAt });
      return (await host.jobStatus())?.runs[0]?.outcome === 'crashed';
    });
    const { code, err } = await cli.runInProcess(['job', 'run', scene.name, '--unfinished', '--yes']);
    expect([code, err]).toEqual([6, expect.stringMatching(/may still be running until \d+-/)]);
    expect(err).toContain(`--firing ${firingOf(0)}`);
    expect(err).not.toContain('another operator');
  });

  test('are dismissed only after a confirmation, and only if they are listed', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    const dismiss = (...flags: string[]) => cli.runInProcess(['job', 'dismiss', scene.name, ...flags]);
    expect([(await dismiss()).code, (await dismiss('--firing', firingOf(0), '--yes')).code]).toEqual([2, 3]);
    expect((await host.jobStatus())?.unfinished).toHaveLength(2);
    expect((await dismiss('--yes')).code).toBe(0);
    expect((await host.jobStatus())?.unfinished).toBeUndefined();
  });

  test('of a restored copy are unknown, so `--unfinished` runs none and fails', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await fallBehind(host);
    await setAttribute(scene, scene.name, 'listedIn', { S: 'the-old-table' });
    const { code, out } = await cli.runInProcess(['job', 'run', scene.name, '--unfinished', '--yes']);
    expect([code, (await host.jobStatus())?.reruns]).toEqual([5, undefined]);
    expect(out).toContain('unknown, so any may have succeeded');
  });

  test('a time from before the schedule needs a confirmation', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await host.runOnce(() => {}, YEARLY);
    const refused = await cli.runInProcess(['job', 'run', scene.name, '--firing', firingOf(10)]);
    expect(refused).toMatchObject({ code: 2, err: expect.stringContaining('backfill') });
    expect((await host.jobStatus())?.reruns).toBeUndefined();
  });
});

describe.concurrent('a maintenance window', () => {
  test('waits for the try, starts no requested run, and ends only with `resume`', async ({ cli, scene }) => {
    const [poller, job] = [`${scene.name}-poller`, scene.name];
    await (await hostOf(scene, poller).campaign()).resign();
    const host = hostOf(scene);
    const [began, end] = [latch(), latch()];
    const running = host.runOnce(async ({ signal }) => {
      began.open();
      await end.release;
      signal.throwIfAborted();
    }, YEARLY);
    await began.release;
    await host.requestRun();
    const pausing = cli.runInProcess(['pause', poller, job, '--why', 'schema 7']);
    await until('paused firings', async () => (await host.jobStatus())?.pausedAt !== undefined);
    expect((await host.leader()).reason).not.toBe('paused');
    end.open();
    expect([(await running).ran, (await pausing).code]).toEqual([true, 0]);
    const started = serve(scene, host);
    const codes = [];
    for (const command of [['job', 'run'], ['job', 'resume'], ['job', 'pause'], ['pause']])
      codes.push((await cli.runInProcess([...command, job])).code);
    expect([codes, started, (await host.jobStatus())?.pausedAt]).toEqual([[6, 5, 6, 6], [], expect.any(Number)]);
    await runCommands(cli, /^To resume: (.*)$/m.exec((await pausing).out)![1]!);
    await until('the requested run', () => started.length === 1);
    expect((await hostOf(scene, poller).leader()).reason).not.toBe('paused');
  });

  test('that fails part way says what is paused, and undoes nothing', async ({ cli, scene }) => {
    const [held, poller] = [`${scene.name}-held`, `${scene.name}-poller`];
    await hostOf(scene, held).runOnce(() => {}, YEARLY);
    await setAttribute(scene, held, 'heldUntil', { N: `${Date.now() + 240_000}` });
    const slow = `${scene.name}-slow`;
    const [began, end] = [latch(), latch()];
    void hostOf(scene, slow).runOnce(() => {
      began.open();
      return end.release;
    }, YEARLY);
    await began.release;
    const leader = hostOf(scene, poller);
    await leader.campaign();
    const { code, out, err } = await cli.runInProcess(['pause', poller, slow, held, '--timeout', '3s']);
    end.open();
    expect([code, leader.state]).toEqual([5, 'leading']);
    expect(out).toContain(`To resume: tenure resume ${held} ${slow} --table`);
    expect(err).toContain(`${held} is paused, but MAY STILL BE WORKING`);
    expect(err).toContain(`${slow} skips its firings, but a try MAY STILL BE RUNNING`);
    expect(err).toContain(`${poller} is NOT paused`);
  });

  test('fails if one name is resumed while it waits for another', async ({ cli, scene }) => {
    const [first, second] = [`${scene.name}-a`, `${scene.name}-b`];
    const [idle, busy] = [hostOf(scene, first), hostOf(scene, second)];
    await idle.runOnce(() => {}, YEARLY);
    const [began, end] = [latch(), latch()];
    void busy.runOnce(() => {
      began.open();
      return end.release;
    }, YEARLY);
    await began.release;
    const pausing = cli.runInProcess(['pause', first, second]);
    await until('the second pause', async () => (await busy.jobStatus())?.pausedAt !== undefined);
    expect((await cli.runInProcess(['resume', first])).code).toBe(0);
    end.open();
    expect(await pausing).toMatchObject({ code: 5, err: expect.stringContaining(`${first} is NOT paused, because`) });
  });

  test('`resume` goes on after a name that is not paused', async ({ cli, scene }) => {
    const [first, second] = [`${scene.name}-a`, `${scene.name}-b`];
    for (const name of [first, second]) await hostOf(scene, name).runOnce(() => {}, YEARLY);
    expect((await cli.runInProcess(['pause', second])).code).toBe(0);
    expect((await cli.runInProcess(['resume', first, second])).code).toBe(3);
    expect((await hostOf(scene, second).jobStatus())?.state).toBe('done');
  });
});
