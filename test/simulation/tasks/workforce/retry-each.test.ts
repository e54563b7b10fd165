/** The retry of many named tasks, on a table that accepts five writes a second. */
import { expect, test, vi } from 'vitest';
import { TenureError } from '../../../../lib/base/errors.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

test('keys whose writes are throttled follow one at a time', async () => {
  const sim = new WorkforceSimulation(1);
  const node = sim.addWorker('a');
  await sim.until('every lane has an owner', () => sim.isOwned());
  const { pool, worker } = node;
  const keys = Array.from({ length: 25 }, (_, n) => `task-${n}`);
  await sim.answer(pool.scatter(keys.map((key) => ({ key, payload: { fails: 1, maxTries: 1 }, maxTries: 1 }))));
  await sim.answer(Array.fromAsync(pool.gather(keys)));
  await sim.answer(worker!.close());
  const { tasks } = pool.context;
  const reopen = tasks.reopen.bind(tasks);
  const details = { name: 'ProvisionedThroughputExceededException' };
  let freeAt = 0;
  vi.spyOn(tasks, 'reopen').mockImplementation(async (...given) => {
    if (sim.world.now < freeAt) throw new TenureError('RequestFailed', 'Rate exceeded', { details });
    freeAt = sim.world.now + 200;
    return reopen(...given);
  });
  const retried = await sim.answer(sim.retryEach(node, keys));
  expect(retried).toEqual(keys.map(() => true));
});
