import { expect, test } from 'vitest';
import { Scheduler } from '../../../../lib/cells/gateway/scheduler.js';
import { runAtOnce, runInSlices, sortInSlices } from '../../../../lib/cells/gateway/slices.js';
import { workPerTurn } from '../../../support/work-per-turn.js';

function setUp() {
  const work = workPerTurn();
  const scheduler = new Scheduler(work.clock, (error) => expect.unreachable(String(error)));
  const items = Array.from({ length: 20_000 }, (_, at) => ({ at, rank: (at * 7_919) % 100 }));
  const order = (a: (typeof items)[0], b: (typeof items)[0]) => {
    work.count();
    return a.rank - b.rank;
  };
  return { work, scheduler, items, order };
}

test('work that runs at once falls into one time slice', async () => {
  const { work, items, order } = setUp();
  const { total, most } = await work.measure(() => runAtOnce(sortInSlices(items, order)));
  expect(most).toBe(total);
  expect(total).toBeGreaterThan(200_000);
});

test('parallel sorts are stable, and share the budget of a time slice', async () => {
  const { work, scheduler, items, order } = setUp();
  const sort = () => runInSlices(scheduler, sortInSlices(items, order));
  const { result, most } = await work.measure(() => Promise.all([sort(), sort(), sort()]));
  expect(most).toBeLessThan(15_000);
  expect(result[2]).toEqual(items.toSorted(order));
});

test('a slice that throws rejects the result', async () => {
  const { scheduler, items } = setUp();
  const broken = sortInSlices(items, () => {
    throw new Error('broken');
  });
  await expect(runInSlices(scheduler, broken)).rejects.toThrow('broken');
});
