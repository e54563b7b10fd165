/** `leadership.checkpoint` on a real engine. The simulation checks plain saves under random faults. */
import { DeleteCommand, GetCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { describe, expect } from 'vitest';
import { itemBytes } from '../../../lib/dynamo/item.js';
import type { SeenRequest } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, latch, type Scene, test } from '../../support/scene.js';

ignoreStalls();

const isTransaction = ({ op }: SeenRequest) => op === 'TransactWriteItems';
const isPlainSave = ({ op, body }: SeenRequest) => op === 'UpdateItem' && JSON.stringify(body).includes('#checkpoint');

async function setUp(scene: Scene, options = {}) {
  const proxy = await scene.proxy();
  const candidate = scene.candidate({ ...LONG_TIMINGS, via: proxy, ...options });
  const leadership = await candidate.lead();
  const [documents, direct] = [scene.documents(proxy), scene.documents()];
  const row = { TableName: scene.table.tableName, Key: { pk: `total#${scene.name}`, sk: 'v1' } };
  const add = (ConditionExpression?: string) => ({
    documents,
    items: [
      { Update: { ...row, UpdateExpression: 'ADD n :n', ExpressionAttributeValues: { ':n': 1 }, ConditionExpression } },
    ],
  });
  const total = async () => (await direct.send(new GetCommand({ ...row, ConsistentRead: true }))).Item?.n ?? 0;
  const setTotal = (n: number) => direct.send(new PutCommand({ TableName: row.TableName, Item: { ...row.Key, n } }));
  const successor = async () => {
    const next = scene.candidate(LONG_TIMINGS);
    await next.election.revoke({ term: leadership.term, holder: leadership.id, dead: true });
    return next.lead();
  };
  return { proxy, candidate, leadership, checkpoint: leadership.checkpoint, add, total, setTotal, successor };
}

describe.concurrent('a checkpoint', () => {
  test('follows each save, is a copy, takes one write, and reaches the next leader', async ({ scene }) => {
    const { checkpoint, successor, candidate } = await setUp(scene);
    expect(checkpoint.value).toBeUndefined();
    const cursor = { shard: 'é', at: [1] };
    const before = candidate.requests.length;
    const saved = checkpoint.save(cursor);
    cursor.at.push(2);
    await saved;
    (checkpoint.value as typeof cursor).at.push(3);
    expect(checkpoint.value).toEqual({ shard: 'é', at: [1] });
    const requests = candidate.requests.slice(before).filter(({ operation }) => operation !== 'renew');
    expect(requests).toMatchObject([{ operation: 'saveCheckpoint', outcome: 'applied' }]);
    expect((await successor()).checkpoint.value).toEqual({ shard: 'é', at: [1] });
  });

  test('is removed by a reset, but not by `null`', async ({ scene }) => {
    const { checkpoint, leadership } = await setUp(scene);
    await checkpoint.save(null);
    expect([checkpoint.value, (await scene.item('fence'))?.checkpoint]).toEqual([null, { S: 'null' }]);
    await leadership.resetCheckpoint();
    expect([checkpoint.value, (await scene.item('fence'))?.checkpoint]).toEqual([undefined, undefined]);
  });

  test('of the largest size fits in a write unit, and bad input sends nothing', async ({ scene }) => {
    const name = scene.name.padEnd(64, 'x');
    const { checkpoint, proxy, add } = await setUp(scene, { name });
    const { documents, items } = add();
    for (const [args, code] of [
      [['é'.repeat(350)], 'RecordTooLarge'],
      ...[1n, Number.NaN, { at: new Map() }, () => {}].map((value) => [[value], 'BadOption']),
      [[1, { items }], 'BadOption'],
      [[1, { documents, items: Array(100).fill(items[0]) }], 'BadOption'],
      [[1, { documents, items, signal: 1 }], 'BadOption'],
    ] as [[unknown], string][]) {
      await expect(checkpoint.save(...args)).rejects.toMatchObject({ code });
    }
    expect(proxy.log.filter((request) => isPlainSave(request) || isTransaction(request))).toEqual([]);
    await checkpoint.save('é'.repeat(349), { documents, items: [] });
    const longest = { term: { N: `${Number.MAX_SAFE_INTEGER}` }, attempt: { S: 'x'.repeat(128) } };
    expect(itemBytes({ ...(await scene.item('fence', name)), ...longest })).toBeLessThanOrEqual(1_024);
  });

  test.for([
    { kind: 'lose-reply', by: 'reset' },
    { kind: 'lose-reply', by: 'hang' },
    { kind: 'hang' },
    { kind: 'throttle' },
    { kind: 'error500', applied: true },
  ] as const)('commits with its effects once, despite %o', async (fault, { scene }) => {
    const { checkpoint, proxy, add, total } = await setUp(scene, { requestTimeoutMs: 500 });
    proxy.next(isTransaction, fault);
    await checkpoint.save(1, add());
    await checkpoint.save(2, add());
    expect([checkpoint.value, await total()]).toEqual([2, 2]);
  });

  test("that an item's condition has rejected never commits, and the next one does", async ({ scene }) => {
    const { checkpoint, proxy, add, total, setTotal, leadership } = await setUp(scene, { requestTimeoutMs: 500 });
    const { release, open } = latch();
    const late = proxy.next(isTransaction, { kind: 'hold', release });
    const error = await checkpoint.save(1, add('attribute_exists(pk)')).catch((thrown) => thrown);
    expect(error.CancellationReasons[0].Code).toBe('ConditionalCheckFailed');
    expect(leadership.fence.refused(error)).toBe(false);
    await setTotal(0);
    open();
    await late.landed;
    expect([checkpoint.value, await total()], 'a rejected save has no effect').toEqual([undefined, 0]);
    await checkpoint.save(1, add());
    expect(await total()).toBe(1);
  });

  test('outlasts a lapse of credentials that have worked', async ({ scene }) => {
    const { checkpoint, proxy, add, total } = await setUp(scene);
    await checkpoint.save(1, add());
    proxy.next(isTransaction, { kind: 'refuse', name: 'ExpiredTokenException' }, { times: 2 });
    await checkpoint.save(2, add());
    expect(await total()).toBe(2);
  });

  test('that waits behind a hung write is rejected when the term ends, and is never sent', async ({ scene }) => {
    const { checkpoint, proxy, add, leadership } = await setUp(scene);
    const { release, open } = latch();
    proxy.next(isTransaction, { kind: 'hold', release });
    const written = leadership.fence.write(add().documents, add().items);
    const saved = checkpoint.save(1).catch((error) => error);
    await leadership.resign();
    expect(await saved).toMatchObject({ code: 'LeadershipLost' });
    open();
    await written;
    await checkpoint.save(2);
    expect(proxy.log.filter(isPlainSave)).toHaveLength(1);
  });

  test('whose effect makes its own repeat fail has succeeded', async ({ scene }) => {
    const { checkpoint, proxy, add, total } = await setUp(scene);
    proxy.next(isTransaction, { kind: 'lose-reply', by: 'reset' });
    await checkpoint.save(1, add('attribute_not_exists(pk)'));
    expect([checkpoint.value, await total()]).toEqual([1, 1]);
  });

  test('is not repeated after an error that a repeat cannot cure', async ({ scene }) => {
    const { checkpoint, proxy, add, candidate } = await setUp(scene);
    await expect(checkpoint.save(1, add('not an expression'))).rejects.toMatchObject({ name: 'ValidationException' });
    proxy.on((request) => (isPlainSave(request) ? { kind: 'refuse', name: 'AccessDeniedException' } : undefined));
    await expect(checkpoint.save(1)).rejects.toMatchObject({ code: 'AccessDenied' });
    expect(proxy.log.filter(isTransaction)).toHaveLength(1);
    expect(candidate.seen('error')).toEqual([]); // each repeat would have emitted one
  });

  test('whose outcome was unknown is not applied again by a repeated call', async ({ scene }) => {
    const { checkpoint, proxy, add, total } = await setUp(scene);
    proxy.next(isTransaction, { kind: 'lose-reply', by: 'reset' });
    const allow = proxy.on(() => ({ kind: 'refuse', name: 'AccessDeniedException' }));
    await expect(checkpoint.save(1, add())).rejects.toMatchObject({ code: 'AccessDenied' });
    allow();
    await expect(checkpoint.save(1, add())).rejects.toThrow('Continue from `checkpoint.value`');
    expect([checkpoint.value, await total()]).toEqual([1, 1]);
  });

  test('that was queued behind a failed save is rejected, and a later one commits', async ({ scene }) => {
    const { checkpoint, add, total } = await setUp(scene);
    const saves = [checkpoint.save(1, add('attribute_exists(pk)')), checkpoint.save(2, add()), checkpoint.save(3)];
    const errors = await Promise.all(saves.map((save) => save.catch((error) => error.code ?? error.name)));
    expect(errors).toEqual(['TransactionCanceledException', 'RequestFailed', 'RequestFailed']);
    expect([checkpoint.value, await total()]).toEqual([undefined, 0]);
    await checkpoint.save(1, add());
    expect([checkpoint.value, await total()]).toEqual([1, 1]);
  });

  test('of a deposed leader is refused', async ({ scene }) => {
    const { checkpoint, add, total, successor, leadership } = await setUp(scene);
    const next = await successor();
    await leadership.resign();
    for (const effects of [undefined, add()]) {
      const error = await checkpoint.save(1, effects).catch((thrown) => thrown);
      expect([error.code, leadership.fence.refused(error), next.fence.refused(error)]).toEqual([
        'LeadershipLost',
        true,
        false,
      ]);
    }
    expect([(await scene.item('fence'))?.checkpoint, await total()]).toEqual([undefined, 0]);
  });

  test('whose fence was deleted is refused, and does not recreate it', async ({ scene }) => {
    const { checkpoint } = await setUp(scene);
    const fence = { TableName: scene.table.tableName, Key: { pk: `election#${scene.name}`, sk: 'fence' } };
    await scene.documents().send(new DeleteCommand(fence));
    const error = await checkpoint.save(1).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'LeadershipLost', message: expect.stringContaining('is gone') });
    expect(await scene.item('fence')).toBeUndefined();
  });

  test('shares the queue of fence.write()', async ({ scene }) => {
    const { checkpoint, add, total, leadership, proxy } = await setUp(scene);
    const { documents, items } = add();
    const write = () => leadership.fence.write(documents, items);
    await Promise.all([write(), checkpoint.save(1), write(), checkpoint.save(2, add()), checkpoint.save(3)]);
    const sent = proxy.log.filter((request) => isPlainSave(request) || isTransaction(request));
    expect(sent.map(isPlainSave)).toEqual([false, true, false, false, true]);
    expect([checkpoint.value, await total()]).toEqual([3, 3]);
  });

  test('on a multi-Region table takes only plain saves', async ({ scene }) => {
    const { checkpoint, add } = await setUp(scene, { multiRegion: true });
    await expect(checkpoint.save(1, add())).rejects.toMatchObject({ code: 'FenceUnsupported' });
    await checkpoint.save(1);
    expect(checkpoint.value).toBe(1);
  });

  test.for(['{', 7, { a: 1 }])(
    'that is damaged (%o) stops no leader, and a save replaces it',
    async (damage, { scene }) => {
      const { successor } = await setUp(scene);
      const fence = { TableName: scene.table.tableName, Key: { pk: `election#${scene.name}`, sk: 'fence' } };
      const change = { UpdateExpression: 'SET checkpoint = :c', ExpressionAttributeValues: { ':c': damage } };
      await scene.documents().send(new UpdateCommand({ ...fence, ...change }));
      const { checkpoint } = await successor();
      expect(() => checkpoint.value).toThrow(expect.objectContaining({ code: 'MalformedRecord' }));
      await checkpoint.save(1);
      expect(checkpoint.value).toBe(1);
    },
  );
});
