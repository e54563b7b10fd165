/** The simulated faults, grouped by what they affect. `tenure simulate --fault` takes these names. */

/** Faults of single requests, each with a probability. */
const NETWORK_FAULTS = [
  'request lost',
  'reply lost',
  'late landing',
  'duplicate',
  'error 500',
  'throttle',
  'stale read',
  'slow',
] as const;

/** Occasional faults of a candidate, its clocks or the table. */
export const INCIDENTS = [
  'kill',
  'freeze',
  'suspend',
  'partition',
  'one-way partition',
  'outage',
  'close',
  'challenge',
  'revoke',
  'clock step',
  'wake',
  'twin',
  'table restored',
  'record deleted',
  'monotonic ahead',
  'short outage',
  'clone',
  'crash',
  'guardian killed',
  'pipe closed',
] as const;

/** Faults of the expiry timers and the ticks. */
export const QUEUE_FAULTS = [
  'notice lost',
  'notice doubled',
  'notice late',
  'notice early',
  'tick lost',
  'notice forged',
] as const;

/** Faults of the wake-up datagrams. */
export const DATAGRAM_FAULTS = ['datagram lost', 'datagram doubled', 'datagram late', 'datagram forged'] as const;

/** Conditions that last for a whole run. */
const CONDITIONS = ['clock drift', 'mixed leases', 'slow work', 'resigning work', 'failing health'] as const;

/**
 * Conditions that must cost nothing: a table that answers every request after up to a fifth of a lease, and work that
 * needs more than a lease to finish.
 */
export const SLOW_CONDITIONS = ['slow table', 'slow shutdown'] as const;

export const FAULTS = [
  ...NETWORK_FAULTS,
  ...INCIDENTS,
  ...QUEUE_FAULTS,
  ...DATAGRAM_FAULTS,
  ...CONDITIONS,
  ...SLOW_CONDITIONS,
  'broken hosts',
] as const;

/** The faults of an orderly deployment, in which the work of two terms never overlaps. */
export const ORDERLY: readonly Fault[] = ['slow shutdown', 'slow table', 'close', 'challenge'];

/** The faults that rewind the table. `rewinds.ts` says what still holds after one. */
export const REWINDS: readonly Fault[] = ['table restored', 'record deleted'];

/** Counts one injected fault. */
export function count(injected: Record<string, number>, kind: string): void {
  injected[kind] = (injected[kind] ?? 0) + 1;
}

export type NetworkFault = (typeof NETWORK_FAULTS)[number];
export type Incident = (typeof INCIDENTS)[number];
export type QueueFault = (typeof QUEUE_FAULTS)[number];
export type DatagramFault = (typeof DATAGRAM_FAULTS)[number];
export type Fault = (typeof FAULTS)[number];
