/** Who waits for a suspect in its last two starts, and what ends that wait. */
import { expect, onTestFinished, test } from 'vitest';
import { anySet } from '../../../../lib/base/latch.js';
import type { Handler } from '../../../../lib/tasks/workforce/index.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';

/** With the default `maxDeaths`, these losses leave two starts. */
const MANY = 8;

/** A worker with two slots, whose tasks run until they are stopped. The task `parent` awaits `child`. */
async function scene() {
  const [sim, node] = await workforceOf(1);
  const { pool, membership } = node!;
  await sim.answer(node!.worker!.close());
  const started: string[] = [];
  const handler: Handler = async ({ key, signal }) => {
    started.push(key);
    if (key === 'parent') for await (const _ of pool.gather(['child'], { signal }));
    await anySet(signal);
  };
  const work = () => pool.work(membership!, handler, { concurrency: 2 });
  /** Submits a task with so many losses, and leaves it time to start. */
  const add = async (key: string, losses: number, delayMs = 1_000) => {
    await sim.answer(pool.submit(null, { key, delayMs }));
    Object.assign(sim.work.items.get(`task#shop#work#${key} task`)!, { claims: { N: `${losses}` } });
    await sim.pass(LEASE_MS / 2);
  };
  onTestFinished(() => sim.answer(pool.close({ graceMs: 0 })));
  return { sim, pool, started, add, work, worker: work() };
}

test.each([
  [MANY, 2, false],
  [2, MANY, false],
  [MANY, 1, true],
  [1, MANY, true],
  [MANY - 1, MANY - 1, true],
])('beside a task with %d losses, one with %d starts: %s', async (first, second, starts) => {
  const { started, add } = await scene();
  await add('x', first);
  await add('y', second);
  expect(started).toEqual(starts ? ['x', 'y'] : ['x']);
});

test("a waiting suspect uses no slot, is explained, and starts when the other's isolation is over", async () => {
  const { sim, pool, started, add } = await scene();
  await add('x', MANY);
  await add('y', MANY);
  await add('new', 0);
  expect(started).toEqual(['x', 'new']);
  expect(await sim.answer(pool.explain('y'))).toContain('their last two starts run apart');
  await sim.answer(pool.cancel('x'));
  await sim.until('it starts', () => started.includes('y'), LEASE_MS / 2);
});

test('a suspect counts as running alone only until it keeps another waiting', async () => {
  const { sim, pool, add } = await scene();
  for (const key of ['x', 'y']) {
    await add(key, MANY - 1);
    expect(sim.task(key).alone).toBe(sim.task(key).attempt);
    await add(`behind ${key}`, MANY);
    expect(sim.task(key).alone).not.toBe(sim.task(key).attempt);
    await sim.answer(pool.cancel(`behind ${key}`));
    await sim.answer(pool.cancel(key));
  }
});

test('a task that has no start left is given up without waiting for other suspects', async () => {
  const { sim, add } = await scene();
  await add('x', MANY);
  await add('y', MANY + 2);
  expect(sim.task('y').state).toBe('dead');
});

test('a parent does not keep its own child waiting', async () => {
  const { sim, started, add } = await scene();
  await add('child', MANY, LEASE_MS);
  await add('parent', MANY);
  await sim.pass(LEASE_MS);
  expect(started).toEqual(['parent', 'child']);
});

test("a wait that outlasts a Lambda worker's time costs no start", async () => {
  const { sim, pool, started, add, work, worker } = await scene();
  await add('x', MANY);
  await add('y', MANY);
  worker.expire(10 * LEASE_MS);
  await sim.answer(worker.close());
  expect([started, sim.task('x').claims, sim.task('y').claims]).toEqual([['x'], `${MANY}`, `${MANY}`]);
  await sim.answer(pool.cancel('x'));
  work();
  await sim.until('the next worker starts it', () => started.includes('y'), 2 * LEASE_MS);
});

test('a parent whose child has already ended stays isolated', async () => {
  const { sim, pool, started, add } = await scene();
  await add('child', 0, LEASE_MS);
  await sim.answer(pool.cancel('child'));
  await add('parent', MANY);
  await add('y', MANY);
  expect(started).toEqual(['parent']);
});
