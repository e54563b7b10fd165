/** Group commit on a real engine, with DynamoDB's rule for conflicts, under each kind of fence. */
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { afterAll, expect, inject, onTestFinished, test } from 'vitest';
import { Election } from '../../../lib/index.js';
import { MultiMutex, ReadWriteLock } from '../../../lib/recipes/index.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { startConflictProxy } from '../../support/dynamo-rules/conflict-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const proxy = await startConflictProxy(inject('engines').main.endpoint);
afterAll(() => proxy.stop());
const { client, tableName } = await freshTable(proxy.endpoint);
const documents = DynamoDBDocument.from(client);

const GROUPED = { groupCommit: { keys: ['pk', 'sk'] } };
const SHARED = { tableName, client, leaseMs: 120_000 };
const at = (row) => ({ TableName: tableName, Key: { pk: `row#${row}`, sk: 'v1' } });
const add = (row, ConditionExpression?) => ({
  Update: { ...at(row), UpdateExpression: 'ADD n :one', ExpressionAttributeValues: { ':one': 1 }, ConditionExpression },
});
const count = async (row) => (await documents.get({ ...at(row), ConsistentRead: true })).Item?.n ?? 0;
const errorOf = (call) => call.catch((error) => error);
const many = (length, one) => Promise.all(Array.from({ length }, (_, n) => one(n)));

test("a checkpoint's save keeps its place, and a later leader refuses every call of a group", async () => {
  await using election = new Election({ name: 'seats', ...SHARED });
  const old = await election.campaign();
  const { fence, checkpoint } = old;
  const { transactions } = proxy.seen;
  await Promise.all([
    many(3, (n) => fence.write(documents, [add(`before ${n}`)], GROUPED)),
    checkpoint.save(1, { documents, items: [add('before 2', 'n = :one'), add('after 0', 'attribute_not_exists(n)')] }),
    many(3, (n) => fence.write(documents, [add(`after ${n}`)], GROUPED)),
  ]);
  expect(proxy.seen.transactions - transactions).toBe(3);

  await old.resign();
  await using next = new Election({ name: 'seats', ...SHARED });
  await (await next.campaign()).resign();
  const errors = await many(3, (n) => errorOf(fence.write(documents, [add(`late ${n}`)], GROUPED)));
  expect(errors.map((error) => fence.refused(error))).toEqual([true, true, true]);
  expect(await many(3, (n) => count(`late ${n}`))).toEqual([0, 0, 0]);
});

test("under several keys, a failed condition has its call's indexes, and is no refusal", async () => {
  await new MultiMutex({ name: 'import', ...SHARED, keys: ['a', 'b'] }).run(async (lease) => {
    const { transactions } = proxy.seen;
    const write = (n) =>
      lease.write(documents, [add(`multi ${n}`, n === 1 ? 'attribute_exists(n)' : undefined)], GROUPED);
    const [, error] = await many(4, (n) => errorOf(write(n)));
    expect(error.CancellationReasons.map(({ Code }) => Code)).toEqual(['ConditionalCheckFailed', 'None', 'None']);
    expect(lease.refused(error)).toBe(false);
    expect(proxy.seen.transactions - transactions).toBe(2);
  });
  expect(await many(4, (n) => count(`multi ${n}`))).toEqual([1, 0, 1, 1]);
});

test("a write lock's release waits for its groups, and refuses later ones", async () => {
  const lease = await new ReadWriteLock({ name: 'report', ...SHARED }).writeLock.acquire();
  const queued = many(6, (n) => lease.fence.write(documents, [add(`queued ${n % 2}`)], GROUPED));
  await lease.release();
  expect([await count('queued 0'), await count('queued 1')]).toEqual([3, 3]);
  await queued;
  const errors = await many(2, (n) => errorOf(lease.fence.write(documents, [add(`released ${n}`)], GROUPED)));
  expect(errors).toMatchObject(Array(2).fill({ code: 'LeadershipLost', details: { wasSent: false } }));
});

test("a task's completion follows its earlier calls, and its later calls are refused", async () => {
  await createWorkTable({ client, tableName: `${tableName}-work` });
  const cluster = new Cluster({ name: 'office', tableName, client, leaseMs: 10_000 });
  const pool = new Workforce({ cluster, name: 'mail', tableName: `${tableName}-work`, lanes: 1 });
  onTestFinished(() => pool.close().then(() => cluster.close()));
  await pool.submit(0, { key: 'first' });
  const member = await cluster.join();
  const refusals = await new Promise((resolve) => {
    pool.work(member, async ({ fence }) => {
      const calls = [
        [add('task 0')],
        [add('task 1')],
        [add('task 2'), fence.complete(7)],
        [add('task 3')],
        [add('task 4')],
      ];
      const errors = await Promise.all(calls.map((items) => errorOf(fence.write(documents, items, GROUPED))));
      resolve(errors.map((error) => fence.refused(error)));
    });
  });
  expect(refusals).toEqual([false, false, false, true, true]);
  expect(await many(5, (n) => count(`task ${n}`))).toEqual([1, 1, 1, 0, 0]);
  expect(await pool.result('first')).toMatchObject({ state: 'done', value: 7 });
});
