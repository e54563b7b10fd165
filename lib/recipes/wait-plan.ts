/** Decides what the waiter for a lock does after a read. The library and the lease API both carry it out. */

/** One of the lock's leases, as this waiter sees it. */
export interface LeaseOutlook {
  /** Zero if the lease is free or has expired. Infinite if only a later read can tell. */
  readonly freeInMs: number;
  /** For how much longer the lease is left to the waiter that is first in the queue. */
  readonly graceMs: number;
  /** Whether this waiter is first in the queue. */
  readonly isNext?: boolean;
  /** Whether the lease is revoked. An acquisition then waits for the lease to run out. */
  readonly isRevoked?: boolean;
}

export type WaitPlan<L> = { readonly do: 'take'; readonly lease: L } | { readonly do: 'wait'; readonly dueMs: number };

/** @param unit a random number in [0, 1), which spreads waiters over the available leases */
export function planWait<L extends LeaseOutlook>(leases: readonly L[], unit = 0): WaitPlan<L> {
  const free = leases.filter(({ freeInMs }) => freeInMs <= 0);
  const own = free.filter(({ isNext }) => isNext);
  const available =
    free.length > 0 ? free.filter(({ graceMs }) => graceMs === 0) : leases.filter(({ isRevoked }) => isRevoked);
  const choices = own.length > 0 ? own : available;
  if (choices.length > 0) return { do: 'take', lease: choices[Math.floor(unit * choices.length)]! };
  return { do: 'wait', dueMs: dueMsOf(leases) };
}

/** The time until the first of the leases is available. */
export const dueMsOf = (leases: readonly LeaseOutlook[]): number =>
  Math.min(...leases.map(({ freeInMs, graceMs }) => Math.max(freeInMs, graceMs)));

/** The pause before the next read. Jitter takes off up to half, to keep waiters out of step with each other. */
export const pollPauseMs = (pollMs: number, unit: number, limitMs = pollMs): number =>
  Math.min(pollMs * (0.5 + unit / 2), limitMs);
