/** Workers do not race for the oldest tasks. The comparison with the last release has more shapes, and larger pools. */
import { expect, test } from 'vitest';
import { optional } from '../../../support/required-faults.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const BATCHES = 200;
const BATCH_SIZE = 4;
const HOUR_MS = 3_600_000;

test('four workers drain a backlog of an hour with at most four requests a task', async () => {
  const sim = new WorkforceSimulation(1);
  sim.lanes = 32;
  const client = sim.addWorker('submitter', { does: 'nothing' });
  await sim.answer(client.pool.pause());
  client.machine.stepWall(-HOUR_MS);
  for (let batch = 0; batch < BATCHES; batch += 1) {
    const script = () => ({ takesMs: sim.world.random.between(50, 150), isPlain: true });
    const tasks = Array.from({ length: BATCH_SIZE }, (_, n) => [`t${batch}-${n}`, script()] as const);
    await sim.answer(sim.scatter(client, tasks));
    client.machine.stepWall(HOUR_MS / BATCHES);
  }
  const workers = [...'abcd'].map((id) => sim.addWorker(id, { concurrency: 10 }));
  await sim.pass(LEASE_MS);
  let requests = 0;
  for (const worker of workers)
    worker.script = optional((what) => {
      if (what.includes('Command')) requests += 1;
      return undefined;
    });
  await sim.answer(client.pool.resume());
  await sim.until('all have started', () => sim.runs.size === BATCHES * BATCH_SIZE);
  expect(requests / sim.runs.size).toBeLessThanOrEqual(4);
});
