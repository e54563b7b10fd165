/**
 * What a candidate does that was woken (by the minute tick, by an event, by a call) and would rather not run at all
 * (section 8). Pure. It goes by wall clocks, which are hints: they only decide whether it is worth while to stand. A
 * candidate that stands watches the record by its own monotonic clock, as every standby does, before it takes anything.
 */

import type { TenureError } from '../../base/errors.js';
import { checkFlag, warnOfUnknownKeys, wholeMs } from '../../base/option-checks.js';
import type { LostReason } from '../../lease/outcome.js';
import type { LeaseRecord } from '../../lease/record.js';
import { MAX_LEASE_MS, type Timings, waitMs } from '../../lease/timing.js';
import { checkId } from '../candidate-id.js';
import type { LeaderStatus } from '../leader-status.js';
import type { Sighting } from '../record-watcher.js';
import { buildOf } from './claims.js';

/** The longest hint of a time, in ms: a day. */
const MAX_HINT_MS = 86_400_000;

/** How one try to lead is made; see `Election.tryRun`. */
export interface TryOptions {
  /** Ends the try, or the term: the work has to stop at once, and the office is vacated when it has. */
  readonly signal?: AbortSignal | undefined;
  /** The candidate that the vacancy at the end is reserved for. Its own id keeps the office with this candidate, from one call to the next. */
  readonly successor?: string | undefined;
  /**
   * How long a vacancy that is reserved for another is left alone, in ms, by the wall clock (a hint). Default: it is
   * watched for two heartbeats.
   */
  readonly reservedMs?: number | undefined;
  /**
   * Declares a relay: this process is a later runner of the same candidate id. A runner that has led for longer than this,
   * in ms (by the wall clock, a hint), or that is of another `build`, is asked to hand over, and does so in one write.
   */
  readonly relayAfterMs?: number | undefined;
  /**
   * Go on where a failure is permanent (no such table, access denied, no credentials), until `signal` aborts or the patience
   * of a try is over. Default `false`: such a failure is thrown at once.
   */
  readonly keepTrying?: boolean | undefined;
}

/**
 * What came of a try: the term that was led and how it ended, or why none was (`why` in words, for logs), the office as it
 * was last seen, and the last failure if requests have failed (`cause`).
 */
export type TryResult =
  | { readonly led: true; readonly term: number; readonly reason: LostReason }
  | {
      readonly led: false;
      readonly why: string;
      readonly office: LeaderStatus;
      readonly cause?: TenureError | undefined;
    };

/** How one try to lead is made; see `Election.tryRun`. */
export interface Trying extends Pick<Woken, 'relayAfterMs' | 'reservedMs'> {
  /** The candidate that the vacancy at the end is reserved for. */
  readonly successor: string | undefined;
  readonly keepTrying: boolean;
}

/** Checks the options of a try. */
export function resolveTrying(options: TryOptions): Trying {
  warnOfUnknownKeys('tryRun()', options, ['signal', 'successor', 'reservedMs', 'relayAfterMs', 'keepTrying']);
  const { successor, reservedMs, relayAfterMs, keepTrying } = options;
  return {
    keepTrying: checkFlag('keepTrying', keepTrying),
    successor: successor === undefined ? undefined : checkId('successor', successor),
    reservedMs: reservedMs === undefined ? undefined : wholeMs('reservedMs', reservedMs, 0, MAX_HINT_MS),
    relayAfterMs: relayAfterMs === undefined ? undefined : wholeMs('relayAfterMs', relayAfterMs, 0, MAX_HINT_MS),
  };
}

/** A candidate that was woken, and how patient it is. */
export interface Woken {
  readonly id: string;
  /** The build of its program; see the option `build`. */
  readonly build: string | undefined;
  /** Relieves an earlier runner of the same candidate that has led for so long, in ms; undefined: it is no relay. */
  readonly relayAfterMs: number | undefined;
  /** How long it leaves a vacancy alone that is reserved for another, in ms; undefined: it stays and watches. */
  readonly reservedMs: number | undefined;
  /** This process has seen this very version before, more than a heartbeat ago. */
  readonly seenBefore: boolean;
}

/**
 * Stand for office after `pauseMs`; ask the earlier runner to hand over and stand; or leave, and why.
 */
export type Verdict =
  | { readonly do: 'stand'; readonly pauseMs: number }
  | { readonly do: 'relay'; readonly why: string }
  | { readonly do: 'leave'; readonly why: string };

/** What was found by a candidate that was woken. */
export interface Considered {
  readonly key: string;
  readonly verdict: Verdict;
  readonly sighting: Sighting;
}

/** A candidate that was woken does not stay for ever: two leases see out any expiry, and the next tick comes anyway. */
export const patienceMs = (leaseMs: number, { drift, renewMs }: Pick<Timings, 'drift' | 'renewMs'>): number =>
  2 * waitMs(leaseMs, drift) + 2 * renewMs;

export function judgeWoken(record: LeaseRecord | undefined, wall: number, me: Woken): Verdict {
  if (record === undefined) return { do: 'stand', pauseMs: 0 };
  if (record.holder === undefined) return judgeVacancy(record, wall, me);
  const leads = `${record.holder} leads term ${record.term}`;
  const isRelay = me.relayAfterMs !== undefined && record.holder === me.id;
  if (isRelay && buildOf(record.attempt) !== me.build) return { do: 'relay', why: 'newer code' };
  // Both times are of the leaders' own clocks: this one's may be wrong, and the relay still works.
  if (isRelay && record.renewedAt - record.acquiredAt >= me.relayAfterMs) return { do: 'relay', why: 'relay' };
  if (isStale(record, wall) || me.seenBefore) return { do: 'stand', pauseMs: 0 };
  return { do: 'leave', why: isRelay ? `${leads} in an earlier invocation` : leads };
}

function judgeVacancy(record: LeaseRecord, wall: number, me: Woken): Verdict {
  const { successor, vacatedAt = record.renewedAt, reason } = record;
  if (successor === me.id) return { do: 'stand', pauseMs: 0 };
  if (isReserved(record, wall, me)) return { do: 'leave', why: `the office is reserved for ${successor}` };
  // Work that fails at once, in every candidate, would otherwise be elected and vacate in a circle of events. And a
  // candidate that has just resigned leaves the office to others for a lease, whichever of its processes is woken (section 6, hold-off).
  const leaseMs = Math.min(record.leaseMs, MAX_LEASE_MS);
  const short = vacatedAt - record.acquiredAt < leaseMs || record.previous === me.id;
  const waits = reason === 'resigned' && successor === undefined && short;
  return { do: 'stand', pauseMs: waits ? Math.min(leaseMs, Math.max(0, leaseMs - (wall - vacatedAt))) : 0 };
}

/**
 * Whether others have taken the office since a woken candidate began to stand. Somebody leads, and was not asked to hand over
 * to it; or has led, and keeps the office: a term may be over between two looks.
 */
export function isTaken(record: LeaseRecord, wall: number, me: Pick<Woken, 'id' | 'reservedMs'>, hasAsked: boolean) {
  return record.holder === undefined ? isReserved(record, wall, me) : !hasAsked;
}

/** A vacancy that is another's, and that this candidate leaves alone for longer than a standby would watch it. */
function isReserved(record: LeaseRecord, wall: number, me: Pick<Woken, 'id' | 'reservedMs'>): boolean {
  const { holder, successor, vacatedAt = record.renewedAt } = record;
  if (holder !== undefined || successor === undefined || successor === me.id) return false;
  return me.reservedMs !== undefined && Math.abs(wall - vacatedAt) <= me.reservedMs;
}

/** The lease looks run out, or its time cannot be true: more than a lease ahead of one's own clock. */
function isStale(record: LeaseRecord, wall: number): boolean {
  return Math.abs(wall - record.renewedAt) > Math.min(record.leaseMs, MAX_LEASE_MS);
}
