/** The deadline for "every task finishes" (L7), once the random faults have stopped. */
import { LEASE_MS } from '../cluster/table.js';
import type { WorkforceSimulation } from './simulation.js';

const BASE_LEASES = 60;
/** The longest backoff before each start from number `maxDeaths` on. */
const BACKOFF_LEASES = 4;
/** A task runs for up to 1.5 leases and blocks for 1.5, and its worker then needs one to rejoin. */
const BLOCK_LEASES = 4;

/**
 * The deadline includes the blocks of one task. A single worker suffers those of several tasks one after another, so
 * each further block extends it. That ends, because the number of a task's starts is checked too.
 */
export async function untilTasksEnd(sim: WorkforceSimulation): Promise<void> {
  const startedAt = sim.world.now;
  const includedBlocks = sim.blocks + 2 * sim.maxDeaths;
  const leases = () =>
    BASE_LEASES + BACKOFF_LEASES * (sim.maxDeaths + 1) + BLOCK_LEASES * Math.max(0, sim.blocks - includedBlocks);
  const isLate = () => sim.world.now >= startedAt + leases() * LEASE_MS;
  await sim.until('the deadline', () => sim.isDone() || isLate(), Number.POSITIVE_INFINITY);
  if (!sim.isDone()) throw new Error(`timed out after ${leases() * LEASE_MS} virtual ms: L7: all tasks have ended`);
}
