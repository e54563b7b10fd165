/** The recipes on both engines, under contention, lost responses and partitions, and with invalid input. */
import { randomBytes } from 'node:crypto';
import { DeleteItemCommand, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, TransactWriteCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Agreement, Barrier, Configuration, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { type FaultProxy, startProxy } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { onEachEngine } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

const LOST = { kind: 'lose-reply', by: 'reset' } as const;
const isUpdate = ({ op }: { op: string }) => op === 'UpdateItem';

onEachEngine('recipes', (endpoint) => {
  let table: TestTable;
  let proxy: FaultProxy;
  let name = '';
  beforeAll(async () => {
    table = await freshTable(endpoint);
    proxy = await startProxy({ target: endpoint });
  });
  afterAll(() => proxy.stop());
  beforeEach(() => {
    name = randomBytes(6).toString('hex');
  });
  const options = () => ({ name, tableName: table.tableName, client: table.client, pollMs: 50 });
  /** Options for a process behind the fault proxy. */
  const faulty = () => ({ ...options(), client: table.clientAt(proxy.endpoint) });

  test('a mutex has one holder at a time, and its token increases', async () => {
    const tokens: number[] = [];
    let atWork = 0;
    const add = async ({ token }: { token: number }) => {
      tokens.push(token);
      atWork += 1;
      await new Promise(setImmediate);
      expect(atWork).toBe(1);
      atWork -= 1;
    };
    await Promise.all([1, 2, 3].map(() => new Mutex(options()).run(add)));
    expect(tokens.map((token) => token - tokens[0]!)).toEqual([0, 1, 2]);
  });

  test('any two texts are different keys, and each has one holder', async () => {
    const long = 'é'.repeat(511);
    const keys = [
      'a',
      'A',
      'a ',
      ' ',
      'a#b',
      'a*',
      'a\0',
      'a\0b',
      'a\n',
      '\u00e9',
      'e\u0301',
      '🔒',
      `${long}aa`,
      `${long}ab`,
    ];
    const tryAll = (given: ReturnType<typeof options>) =>
      Promise.all([given, ...keys.map((key) => ({ ...given, key }))].map((one) => new Mutex(one).tryAcquire()));
    const held = await tryAll(options());
    expect(held).not.toContain(undefined);
    expect(new Set(await tryAll(faulty()))).toEqual(new Set([undefined]));
    await Promise.all(held.map((lease) => lease!.release()));
  });

  test.each([{}, { key: 'order:17' }])(
    'an isolated holder with %o loses the mutex after its lease, and its late writes are refused',
    async (keyed) => {
      const documents = DynamoDBDocumentClient.from(table.client);
      const lost = await new Mutex({ ...faulty(), ...keyed, leaseMs: 3_000 }).acquire();
      const write = (value: string) => ({
        ...{
          TableName: table.tableName,
          Key: { pk: `work#${name}`, sk: 'x' },
          UpdateExpression: 'SET #value = :value',
        },
        ...{ ExpressionAttributeNames: { '#value': 'value' }, ExpressionAttributeValues: { ':value': value } },
      });
      await documents.send(new UpdateCommand(lost.fence.stamp(write('first'))));
      proxy.partition(true);
      const held = await new Mutex({ ...options(), ...keyed }).acquire();
      expect(lost.signal.aborted).toBe(true);
      expect(() => lost.assertHeld()).toThrow(expect.objectContaining({ code: 'LeadershipLost' }));
      await documents.send(new UpdateCommand(held.fence.stamp(write('second'))));
      const late = await documents.send(new UpdateCommand(lost.fence.stamp(write('late')))).catch((error) => error);
      expect(lost.fence.refused(late)).toBe(true);
      const together = new TransactWriteCommand({ TransactItems: [lost.fence.check(), { Update: write('late') }] });
      expect(lost.fence.refused(await documents.send(together).catch((error) => error))).toBe(true);
      await documents.send(
        new TransactWriteCommand({ TransactItems: [held.fence.check(), { Update: write('third') }] }),
      );
      proxy.partition(false);
      await Promise.all([lost.release(), held.release()]);
    },
  );

  test('a semaphore admits as many holders as it has permits, and a lost response leaks none', async () => {
    const semaphore = new Semaphore({ ...options(), permits: 2 });
    proxy.next(isUpdate, LOST, { times: 2 }); // the acquiring write and the fence
    const leases = [await semaphore.acquire(), await new Semaphore({ ...faulty(), permits: 2 }).acquire()];
    expect(await semaphore.tryAcquire()).toBeUndefined();
    expect(await semaphore.tryAcquire({ waitMs: 100 })).toBeUndefined();
    const reason = new Error('enough');
    await expect(semaphore.acquire({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
    // A process with more permits, as after a deployment, gets one that the others do not use.
    await using more = await new Semaphore({ ...options(), permits: 3 }).acquire();
    expect(more.remainingMs()).toBeGreaterThan(0);
    await leases[0]!.release();
    await using next = await semaphore.tryAcquire();
    expect(next).toBeDefined();
    await leases[1]!.release();
  });

  test('many readers or one writer hold the lock', async () => {
    const lock = new ReadWriteLock(options());
    const readers = await Promise.all([lock.readLock.acquire(), new ReadWriteLock(options()).readLock.acquire()]);
    expect(await lock.writeLock.tryAcquire()).toBeUndefined();
    const writing = lock.writeLock.acquire();
    await Promise.all(readers.map((reader) => reader.release()));
    const writer = await writing;
    expect(await lock.readLock.tryAcquire()).toBeUndefined();
    await writer.release();
    await using reader = await lock.readLock.acquire();
    reader.assertHeld();
  });

  test('the first proposal wins permanently, even if its response was lost', async () => {
    proxy.next(isUpdate, LOST);
    expect(await new Agreement({ ...faulty(), name: `${name}-2` }).propose(['mine'])).toEqual(['mine']);
    const agreement = new Agreement<number>(options());
    expect(await agreement.read()).toBeUndefined();
    const all = await Promise.all([1, 2, 3, 4, 5].map((value) => new Agreement<number>(options()).propose(value)));
    expect(new Set(all).size).toBe(1);
    expect(await agreement.propose(6)).toBe(all[0]);
    expect(await agreement.read()).toBe(all[0]);
  });

  test('a watch yields a value that was deleted and recreated at the same version', async () => {
    const setting = new Configuration<string>(options());
    await setting.set('old');
    const values = setting.watch({ signal: AbortSignal.timeout(60_000) });
    await values.next();
    const Key = { pk: { S: `configuration#${name}` }, sk: { S: 'value' } };
    await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key }));
    await setting.set('new');
    expect((await values.next()).value).toEqual({ value: 'new', version: 1 });
    await values.return();
  });

  test('a configuration loses no update, and a watch delivers the latest', async () => {
    const counter = new Configuration<number>(options());
    const stop = new AbortController();
    const seen: number[] = [];
    const watching = (async () => {
      for await (const { value } of counter.watch({ signal: stop.signal })) seen.push(value);
    })();
    expect(await counter.read()).toBeUndefined();
    expect(await counter.set(0, { ifVersion: 1 })).toEqual({ applied: false, current: undefined });
    expect(await counter.set(0, { ifVersion: 0 })).toEqual({ applied: true, current: { value: 0, version: 1 } });
    const add = async () => {
      for (let isDone = false; !isDone;) {
        const { value, version } = (await counter.read())!;
        isDone = (await counter.set(value + 1, { ifVersion: version })).applied;
      }
    };
    await Promise.all([add(), add(), add(), add()]);
    await until('the last value was seen', () => seen.at(-1) === 4);
    expect(seen).toEqual([...new Set(seen)].sort());
    stop.abort();
    await watching;

    proxy.next(isUpdate, LOST);
    const heardNothing = await new Configuration(faulty()).set(5, { ifVersion: 5 });
    expect(heardNothing).toEqual({ applied: true, current: { value: 5, version: 6 } });
    expect((await counter.set(6, { term: 8 })).applied).toBe(true);
    expect(await counter.set(7, { term: 7 })).toEqual({ applied: false, current: { value: 6, version: 7 } });
    expect((await counter.set(7)).current).toEqual({ value: 7, version: 8 }); // by an operator
    expect((await counter.set(8, { term: 7 })).applied).toBe(false);
  });

  test('a barrier opens when all have arrived, and arriving is idempotent', async () => {
    const barrier = new Barrier({ ...options(), parties: 2 });
    expect(await barrier.arrived()).toEqual([]);
    proxy.next(isUpdate, LOST);
    await new Barrier({ ...faulty(), parties: 2 }).arrive('a');
    await barrier.arrive('a');
    expect(await barrier.arrived()).toEqual(['a']);
    const reason = new Error('enough');
    const stop = new AbortController();
    const waiting = barrier.wait({ signal: stop.signal });
    stop.abort(reason);
    await expect(waiting).rejects.toBe(reason);
    await expect(new Barrier({ ...options(), parties: 3 }).arrive('b')).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringContaining('`parties` is 3, but'),
    });
    const passing = barrier.wait();
    await barrier.arrive('b');
    await passing;
    await expect(barrier.arrive('c')).rejects.toMatchObject({
      message: expect.stringContaining('3 have arrived: a, b'),
    });
  });

  test('a malformed item is rejected and left untouched', async () => {
    const { client, tableName } = table;
    const recipes: [pk: string, sk: string, use: () => Promise<unknown>][] = [
      [`election#mutex.${name}`, 'leader', () => new Mutex(options()).acquire()],
      [`election#lock.${name}`, 'reader#0', () => new ReadWriteLock(options()).writeLock.acquire()],
      [`agreement#${name}`, 'value', () => new Agreement(options()).propose(1)],
      [`configuration#${name}`, 'value', () => new Configuration(options()).set(1)],
      [`barrier#${name}`, 'arrivals', () => new Barrier({ ...options(), parties: 2 }).arrive('a')],
    ];
    for (const [pk, sk, use] of recipes) {
      const Key = { pk: { S: pk }, sk: { S: sk } };
      const Item = { ...Key, format: { N: '1' }, term: { S: 'one' }, value: { S: '{' }, arrived: { S: 'a' } };
      await client.send(new PutItemCommand({ TableName: tableName, Item }));
      await expect(use(), pk).rejects.toMatchObject({ code: 'MalformedRecord' });
      const found = await client.send(new GetItemCommand({ TableName: tableName, Key, ConsistentRead: true }));
      expect(found.Item).toEqual(Item);
    }
  });
});

describe('invalid input is rejected', () => {
  const options = { name: 'x', tableName: 'x' };
  test.each<[string, () => unknown, string]>([
    ['a name', () => new Mutex({ ...options, name: 'a b' }), '`name` must be 1 to 48 letters'],
    ['no table', () => new Agreement({ name: 'x' } as never), '`tableName` must be'],
    ['a client', () => new Mutex({ ...options, client: {} as never }), '`client` must be'],
    ['a lease', () => new ReadWriteLock({ ...options, leaseMs: 5 }), '`leaseMs` must be'],
    [
      'leaseMs for a recipe without leases',
      () => new Barrier({ ...options, parties: 1, leaseMs: 500 } as never),
      'Unknown option',
    ],
    ['no permits', () => new Semaphore({ ...options, permits: 0 }), '`permits` must be a whole number from 1 to 100'],
    ['a listener', () => new Mutex({ ...options, onError: 1 as never }), '`onError` must be a function'],
    ['a time', () => new Mutex(options).tryAcquire({ waitMs: -1 }), '`waitMs` must be'],
    ['a signal', () => new Mutex(options).acquire({ signal: 1 as never }), '`signal` must be'],
    ['no work', () => new Mutex(options).run(undefined as never), 'The work of run() must be'],
    ['no value', () => new Agreement(options).propose(undefined), 'serializable as JSON'],
    ['a version', () => new Configuration(options).set(1, { ifVersion: -1 }), '`ifVersion` must be'],
    ['a participant', () => new Barrier({ ...options, parties: 2 }).arrive(''), 'The name of a participant must be'],
  ])('%s', async (_, use, message) => {
    const refusal = { code: 'BadOption', message: expect.stringContaining(message) };
    await expect((async () => use())()).rejects.toMatchObject(refusal);
  });
});
