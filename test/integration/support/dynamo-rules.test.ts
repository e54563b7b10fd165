/** Each of DynamoDB's rules as an SDK client meets it. The clock of the limits stands still unless a test moves it. */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterEach, beforeEach, describe, expect, inject, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { CELL_ROLES, onItemsOf } from '../../../lib/names/access.js';
import { TABLES, tableSchema } from '../../../lib/names/tables.js';
import { latencyMs } from '../../support/dynamo-rules/latency.js';
import { tableArn } from '../../support/dynamo-rules/policy.js';
import { type RuledRequest, type RulesOptions, startRulesProxy } from '../../support/dynamo-rules/proxy.js';

const target = inject('engines').main.endpoint;
let TableName: string;
let nowMs: number;
let seen: RuledRequest[];
const cleanups: (() => unknown)[] = [];

function clientAt(endpoint: string): DynamoDB {
  const { region, credentials } = engineClient(endpoint).config;
  const client = new DynamoDB({ endpoint, region, credentials, maxAttempts: 1, defaultsMode: 'legacy' });
  cleanups.push(() => client.destroy());
  return client;
}

async function through(options: Partial<RulesOptions> = {}) {
  const proxy = await startRulesProxy({
    target,
    seed: 1,
    nowMs: () => nowMs,
    onRequest: (one) => seen.push(one),
    ...options,
  });
  cleanups.push(() => proxy.stop());
  const db = clientAt(proxy.endpoint);
  const put = (pk: string, kb: number) => db.putItem({ TableName, Item: item(pk, kb) });
  const get = (pk: string, ConsistentRead = true) => db.getItem({ TableName, Key: key(pk), ConsistentRead });
  return { db, put, get, proxy };
}

const key = (pk: string) => ({ pk: { S: pk }, sk: { S: 'item' } });
/** With its key, an item of this body is just under `kb` KB. */
const body = (kb: number) => ({ B: new Uint8Array(kb * 1024 - 100) });
const item = (pk: string, kb: number) => ({ ...key(pk), body: body(kb) });
const setBody = (pk: string, kb: number) => ({
  TableName,
  Key: key(pk),
  UpdateExpression: 'SET body = :body',
  ExpressionAttributeValues: { ':body': body(kb) },
});
const errorOf = (sent: Promise<unknown>) => sent.then(() => 'none').catch(({ name }) => name);
const writes = () => seen.map((one) => one.writes);

beforeEach(async () => {
  [TableName, nowMs, seen] = [`rules-${crypto.randomUUID()}`, 0, []];
  await clientAt(target).createTable({ TableName, ...tableSchema(TABLES.tasks) });
});

afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

describe('billing', () => {
  test('a write costs the larger of the old and the new item, and a delete the old one', async () => {
    const { db, put, proxy } = await through();
    await put('a', 170);
    await db.updateItem(setBody('a', 1));
    await db.updateItem({ ...setBody('a', 5), ReturnValues: 'ALL_NEW' });
    await db.updateItem({ ...setBody('a', 9), ReturnValues: 'ALL_OLD' });
    await put('a', 2);
    await db.deleteItem({ TableName, Key: key('a') });
    await put('a', 1);
    expect(writes()).toEqual([170, 170, 5, 9, 9, 2, 1]);
    expect(proxy.billed).toEqual({ writes: 366, reads: 0 });
  });

  test('an item that is older than the proxy counts, and concurrent writes pay for it once', async () => {
    await clientAt(target).putItem({ TableName, Item: item('a', 30) });
    const { db } = await through();
    await Promise.all([1, 2, 3].map(() => db.updateItem(setBody('a', 1))));
    expect(writes()).toEqual([30, 1, 1]);
  });

  test('a client gets the attributes that it asked for, and no others', async () => {
    const { db } = await through();
    expect((await db.updateItem(setBody('a', 1))).Attributes).toBeUndefined();
    expect((await db.updateItem({ ...setBody('a', 2), ReturnValues: 'ALL_NEW' })).Attributes).toEqual(item('a', 2));
  });

  test('a refused write costs the item that it met, and an invalid one nothing', async () => {
    const { db, put } = await through();
    await put('a', 20);
    const ifNew = {
      ConditionExpression: 'attribute_not_exists(pk)',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    } as const;
    await expect(db.updateItem({ ...setBody('a', 1), ...ifNew })).rejects.toMatchObject({ Item: item('a', 20) });
    expect(await errorOf(db.updateItem({ ...setBody('a', 1), UpdateExpression: 'SET' }))).toBe('ValidationException');
    expect(writes()).toEqual([20, 20, 0]);
  });

  test('an entry of an index costs a unit to add or remove, and two to move', async () => {
    const { db, put } = await through();
    for (const due of ['1', '1', '2'])
      await db.putItem({ TableName, Item: { ...key('a'), lane: { S: 'l' }, due: { S: due } } });
    await put('a', 1);
    expect(writes()).toEqual([2, 1, 3, 2]);
  });

  test('a transaction costs twice, also if it is cancelled, and a batch the sum of its items', async () => {
    const { db } = await through();
    const check = { TableName, Key: key('a'), ConditionExpression: 'attribute_not_exists(pk)' };
    await db.transactWriteItems({
      TransactItems: [{ Put: { TableName, Item: item('a', 3) } }, { Update: setBody('b', 2) }],
    });
    const cancelled = db.transactWriteItems({
      TransactItems: [{ ConditionCheck: check }, { Update: setBody('b', 9) }],
    });
    expect(await errorOf(cancelled)).toBe('TransactionCanceledException');
    await db.batchWriteItem({
      RequestItems: { [TableName]: [{ DeleteRequest: { Key: key('a') } }, { PutRequest: { Item: item('c', 4) } }] },
    });
    const Statement = `INSERT INTO "${TableName}" VALUE {'pk': ?, 'sk': ?, 'body': ?}`;
    await db.batchExecuteStatement({ Statements: [{ Statement, Parameters: Object.values(item('d', 6)) }] });
    expect(writes()).toEqual([10, 10, 7, 6]);
  });

  test('a read costs a unit for each 4 KB, half if it may be stale, and twice in a transaction', async () => {
    const { db, put, get } = await through();
    await put('a', 10);
    await get('a');
    await get('a', false);
    await get('missing');
    const ExpressionAttributeValues = { ':pk': { S: 'a' } };
    await db.query({ TableName, KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues, ConsistentRead: true });
    await db.transactGetItems({ TransactItems: [{ Get: { TableName, Key: key('a') } }] });
    expect(seen.map(({ reads }) => reads)).toEqual([0, 3, 1.5, 1, 3, 6]);
  });
});

describe('limits', () => {
  test('a partition takes 1,000 write units a second, and a throttled write is neither applied nor billed', async () => {
    const { put, get } = await through();
    for (let n = 0; n < 4; n += 1) await put('hot', 300);
    expect(await errorOf(put('hot', 1))).toBe('ThrottlingException');
    expect(seen.at(-1)).toMatchObject({ outcome: 'throttled', writes: 0 });
    expect((await get('hot')).Item?.body?.B).toHaveLength(body(300).B.length);
    await put('other', 1);
    nowMs = 200;
    expect(await errorOf(put('hot', 1))).toBe('ThrottlingException');
    nowMs = 201;
    await put('hot', 1);
  });

  test('a partition takes 3,000 read units a second', async () => {
    const { put, get } = await through();
    await put('hot', 300);
    for (let n = 0; n < 40; n += 1) await get('hot');
    expect(await errorOf(get('hot'))).toBe('ThrottlingException');
    await get('other');
  });

  test.each([
    [4_000, undefined, 'ThrottlingException'],
    [200, { writes: 200 }, 'ProvisionedThroughputExceededException'],
  ])('a table takes %i write units a second, however long it was idle', async (units, provisioned, error) => {
    const { put } = await through({ provisioned });
    await put('first', 1);
    nowMs = 60_000;
    for (let n = 0; n < units / 200; n += 1) await put(`item-${n}`, 200);
    expect(await errorOf(put('last', 1))).toBe(error);
  });
});

describe('permissions', () => {
  test("a gateway's role reaches only its own actions, keys and table", async () => {
    const policy = CELL_ROLES.gateway('shop').map(({ actions, keys }) => ({
      Effect: 'Allow',
      Action: actions,
      Resource: tableArn(TableName),
      Condition: onItemsOf(keys),
    }));
    const { db, put } = await through({ policy });
    const query = (pk: string, IndexName?: string) =>
      db.query({
        TableName,
        IndexName,
        KeyConditionExpression: '#key = :key',
        ExpressionAttributeNames: { '#key': IndexName ? 'lane' : 'pk' },
        ExpressionAttributeValues: { ':key': { S: pk } },
      });
    await put('log#shop#1', 1);
    await query('cell#shop');
    const denied = [
      put('cell#shop2', 1),
      query('cell#other'),
      query('cell#shop', 'open'),
      db.scan({ TableName }),
      db.deleteTable({ TableName }),
      db.getItem({ TableName: 'another', Key: key('cell#shop') }),
      db.transactWriteItems({
        TransactItems: [{ Update: setBody('cell#shop', 1) }, { Update: setBody('cell#other', 1) }],
      }),
    ];
    expect(await Promise.all(denied.map(errorOf))).toEqual(denied.map(() => 'AccessDeniedException'));
    expect((await clientAt(target).scan({ TableName })).Count).toBe(1);
  });

  test("a denial in the table's policy wins", async () => {
    const policy = [{ Effect: 'Allow', Action: 'dynamodb:*', Resource: '*' }, ...TABLES.elections.resourcePolicy];
    const { put } = await through({ policy });
    await put('roster#a', 1);
    expect(await errorOf(put('election#a', 1))).toBe('AccessDeniedException');
  });

  test('an unknown condition is an error', async () => {
    const Condition = { Bool: { 'aws:SecureTransport': 'true' } };
    const { put } = await through({ policy: [{ Effect: 'Allow', Action: '*', Resource: '*', Condition }] });
    await expect(put('a', 1)).rejects.toThrow('The condition Bool aws:SecureTransport is not known here.');
  });
});

describe('latency', () => {
  const drawn = (seed: number, count: number) => {
    const random = new SeededRandom(seed);
    return Array.from({ length: count }, () => latencyMs(random, true));
  };

  test('it is a few milliseconds, with a tail', () => {
    const sorted = drawn(1, 10_000).sort((a, b) => a - b);
    expect(sorted[9_800]).toBeLessThan(8);
    expect(sorted[9_950]).toBeGreaterThan(14);
    expect(sorted.at(-1)).toBeGreaterThan(100);
  });

  test('an answer takes at least what the seed draws', async () => {
    let seed = 0;
    while (drawn(seed, 1)[0]! < 180) seed += 1;
    const { put } = await through({ seed });
    const beganMs = performance.now();
    await put('a', 1);
    expect(performance.now() - beganMs).toBeGreaterThan(170);
  });
});
