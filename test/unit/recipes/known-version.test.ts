/** A mutex skips the read of a version that its process knows, and the conditional write keeps that safe. */
import { DeleteItemCommand, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, vi } from 'vitest';
import type { Item } from '../../../lib/dynamo/item.js';
import { MultiMutex, Mutex } from '../../../lib/recipes/index.js';
import { mutexKeys } from '../../../lib/recipes/lock-keys.js';
import { formatHint } from '../../../lib/recipes/waiter-hint.js';
import type { Scene } from '../../support/scene.js';
import { sleep } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const LOCK = { name: 'x', key: 'a' };
const { pk, sk, fenceSk } = mutexKeys(LOCK).place;

function processOf(scene: Scene) {
  const real = scene.client();
  const sent: string[] = [];
  const errors: string[] = [];
  const send = (command: PutItemCommand): Promise<unknown> => {
    const at = sent.push(command instanceof GetItemCommand ? 'read' : 'write') - 1;
    return real.send(command).catch((error: unknown) => {
      sent[at] = 'refused';
      throw error;
    });
  };
  const options = { name: LOCK.name, tableName: scene.table.tableName, client: { send } as never };
  const mutex = new Mutex({ ...options, key: LOCK.key, onError: ({ code }) => void errors.push(code) });
  const hold = (): Promise<number> => mutex.run(({ token }) => token);
  return { options, mutex, hold, errors, sent: (): string[] => sent.splice(0) };
}

/** A process that has had two consecutive holds, and the token of the second. */
async function afterTwoHolds(scene: Scene) {
  const a = processOf(scene);
  await a.hold();
  const token = await a.hold();
  a.sent();
  return { ...a, token };
}

function itemsOf(scene: Scene) {
  const [client, TableName] = [scene.client(), scene.table.tableName];
  const keyOf = (sort: string): Item => ({ pk: { S: pk }, sk: { S: sort } });
  const get = async (sort = sk): Promise<Item> =>
    (await client.send(new GetItemCommand({ TableName, Key: keyOf(sort), ConsistentRead: true }))).Item!;
  const put = (Item: Item) => client.send(new PutItemCommand({ TableName, Item }));
  const remove = (sort: string) => client.send(new DeleteItemCommand({ TableName, Key: keyOf(sort) }));
  return { get, put, remove, change: async (more: Item) => put({ ...(await get()), ...more }) };
}

const count = (sent: readonly string[], kind: string): number => sent.filter((one) => one === kind).length;

test('a loop reads only in its first two holds, and again after a pause', async ({ scene }) => {
  const { hold, sent } = processOf(scene);
  const reads: number[] = [];
  for (const pauseMs of [0, 0, 0, 700, 800]) {
    await sleep(pauseMs);
    await hold();
    reads.push(count(sent(), 'read'));
  }
  expect(reads).toEqual([1, 1, 0, 0, 1]);
});

test('processes that alternate have no write refused', async ({ scene }) => {
  const both = [processOf(scene), processOf(scene)];
  for (let n = 0; n < 8; n += 1) await both[n % 2]!.hold();
  expect(both.flatMap(({ sent }) => sent())).not.toContain('refused');
});

describe('between two holds', () => {
  test('a rival that has taken it keeps it, and the refusal replaces the read', async ({ scene }) => {
    const { mutex, sent } = await afterTwoHolds(scene);
    await using _held = await processOf(scene).mutex.acquire();
    expect((await mutex.tryAcquire())?.token, 'waits for the rival').toBeUndefined();
    expect(sent()).toEqual(['refused']);
  });

  test("a rival's whole hold costs one refused write, and does not fail a try", async ({ scene }) => {
    const { mutex, sent } = await afterTwoHolds(scene);
    const token = await processOf(scene).hold();
    await using lease = await mutex.tryAcquire();
    expect([lease?.token, sent()]).toEqual([token + 1, ['refused', 'write', 'write']]);
  });

  test.for([
    ['revoked', '1', true],
    ['paused', '2', false],
  ] as const)('a lock that was %s is not taken within its lease', async ([reason, format, expires], { scene }) => {
    const { mutex, token } = await afterTwoHolds(scene);
    await itemsOf(scene).change({ term: { N: `${token + 1}` }, reason: { S: reason }, format: { N: format } });
    const stop = new AbortController();
    const work = vi.fn();
    const waiting = mutex.run((lease) => work(lease.token), { signal: stop.signal }).catch(() => {});
    await sleep(10_000);
    expect(work).not.toHaveBeenCalled();
    await sleep(5_000);
    expect(work.mock.calls).toEqual(expires ? [[token + 2]] : []);
    stop.abort();
    await waiting;
  });

  test.for([[[sk]], [[fenceSk!]], [[sk, fenceSk!]]])(
    'tokens rise after the TTL has deleted %s',
    async ([gone], { scene }) => {
      const { hold, token, errors } = await afterTwoHolds(scene);
      await sleep(100);
      for (const sort of gone!) await itemsOf(scene).remove(sort);
      expect(await hold()).toBeGreaterThan(token);
      expect(errors).toEqual([]);
    },
  );

  test.for([false, true])('a restore is reported, also of the fence: %s', async (withFence, { scene }) => {
    const { hold, errors } = await afterTwoHolds(scene);
    const { get, put } = itemsOf(scene);
    const backup = [await get(), ...(withFence ? [await get(fenceSk)] : [])];
    const token = await hold();
    for (const item of backup) await put(item);
    const next = await hold();
    expect(errors).toContain('TermFell');
    if (!withFence) expect(next).toBeGreaterThan(token);
  });

  test('a waiter that has named itself goes next, and its hint is then removed', async ({ scene }) => {
    const { hold, token } = await afterTwoHolds(scene);
    const { get, change } = itemsOf(scene);
    await change({ waiter: { S: formatHint({ rank: token, term: token, at: Date.now(), id: 'b' }) } });
    await hold();
    expect((await get()).waiter, 'keeps its place in the queue').toBeDefined();
    const from = performance.now();
    await hold();
    expect(performance.now() - from).toBeGreaterThan(900);
    expect((await get()).waiter).toBeUndefined();
  });
});

describe('a MultiMutex', () => {
  test('reads each free key once', async ({ scene }) => {
    const { options, sent } = processOf(scene);
    for (const _state of ['new', 'released']) {
      await new MultiMutex({ ...options, keys: [...'abcdefghijklmnopqrstuvwxy'] }).run(() => {});
      expect(count(sent(), 'read')).toBe(25);
    }
  });

  test.for([100, 2_000])('waits for a later key that was taken in a wait of %d ms', async (waitMs, { scene }) => {
    const [{ options, sent }, rival] = [processOf(scene), processOf(scene)];
    const first = await rival.mutex.acquire();
    const work = vi.fn();
    const running = new MultiMutex({ ...options, keys: ['a', 'b'] }).run(work);
    await sleep(waitMs);
    const second = await new Mutex({ ...rival.options, key: 'b' }).acquire();
    await first.release();
    await sleep(1_000);
    expect([work.mock.calls.length, count(sent(), 'refused')]).toEqual([0, waitMs < 750 ? 1 : 0]);
    await second.release();
    await running;
  });
});
