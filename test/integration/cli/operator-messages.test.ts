/** What the commands tell an operator: commands to paste, the table that was searched, and who ended a term. */
import { describe, expect } from 'vitest';
import { tableSource } from '../../../lib/console/table-source.js';
import { Election } from '../../../lib/index.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';
import { type CliResult, tenure } from './in-process.js';

ignoreStalls();

const LEAP_DAYS = { cron: '0 0 29 2 *' };
const QUICK = { leaseMs: 15_000, renewMs: 1_000, requestTimeoutMs: 1_000 };

function hostOf(scene: Scene, timings: object = LONG_TIMINGS): Election {
  const { tableName, client } = scene.table;
  const host = new Election({ name: scene.name, tableName, client, id: 'ada', ...timings });
  host.on('error', () => {});
  scene.afterwards(() => host.close());
  return host;
}

async function leaderOf(scene: Scene): Promise<Election> {
  const host = hostOf(scene, QUICK);
  await new Promise((resolve) => {
    host.on('elected', resolve);
    void host.run(untilAborted);
  });
  return host;
}

async function poolOf(scene: Scene): Promise<{ title: string; tasksTable: string }> {
  const { client, tableName } = scene.table;
  const tasksTable = `${tableName}-${scene.name}`;
  await createWorkTable({ client, tableName: tasksTable });
  await using cluster = new Cluster({ name: scene.name, tableName, client });
  await using pool = new Workforce({ cluster, name: 'sums', tableName: tasksTable, lanes: 1 });
  await pool.submit(1, { key: '-1', delayMs: 3_600_000 });
  return { title: `${scene.name}/sums`, tasksTable };
}

/** Runs the printed commands after `label` without any flag or variable of the test's. */
async function paste({ out, err }: CliResult, label: string): Promise<CliResult> {
  const [, line] = new RegExp(`${label}(tenure [^\`\\n]*)`).exec(out + err)!;
  let result!: CliResult;
  for (const command of line!.split(' && ')) {
    // Without the endpoint, the command would be sent to AWS.
    expect(command).toMatch(/ --table \S+ --endpoint http:\/\/127\.0\.0\.1:/);
    const confirms = command.includes('checkpoint') ? ['--yes'] : [];
    result = await tenure(...command.split(' ').slice(1), ...confirms);
  }
  return result;
}

const fail = () => {
  throw new Error('The disk is full.');
};

describe.concurrent('a pasted command', () => {
  test('resumes the job that was paused', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await host.runOnce(() => {}, LEAP_DAYS);
    await paste(await cli.runInProcess(['job', 'pause', scene.name]), 'To resume: ');
    expect((await host.jobStatus())?.pausedAt).toBeUndefined();
  });

  test('removes the checkpoint of a removed job, and leaves the job unlisted', async ({ cli, scene }) => {
    await hostOf(scene).runOnce(({ checkpoint }) => checkpoint.save(7), LEAP_DAYS);
    const removed = await cli.runInProcess(['job', 'remove', scene.name, '--yes']);
    expect(await paste(removed, 'To remove that too: ')).toMatchObject({ code: 0 });
    expect((await scene.item('fence'))?.checkpoint).toBeUndefined();
    expect((await cli.runInProcess(['ls'])).out).not.toContain(scene.name);
  });

  test('runs the failed firing again, after a plain run was refused for its new key', async ({ cli, scene }) => {
    const host = hostOf(scene);
    await expect(host.runOnce(fail, LEAP_DAYS)).rejects.toThrow();
    const { periodAt } = (await host.jobStatus())!.runs[0]!;
    const plain = await cli.runInProcess(['job', 'run', scene.name]);
    expect(plain).toMatchObject({ code: 2, err: expect.stringMatching(/new idempotency key.*--new-key/) });
    expect((await host.jobStatus())?.requestedAt).toBeUndefined();
    const err = plain.err.replace(/(--firing \S+)`/, '$1 --timeout 1ms`');
    expect((await paste({ ...plain, err }, 'use `')).err).not.toContain('idempotency');
    expect((await host.jobStatus())?.reruns).toEqual([periodAt]);
  });

  test('is not needed in the console, whose refusal names the failed firing and no flag', async ({ scene }) => {
    await expect(hostOf(scene).runOnce(fail, LEAP_DAYS)).rejects.toThrow();
    const { tableName, client } = scene.table;
    const source = tableSource({ tableName, client, elections: [scene.name], tableFlags: ' --table t --region r' });
    scene.afterwards(() => source.close());
    source.start(() => {});
    const refusal = /^(?!.*--).*firing of \d{4}-02-29 /;
    await expect(source.act({ action: 'runJob', election: scene.name })).rejects.toThrow(refusal);
    expect((await hostOf(scene).jobStatus())?.requestedAt).toBeUndefined();
  });

  test('resumes a pool, waits for a task again, and clears an override', async ({ cli, scene }) => {
    const { title } = await poolOf(scene);
    const paused = await cli.runInProcess(['pool', 'pause', title]);
    expect((await paste(paused, 'To resume: ')).out).toBe(`Resumed ${title}.\n`);
    const flags = ['--table', scene.table.tableName, '--endpoint', scene.table.endpoint];
    const waited = await tenure('task', 'wait', '--timeout', '1ms', ...flags, '--', title, '-1');
    const err = waited.err.replace('task wait', 'task show');
    expect((await paste({ ...waited, err }, 'To wait again: ')).out).toContain('delayed');
    const down = await cli.runInProcess(['member', 'down', scene.name, 'web-1']);
    expect((await paste(down, 'To undo: ')).out).toContain('Cleared');
  });
});

describe.concurrent('a command that finds nothing names its table', () => {
  test.for([
    'status NAME',
    'history NAME',
    'challenge NAME',
    'resign NAME',
    'transfer NAME --to b',
    'revoke NAME --term 1',
    'failover NAME',
    'checkpoint get NAME',
    'job status NAME',
    'lock status NAME',
    'lock revoke NAME --token 1',
    'members NAME',
    'member up NAME web-1',
    'pools NAME',
    'tasks NAME/sums',
  ])('%s', async (command, { cli, scene }) => {
    const { out, err } = await cli.runInProcess(command.replace('NAME', scene.name).split(' '));
    expect(out + err).toContain(`table ${scene.table.tableName} at ${scene.table.endpoint}`);
  });

  test('for a task, that is the tasks table', async ({ cli, scene }) => {
    const { title, tasksTable } = await poolOf(scene);
    const commands = ['tasks POOL --dead'].concat(
      ['show', 'wait', 'cancel', 'retry'].map((action) => `task ${action} POOL absent`),
    );
    for (const command of commands) {
      const { err } = await cli.runInProcess(command.replace('POOL', title).split(' '));
      expect(err, command).toContain(`Looked in table ${tasksTable} at`);
    }
  });

  test('an action that succeeds says so on standard output only, because cron mails the rest', async ({
    cli,
    scene,
  }) => {
    const { title, tasksTable } = await poolOf(scene);
    for (const command of [
      'task retry POOL --dead',
      'task dismiss POOL --dead',
      'task cancel POOL --all --group absent',
    ]) {
      const out = expect.stringContaining(`Looked in table ${tasksTable} at`);
      expect(await cli.runInProcess(command.replace('POOL', title).split(' ')), command).toMatchObject({
        code: 0,
        out,
        err: '',
      });
    }
  });

  test('but not with --json, or if it finds something', async ({ cli, scene }) => {
    expect(await cli.runInProcess(['status', scene.name, '--json'])).toMatchObject({ code: 3, err: '' });
    await hostOf(scene).campaign();
    expect(await cli.runInProcess(['status', scene.name])).toMatchObject({ code: 0, err: '' });
  });
});

describe.concurrent('a wait outlasts throttled reads', () => {
  /** Runs a command, and throttles its reads from its first write on. The SDK tries each read three times. */
  async function throttled(scene: Scene, args: readonly string[], times = 9): Promise<CliResult> {
    const proxy = await scene.proxy();
    let left = times;
    proxy.on(({ op }) =>
      op === 'GetItem' && proxy.requests.UpdateItem && left-- > 0 ? { kind: 'throttle' } : undefined,
    );
    return tenure(...args, '--table', scene.table.tableName, '--endpoint', proxy.endpoint);
  }

  test.for([['resign'], ['pause'], ['checkpoint', 'reset', '--yes']])('%s', async (command, { scene }) => {
    await leaderOf(scene);
    expect(await throttled(scene, [...command, scene.name, '--timeout', '1m'])).toMatchObject({ code: 0 });
  });

  test('job run', async ({ scene }) => {
    const host = hostOf(scene);
    await host.runOnce(() => {}, LEAP_DAYS);
    const waiting = throttled(scene, ['job', 'run', scene.name, '--wait']);
    await until('the request', async () => (await host.jobStatus())?.requestedAt !== undefined);
    await host.runOnce(() => {}, LEAP_DAYS);
    expect(await waiting).toMatchObject({ code: 0 });
  });

  test('but not its timeout, and then claims no outcome', async ({ scene }) => {
    await leaderOf(scene);
    const { code, err } = await throttled(scene, ['resign', scene.name, '--timeout', '500ms'], Infinity);
    expect([code, err]).toEqual([1, expect.stringContaining('ProvisionedThroughputExceeded')]);
  });
});

test('`history` and `status` show a request, a pause and its resume', async ({ cli, scene }) => {
  const host = await leaderOf(scene);
  await cli.runInProcess(['pause', scene.name, '--why', 'schema 7']);
  await cli.runInProcess(['resume', scene.name]);
  await host.close();
  await hostOf(scene).campaign();
  const { out } = await cli.runInProcess(['history', scene.name]);
  expect(out).toMatch(/had asked for a hand-over: .*pause/);
  const pause =
    /paused by operator-.* \(schema 7\)\n.*resumed, after the pause by .*\n.*ada was elected \(after the pause\)/;
  expect(out).toMatch(pause);
  expect(out).not.toMatch(/\(schema 7\):? resigned/);
  expect((await cli.runInProcess(['status', scene.name])).out).toContain('resumed, after the pause');
});

test('a checkpoint is not changed under its own leader, but under a former one', async ({ cli, scene }) => {
  const host = await leaderOf(scene);
  const set = (term: string) => {
    const env = { TENURE_ELECTION: scene.name, TENURE_CANDIDATE: 'ada', TENURE_TERM: term };
    return cli.run(['checkpoint', 'set', scene.name, '1', '--yes'], { env });
  };
  expect(await set('1')).toMatchObject({ code: 2, err: expect.stringContaining('runs under the leader') });
  expect(await host.leader()).toMatchObject({ holder: 'ada', term: 1 });
  expect(await set('9')).toMatchObject({ code: 0 });
});
