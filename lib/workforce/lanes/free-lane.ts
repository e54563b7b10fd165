/** When the leader may give a lane on: only when nobody can be at work on it any more. */

import type { Waited } from '../../lease/observed-age.js';
import type { LeaseRecord } from '../../lease/record.js';
import { type Lane, STOPPED, type Word } from './plan.js';

/** What is known of the owner of a lane. */
export interface Owner {
  /** Undefined if it has said nothing. */
  readonly word: Word | undefined;
  /** Its lease as a member. `gone`: its item was removed. `unknown`: its item cannot be read. */
  readonly lease: LeaseRecord | 'gone' | 'unknown';
}

/**
 * Pure but for `waited`. An owner has stopped if it says so; else its lease has to run out: as a member, if it has died, or on the
 * lane alone, if that was asked back.
 *
 * @param leaseMs of the plan
 */
export function isFree(lane: Lane, number: number, { word, lease }: Owner, leaseMs: number, waited: Waited): boolean {
  const { owner, drain } = lane;
  const hasStopped = word !== undefined && word.followed >= (drain ?? STOPPED) && !word.atWork.includes(number);
  if (owner === undefined || lease === 'gone' || hasStopped) return true;
  if (lease !== 'unknown' && lease.holder === undefined) {
    // One that has left without a word, or was revoked, may not know it yet.
    return lease.dead || lease.reason === 'expired' || waited(`the end of ${owner}`, lease.leaseMs);
  }
  return drain !== undefined && waited(`${owner} was asked at ${drain}`, leaseMs);
}
