/** A dismissed task leaves the lists of failed tasks, and is otherwise unchanged. */
import { expect, test } from 'vitest';
import { NonRetryableError } from '../../../../lib/tasks/workforce/index.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { operatedPool } from '../../../support/simulation/tasks/workforce/operated-pool.js';

/** A pool whose worker has failed these tasks. It completes those with a payload. */
async function failed(keys: readonly string[], options = {}) {
  const world = operatedPool();
  const { sim, pool, addWorker } = world;
  await sim.answer(pool.scatter(keys.map((key) => ({ key, payload: 0, ...options }))));
  await addWorker({
    concurrency: 20,
    handler: ({ payload }) => payload || Promise.reject(new NonRetryableError('no')),
  });
  const listed = async () => (await sim.answer(pool.list({ state: 'failed' }))).tasks.map(({ key }) => key).sort();
  return { ...world, listed };
}

test('it leaves the list, the counts, the alarm and retryAll(), and keeps its outcome and its key', async () => {
  const { sim, pool, listed } = await failed(['a', 'b']);
  const outcome = () => sim.answer(Promise.all([pool.get('a'), pool.result('a'), pool.submit(0, { key: 'a' })]));
  const before = await outcome();
  sim.lagMs = 5_000;
  expect([await sim.answer(pool.dismiss('a')), await sim.answer(pool.dismiss('a'))]).toEqual([true, true]);
  expect(await listed()).toEqual(['b']); // although the index still has it
  expect(await sim.answer(pool.retryAll())).toMatchObject({ retried: 1 });
  await sim.pass(3 * LEASE_MS);
  expect(await sim.answer(pool.counts())).toMatchObject({ failed: 1 });
  expect(await sim.answer(pool.context.tasks.endedSince('failed', 0, 10))).toMatchObject([{ key: 'b' }]);
  expect(await outcome()).toEqual(before);
});

test('it can be retried, also by an earlier release, and is listed if it fails again', async () => {
  const { sim, pool, listed } = await failed(['new', 'old']);
  expect(await sim.answer(pool.dismissAll())).toEqual({ dismissed: 2, malformed: [] });
  const { dismissed } = sim.task('old');
  for (const key of ['new', 'old']) expect(await sim.answer(pool.retry(key))).toBe(true);
  sim.work.items.get('task#shop#work#old task')!.dismissed = { S: dismissed! }; // release 0.6 leaves the attribute
  await sim.pass(LEASE_MS);
  expect(await listed()).toEqual(['new', 'old']);
});

test('a dismissal that is overtaken by a retry hides neither the open task nor its next failure', async () => {
  const { sim, pool, listed } = await failed(['a']);
  const { tasks } = pool.context;
  const seen = (await sim.answer(tasks.read('a')))!;
  await sim.answer(pool.retry('a'));
  expect(await sim.answer(tasks.dismiss(seen))).toMatchObject({ applied: false });
  await sim.pass(LEASE_MS);
  expect(await sim.answer(tasks.dismiss(seen))).toMatchObject({ applied: false });
  expect(await sim.answer(pool.dismiss('a', { retries: 0 }))).toBe(false);
  expect(await listed()).toEqual(['a']);
});

test('dismissAll() takes more than a page, and only its state, and an ordered group continues', async () => {
  const group = { group: 'g', ordered: true };
  const keys = Array.from({ length: 105 }, (_, n) => `t${n}`);
  const { sim, pool, listed } = await failed(keys);
  await sim.answer(pool.submit(0, { key: 'first', ...group }));
  await sim.pass(LEASE_MS);
  await sim.answer(pool.pause());
  await sim.pass(LEASE_MS);
  await sim.answer(pool.submit(1, { key: 'second', ...group }));
  expect(await sim.answer(pool.dismissAll({ state: 'dead' }))).toMatchObject({ dismissed: 0 });
  expect(await sim.answer(pool.dismissAll())).toMatchObject({ dismissed: 106 });
  expect(await listed()).toEqual([]);
  expect(await sim.answer(pool.dismiss('second'))).toBe(false);
  await sim.answer(pool.resume());
  expect(await sim.answer(pool.result('second'))).toMatchObject({ state: 'done' });
  for (const key of ['second', 'none']) expect(await sim.answer(pool.dismiss(key))).toBe(false);
});

test('bad input is refused', async () => {
  const { pool } = operatedPool();
  const calls = [pool.dismiss(''), pool.dismiss('a', { retries: -1 }), pool.dismissAll({ state: 'open' as never })];
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject({ code: 'BadOption' })));
});
