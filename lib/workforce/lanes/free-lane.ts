/** When the leader may give a lane on: only when nobody can be at work on it any more. */

import type { Waited } from '../../lease/observed-age.js';
import type { LeaseRecord } from '../../lease/record.js';
import { type Lane, STOPPED, type Word } from './plan.js';

/** The assigner's knowledge of a lane's owner. */
export interface Owner {
  /** Undefined if it has not acknowledged anything. */
  readonly word: Word | undefined;
  /** Its membership lease: `gone` if the item was deleted, `unknown` if it is malformed. */
  readonly lease: LeaseRecord | 'gone' | 'unknown';
}

/**
 * Whether a lane can be reassigned, because its owner can no longer be working on it. Either the owner has acknowledged
 * that it stopped, or a lease has run out: its membership, or its lease on a revoked lane.
 *
 * @param leaseMs the plan's lease on a lane
 */
export function isFree(lane: Lane, number: number, { word, lease }: Owner, leaseMs: number, waited: Waited): boolean {
  const { owner, drain } = lane;
  const hasStopped = word !== undefined && word.followed >= (drain ?? STOPPED) && !word.atWork.includes(number);
  if (owner === undefined || lease === 'gone' || hasStopped) return true;
  if (lease !== 'unknown' && lease.holder === undefined) {
    // An owner that left without acknowledging, or was superseded, may not know it yet.
    return lease.dead || lease.reason === 'expired' || waited(`the end of ${owner}`, lease.leaseMs);
  }
  return drain !== undefined && waited(`${owner} was revoked at ${drain}`, leaseMs);
}
