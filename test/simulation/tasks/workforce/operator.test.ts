/** An operator's view of one task, and the cancellation of many. */
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../../lib/base/clock.js';
import { NonRetryableError, RetryAfterError, type Task } from '../../../../lib/tasks/workforce/index.js';
import { BulkCancellation } from '../../../../lib/tasks/workforce/operator/cancel-all.js';
import { reasonOf } from '../../../../lib/tasks/workforce/operator/explain.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { DAY_MS, operatedPool } from '../../../support/simulation/tasks/workforce/operated-pool.js';

describe('explain()', () => {
  test.each([
    ['on time', 0],
    ['an hour behind', -3_600_000],
  ])('tells a live worker from a dead one, if its clock is %s', async (_, skewMs) => {
    const { sim, pool, addWorker } = operatedPool();
    const worker = await addWorker({ skewMs, concurrency: 1 });
    await sim.answer(pool.submit(DAY_MS, { key: 'long' }));
    await sim.pass(LEASE_MS);
    await sim.answer(pool.submit(0, { key: 'next' }));
    expect(await sim.answer(reasonOf(pool.context, 'long', false))).not.toContain('dead');
    expect(await sim.answer(pool.explain('long'))).toContain('is running. Its worker "ada" is alive.');
    expect(await sim.answer(pool.explain('next'))).toContain('waits for a worker with a free slot');

    sim.kill(worker);
    await sim.pass(2 * LEASE_MS);
    expect(sim.memberIds()).toEqual(['ada']);
    expect(await sim.answer(pool.explain('long'))).toContain('its worker "ada" is dead');
    expect(await sim.answer(pool.explain('next'))).toContain('workers are all dead');
  });

  test('names a missing worker, a backoff and an awaited child', async () => {
    const { sim, pool, addWorker } = operatedPool();
    await sim.answer(pool.scatter(['parent', 'flaky'].map((key) => ({ key, payload: 0 }))));
    expect(await sim.answer(pool.explain('parent'))).toContain('has no worker');
    await addWorker({
      async handler({ key }: Task) {
        if (key === 'flaky') throw new RetryAfterError(DAY_MS);
        const worker = sim.workers[0]!;
        await worker.pool.result('flaky');
        await sleep(worker.machine.clock, DAY_MS);
      },
    });
    await sim.pass(LEASE_MS);
    expect(await sim.answer(pool.explain('flaky'))).toContain('backoff after a failed try');
    expect(await sim.answer(pool.explain('parent'))).toContain('waits for the result of task "flaky"');
    await sim.answer(pool.cancel('flaky'));
    expect(await sim.answer(pool.explain('parent'))).not.toContain('flaky');
  });
});

test('only the error that ends a task stores its stack, until the task is retried by any release', async () => {
  const { sim, pool, addWorker } = operatedPool();
  function chargeCard({ key }: Task): never {
    throw key === 'again' ? new RetryAfterError(DAY_MS) : new NonRetryableError('declined '.repeat(1000));
  }
  const worker = await addWorker({ handler: chargeCard });
  await sim.answer(pool.scatter(['again', 'new', 'old'].map((key) => ({ key, payload: 0 }))));
  await sim.pass(LEASE_MS);
  await sim.answer(worker.pool.close());
  expect(sim.task('again')).toMatchObject({ tries: '1' });
  expect(sim.task('again')).not.toHaveProperty('stack');
  expect((await sim.answer(pool.get('new')))?.stack).toMatch(/^at chargeCard .*operator\.test\.ts/);
  await sim.answer(sim.retry({ ...worker, pool }, 'new'));
  expect(sim.task('new')).not.toHaveProperty('stack');
  // Release 0.5 has retried and failed it, and left the attribute.
  sim.work.items.get('task#shop#work#old task')!.by = { S: 'another' };
  expect(await sim.answer(pool.get('old'))).not.toHaveProperty('stack');
});

describe('cancelAll()', () => {
  const many = (name: string, length: number, options = {}) =>
    Array.from({ length }, (_, n) => ({ key: `${name}${n}`, payload: 0, ...options }));
  const inOrder = (group: string, length: number) => many(group, length, { group, ordered: true });

  test('cancels every waiting task beyond one page, and no running one or later arrival', async () => {
    const { sim, pool, addWorker } = operatedPool(1);
    await sim.answer(pool.submit(DAY_MS, { key: 'long', group: 'g', ordered: true }));
    await addWorker({ concurrency: 1 });
    await sim.answer(
      pool.scatter([...many('due', 1_001), ...many('late', 2, { delayMs: DAY_MS }), ...inOrder('g', 3)]),
    );
    await sim.pass(1_000);
    const bulk = new BulkCancellation(pool.context, undefined);
    await sim.answer(bulk.find());
    await sim.answer(pool.submit(0, { key: 'arrived' }));
    await sim.answer(bulk.cancel());
    expect(bulk).toMatchObject({ waiting: 1_006, cancelled: 1_006, running: 1, malformed: [] });
    const states = ['long', 'arrived', 'g0', 'late1', 'due1000'].map((key) => sim.task(key).state);
    expect(states).toEqual(['open', 'open', 'cancelled', 'cancelled', 'cancelled']);
  });

  test('leaves a task alone that starts after it was counted', async () => {
    const { sim, pool, addWorker } = operatedPool();
    await sim.answer(pool.submit(DAY_MS, { key: 'long' }));
    await sim.pass(1_000);
    const bulk = new BulkCancellation(pool.context, undefined);
    await sim.answer(bulk.find());
    await addWorker();
    await sim.answer(bulk.cancel());
    expect([bulk.waiting, bulk.cancelled, bulk.running, sim.task('long').state]).toEqual([1, 0, 1, 'open']);
  });

  test.each([
    ['still registered', false],
    ['replaced', true],
  ])('cancels the tasks of a dead worker that is %s, and their group stays usable', async (_, isReplaced) => {
    const { sim, pool, addWorker, started } = operatedPool();
    const first = { key: 'first', payload: DAY_MS, group: 'g', ordered: true };
    await sim.answer(pool.scatter([{ key: 'long', payload: DAY_MS }, first, ...inOrder('g', 2)]));
    sim.kill(await addWorker());
    await sim.answer(pool.pause());
    if (isReplaced) await addWorker();
    await sim.pass(2 * LEASE_MS);
    expect(await sim.answer(pool.cancelAll({ group: 'g' }))).toEqual({ cancelled: 3, running: 0, malformed: [] });
    expect(await sim.answer(pool.cancelAll())).toEqual({ cancelled: 1, running: 0, malformed: [] });
    await sim.answer(pool.resume());
    await sim.answer(pool.submit(0, { key: 'fresh', group: 'g', ordered: true }));
    if (!isReplaced) await addWorker();
    await sim.answer(pool.result('fresh'));
    expect(started.toSorted()).toEqual(['first', 'fresh', 'long']);
  });

  test('cancels the task of a dead worker with a long lease, which no other process has noticed', async () => {
    const { sim, pool, addWorker } = operatedPool();
    await sim.answer(pool.submit(DAY_MS, { key: 'long' }));
    const worker = await addWorker({ leaseMs: 60_000 });
    await sim.until('it runs', () => sim.task('long').worker !== undefined);
    sim.kill(worker);
    await sim.pass(120_000);
    expect(await sim.answer(pool.cancelAll())).toEqual({ cancelled: 1, running: 0, malformed: [] });
  });

  test('leaves the task of a live worker alone, although its clock makes it seem dead', async () => {
    const { sim, pool, addWorker } = operatedPool();
    await addWorker({ skewMs: -3_600_000 });
    await sim.answer(pool.submit(DAY_MS, { key: 'long' }));
    await sim.pass(LEASE_MS);
    expect(await sim.answer(pool.cancelAll())).toEqual({ cancelled: 0, running: 1, malformed: [] });
  });

  test("leaves a dead worker's task alone that another takes over after it was counted", async () => {
    const { sim, pool, addWorker, started } = operatedPool();
    await sim.answer(pool.submit(DAY_MS, { key: 'long' }));
    sim.kill(await addWorker());
    await sim.pass(2 * LEASE_MS);
    const bulk = new BulkCancellation(pool.context, undefined);
    await sim.answer(bulk.find());
    await addWorker();
    await sim.until('it starts again', () => started.length === 2);
    await sim.answer(bulk.cancel());
    expect([bulk.waiting, bulk.cancelled, bulk.running, sim.task('long').state]).toEqual([1, 0, 1, 'open']);
  });

  test("starts none of a group's later tasks, also if interrupted, and leaves the group usable", async () => {
    const { sim, pool, addWorker, started } = operatedPool();
    await addWorker({ handler: ({ key }) => (key === 'head' ? Promise.reject(new RetryAfterError(DAY_MS)) : 0) });
    const later = { delayMs: DAY_MS };
    const head = { key: 'head', payload: 0, group: 'g', ordered: true };
    const others = [...many('loose', 2, { group: 'g', ...later }), ...many('other', 2, { group: 'h', ...later })];
    await sim.answer(pool.scatter([head, ...inOrder('g', 40), ...others]));
    await sim.pass(LEASE_MS);
    const stop = new AbortController();
    sim.work.changing = (_, is) => is.pk!.S!.endsWith('#g30') && stop.abort(new Error('interrupted'));
    await expect(sim.answer(pool.cancelAll({ group: 'g', signal: stop.signal }))).rejects.toThrow('interrupted');
    await sim.pass(LEASE_MS);
    expect(await sim.answer(pool.cancelAll({ group: 'g' }))).toEqual({ cancelled: 16, running: 0, malformed: [] });
    expect(['loose1', 'other1'].map((key) => sim.task(key).state)).toEqual(['cancelled', 'open']);
    await sim.answer(pool.submit(0, { key: 'fresh', group: 'g', ordered: true }));
    await sim.pass(LEASE_MS);
    expect(started).toEqual(['head', 'fresh']);
  });
});
