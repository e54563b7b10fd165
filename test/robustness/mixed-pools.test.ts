/**
 * A rolling update and a rollback of a pool, with workers and submitters of the last release and of the current build.
 * `mixed-builds.test.ts` says how the release is built.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { createWorkTable } from '../../lib/tasks/workforce/index.js';
import { type Build, load, programArgs, workingTree } from '../compat/builds.js';
import type { WorkerCommand, WorkerReport } from '../compat/programs/worker.js';
import { buildLastRelease } from '../compat/release-table.js';
import { freshTable } from '../support/table.js';
import { until } from '../support/until.js';

const LEASE_MS = 15_000;
const HOUR_MS = 3_600_000;

/** An empty pool, and functions that start, command and observe its workers. */
async function freshPool() {
  const table = await freshTable();
  const { tableName, endpoint, client } = table;
  const workTable = `${tableName}-work`;
  await createWorkTable({ client, tableName: workTable });
  const reports: (WorkerReport & { id: string })[] = [];
  const start = async (build: Build, id: string) => {
    const args = programArgs('worker.ts', build, { id, tableName, workTable, leaseMs: LEASE_MS });
    const worker = new Subprocess<WorkerReport, WorkerCommand>(process.execPath, args, {
      env: { ...process.env, ...engineEnv(endpoint) },
      output: 'show errors',
      onMessage: (report) => reports.push({ ...report, id }),
    });
    onTestFinished(() => void worker.kill('SIGKILL'));
    await until(`${id} has lanes`, () => reports.some((report) => report.id === id && report.lanes));
    return worker;
  };
  const runnersOf = (keys: string[]) => reports.filter(({ started }) => keys.includes(started)).map(({ id }) => id);
  const submit = (by: Awaited<ReturnType<typeof start>>, prefix: string, count: number, takesMs: number) => {
    const keys = Array.from({ length: count }, (_, n) => `${prefix}-${n}`);
    by.send({ keys, takesMs });
    return keys;
  };
  const effectsOf = async (key: string) => {
    const Key = { pk: { S: `effect#${key}` }, sk: { S: 'count' } };
    return (await client.send(new GetItemCommand({ TableName: tableName, Key, ConsistentRead: true }))).Item?.runs?.N;
  };
  const finish = async (keys: string[]) => {
    for (const key of keys) expect(await until(`the effect of ${key}`, () => effectsOf(key)), key).toBe('1');
  };
  const stamp = (by: Awaited<ReturnType<typeof start>>, key: string) => {
    const before = reports.length;
    by.send({ stamp: key });
    return until('the write is answered', () => reports.slice(before).find(({ write }) => write)?.write);
  };
  return { reports, start, runnersOf, submit, finish, stamp, table, workTable };
}

describe('with the last release', () => {
  test('old and new workers share a pool through an update and a rollback, and each task has one effect', async () => {
    const [old, current] = [await buildLastRelease(), workingTree()];
    const { reports, start, runnersOf, submit, finish } = await freshPool();

    // The old release creates the pool and leads it. Both builds run the tasks of both builds' submitters.
    const ada = await start(old, 'old-ada');
    const ben = await start(current, 'new-ben');
    const shared = [...submit(ada, 'by-old', 40, 50), ...submit(ben, 'by-new', 40, 50)];
    await finish(shared);
    expect([new Set(runnersOf(shared)), runnersOf(shared).length]).toEqual([new Set(['old-ada', 'new-ben']), 80]);

    // The old worker crashes, and the new one takes over its tasks.
    const interrupted = submit(ben, 'interrupted', 8, 5_000);
    await until('the old worker runs one', () => runnersOf(interrupted).includes('old-ada'));
    ada.kill('SIGKILL');
    await finish(interrupted);

    // An old worker joins the new one's pool, which aborts no task.
    const running = submit(ben, 'running', 8, LEASE_MS / 2);
    await until('all run', () => runnersOf(running).length === 8);
    const cleo = await start(old, 'old-cleo');
    await finish(running);
    expect(runnersOf(running)).toEqual(Array(8).fill('new-ben'));

    // The rollback ends with a crash of the new worker, whose claims the old one takes over.
    const orphaned = submit(cleo, 'orphaned', 8, 5_000);
    await until('the new worker runs one', () => runnersOf(orphaned).includes('new-ben'));
    ben.kill('SIGKILL');
    await finish([...orphaned, ...shared, ...interrupted, ...running]);
    expect(reports.filter(({ error, aborted }) => error ?? aborted)).toEqual([]);
  });

  test('an old worker lets a new assigner keep leading, and an old submitter spreads a group over the lanes', async () => {
    const old = await buildLastRelease();
    const { reports, start, runnersOf, submit, finish, table, workTable } = await freshPool();
    const { tableName, client } = table;
    const ada = await start(workingTree(), 'new-ada');
    await start(old, 'old-ben');
    const keys = submit(ada, 'by-new', 40, 200);
    await finish(keys);
    expect(runnersOf(keys)).toContain('old-ben');
    const assigner = await table.item('work.shop.mail');
    expect([assigner!.holder, assigner!.term, assigner!.challenger]).toEqual([{ S: 'new-ada' }, { N: '1' }, undefined]);

    const cluster = new (await load(old, 'tenure/cluster')).Cluster({ name: 'shop', tableName, client });
    onTestFinished(() => cluster.close());
    const pool = new (await load(old, 'tenure/workforce')).Workforce({ cluster, name: 'mail', tableName: workTable });
    await pool.pause();
    await pool.scatter(Array(50).fill({ payload: 0, group: 'g' }));
    expect((await pool.lanes()).filter(({ open }) => open > 0).length, 'the lanes of one group').toBeGreaterThan(1);
    await pool.close();
    expect(reports.filter(({ error }) => error)).toEqual([]);
  });

  test.each([
    ['old', 'new'],
    ['new', 'old'],
  ] as const)(
    "the %s worker's late write is refused after the %s worker has stamped the item",
    async (first, second) => {
      const builds = { old: await buildLastRelease(), new: workingTree() };
      const { start, runnersOf, submit, stamp } = await freshPool();
      const lost = await start(builds[first], first);
      const keys = submit(lost, 'long', 1, HOUR_MS);
      const key = keys[0]!;
      await until('it runs', () => runnersOf(keys).includes(first));
      expect(await stamp(lost, key)).toBe('accepted');

      lost.kill('SIGSTOP');
      const successor = await start(builds[second], second);
      await until('it is taken over', () => runnersOf(keys).includes(second));
      expect(await stamp(successor, key)).toBe('accepted');

      lost.kill('SIGCONT');
      expect(await stamp(lost, key)).toBe('refused');
      expect(await stamp(successor, key)).toBe('accepted');
    },
  );
});
