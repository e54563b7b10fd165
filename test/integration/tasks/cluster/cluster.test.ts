/** A cluster on a real engine: validation, error messages, membership and discovery. */
import { randomBytes } from 'node:crypto';
import { DeleteItemCommand, PutItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { itemBytes } from '../../../../lib/dynamo/item.js';
import { Cluster, type ClusterOptions, type JoinOptions } from '../../../../lib/tasks/cluster/index.js';
import { startProxy } from '../../../support/fault-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

let table: TestTable;
const clusters: Cluster[] = [];
beforeAll(async () => {
  table = await freshTable();
});
// Close concurrently: a registrar releases its lease only when its next heartbeat is due.
afterAll(() => Promise.all(clusters.map((cluster) => cluster.close())));

function fresh(options: Partial<ClusterOptions> = {}): Cluster {
  const { client, tableName } = table;
  const name = `shop-${randomBytes(6).toString('hex')}`;
  const cluster = new Cluster({ name, tableName, client, pollMs: 50, ...options });
  clusters.push(cluster);
  return cluster;
}

test.concurrent("a member does not take the port of an election's variable", async () => {
  const env = { TENURE_CLUSTER: `shop-${randomBytes(6).toString('hex')}`, TENURE_TABLE: table.tableName };
  await using cluster = Cluster.fromEnvironment({ client: table.client }, { ...env, TENURE_WAKE_PORT: '0' });
  await cluster.join({ registrar: false });
  expect((await cluster.context.store.list()).entries.map(({ wakeAt }) => wakeAt)).toEqual([undefined]);
});

describe('options', () => {
  test.each<[object, string]>([
    [{ name: 'no such name' }, '`name` must be 1 to 56 letters'],
    [{ name: 'x'.repeat(57) }, '`name` must be'],
    [{ tableName: '' }, '`tableName` must be'],
    [{ client: {} }, '`client` must be'],
    [{ leaseMs: 50 }, '`leaseMs` must be a whole number of milliseconds from 100 to 900000'],
    [{ leaseMs: 1_000, renewMs: 900 }, 'cannot survive one lost heartbeat'],
    [{ pollMs: 5 }, '`pollMs` must be'],
    [{ leaseMs: 10_000, pollMs: 3_000 }, '`pollMs` must be a whole number of milliseconds from 10 to 2000'],
    [{ lease: 10 }, 'Unknown option `lease`. A Cluster accepts: name, tableName'],
  ])('of a cluster: %o is rejected', (options, message) => {
    expect(() => fresh(options)).toThrow(
      expect.objectContaining({ code: 'BadOption', message: expect.stringContaining(message) }),
    );
  });

  test.each<[object, string, string]>([
    [{ id: '' }, 'BadOption', '`id` must be'],
    [{ id: 'x'.repeat(65) }, 'BadOption', 'at most 64 bytes'],
    [{ id: 'a\nb' }, 'BadOption', 'without control characters'],
    [{ status: 'down' }, 'BadOption', '`status` must be starting, up or draining'],
    [{ address: 8080 }, 'BadOption', '`address` must be a string'],
    [{ metadata: { version: 3 } }, 'BadOption', '`metadata` must be an object of strings'],
    [{ metadata: { text: 'x'.repeat(256) } }, 'RecordTooLarge', 'the limit is 256'],
    [{ metadata: { constructor: 'x' } }, 'BadOption', '`metadata` must be without the keys'],
    [{ adress: 'x' }, 'BadOption', 'Unknown option `adress`'],
    [{ signal: true }, 'BadOption', '`signal` must be an AbortSignal'],
  ])('of a member: %o is rejected', async (options, code, message) => {
    await expect(fresh().join(options)).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
  });

  test('of the other methods', async () => {
    const cluster = fresh();
    const refusal = { code: 'BadOption' };
    await expect(cluster.members({ status: 'asleep' as never })).rejects.toMatchObject(refusal);
    await expect(cluster.override('a', 'up' as never)).rejects.toMatchObject(refusal);
    for (const why of ['', 'x'.repeat(201), 'two\nlines', 7 as never])
      await expect(cluster.override('a', 'down', { why })).rejects.toMatchObject(refusal);
    await expect(cluster.discover({ zone: 7 as never })).rejects.toMatchObject(refusal);
    await expect(cluster.discover({ by: 'chance' } as never)).rejects.toMatchObject(refusal);
    expect(() => cluster.watch({ from: -1 })).toThrow(expect.objectContaining(refusal));
    expect(() => cluster.watch({ signal: 1 as never })).toThrow(expect.objectContaining(refusal));
    expect(() => cluster.on('joined' as never, () => {})).toThrow(expect.objectContaining(refusal));
  });
});

test.concurrent('a missing table fails instead of hanging', async () => {
  const cluster = fresh({ tableName: 'no-such-table' });
  const refusal = { code: 'TableMissing' };
  await expect(cluster.join()).rejects.toMatchObject(refusal);
  await expect(cluster.members()).rejects.toMatchObject(refusal);
  await expect(cluster.discover()).rejects.toMatchObject(refusal);
  await expect(cluster.watch().next()).rejects.toMatchObject(refusal);
});

test.concurrent('a join can be cancelled, and a closed cluster cannot be joined', async () => {
  const cluster = fresh();
  const reason = new Error('enough');
  await expect(cluster.join({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  await cluster.close();
  await cluster.close();
  await expect(cluster.join()).rejects.toMatchObject({ code: 'Closed' });
  expect((await cluster.watch().next()).done).toBe(true);
});

test.concurrent('a member updates its details and leaves', async () => {
  const cluster = fresh();
  const me = await cluster.join({ address: 'a', metadata: { version: '3' } });
  const [member] = await cluster.members();
  expect(member).toEqual({
    ...{ id: me.id, incarnation: me.incarnation, joinedAt: expect.any(Number) },
    ...{ status: 'up', address: 'a', metadata: { version: '3' } },
  });
  await me.set({ status: 'draining', metadata: {}, address: undefined }); // an undefined field keeps its value
  expect(await cluster.members({ status: 'draining' })).toEqual([{ ...member, status: 'draining', metadata: {} }]);
  await expect(me.set({ status: 'down' as never })).rejects.toMatchObject({ code: 'BadOption' });
  expect(me.remainingMs()).toBeGreaterThan(0);
  me.assertHeld();
  await me.leave();
  expect(me.signal.reason).toMatchObject({ code: 'MembershipLost' });
  expect(() => me.assertHeld()).toThrow(expect.objectContaining({ code: 'MembershipLost' }));
  await expect(me.set({ status: 'up' })).rejects.toMatchObject({ code: 'MembershipLost' });
  expect(await cluster.members()).toEqual([]);
});

test.concurrent('a heartbeat of the largest allowed member costs one write unit', async () => {
  const cluster = fresh({ name: `shop-${'x'.repeat(39)}-${randomBytes(5).toString('hex')}` });
  const options: JoinOptions = { id: 'i'.repeat(64), address: 'a'.repeat(100), zone: 'z'.repeat(80) };
  await expect(cluster.join({ ...options, metadata: { more: 'x'.repeat(42) } })).rejects.toMatchObject({
    code: 'RecordTooLarge',
  });
  // The address for datagrams does not count, so that a variable cannot make a member too large.
  const wake = { advertise: '100.100.100.100' };
  await cluster.join({ ...options, metadata: { more: 'x'.repeat(41) }, wake });
  const item = await until('it is in the log', async () => {
    const query = new QueryCommand({
      TableName: table.tableName,
      KeyConditionExpression: 'pk = :pk AND begins_with(sk, :sk)',
      ExpressionAttributeValues: { ':pk': { S: `cluster#${cluster.name}` }, ':sk': { S: 'member#' } },
    });
    return (await table.client.send(query)).Items?.find(({ logged }) => logged !== undefined);
  });
  expect(itemBytes(item)).toBeGreaterThan(800);
  expect(itemBytes(item)).toBeLessThanOrEqual(1024);
});

describe.concurrent('discover', () => {
  const idsOf = async (cluster: Cluster, times: number, zone?: string) => {
    const ids: (string | undefined)[] = [];
    for (let n = 0; n < times; n += 1) ids.push((await cluster.discover({ zone }))?.member.id);
    return ids;
  };

  test('is round-robin, prefers the zone, and skips members that are not up or have failed', async () => {
    const cluster = fresh();
    expect(await cluster.discover()).toBeUndefined();
    const seen = fresh({ name: cluster.name }); // the cached list is still in use
    await cluster.join({ id: 'a', zone: 'east' });
    await cluster.join({ id: 'b', zone: 'west' });
    await cluster.join({ id: 'c', zone: 'west' });
    await cluster.join({ id: 'd', status: 'starting' });
    await cluster.join({ id: 'e' });
    await cluster.override('e', 'down');
    expect((await idsOf(seen, 6)).sort()).toEqual(['a', 'a', 'b', 'b', 'c', 'c']);
    expect((await idsOf(seen, 4, 'west')).sort()).toEqual(['b', 'b', 'c', 'c']);
    expect(new Set(await idsOf(seen, 6, 'north'))).toEqual(new Set(['a', 'b', 'c']));
    (await seen.discover({ zone: 'east' }))!.failed();
    expect(await idsOf(seen, 4, 'east')).not.toContain('a');
    for (const zone of ['west', 'west']) (await seen.discover({ zone }))!.failed();
    expect(new Set(await idsOf(seen, 5))).toEqual(new Set(['a', 'b', 'c'])); // better than one that is starting or down
  });
});

test.concurrent('a malformed item in the next slot is reported and left untouched, and changes resume once it is deleted', async () => {
  const cluster = fresh();
  const errors: string[] = [];
  cluster.on('error', ({ code, message }) => errors.push(`${code} ${message}`));
  const heard: string[] = [];
  const watching = (async () => {
    for await (const { member } of cluster.watch()) heard.push(member.id);
  })();
  await cluster.join({ id: 'a' });
  await until('a is in the log', () => heard.length === 1);
  const { tableName: TableName, client } = table;
  const Key = { pk: { S: `cluster#${cluster.name}` }, sk: { S: 'slot#00001' } };
  await client.send(new PutItemCommand({ TableName, Item: { ...Key, mine: { BOOL: true } } }));
  await cluster.join({ id: 'b', registrar: false });
  await until('it is reported', () => errors.some((error) => /^MalformedRecord .* of the log of cluster/.test(error)));
  expect((await cluster.members()).map(({ id }) => id)).toEqual(['a', 'b']);
  expect(heard).toEqual(['a']);
  const { Attributes } = await client.send(new DeleteItemCommand({ TableName, Key, ReturnValues: 'ALL_OLD' }));
  expect(Attributes).toEqual({ ...Key, mine: { BOOL: true } });
  await until('the change arrives', () => heard.length === 2);
  await cluster.close();
  await watching;
});

test.concurrent('each member joins and leaves once, although every third response to a write is lost', async ({
  onTestFinished,
}) => {
  const proxy = await startProxy({ target: table.endpoint });
  onTestFinished(() => proxy.stop());
  const client = table.clientAt(proxy.endpoint);
  let writes = 0;
  proxy.on(({ op }) => {
    if (op === 'UpdateItem') writes += 1;
    return op === 'UpdateItem' && writes % 3 === 0 ? { kind: 'lose-reply', by: 'reset' } : undefined;
  });
  const cluster = fresh({ client });
  const watcher = fresh({ name: cluster.name });
  const heard: string[] = [];
  const watching = (async () => {
    for await (const { what, member, why } of watcher.watch()) heard.push(`${member.id} ${why ?? what}`);
  })();
  const [a, b] = await Promise.all(['a', 'b', 'c'].map((id) => cluster.join({ id })));
  await until('all have joined', () => heard.length === 3);
  await b!.set({ status: 'draining' });
  await until('b has changed', () => heard.length === 4);
  await Promise.all([a!.leave(), b!.leave()]);
  await until('two have left', () => heard.length === 6);
  await Promise.all([watcher.close(), cluster.close()]); // before the proxy ends
  await watching;
  expect(heard.sort()).toEqual(['a joined', 'a left', 'b changed', 'b joined', 'b left', 'c joined']);
  expect(writes).toBeGreaterThan(10);
});
