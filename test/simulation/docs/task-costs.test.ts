/** The costs of tasks in the docs match the requests of a pool with default settings, counted on the virtual clock. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { AnyDynamoDBClient } from '../../../lib/dynamo/client.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { type SubmitOptions, Workforce } from '../../../lib/tasks/workforce/index.js';
import { meter, type Units } from '../../support/capacity-units.js';
import { expectRow } from '../../support/cost-page.js';
import { dollars, monthly, priceOf } from '../../support/costs.js';
import { MemoryTable } from '../../support/memory-table/memory-table.js';
import { sleep } from '../../support/until.js';
import { startVirtualTime } from '../../support/virtual-time.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
/** Rates depend a little on the order of timers. */
const TOLERANCE = 0.1;

let stopTime = () => {};
beforeEach(({ onTestFailed }) => {
  onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`));
  const random = new SeededRandom(SEED);
  vi.spyOn(systemRandom, 'unit').mockImplementation(() => random.unit());
  stopTime = startVirtualTime();
});
afterEach(() => {
  stopTime();
  vi.restoreAllMocks();
});

/** Three members, each with a worker if `works` is set, and a submitter. Each is a process of its own. */
async function start(works = true, concurrency = 10) {
  const table = new MemoryTable();
  const ofTasks = { writes: 0 };
  const units = meter(table, (amount, sk) => {
    if (/^(task|group|entry)/.test(sk ?? '')) ofTasks.writes += amount;
  });
  const send = async (command: Parameters<MemoryTable['serve']>[0]) => {
    await sleep(5);
    return table.serve(command);
  };
  const opened: { close(): Promise<unknown> }[] = [];
  const open = () => {
    const cluster = new Cluster({
      name: 'shop',
      tableName: 'leases',
      client: { send } as unknown as AnyDynamoDBClient,
    });
    const pool = new Workforce({ cluster, name: 'orders', tableName: 'tasks' });
    opened.push(pool, cluster);
    return { cluster, pool };
  };
  const failed = new Set<string>();
  const handler = async ({ key, payload }: { key: string; payload: unknown }) => {
    if (payload === 'long') await sleep(400_000);
    if (payload === 'fails once' && !failed.has(key) && failed.add(key)) throw new Error('The service is unavailable.');
  };
  for (const id of ['worker-1', 'worker-2', 'worker-3']) {
    const { cluster, pool } = open();
    const member = await cluster.join({ id });
    if (works) pool.work(member, handler, { concurrency });
    await sleep(300);
  }
  await sleep(20_000);
  const { pool } = open();
  let count = 0;
  return {
    ofTasks,
    /** The keys are as long as generated ones. */
    submit: (payload: unknown, options?: SubmitOptions) =>
      pool.submit(payload, { key: `${count++}`.padStart(36, 'k'), ...options }),
    pool,
    /** The units per second while `during` runs. */
    async rates(during: () => Promise<unknown>): Promise<Units> {
      const [before, began] = [{ ...units }, performance.now()];
      await during();
      const seconds = (performance.now() - began) / 1000;
      return { writes: (units.writes - before.writes) / seconds, reads: (units.reads - before.reads) / seconds };
    },
    async [Symbol.asyncDispose]() {
      for (const one of opened) await one.close();
    },
  };
}

const expectRates = (label: string, rates: Units) =>
  expectRow(label, [rates.writes.toFixed(2), rates.reads.toFixed(1), dollars(monthly(rates))], TOLERANCE);

test('the write units of a task', async () => {
  await using world = await start();
  const kinds: [string, unknown, SubmitOptions?][] = [
    ['a small payload', 'x'],
    ['an 8 KB payload', 'x'.repeat(8_000)],
    ['a small payload, retried once', 'fails once'],
    ['a small payload, ordered', 'x', { group: 'g', ordered: true }],
  ];
  for (const [label, payload, options] of kinds) {
    const before = world.ofTasks.writes;
    const { key } = await world.submit(payload, options);
    expect(await world.pool.result(key)).toMatchObject({ state: 'done' });
    await sleep(3_000);
    const writes = world.ofTasks.writes - before;
    expectRow(label, [`${writes}`, dollars(1e6 * priceOf({ writes, reads: 0 }))], 0);
  }
});

test('a cluster without a pool', async () => {
  await using world = await start(false);
  expectRates('the cluster alone', await world.rates(() => sleep(90_000)));
});

test('an idle pool, also with delayed tasks', async () => {
  await using world = await start();
  expectRates('idle', await world.rates(() => sleep(120_000)));
  await world.pool.scatter(Array.from({ length: 1_600 }, () => ({ payload: 'x', delayMs: 86_400_000 })));
  await sleep(120_000);
  expectRates('idle, with 1,600 delayed tasks', await world.rates(() => sleep(120_000)));
});

test('long tasks', async () => {
  await using world = await start(true, 100);
  await world.pool.scatter(Array.from({ length: 160 }, () => ({ payload: 'long' })));
  await sleep(120_000);
  expectRates('160 tasks that run for minutes', await world.rates(() => sleep(240_000)));
});

test.each([
  ['a task a minute', 60_000, 120_000],
  ['a task a second', 1_000, 40_000],
  ['20 tasks a second', 50, 7_000],
])('a trickle: %s', async (label, everyMs, forMs) => {
  await using world = await start();
  const trickle = async () => {
    const submitted = [];
    for (let n = 0; n < forMs / everyMs; n += 1) {
      submitted.push(world.submit('x'));
      await sleep(everyMs);
    }
    await Promise.all(submitted);
  };
  await trickle(); // until the intervals between queries have adapted
  expectRates(label, await world.rates(trickle));
});
