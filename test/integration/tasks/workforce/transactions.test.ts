/** Tasks in the application's transactions: `pool.transact()` and a task's `fence.write()`. */
import { randomUUID } from 'node:crypto';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { afterAll, expect, inject, onTestFinished, test, vi } from 'vitest';
import { Election } from '../../../../lib/index.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { taskKey } from '../../../../lib/tasks/workforce/store/task-store.js';
import { startConflictProxy } from '../../../support/dynamo-rules/conflict-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

const proxy = await startConflictProxy(inject('engines').main.endpoint);
afterAll(() => proxy.stop());
const { client, tableName } = await freshTable(proxy.endpoint);
const TableName = `${tableName}-work`;
await createWorkTable({ client, tableName: TableName });
const documents = DynamoDBDocument.from(client);

const put = (pk, ConditionExpression?) => ({ Put: { TableName, Item: { pk, sk: 'v1' }, ConditionExpression } });
const read = async (Key) => (await documents.get({ TableName, Key, ConsistentRead: true })).Item;
const exists = async (pk) => (await read({ pk, sk: 'v1' })) !== undefined;
const beside = (item) => (writes) => documents.transactWrite({ TransactItems: [item, ...writes] });
const errorOf = (call) => call.catch((error) => error);
const CANCELLED = { name: 'TransactionCanceledException' };

function setUp() {
  const cluster = new Cluster({ name: randomUUID(), tableName, client, leaseMs: 10_000 });
  const pool = new Workforce({ cluster, name: 'mail', tableName: TableName, lanes: 1 });
  onTestFinished(() => pool.close().then(() => cluster.close()));
  const keyOf = (key) => taskKey({ tableName: TableName, cluster: cluster.name, pool: 'mail' }, key);
  return { cluster, pool, keyOf };
}

test('a task exists only if the transaction commits, and rings the doorbell', async () => {
  const { pool, keyOf } = setUp();
  const commit = (writes, keys) => beside(put('order'))(writes).then(() => keys);
  const [key] = await pool.transact([{ payload: 1 }], commit);
  expect(await pool.get(key)).toMatchObject({ state: 'open', payload: 1 });
  await until('the doorbell', async () => (await read({ ...keyOf(''), sk: 'doorbell' }))?.m0 !== undefined);

  const failing = beside(put('order', 'attribute_not_exists(pk)'));
  await expect(pool.transact([{ key: 'b', payload: 2 }], failing)).rejects.toMatchObject(CANCELLED);
  expect(await pool.get('b')).toBeUndefined();
});

test('a taken key cancels the transaction until its task has expired', async () => {
  const { pool, keyOf } = setUp();
  const again = () => pool.transact([{ key: 'a', payload: 2 }], beside(put('second')));
  await pool.submit(1, { key: 'a' });
  await expect(again()).rejects.toMatchObject(CANCELLED);
  await pool.cancel('a');
  await expect(again()).rejects.toMatchObject(CANCELLED);
  expect(await exists('second')).toBe(false);

  await documents.put({ TableName, Item: { ...(await read(keyOf('a'))), expiresAt: 1 } });
  await again();
  expect(await pool.get('a')).toMatchObject({ state: 'open', payload: 2 });
  expect(await read(keyOf('a'))).not.toHaveProperty('expiresAt');
});

test('a deposed leader hands out no work', async () => {
  const { pool } = setUp();
  await using election = new Election({ name: 'master', tableName, client, leaseMs: 60_000 });
  const old = await election.campaign();
  const handOut = (key) => pool.transact([{ key, payload: 1 }], (writes) => old.fence.write(documents, writes));
  await handOut('early');
  await old.resign();
  await using next = new Election({ name: 'master', tableName, client, leaseMs: 60_000 });
  await (await next.campaign()).resign();
  expect(old.fence.refused(await errorOf(handOut('late')))).toBe(true);
  expect([await pool.get('early'), await pool.get('late')]).toMatchObject([{ state: 'open' }, undefined]);
});

test.each([
  ['`ordered`', [{ payload: 1, group: 'g', ordered: true }]],
  ['`replace`', [{ payload: 1, replace: true }]],
  ['listed twice', Array(2).fill({ payload: 1, key: 'a' })],
  ['at most 100 items', Array(101).fill({ payload: 1 })],
  ['The payload', [{ payload: 'x'.repeat(9_000) }]],
])('transact() refuses before the commit: %s', async (message, tasks) => {
  const commit = vi.fn();
  await expect(setUp().pool.transact(tasks, commit)).rejects.toThrow(message);
  expect(commit).not.toHaveBeenCalled();
});

test('a task writes in parallel, and completes together with the submission of the next', async () => {
  const { cluster, pool } = setUp();
  await pool.submit(0, { key: 'first', maxTries: 1 });
  pool.work(await cluster.join(), async ({ key, fence }) => {
    if (key === 'next') return Promise.all(['x', 'y', 'z'].map(exists));
    await Promise.all(['x', 'y', 'z'].map((pk) => fence.write(documents, [put(pk)])));
    await pool.transact([{ key: 'next', payload: 0 }], (writes) =>
      fence.write(documents, [...writes, fence.complete(7)]),
    );
  });
  expect(await pool.result('first')).toMatchObject({ state: 'done', value: 7 });
  expect(await pool.result('next')).toMatchObject({ value: [true, true, true] });
});

test("a cancelled task's writes are refused, unlike one that fails its own condition", async () => {
  const { cluster, pool } = setUp();
  const refusals = [];
  await pool.submit(0);
  pool.work(await cluster.join(), async ({ key, fence }) => {
    const attempt = async (items) => refusals.push(fence.refused(await errorOf(fence.write(documents, items))));
    await attempt([put('late', 'attribute_exists(pk)')]);
    await attempt([fence.complete(), put('late', 'attribute_exists(pk)')]);
    await pool.cancel(key);
    await attempt([put('late')]);
    await attempt([fence.complete(), put('late')]);
    await pool.transact([{ payload: 0 }], attempt); // another task's update does not stand in for the check
  });
  await until('all writes', () => refusals.length >= 5);
  expect(refusals).toEqual([false, false, true, true, true]);
  expect(await exists('late')).toBe(false);
});
