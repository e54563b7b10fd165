import { describe, expect, it } from 'vitest';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { untilTasksEnd } from '../../../support/simulation/tasks/workforce/deadline.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const BLOCKS = { takesMs: 1.5 * LEASE_MS, blocksMs: 1.5 * LEASE_MS };

async function oneWorkerWith(...scripts) {
  const sim = new WorkforceSimulation(1);
  const worker = sim.addWorker('only');
  for (const [n, script] of scripts.entries()) await sim.answer(sim.submit(worker, `t${n}`, script));
  return sim;
}

describe("the simulation's deadline for all tasks", () => {
  it('allows for several tasks that block the only worker, one after another', async () => {
    const sim = await oneWorkerWith(BLOCKS, BLOCKS, BLOCKS, BLOCKS, BLOCKS, BLOCKS);
    await untilTasksEnd(sim);
    expect(sim.world.now).toBeGreaterThan(84 * LEASE_MS);
    expect([...sim.submitted].map((key) => sim.task(key).state)).toEqual(Array(6).fill('dead'));
  });

  it.each([
    ['nothing blocks', []],
    ['one task blocks', [BLOCKS]],
  ])('reports a task that never ends after 84 leases if %s', async (_, others) => {
    const sim = await oneWorkerWith(...others);
    await sim.answer(sim.workers[0].pool.submit({}, { key: 'late', delayMs: 1_000 * LEASE_MS }));
    sim.submitted.add('late');
    await expect(untilTasksEnd(sim)).rejects.toThrow('timed out after 840000 virtual ms: L7');
  });
});
