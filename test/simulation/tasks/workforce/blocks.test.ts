/** A simulated handler blocks its event loop for as long as its script says, which the checker of L7 relies on. */
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../lib/simulation/kernel/scheduler.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import type { WorkerProcess, WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';
import { TroubledPool } from '../../../support/simulation/tasks/workforce/troubles.js';

const BLOCK_MS = 1.5 * LEASE_MS;

const MEANWHILE: Record<string, (sim: WorkforceSimulation, node: WorkerProcess) => void> = {
  'nothing else happens': () => {},
  'all faults cease': (sim) => sim.cease(),
  'an earlier pause is due to end': (_, { machine }) => machine.thaw(),
};

test.each(Object.keys(MEANWHILE))('a block counts as a loss if the wall clock steps in it and %s', async (what) => {
  const pool = new TroubledPool(1);
  const { sim } = pool;
  const node = pool.living[0]!;
  await pool.start('t', { blocksMs: BLOCK_MS, takesMs: 1_000 });
  await sim.until('it blocks', () => node.machine.frozen);
  await sim.pass(LEASE_MS / 5);
  node.machine.stepWall(2 * LEASE_MS);
  MEANWHILE[what]!(sim, node);

  await sim.until('it has ended', () => sim.isDone());
  expect(sim.task('t').state).toBe('dead');
  expect(sim.runs.get('t')).toBe(sim.maxDeaths);
});

test('a machine resumes when its last block ends, and can be paused and resumed afterwards', async () => {
  const world = new Scheduler(new SeededRandom(1));
  const machine = new SimulatedHost(world, 1, 0);
  const events: string[] = [];
  const note = (what: string) => () => events.push(`${what} at ${world.now}`);
  machine.clock.after(10, note('timer'));
  machine.block(100, note('long block'));
  machine.block(50, note('short block'));
  await world.runUntil(200, () => {});
  expect(events).toEqual(['long block at 100', 'timer at 100', 'short block at 100']);

  machine.freeze(false);
  machine.thaw();
  expect(machine.frozen).toBe(false);
});
