import { describe, expect, it } from 'vitest';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { untilTasksEnd } from '../../../support/simulation/tasks/workforce/deadline.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

async function poolWith({ workers = 1, blockers = 0, blocksMs = 1.5 * LEASE_MS }) {
  const sim = new WorkforceSimulation(1);
  for (let n = 0; n < workers; n += 1) sim.addWorker(`w${n}`);
  for (let n = 0; n < blockers; n += 1)
    await sim.answer(sim.submit(sim.workers[0], `t${n}`, { takesMs: 1.5 * LEASE_MS, blocksMs }));
  return sim;
}

/** Adds a task that never ends, and returns after how many leases that is reported. */
async function leasesUntilReported(sim) {
  await sim.answer(sim.workers[0].pool.submit({}, { key: 'late', delayMs: 1_000 * LEASE_MS }));
  sim.submitted.add('late');
  const startedAt = sim.world.now;
  await expect(untilTasksEnd(sim)).rejects.toThrow('L7: all tasks have ended');
  return Math.round((sim.world.now - startedAt) / LEASE_MS);
}

describe("the simulation's deadline for all tasks", () => {
  it('allows for several tasks that block the only worker, one after another', async () => {
    const sim = await poolWith({ blockers: 6 });
    await untilTasksEnd(sim);
    expect(sim.world.now).toBeGreaterThan(84 * LEASE_MS);
    expect([...sim.submitted].map((key) => sim.task(key).state)).toEqual(Array(6).fill('dead'));
  });

  it('is extended by four leases for each block after the tenth', async () => {
    const sim = await poolWith({ blockers: 3 });
    const leases = await leasesUntilReported(sim);
    expect(sim.longBlocks.length).toBeGreaterThan(10);
    expect(leases).toBe(84 + 4 * (sim.longBlocks.length - 10));
  });

  it.each([
    ['the first ten blocks', { blockers: 1 }],
    ['short blocks', { blockers: 12, blocksMs: 0.3 * LEASE_MS }],
  ])('is not extended by %s', async (_, pool) => {
    expect(await leasesUntilReported(await poolWith(pool))).toBe(84);
  });

  it('is not extended by blocks of several workers', async () => {
    const sim = await poolWith({ workers: 2, blockers: 3 });
    expect(await leasesUntilReported(sim)).toBe(84);
    expect(sim.longBlocks.length).toBeGreaterThan(10);
  });

  it('is not extended by earlier blocks', async () => {
    const sim = await poolWith({ blockers: 3 });
    await untilTasksEnd(sim);
    expect(await leasesUntilReported(sim)).toBe(84);
  });
});
