/** Wake-up datagrams for tasks, over real sockets. The workers cannot see the index, so only a datagram starts a task. */
import { describe, expect } from 'vitest';
import { openUdp, sendDatagram } from '../../../../lib/base/udp.js';
import { shareSocket } from '../../../../lib/election/wake/datagrams.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { latch, type Scene, test } from '../../../support/scene.js';
import { until } from '../../../support/until.js';

ignoreStalls();

/** Workers that listen and cannot see the index, and a submitter of its own. */
async function poolOf(scene: Scene, workers: number) {
  const { tableName, client } = scene.table;
  const workTable = `${tableName}-${scene.name}`;
  await createWorkTable({ client, tableName: workTable });
  const open = () => {
    const cluster = new Cluster({ name: scene.name, tableName, client, pollMs: 100 });
    const pool = new Workforce({ cluster, name: 'mail', tableName: workTable, lanes: 1 });
    scene.afterwards(() => pool.close().then(() => cluster.close()));
    return { cluster, pool };
  };
  const started: string[] = [];
  const end = latch();
  for (let n = 0; n < workers; n += 1) {
    const { cluster, pool } = open();
    pool.context.tasks.peek = async () => ({ due: [], nextAt: Number.POSITIVE_INFINITY });
    const handler = ({ key }) => started.push(key) && end.release;
    pool.work(await cluster.join(), handler, { concurrency: 1, wake: {} });
  }
  const { pool } = open();
  scene.afterwards(end.open);
  const addresses = await until('all workers listen', async () => {
    const listed = [...((await pool.context.plans.read())?.claimants?.workers.values() ?? [])];
    return listed.filter(({ isReady, wakeAt }) => isReady && wakeAt).length === workers && listed;
  });
  /** A worker may not have read the plan that admits it yet, so this tries new tasks until one starts. */
  const startOne = async (submit = () => pool.submit({}) as Promise<unknown>) => {
    const before = started.length;
    await until('a task starts', async () => started.length > before || void (await submit()));
  };
  return { pool, started, startOne, addresses: addresses.map(({ wakeAt }) => wakeAt) };
}

describe.concurrent('wake', () => {
  test("starts a task without the index, also when the lane's owner is full", async ({ scene }) => {
    const { started, startOne } = await poolOf(scene, 2);
    await startOne();
    if (started.length < 2) await startOne();
    expect(new Set(started).size).toBe(2);
  });

  test('starts a task of a list', async ({ scene }) => {
    const { pool, started, startOne } = await poolOf(scene, 1);
    await startOne(() => pool.scatter([{ payload: {} }]));
    expect(started).toHaveLength(1);
  });

  test('a forged datagram starts no ordered task out of turn, and garbage is ignored', async ({ scene }) => {
    const { pool, started, startOne, addresses } = await poolOf(scene, 1);
    for (const key of ['first', 'second']) await pool.submit({}, { key, group: 'g', ordered: true });
    const { due } = await pool.context.tasks.read('second');
    const hint = (lane: unknown) => JSON.stringify(['tenure-task', `${scene.name}/mail`, lane, due.sortKey, 0]);
    for (const text of [hint(0), hint(7), hint(-1), hint('0'), '[]', 'null', '\u0000'])
      sendDatagram(text, addresses[0]);
    await startOne();
    expect(started).not.toContain('second');
  });
});

describe('several workers in one process', () => {
  test('have an address each, unless they name a port', async ({ scene }) => {
    const sockets = await Promise.all([1, 2].map(() => shareSocket({}, () => true)));
    for (const socket of sockets) scene.afterwards(() => socket.close());
    expect(sockets[0].address).not.toBe(sockets[1].address);
  });

  test('take turns on a shared port, so that none repeats the work of another', async ({ scene }) => {
    const free = await openUdp({}, () => {});
    free.close();
    const taken: string[] = [];
    for (const name of ['of another pool', 'a', 'b']) {
      const onMessage = (bytes: Buffer) => name.length === 1 && taken.push(`${name} ${bytes}`) > 0;
      const socket = await shareSocket({ host: '127.0.0.1', port: free.port }, onMessage);
      scene.afterwards(() => socket.close());
    }
    for (const n of [1, 2, 3]) {
      sendDatagram(`x${n}`, free.address);
      await until('the datagram arrives', () => taken.length >= n);
    }
    expect(taken).toEqual(['a x1', 'b x2', 'a x3']);
  });
});
