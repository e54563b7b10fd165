/**
 * Decides when a candidate may acquire: whether the lease is free or has expired, and how long the stagger delay is.
 */
import type { Instant } from '../../base/clock.js';
import { endingOf, isPaused } from '../../lease/reasons.js';
import type { LeaseRecord, Version } from '../../lease/record.js';
import { checkExpiry, MAX_LEASE_MS, waitMs } from '../../lease/timing.js';
import { hasSenior, headStartMs } from './precedence.js';

/** The maximum random part of the stagger delay. It keeps functions, a job's hosts and a lock's waiters from writing at the same moment. */
export const JITTER_MS = 50;
/** The limit on stagger steps, because the candidates ahead may all be gone. */
export const MAX_STAGGER_STEPS = 5;

/** The candidate's side of the decision. */
export interface Contender {
  readonly id: string;
  readonly priority: number;
  readonly staggerMs: number;
  /** The number of candidates ahead of this one; undefined without `succession`. */
  readonly position: number | undefined;
  /** Whether it writes without jitter, as one that campaigns until it wins does, because failovers are rare. */
  readonly isStandby?: boolean;
  /** The first term behind which it has waited, if it lets a standby that has waited for longer go first. */
  readonly waitsSince?: number | undefined;
  /** How much later the candidates ahead may see this version, because polls for a release are not in step. */
  readonly lagMs?: number | undefined;
  readonly drift: number;
  /** The end of this candidate's hold-off, in monotonic ms. */
  readonly holdOffUntil: number;
  /** The record's reservation does not bind this candidate. */
  readonly skipsReservation?: boolean;
}

/** Acquire after a stagger delay, or wait and decide again at `until` (monotonic ms). */
export type TakeoverPlan = { do: 'contend'; delayMs: number } | { do: 'wait'; until: number };

/**
 * Decides what to do about a record that has been unchanged since it was first seen at `since`.
 * @param unit a random number in [0, 1) for the jitter
 */
export function planTakeover(
  record: LeaseRecord | undefined,
  since: Instant,
  now: Instant,
  me: Contender,
  unit: number,
): TakeoverPlan {
  const from = contendableFrom(record, since, now, me);
  if (now.mono < from) return { do: 'wait', until: from };
  if (record?.successor === me.id) return { do: 'contend', delayMs: 0 };
  const before = record === undefined ? 0 : (me.position ?? Math.max(0, record.priority - me.priority));
  const jitterMs = me.isStandby ? 0 : unit * JITTER_MS;
  const staggerMs = before === 0 ? 0 : Math.min(MAX_STAGGER_STEPS, before) * me.staggerMs + (me.lagMs ?? 0);
  return { do: 'contend', delayMs: staggerMs + jitterMs };
}

/**
 * The rule for expiry: from when, in monotonic ms, this candidate may try to acquire. A lease that is held or revoked
 * must first stay unchanged for its whole duration. A free one waits only for a reservation and a hold-off. Both
 * also wait for a standby that has been kept out.
 */
function contendableFrom(record: LeaseRecord | undefined, since: Instant, now: Instant, me: Contender): number {
  if (record === undefined) return now.mono;
  // A paused lease never expires. The time is finite only because callers sleep until it, and then decide again.
  if (isPaused(record)) return now.mono + Math.min(record.renewMs, MAX_LEASE_MS);
  const watched = since.mono + waitMs(record.leaseMs, me.drift);
  const seniorMs = hasSenior(record, me.waitsSince) ? headStartMs(record, MAX_STAGGER_STEPS * me.staggerMs) : 0;
  if (record.holder !== undefined) return watched + seniorMs;
  const freeFrom = isFree(record) ? since.mono : watched;
  if (record.successor === me.id) return freeFrom;
  if (me.skipsReservation) return Math.max(freeFrom, me.holdOffUntil);
  const reserved = record.successor === undefined ? 0 : Math.min(2 * record.renewMs, waitMs(record.leaseMs, me.drift));
  return Math.max(freeFrom + seniorMs, since.mono + reserved, me.holdOffUntil);
}

/** Whether the lease can be acquired without waiting, because its last holder is known to have stopped. */
export function isFree(record: LeaseRecord): boolean {
  return record.holder === undefined && endingOf(record).isFree;
}

/**
 * Predicts the released record that a datagram announced. Returns undefined unless the version is a later one of the
 * currently held term.
 */
export function predictRelease(seen: LeaseRecord | undefined, { term, beat }: Version): LeaseRecord | undefined {
  if (seen?.holder === undefined || seen.term !== term || seen.beat >= beat) return undefined;
  const { holder, challenger, ...kept } = seen;
  return { ...kept, beat, previous: holder, reason: 'resigned' };
}

/** Returns `since`, or `now` if the local clocks have been unreliable since then, which restarts the wait. */
export function trustedSince(record: LeaseRecord, since: Instant, now: Instant, drift: number): Instant {
  return checkExpiry(since, now, record.leaseMs, drift) === 'restart' ? now : since;
}
