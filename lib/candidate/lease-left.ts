import { MAX_LEASE_MS } from '../lease/timing.js';
import type { LeaderStatus } from './leader-status.js';

/** An estimate of the remaining lease, from two hosts' clocks. Undefined if there is no holder. */
export function leaseLeftMs({ holder, leaseMs, ageMs }: LeaderStatus): number | undefined {
  if (holder === undefined || leaseMs === undefined || ageMs === undefined) return undefined;
  return Math.min(leaseMs, MAX_LEASE_MS) - ageMs;
}
