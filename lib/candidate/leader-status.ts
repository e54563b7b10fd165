/** The public view of the lease record. */
import { isDeepStrictEqual } from 'node:util';
import type { LeaseRecord, Challenger as RecordedChallenger } from '../lease/record.js';
import { isNotice } from './challenge-rules.js';

/**
 * The current leader and how it was elected, or why there is no leader. This is a snapshot and may be stale. Only the
 * leader knows whether it still leads (`leadership.assertHeld()`), and only fencing makes its writes safe.
 *
 * @example
 * const status = await election.leader();
 * status.holder === undefined ? `no leader: ${status.reason}` : `${status.holder} leads term ${status.term}`;
 */
export interface LeaderStatus {
  /** The election's name. */
  readonly election: string;
  /** The term (fencing token) of the current or last leader; 0 before the first election. */
  readonly term: number;
  /** The heartbeat counter, which increases with the writes within a term. */
  readonly beat: number;
  /** The leader's id; undefined if there is no leader. */
  readonly holder: string | undefined;
  /** The value that the leader has proclaimed, if any. */
  readonly value: unknown;
  /** When the term started, in epoch ms by the leader's clock. */
  readonly acquiredAt: number | undefined;
  /**
   * When the last heartbeat was sent, in epoch ms by the leader's clock. It does not prove that the leader is alive.
   */
  readonly renewedAt: number | undefined;
  /** The local time minus `renewedAt`, in ms. Only an estimate, because it compares two clocks. */
  readonly ageMs: number | undefined;
  /** When the lease was released, in epoch ms by the writer's clock. */
  readonly vacatedAt: number | undefined;
  /** The previous leader's id. */
  readonly previous: string | undefined;
  /**
   * How the previous term ended: `resigned`, `yielded`, `expired`, `revoked` or `crashed`. It is `paused` while an
   * operator has paused the election, and `previous` then says who and why.
   */
  readonly reason: string | undefined;
  /** The candidate that the released lease is reserved for, normally for `2 * renewMs`. */
  readonly successor: string | undefined;
  /** Whether the removed leader is known to be dead, so that standbys need not wait out its lease. */
  readonly dead: boolean;
  /** The candidate or operator that has asked the leader to hand over. */
  readonly challenger: Challenger | undefined;
  /** The lease duration that the leader declared, in ms. */
  readonly leaseMs: number | undefined;
  /** The heartbeat interval that the leader declared, in ms. */
  readonly renewMs: number | undefined;
  /** The leader's priority. */
  readonly priority: number | undefined;
}

/** A request that the leader hand over. */
export interface Challenger extends Omit<RecordedChallenger, 'attempt'> {}

/** Omits the owner token, which would let a reader act as the next leader. */
export function publicChallenger({ attempt, ...shown }: RecordedChallenger): Challenger {
  return shown;
}

/** @param wall the local wall clock, in epoch ms */
export function leaderStatusOf(election: string, record: LeaseRecord | undefined, wall: number): LeaderStatus {
  return {
    election,
    term: record?.term ?? 0,
    beat: record?.beat ?? 0,
    holder: record?.holder,
    value: record?.value,
    acquiredAt: record?.acquiredAt,
    renewedAt: record?.renewedAt,
    ageMs: record && wall - record.renewedAt,
    vacatedAt: record?.vacatedAt,
    previous: record?.previous,
    reason: record?.reason,
    successor: record?.successor,
    dead: record?.dead ?? false,
    challenger: record?.challenger && !isNotice(record.challenger) ? publicChallenger(record.challenger) : undefined,
    leaseMs: record?.leaseMs,
    renewMs: record?.renewMs,
    priority: record?.priority,
  };
}

/** Whether two records show the same leadership. Heartbeats and challenges are not changes. */
export function sameLeadership(a: LeaseRecord | undefined, b: LeaseRecord | undefined): boolean {
  return (
    a?.term === b?.term &&
    a?.attempt === b?.attempt &&
    a?.holder === b?.holder &&
    a?.reason === b?.reason &&
    a?.dead === b?.dead &&
    a?.successor === b?.successor &&
    isDeepStrictEqual(a?.value, b?.value)
  );
}
