/** `fence.write()` on a real engine, with DynamoDB's rule for transactions that conflict. */
import { DynamoDBDocument, DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { afterAll, expect, inject, onTestFinished, test } from 'vitest';
import { MultiMutex, Mutex, ReadWriteLock } from '../../../lib/recipes/index.js';
import { startConflictProxy } from '../../support/dynamo-rules/conflict-proxy.js';
import { startProxy } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { latch } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const proxy = await startConflictProxy(inject('engines').main.endpoint);
afterAll(() => proxy.stop());
const table = await freshTable(proxy.endpoint);
const { client, tableName: TableName } = table;
const documents = DynamoDBDocument.from(client);

const LOCK = { name: 'import', tableName: TableName, client, leaseMs: 120_000 };
const locked = (key, work) => new Mutex({ ...LOCK, key }).run(work);
const many = (length, one) => Promise.all(Array.from({ length }, (_, n) => one(n)));
const at = (row) => ({ TableName, Key: { pk: `row#${row}`, sk: 'v1' } });
const add = (row, ConditionExpression?) => ({
  Update: { ...at(row), UpdateExpression: 'ADD n :one', ExpressionAttributeValues: { ':one': 1 }, ConditionExpression },
});
const count = async (row) => (await documents.get({ ...at(row), ConsistentRead: true })).Item?.n ?? 0;
const errorOf = (call) => call.catch((error) => error);

test('parallel writes under several keys, and under one of them, never cancel each other', async () => {
  const { cancelled } = proxy.seen;
  await new MultiMutex({ ...LOCK, keys: ['a', 'b'] }).run((lease) =>
    many(20, (row) => (row % 2 ? lease : lease.fences.get('b')).write(DynamoDBDocumentClient.from(client), [add(row)])),
  );
  expect(await many(20, count)).toEqual(Array(20).fill(1));
  expect(proxy.seen.cancelled).toBe(cancelled);
});

test('the holders of ten keys add to one total', async () => {
  const leases = await many(10, (key) => new Mutex({ ...LOCK, key: `${key}` }).acquire());
  await Promise.all(leases.map((lease) => lease.fence.write(documents, [add('total')]).finally(() => lease.release())));
  expect(await count('total')).toBe(10);
});

test("the caller's condition fails at its index, and only a later holder of a key is a refusal", async () => {
  const lease = await new MultiMutex({ ...LOCK, keys: ['c', 'd'] }).acquire();
  const own = await errorOf(lease.write(documents, [add('late'), add('absent', 'attribute_exists(pk)')]));
  expect(own.CancellationReasons.map(({ Code }) => Code)).toEqual(['None', 'ConditionalCheckFailed', 'None', 'None']);
  expect(lease.refused(own)).toBe(false);
  await lease.release();
  await locked('d', async () => {});
  for (const old of [lease, lease.fences.get('d')])
    expect(old.refused(await errorOf(old.write(documents, [add('late')])))).toBe(true);
  expect(await count('late')).toBe(0);
});

test('a write whose reply is lost is applied once', async () => {
  const faulty = await startProxy({ target: proxy.endpoint });
  onTestFinished(() => faulty.stop());
  faulty.next(() => true, { kind: 'lose-reply', by: 'reset' });
  const retrying = DynamoDBDocument.from(table.clientAt(faulty.endpoint, { maxAttempts: 3 }));
  await locked('e', ({ fence }) => fence.write(retrying, [add('once')]));
  expect([faulty.requests.TransactWriteItems, await count('once')]).toEqual([2, 1]);
});

test("a write lock's release waits for its queued writes, drops those with its signal, and refuses later ones", async () => {
  const lease = await new ReadWriteLock({ ...LOCK, key: 'f' }).writeLock.acquire();
  const queued = many(20, () => lease.fence.write(documents, [add('queued')]));
  const dropped = errorOf(lease.fence.write(documents, [add('dropped')], { signal: lease.signal }));
  await lease.release();
  expect(await count('queued')).toBe(20);
  const later = await errorOf(lease.fence.write(documents, [add('dropped')]));
  expect([later.code, (await dropped).code, await count('dropped')]).toEqual(['LeadershipLost', 'LeadershipLost', 0]);
  await queued;
});

test("a write after a write lock's release counts as refused only if a later writer has started", async () => {
  const { writeLock } = new ReadWriteLock({ ...LOCK, key: 'released' });
  const { fence } = await writeLock.run(async (lease) => lease);
  const isRefused = async (through = documents) => {
    const error = await errorOf(fence.write(through, [add('released')]));
    expect(error.code).toBe('LeadershipLost');
    return fence.refused(error);
  };
  expect(await isRefused()).toBe(false);
  await writeLock.run(async () => {});
  expect([await isRefused(), await count('released')]).toEqual([true, 0]);

  const silent = await startProxy({ target: proxy.endpoint });
  onTestFinished(() => silent.stop());
  silent.next(() => true, { kind: 'hang' });
  expect(await isRefused(DynamoDBDocument.from(table.clientAt(silent.endpoint)))).toBe(false);
});

test("a write lock's release gives up on a hung write, which is not sent again", async () => {
  const faulty = await startProxy({ target: proxy.endpoint });
  onTestFinished(() => faulty.stop());
  const hung = faulty.next(() => true, { kind: 'hang' });
  const retrying = DynamoDBDocument.from(table.clientAt(faulty.endpoint, { maxAttempts: 3 }));
  const { writeLock } = new ReadWriteLock({ ...LOCK, key: 'g' });
  const lease = await writeLock.acquire();
  const writes = many(2, () => errorOf(lease.fence.write(retrying, [add('hung')])));
  await hung.happened;
  await lease.release();
  await writeLock.run(async () => {});
  faulty.partition(true);
  faulty.partition(false);
  // A caller may repeat a refused write, so one that may have committed does not count as refused.
  expect((await writes).map((error) => [error.message, lease.fence.refused(error)])).toEqual([
    [expect.stringContaining('may have committed'), false],
    [expect.stringContaining('was not sent.'), true],
  ]);
  expect(faulty.requests.TransactWriteItems).toBe(1);
});

test("a mutex's release neither waits for its writes nor refuses them", async () => {
  const faulty = await startProxy({ target: proxy.endpoint });
  onTestFinished(() => faulty.stop());
  const { release, open } = latch();
  faulty.next(() => true, { kind: 'hold', release });
  const lease = await new Mutex({ ...LOCK, key: 'h' }).acquire();
  const writes = many(2, () =>
    lease.fence.write(DynamoDBDocument.from(table.clientAt(faulty.endpoint)), [add('after')]),
  );
  await lease.release();
  open();
  await writes;
  expect(await count('after')).toBe(2);
});
