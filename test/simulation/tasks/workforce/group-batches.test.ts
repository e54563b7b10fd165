/** `cancelAll()` and `retryAll()` change an ordered group in batches, and one by one after a batch has failed. */
import { ProvisionedThroughputExceededException } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { NonRetryableError } from '../../../../lib/tasks/workforce/index.js';
import { BulkCancellation } from '../../../../lib/tasks/workforce/operator/cancel-all.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { DAY_MS, operatedPool } from '../../../support/simulation/tasks/workforce/operated-pool.js';

type Scene = ReturnType<typeof operatedPool>;
type Fault = (serve: () => object) => object;

const GROUP = { group: 'g', ordered: true };
const TRANSACTION = 'TransactWriteItemsCommand';
const keysOf = (length: number): string[] => Array.from({ length }, (_, n) => `t${String(n).padStart(3, '0')}`);

const throttled: Fault = () => {
  throw new ProvisionedThroughputExceededException({ message: 'Rate exceeded', $metadata: {} });
};
const unanswered: Fault = (serve) => {
  serve();
  throw Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
};

async function groupOf(length: number, payload = 0): Promise<Scene> {
  const scene = operatedPool(1);
  await scene.sim.answer(scene.pool.scatter(keysOf(length).map((key) => ({ key, payload, ...GROUP }))));
  await scene.sim.pass(1_000);
  return scene;
}

/** Applies a fault to the first request of an operation. Returns the list of all operations from now on. */
function watch({ sim }: Scene, operation?: string, fault?: Fault): string[] {
  const sent: string[] = [];
  const serve = sim.work.serve.bind(sim.work);
  sim.work.serve = (command) => {
    const { name } = command.constructor;
    const isHit = name === operation && !sent.includes(name);
    sent.push(name);
    return isHit ? fault!(() => serve(command)) : serve(command);
  };
  return sent;
}

const entryOf = ({ sim }: Scene, number: number) => sim.work.items.get(`task#shop#work#g entry#${number}`)!;

describe('cancelAll()', () => {
  test('takes one transaction for 25 tasks, and moves the group once for 100', async () => {
    const scene = await groupOf(125);
    const sent = watch(scene);
    expect(await scene.sim.answer(scene.pool.cancelAll())).toMatchObject({ cancelled: 125 });
    expect(sent.filter((name) => name === TRANSACTION)).toHaveLength(5);
    expect(sent.filter((name) => name === 'UpdateItemCommand')).toHaveLength(125 + 2);
  });

  test.each([
    ['a transaction is throttled', TRANSACTION, throttled],
    ['the reply to a transaction is lost', TRANSACTION, unanswered],
    ["an entry's write is throttled", 'UpdateItemCommand', throttled],
  ])('counts each task once, lets every entry expire and keeps a later arrival, if %s', async (_, operation, fault) => {
    const scene = await groupOf(30);
    const { sim, pool, addWorker, started } = scene;
    const bulk = new BulkCancellation(pool.context, undefined);
    await sim.answer(bulk.find());
    await sim.answer(pool.submit(0, { key: 'later', ...GROUP }));
    watch(scene, operation, fault);
    await sim.answer(bulk.cancel());
    expect(bulk).toMatchObject({ cancelled: 30, running: 0 });
    expect(keysOf(30).filter((_, n) => entryOf(scene, n + 1).expiresAt === undefined)).toEqual([]);
    await addWorker();
    expect(started).toEqual(['later']);
  });

  test('leaves a task alone that starts after it was counted, and its group waits for it', async () => {
    const { sim, pool, addWorker, started } = await groupOf(3, DAY_MS);
    const bulk = new BulkCancellation(pool.context, undefined);
    await sim.answer(bulk.find());
    await addWorker();
    await sim.answer(bulk.cancel());
    expect(bulk).toMatchObject({ cancelled: 2, running: 1 });
    await sim.answer(pool.submit(0, { key: 'later', ...GROUP }));
    await sim.pass(LEASE_MS);
    expect([started, sim.task('t000').state]).toEqual([['t000'], 'open']);
  });

  test('does not skip a cancelled task whose handler may still be running', async () => {
    const { sim, pool, addWorker } = await groupOf(3, DAY_MS);
    await addWorker();
    await sim.answer(pool.cancel('t000'));
    await sim.answer(pool.cancelAll());
    expect(await sim.answer(pool.context.groups.firstKey('g'))).toBe('t000');
  });

  test('does not skip an entry with a TTL, which can be an old one that a transaction is overwriting', async () => {
    const scene = await groupOf(2);
    const { sim, pool } = scene;
    const old = { ...entryOf(scene, 1), expiresAt: { N: '1' } };
    sim.work.items.get('task#shop#work#t000 task')!.state = { S: 'cancelled' };
    sim.work.uncommitted.set('task#shop#work#g entry#2', old);
    await sim.answer(pool.context.groups.skipEnded('g', 1));
    expect([1, 2].map((number) => entryOf(scene, number).expiresAt)).toEqual([{ N: '1' }, undefined]);
  });
});

test.each([
  ['nothing fails', undefined, 2],
  ['a transaction is throttled', throttled, 2 + 25],
  ['the reply to a transaction is lost', unanswered, 2 + 25],
])('retryAll() runs each task once more, in order, if %s', async (_, fault, transactions) => {
  const scene = await groupOf(30);
  const { sim, pool, addWorker, started } = scene;
  await addWorker({ handler: () => Promise.reject(new NonRetryableError('declined')) });
  await sim.answer(pool.result('t029'));
  await sim.answer(pool.pause());
  await sim.pass(LEASE_MS);
  const sent = watch(scene, fault && TRANSACTION, fault);
  expect(await sim.answer(pool.retryAll())).toEqual({ retried: 30, malformed: [] });
  expect(sent.filter((name) => name === TRANSACTION)).toHaveLength(transactions);
  await sim.answer(pool.resume());
  await sim.answer(pool.result('t029'));
  expect(started).toEqual([...keysOf(30), ...keysOf(30)]);
});

describe('on a table that admits a large transaction, and then throttles', () => {
  /** Throttles all writes for this long after each transaction of several tasks. */
  function overdraw({ sim }: Scene, throttledMs: number): void {
    const serve = sim.work.serve.bind(sim.work);
    let until = 0;
    sim.work.serve = (command) => {
      const isWrite = [TRANSACTION, 'UpdateItemCommand'].includes(command.constructor.name);
      if (isWrite && sim.world.now < until) throttled(() => ({}));
      const { TransactItems = [] } = command.input as { TransactItems?: unknown[] };
      if (TransactItems.length > 3) until = sim.world.now + throttledMs;
      return serve(command);
    };
  }
  const list = keysOf(60).map((key) => ({ key, payload: 0, ...GROUP }));

  test('an ordered list and its cancellation wait for the capacity that they have used', async () => {
    const scene = operatedPool(1);
    const { sim, pool } = scene;
    overdraw(scene, 12_000);
    expect(await sim.answer(pool.scatter(list))).toHaveLength(60);
    await sim.pass(60_000);
    expect(await sim.answer(pool.cancelAll())).toMatchObject({ cancelled: 60 });
  });

  test('so does the next list, as when a file is submitted in parts', async () => {
    const scene = operatedPool(1);
    const { sim, pool } = scene;
    overdraw(scene, 12_000);
    await sim.answer(pool.scatter(list.slice(0, 25)));
    expect(await sim.answer(pool.scatter(list.slice(25)))).toHaveLength(35);
  });

  async function failsAfterMs({ sim }: Scene, call: Promise<unknown>, error: object = { code: 'RequestFailed' }) {
    const from = sim.world.now;
    await expect(sim.answer(call)).rejects.toMatchObject(error);
    return sim.world.now - from;
  }

  test('the wait has a limit, after which a list fails as quickly as before', async () => {
    const scene = operatedPool(1);
    overdraw(scene, DAY_MS);
    expect(await failsAfterMs(scene, scene.pool.scatter(list))).toBeLessThan(60_000);
    expect(await failsAfterMs(scene, scene.pool.scatter(list))).toBeLessThan(5_000);
  });

  test('a call on a single task does not wait', async () => {
    const scene = operatedPool(1);
    overdraw(scene, DAY_MS);
    await scene.sim.answer(scene.pool.scatter(list.slice(0, 25)));
    expect(await failsAfterMs(scene, scene.pool.submit(0))).toBeLessThan(5_000);
  });

  test('closing the pool ends the wait', async () => {
    const scene = operatedPool(1);
    overdraw(scene, DAY_MS);
    const scattered = scene.pool.scatter(list);
    await scene.sim.pass(10_000);
    void scene.pool.close();
    expect(await failsAfterMs(scene, scattered)).toBeLessThan(2_000);
  });

  test("the call's signal ends the wait", async () => {
    const scene = await groupOf(60);
    await scene.sim.pass(60_000);
    overdraw(scene, DAY_MS);
    const controller = new AbortController();
    const cancelled = scene.pool.cancelAll({ signal: controller.signal });
    await scene.sim.pass(10_000);
    controller.abort();
    expect(await failsAfterMs(scene, cancelled, { name: 'AbortError' })).toBeLessThan(2_000);
  });
});
