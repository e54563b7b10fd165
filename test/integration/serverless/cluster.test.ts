/** The functions of a cluster: they count, act as the registrar if no member does, publish its log, and run tasks. */
import { randomBytes } from 'node:crypto';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { Ajv2020 as Ajv } from 'ajv/dist/2020.js';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod/mini';
import { work } from '../../../examples/workforce/lambda.js';
import { anySet } from '../../../lib/base/latch.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { taskWorker } from '../../../lib/serverless/index.js';
import { CLUSTER_EVENT_SCHEMAS, type MemberEvent } from '../../../lib/serverless/member-event.js';
import { publishBatch } from '../../../lib/serverless/publishing.js';
import { actAsRegistrar, countCluster, expireMembersOf } from '../../../lib/serverless/registrar.js';
import { Cluster, type MemberChange } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { Worker } from '../../../lib/tasks/workforce/worker.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

/** Generous enough for a busy machine. No test waits for a lease to expire. */
const LEASE_MS = 10_000;
const TASK = 'c13b4cb40f1f4fe4a2971f76ae5a47ad';

let table: TestTable;
let workTable: string;
const pools: Workforce[] = [];
const clusters: Cluster[] = [];
beforeAll(async () => {
  table = await freshTable();
  workTable = `work-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client: table.client, tableName: workTable });
});
// Close them concurrently, because a registrar releases its lease only when its next heartbeat is due.
afterAll(async () => {
  for (const all of [pools, clusters]) await Promise.all(all.map((one) => one.close()));
});

function clusterOf(name: string, client = table.client): Cluster {
  const cluster = new Cluster({ name, tableName: table.tableName, client, leaseMs: LEASE_MS, pollMs: 50 });
  clusters.push(cluster);
  return cluster;
}

/** A log slot as a stream record, with binary values in base64. Empty if the slot was not written. */
async function streamed(cluster: string, slot: number): Promise<object[]> {
  const Keys = { pk: { S: `cluster#${cluster}` }, sk: { S: `slot#${String(slot - 1).padStart(5, '0')}` } };
  const { Item } = await table.client.send(new GetItemCommand({ TableName: table.tableName, Key: Keys }));
  if (Item === undefined) return [];
  const NewImage = { ...Item, body: { B: Buffer.from(Item.body!.B!).toString('base64') } };
  // Some emulators leave out the time.
  return [{ dynamodb: { Keys, NewImage, ...(slot > 1 && { ApproximateCreationDateTime: 1_790_000_000 }) } }];
}

/** The publisher's output for these records. */
async function published(records: readonly object[]) {
  const [events, buried]: [MemberEvent[], string[]] = [[], []];
  await publishBatch(records, {
    put: async (event) => void events.push(event as MemberEvent),
    count: () => {},
    deadLetter: async (_, reason) => void buried.push(reason),
    failed: () => {},
  });
  return { events, buried };
}

test.concurrent('if no member is the registrar, the function logs joins and expires dead members', async () => {
  const [members, functions, watching] = [1, 2, 3].map(() => clusterOf('kept')) as [Cluster, Cluster, Cluster];
  const changes: MemberChange[] = [];
  void (async () => {
    for await (const change of watching.watch()) changes.push(change);
  })();
  const alive = await members.join({ id: 'alive', registrar: false, address: '10.0.0.7:80' });
  vi.stubEnv('ECS_CONTAINER_METADATA_URI_V4', `http://169.254.170.2/v4/${TASK}-1234567890`);
  let isDead = false;
  const send = (...request: Parameters<typeof table.client.send>) =>
    isDead ? new Promise(() => {}) : table.client.send(...request);
  const dying = clusterOf('kept', { send } as unknown as typeof table.client);
  const dead = await dying.join({ registrar: false }); // its id contains its ECS task id
  const end = new AbortController();
  const kept = actAsRegistrar(functions, end.signal);
  await until('both have joined', () => changes.length === 2);
  expect(await countCluster(functions)).toEqual({ members: 2, suspects: 0, silent: 0, isBraked: false, pools: [] });
  isDead = true;
  // A concurrent invocation leaves the work to this one.
  expect(await actAsRegistrar(functions, new AbortController().signal)).toBe(false);
  expect(await expireMembersOf(functions, TASK)).toEqual([dead.id]);
  expect(await expireMembersOf(functions, 'another')).toEqual([]);
  const left = await until('one has left', () => changes.find(({ what }) => what === 'left'));
  expect(left).toMatchObject({ member: { id: dead.id }, why: 'expired' });
  await alive.set({ status: 'draining' });
  await until('it is draining', () => changes.some(({ what }) => what === 'changed'));
  await members.close();
  await until('all have left', () => changes.length === 5);
  expect(changes.at(-1)).toMatchObject({ what: 'left', member: { id: 'alive' }, why: 'left' });
  end.abort();
  expect(await kept).toBe(true);
  isDead = false; // so that it can be closed

  const records: object[] = [];
  for (let slot = 1; slot === records.length + 1; slot += 1) records.push(...(await streamed('kept', slot)));
  const { events } = await published(records);
  const ajv = new Ajv({ strict: true });
  for (const { type, detail } of events) {
    const schema = z.toJSONSchema(CLUSTER_EVENT_SCHEMAS[type]);
    expect(ajv.validate(schema, detail), JSON.stringify(ajv.errors)).toBe(true);
  }
  const said = events.map(({ type, detail: { member, why } }) => [type, member.id, why]);
  expect(said.slice(0, 2).sort()).toEqual([
    ['Member Joined', 'alive', undefined],
    ['Member Joined', dead.id, undefined],
  ]);
  // Updates to a member's details are not published.
  expect(said.slice(2)).toEqual([
    ['Member Left', dead.id, 'expired'],
    ['Member Left', 'alive', 'left'],
  ]);
  expect(events.at(-1)!.detail.cursor).toBe(changes.at(-1)!.cursor);
});

test.concurrent('a cluster without members needs no registrar', async () => {
  expect(await actAsRegistrar(clusterOf('empty'), new AbortController().signal)).toBe(false);
});

test.concurrent('an unreadable slot goes to the dead-letter queue with the reason', async () => {
  const item: Item = { format: { N: '1' }, slot: { N: '1' }, by: { S: 'x' }, body: { S: 'no bytes' } };
  const Keys = { pk: { S: 'cluster#shop' } };
  const { events, buried } = await published([{ dynamodb: { Keys, NewImage: item } }, { dynamodb: { Keys } }]);
  expect(events).toEqual([]);
  expect(buried).toEqual(Array(2).fill(expect.stringContaining('log of cluster "shop"')));
});

test.concurrent('unresponsive members are counted, and many of them engage the brake', async () => {
  const cluster = clusterOf('silent');
  for (const id of ['a', 'b', 'c']) await cluster.join({ id, registrar: false });
  const ahead = { ...cluster.context.clock, now: () => ({ mono: 0, wall: Date.now() + 2 * LEASE_MS }) };
  const later = { context: { ...cluster.context, clock: ahead } } as unknown as Cluster;
  expect(await countCluster(later)).toMatchObject({ members: 3, suspects: 3, silent: 3, isBraked: true });
});

test.concurrent('a failing lane is counted until its work makes progress', async () => {
  const cluster = clusterOf('shards');
  cluster.on('error', () => {});
  const pool = new Workforce({ cluster, name: 'feed', tableName: workTable, lanes: 3 });
  pools.push(pool);
  let isBroken = true;
  pool.own(await cluster.join(), async ({ number, checkpoint, signal }) => {
    if (number === 1 && isBroken) throw new Error('a bad message');
    await checkpoint.save('next');
    await anySet(signal);
  });
  const failing = async () => (await countCluster(cluster)).pools[0]?.lanesFailing;
  await until('one failing lane', async () => (await failing()) === 1);
  isBroken = false;
  await until('no failing lane', async () => (await failing()) === 0);
});

test.concurrent('an unreadable pool is reported and skipped', async () => {
  const cluster = clusterOf('lost');
  const errors: string[] = [];
  cluster.on('error', ({ code }) => errors.push(code));
  const pool = new Workforce({ cluster, name: 'lost', tableName: 'no-such-table' });
  pools.push(pool);
  await expect(pool.submit(1)).rejects.toMatchObject({ code: 'TableMissing' });
  expect(await countCluster(cluster)).toMatchObject({ members: 0, isBraked: false, pools: [] });
  expect(errors).toContain('TableMissing');
});

describe.concurrent('a Lambda worker', () => {
  /** A Lambda context whose remaining time counts down. */
  function invocation(timeoutMs: number) {
    const end = performance.now() + timeoutMs;
    return { getRemainingTimeInMillis: () => Math.max(0, Math.round(end - performance.now())) };
  }

  /** The pool `sums`, with the environment that `addLambdaWorker` sets. */
  function poolOf(name: string): Workforce {
    const variables = { ...engineEnv(table.endpoint), TENURE_CLUSTER: name, TENURE_TABLE: table.tableName };
    const own = { TENURE_CLUSTER_LEASE_MS: `${LEASE_MS}`, TENURE_POOL: 'sums', TENURE_WORK_TABLE: workTable };
    for (const [variable, value] of Object.entries({ ...variables, ...own })) vi.stubEnv(variable, value);
    const pool = new Workforce({ cluster: clusterOf(name), name: 'sums', tableName: workTable, lanes: 4 });
    pools.push(pool);
    return pool;
  }

  test('runs due tasks and returns, at once if none is due', async () => {
    const pool = poolOf('due');
    const handler = taskWorker(work);
    expect(await handler({}, invocation(60_000))).toEqual({ begun: 0 });
    const keys = await pool.scatter([[1, 2], [3, 4], []].map((payload) => ({ payload })));
    const two = taskWorker(work, { concurrency: 2, onError: () => {}, exitOnOverrun: true });
    expect(await two({}, invocation(1_800_000))).toEqual({ begun: 3 });
    const values: unknown[] = [];
    for await (const { value } of pool.gather(keys)) values.push(value);
    expect(values).toEqual([3, 7, 0]);
    expect(await countCluster(clusterOf('due'))).toMatchObject({
      members: 0,
      pools: [{ name: 'sums', lanesUnowned: 4, openTasks: 0, oldestMs: 0, failedTasks: 0, deadTasks: 0 }],
    });

    const failedTasks = async () => (await countCluster(clusterOf('due'))).pools[0]?.failedTasks;
    await pool.submit(0, { key: 'bad', maxTries: 1 });
    await taskWorker(() => Promise.reject(new Error('no paper')), { onError: () => {} })({}, invocation(60_000));
    await until('the failure to be counted', async () => (await failedTasks()) === 1);
    await pool.retry('bad');
    await until('the count to clear', async () => (await failedTasks()) === 0);
  });

  test('returns without joining while its pool is paused', { concurrent: false }, async () => {
    const pool = poolOf('paused');
    await pool.submit([1, 2]);
    await until('the task to be due', async () => (await pool.lanes()).some(({ oldestMs }) => oldestMs > 0));
    await pool.pause();
    using join = vi.spyOn(Cluster.prototype, 'join').mockRejectedValue(new Error('joined'));
    expect(await taskWorker(work)({}, invocation(60_000))).toEqual({ begun: 0 });
    await pool.resume();
    await expect(taskWorker(work)({}, invocation(60_000))).rejects.toThrow('joined');
    expect(join).toHaveBeenCalledOnce();
  });

  test('stops when its pool is paused, and at its end hands back tasks whose handlers return or hang, and exits', {
    concurrent: false,
  }, async () => {
    const pool = poolOf('ending');
    const keys = await pool.scatter(['returns', 'hangs'].map((key) => ({ key, payload: 0, maxTries: 1 })));
    await until('the tasks to be due', async () => (await pool.lanes()).some(({ oldestMs }) => oldestMs > 0));
    let [started, leftMs] = [0, 1_800_000];
    const handler = taskWorker(({ key, signal }) => {
      started += 1;
      return key === 'returns' ? anySet(signal) : new Promise(() => {});
    });
    using exit = vi.spyOn(process, 'exit').mockImplementation((() => {}) as never);
    vi.stubEnv('AWS_LAMBDA_RUNTIME_API', '127.0.0.1:9001');
    onTestFinished(() => void vi.stubEnv('AWS_LAMBDA_RUNTIME_API', undefined));
    using expire = vi.spyOn(Worker.prototype, 'expire');
    void handler({}, { getRemainingTimeInMillis: () => leftMs });
    await until('both tasks to start', () => started === 2);
    leftMs = 15_000;
    await pool.pause();
    await until('the exit', () => exit.mock.calls.length > 0);
    expect([started, exit.mock.calls]).toEqual([2, [[1]]]);
    expect(expire).toHaveBeenCalledWith(600_000); // these starts were shorter, and do not count
    for (const key of keys)
      expect(await pool.get(key)).toMatchObject({ state: 'open', worker: undefined, tries: 0, deaths: 0 });
  });

  // The environment is that of the test above.
  test('reports invalid options and a missing environment', { concurrent: false }, async () => {
    expect(() => taskWorker('work' as never)).toThrow('The work of taskWorker() must be a function');
    expect(() => taskWorker(() => 1, { onError: 1 as never })).toThrow('`onError` must be a function');
    vi.stubEnv('TENURE_POOL', '');
    await expect(taskWorker(() => 1)({}, invocation(1_000))).rejects.toThrow('TENURE_POOL must be set');
  });
});

test.each(Object.keys(CLUSTER_EVENT_SCHEMAS) as (keyof typeof CLUSTER_EVENT_SCHEMAS)[])(
  'the schema of %s is the one in docs/events',
  async (type) => {
    const name = type.toLowerCase().replace(' ', '-');
    const schema = z.toJSONSchema(CLUSTER_EVENT_SCHEMAS[type], { io: 'input' });
    const document = { $id: `urn:tenure:${name}:1`, title: type, ...schema };
    const file = `../../../docs/events/${name}.schema.json`;
    await expect(`${JSON.stringify(document, null, 2)}\n`).toMatchFileSnapshot(file);
  },
);
