/** An overview of 30 pools with 64 lanes sends at most 40 requests a second, and marks a stalled pool within a minute. */
import { BatchGetItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, vi } from 'vitest';
import { WatchedCluster } from '../../../lib/console/watched-cluster.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import type { Scene } from '../../support/scene.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const MINUTE_MS = 60_000;
const PAGE_POLL_MS = 2_000;

async function overviewOf({ table: { client, tableName }, name }: Scene, mayReadTasks = true) {
  await createWorkTable({ client, tableName: 'work' });
  const cluster = new Cluster({ name, tableName, client, pollMs: 6_000 });
  const pools = Array.from({ length: 30 }, (_, n) => new Workforce({ cluster, name: `p${n}`, tableName: 'work' }));
  for (const pool of pools) await pool.context.ensureLanes();
  let requests = 0;
  const send = (...args: Parameters<typeof client.send>) => {
    requests += 1;
    const isDenied = !mayReadTasks && args[0] instanceof BatchGetItemCommand;
    if (isDenied) return Promise.reject(Object.assign(new Error('not allowed'), { name: 'AccessDeniedException' }));
    return client.send(...args);
  };
  const watched = new WatchedCluster({ name, tableName, client: { send } as never });

  /** Polls like the page. @returns the requests per second, and the pools that are marked at the end, and all that were */
  async function watchFor(ms: number) {
    const before = requests;
    const seen = new Set<string>();
    let marked: string[] = [];
    for (const until = performance.now() + ms; performance.now() < until; await sleep(PAGE_POLL_MS)) {
      const { value = [], trouble } = await watched.summary.read();
      expect([trouble, ...value.map((pool) => pool.trouble)].filter(Boolean)).toEqual([]);
      marked = value.flatMap(({ name, activity }) => (activity?.problem ? `${name} ${activity.problem}` : []));
      for (const one of marked) seen.add(one);
    }
    const rate = (requests - before) / (ms / 1000);
    return { rate, marked, seen: [...seen] };
  }
  const close = () =>
    Promise.all([watched.close(), ...pools.map((pool) => pool.close({ graceMs: 0 })), cluster.close()]);
  return { cluster, pools, watchFor, [Symbol.asyncDispose]: async () => void (await close()) };
}

/** Submits tasks that have been due for ten minutes. */
function submitOld(pool: Workforce, length: number): Promise<string[]> {
  const now = Date.now();
  vi.setSystemTime(now - 10 * MINUTE_MS);
  const submitted = pool.scatter(Array.from({ length }, (_, payload) => ({ payload })));
  vi.setSystemTime(now);
  return submitted;
}

test('idle pools cost little, and one task that nobody takes is found', async ({ scene }) => {
  await using overview = await overviewOf(scene);
  const { pools, watchFor } = overview;
  expect(await watchFor(MINUTE_MS)).toMatchObject({ rate: expect.toSatisfy((rate) => rate < 25), seen: [] });
  await submitOld(pools[7]!, 1);
  await pools[8]!.context.doorbell.ring([...Array(64).keys()]); // as after a burst of submissions
  await submitOld(pools[8]!, 1);
  const { rate, marked } = await watchFor(MINUTE_MS / 2);
  expect(marked).toEqual(['p7 noWorker', 'p8 noWorker']);
  expect(rate).toBeLessThan(40);
});

test('pools with tasks in all lanes stay within the limit, and stay marked', async ({ scene }) => {
  await using overview = await overviewOf(scene);
  const { pools, watchFor } = overview;
  for (const pool of pools) await submitOld(pool, 70);
  expect((await watchFor(10_000)).marked).toHaveLength(30);
  const { rate, marked } = await watchFor(MINUTE_MS);
  expect(marked).toHaveLength(30);
  expect(rate).toBeLessThan(40);
});

test('a mark ends with its task, also if the role may not read tasks', async ({ scene }) => {
  await using overview = await overviewOf(scene, false);
  const { pools, watchFor } = overview;
  const [key] = await submitOld(pools[3]!, 1);
  expect((await watchFor(MINUTE_MS / 2)).marked).toEqual(['p3 noWorker']);
  await pools[3]!.cancel(key!);
  expect((await watchFor(MINUTE_MS)).marked).toEqual([]);
});

test.for([
  ['slow', 5 * MINUTE_MS, 30],
  ['fast', 500, 600],
] as const)('a %s worker with a backlog is not marked, until it stops', async ([, taskMs, tasks], { scene }) => {
  await using overview = await overviewOf(scene);
  const { cluster, pools, watchFor } = overview;
  await submitOld(pools[3]!, tasks);
  const worker = pools[3]!.work(await cluster.join(), () => sleep(taskMs), { concurrency: 1 });
  await sleep(30_000);
  expect((await watchFor(1.5 * MINUTE_MS)).seen).toEqual([]);
  await worker.close({ graceMs: 0 });
  expect((await watchFor(MINUTE_MS)).marked).toEqual(['p3 noWorker']);
});
