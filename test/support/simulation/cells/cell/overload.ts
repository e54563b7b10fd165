/** A ring that is too short for its gateways is a fault that never ceases, so the checks of expiry must allow for it. */
import { must } from '../../tasks/cluster/directed.js';
import { LEASE_MS } from './gateway-simulation.js';
import type { Simulation } from './partial-outage.js';

/** Gateways that compete for so few slots have late writes even without faults. */
export const SHORTEST_RING = 16;
/** The longest delay of an expiry in a cell that keeps failing (C19), for TTLs of up to a minute. */
const LASTING_DELAY_MS = 15_000 + 120_000;
/** The margin for clocks that are fast, on a clock that is slow. */
export const DRIFTS = 1.02;

/**
 * Incidents can leave more than the three gateways that a run starts with. Their heartbeats fill the shortest ring.
 * The gateways then wait for snapshots and lose their leases.
 */
export function isOverloaded({ table, gateways, world }: Simulation): boolean {
  const wasFull = table.log.ring === SHORTEST_RING && world.now - table.filledAt < 2 * LEASE_MS;
  return wasFull && gateways.some(({ isOpen, cell }) => isOpen && !cell.isServing);
}

/**
 * Returns a check that what lasts for `lastsMs` has ended within `limitMs` from now. An overload restarts that limit,
 * up to C19's time for a cell that keeps failing.
 */
export function expiryCheck(on: Simulation) {
  const startedAt = on.world.now;
  let recoveredAt = startedAt;
  return async (what: string, holds: () => boolean, lastsMs: number, limitMs: number): Promise<void> => {
    const isDecided = () => {
      if (isOverloaded(on)) recoveredAt = on.world.now;
      return holds() || on.world.now >= recoveredAt + limitMs;
    };
    const lastingMs = (lastsMs + LASTING_DELAY_MS) * DRIFTS;
    await on.until(`${what}, although an overload goes on`, isDecided, startedAt + lastingMs - on.world.now);
    must(`${what} within ${limitMs} virtual ms of the recovery`, holds());
  };
}
