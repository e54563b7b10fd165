/** Listing, counting and retrying tasks, and what a submission reports. */
import { expect, test } from 'vitest';
import { isSameJson } from '../../../../lib/base/json-text.js';
import { JsonText, type ListOptions } from '../../../../lib/tasks/workforce/index.js';
import { done, workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';

const FAILS = { fails: 99, maxTries: 1 };

async function scene() {
  const [sim, node] = await workforceOf(1);
  const { pool } = node!;
  const pages = async (options: ListOptions) => {
    const keys: string[][] = [];
    let cursor: string | undefined;
    do {
      const page = await sim.answer(pool.list({ ...options, cursor }));
      keys.push(page.tasks.map(({ key }) => key));
      cursor = page.cursor;
    } while (cursor !== undefined);
    return keys;
  };
  return { sim, node: node!, pool, pages };
}

test('failed tasks are listed newest first, open ones by due time, and both are counted', async () => {
  const { sim, node, pool, pages } = await scene();
  for (const key of 'abcde') {
    await sim.answer(sim.submit(node, key, FAILS));
    await done(sim);
  }
  await sim.answer(pool.scatter([...'zyxw'].map((key, n) => ({ key, payload: 0, delayMs: 1e6 + n * 1000 }))));
  await sim.pass(1_000);
  expect(await pages({ state: 'failed', max: 2 })).toEqual([['e', 'd'], ['c', 'b'], ['a']]);
  expect(await pages({ max: 2 })).toEqual([
    ['z', 'y'],
    ['x', 'w'],
  ]);
  expect(await pages({ state: 'dead' })).toEqual([[]]);
  const isMore = { open: false, failed: false, dead: false };
  expect(await sim.answer(pool.counts())).toEqual({ open: 4, failed: 5, dead: 0, isMore });
  expect(await sim.answer(pool.counts({ max: 4 }))).toMatchObject({ failed: 4, isMore: { failed: true } });
  const { cursor } = await sim.answer(pool.list({ max: 1 }));
  await expect(pool.list({ state: 'failed', cursor })).rejects.toMatchObject({ code: 'BadOption' });
  await expect(pool.list({ state: 'done' as never })).rejects.toMatchObject({ code: 'BadOption' });
});

test('a retry runs the task again, and the last five outcomes stay readable', async () => {
  const { sim, node, pool } = await scene();
  expect(await sim.answer(pool.get('x'))).toBeUndefined();
  expect(await sim.answer(pool.retry('x'))).toBe(false);
  await sim.answer(sim.submit(node, 'x', FAILS));
  for (let retries = 0; retries < 7; retries += 1) {
    await sim.answer(pool.result('x'));
    expect(await sim.answer(sim.retry(node, 'x', { retries: retries + 1 }))).toBe(false);
    expect(await sim.answer(sim.retry(node, 'x', { retries }))).toBe(true);
  }
  await done(sim);
  const task = await sim.answer(pool.get('x'));
  expect(task).toMatchObject({ state: 'failed', tries: 1, retries: 7, worker: 'a' });
  expect(task!.earlier).toEqual(Array(5).fill(expect.objectContaining({ state: 'failed', error: 'scripted failure' })));
  expect(sim.runs.get('x')).toBe(8);
});

test('retryAll() retries each task once, although they fail again at once', async () => {
  const { sim, node } = await scene();
  await sim.answer(
    sim.scatter(
      node,
      Array.from({ length: 230 }, (_, n) => [`t${n}`, FAILS] as const),
    ),
  );
  await done(sim);
  expect(await sim.answer(sim.retryAll(node))).toEqual({ retried: 230, malformed: [] });
  await done(sim);
  expect(new Set(sim.runs.values())).toEqual(new Set([2]));
});

test('a task that release 0.2 failed is retried by its key', async () => {
  const { sim, node } = await scene();
  await sim.answer(sim.submit(node, 'x', FAILS));
  await done(sim);
  const item = sim.work.items.get('task#shop#work#x task')!;
  const { rings, home, priority, lane, due, failure, ...older } = item;
  sim.work.items.set('task#shop#work#x task', older);
  expect(await sim.answer(sim.retry(node, 'x'))).toBe(true);
  await done(sim);
  expect(sim.runs.get('x')).toBe(2);
});

test.each([false, true])('submitAll() reports new, known and conflicting keys (ordered: %s)', async (ordered) => {
  const { sim, pool } = await scene();
  const task = (key: string, payload: unknown) => ({ key, payload, ordered, group: 'g' });
  await sim.answer(pool.scatter([task('a', { x: 1, y: 2 }), task('b', 1)]));
  const again = [task('a', { y: 2, x: 1 }), task('b', 2), task('c', 1), task('c', 1), task('c', 2)];
  expect(await sim.answer(pool.submitAll(again))).toEqual([
    { key: 'a', created: false },
    { key: 'b', created: false, conflict: true },
    { key: 'c', created: true },
    { key: 'c', created: false },
    { key: 'c', created: false, conflict: true },
  ]);
  expect(await sim.answer(pool.submit(2, { key: 'b', ordered, group: 'g' }))).toMatchObject({ conflict: true });
});

test('JSON text reaches the handler and the reader unchanged', async () => {
  const { sim, node, pool } = await scene();
  const text = '{"by a": 1234567890123456789}';
  await sim.answer(node.worker!.close());
  pool.work(node.membership!, ({ payloadJson }) => new JsonText(payloadJson));
  await sim.answer(pool.submit(new JsonText(text), { key: 'x' }));
  expect((await sim.answer(pool.result('x', { raw: true }))).value!.text).toBe(text);
  expect(await sim.answer(pool.get('x', { raw: true }))).toMatchObject({ payload: { text }, value: { text } });
  expect(() => new JsonText('{')).toThrow('must be valid JSON');
  expect(new JsonText('"\ud800😀"').text).toBe('"\\ud800😀"');
});

test.each([
  ['{"a":1,"b":[2]}', '{ "b": [2.0], "a": 10e-1 }', true],
  ['"\\u00e9"', '"é"', true],
  ['0', '-0.0', true],
  ['1234567890123456789', '1234567890123456788', false],
  ['1', '"1e0"', false],
  ['[1,2]', '[2,1]', false],
  ['100', '10', false],
])('%s and %s are the same payload: %s', (a, b, isSame) => {
  expect(isSameJson(a, b)).toBe(isSame);
});
