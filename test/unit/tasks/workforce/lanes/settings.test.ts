/** A pool keeps working when settings change between deploys, and a worker that cannot work says why. */
import { expect, test } from 'vitest';
import { LEASE_MS } from '../../../../support/simulation/tasks/cluster/table.js';
import { done, OWNS, workforceOf } from '../../../../support/simulation/tasks/workforce/setup.js';
import { LANES, WorkforceSimulation } from '../../../../support/simulation/tasks/workforce/simulation.js';

test.each(['tasks', 'lanes'] as const)("members whose lease is ten times the pool's still work: %s", async (does) => {
  const sim = new WorkforceSimulation(1);
  const first = sim.addWorker('first', { does: 'nothing' });
  await sim.answer(sim.submit(first, 't', { takesMs: 3_000 }));
  // As if the pool had been created by a deploy with a much shorter lease.
  sim.work.items.get('cluster#shop pool#work#plan')!.leaseMs = { N: `${LEASE_MS / 10}` };
  const a = sim.addWorker('a', { does });
  await sim.until('it owns all lanes', () => a.worker?.lanes.length === LANES, 2 * LEASE_MS);
  for (let second = 0; second < 30; second += 1) {
    await sim.pass(1_000);
    expect(does === 'tasks' ? a.worker!.lanes.length : a.owned.size).toBe(LANES);
  }
  if (does === 'tasks') expect([sim.task('t').state, sim.runs.get('t')]).toEqual(['done', 1]);
});

test('a worker whose member is not up says so once, and works when it is', async () => {
  const [sim, a] = await workforceOf(1);
  const reported: string[] = [];
  a!.cluster.on('error', ({ code, message }) => reported.push(`${code}: ${message}`));
  await sim.answer(a!.membership!.set({ status: 'starting' }));
  await sim.pass(LEASE_MS);
  void sim.submit(a!, 't');
  await sim.pass(6 * LEASE_MS);
  expect([sim.runs.size, reported]).toEqual([0, [expect.stringMatching(/^WorkerBlocked: .* status is not `up`/)]]);
  await sim.answer(a!.membership!.set({ status: 'up' }));
  await done(sim);
});

test('owners of shards are not listed as claimants', async () => {
  const [sim] = await workforceOf(2, OWNS);
  expect(sim.work.items.get('cluster#shop pool#work#plan')!.claimants).toBeUndefined();
});
