/** The deadline for "every task finishes" (L7), once the random faults have stopped. */
import { LEASE_MS } from '../cluster/table.js';
import type { WorkforceSimulation } from './simulation.js';

/** Enough for the backlog, and for one task that blocks its worker 2 × `maxDeaths` times. */
const BASE_LEASES = 60;
/** The longest backoff before each start from number `maxDeaths` on. */
const BACKOFF_LEASES = 4;
/** A task runs for up to 1.5 leases and blocks for 1.5, and its worker then needs one to rejoin. */
const BLOCK_LEASES = 4;
const MAX_LEASES = 300;

/**
 * If the faults have left one worker, several tasks can block it one after another. So while all long blocks hit the
 * same process, each one after the first 2 × `maxDeaths` extends the deadline.
 */
export async function untilTasksEnd(sim: WorkforceSimulation): Promise<void> {
  const startedAt = sim.world.now;
  const earlierBlocks = sim.longBlocks.length;
  const limitMs = () => {
    const blocked = sim.longBlocks.slice(earlierBlocks);
    const furtherBlocks = new Set(blocked).size === 1 ? Math.max(0, blocked.length - 2 * sim.maxDeaths) : 0;
    return (BASE_LEASES + BACKOFF_LEASES * (sim.maxDeaths + 1) + BLOCK_LEASES * furtherBlocks) * LEASE_MS;
  };
  const what = 'L7: all tasks have ended';
  await sim.until(what, () => sim.isDone() || sim.world.now >= startedAt + limitMs(), MAX_LEASES * LEASE_MS);
  if (!sim.isDone()) throw new Error(`timed out after ${Math.round(sim.world.now - startedAt)} virtual ms: ${what}`);
}
