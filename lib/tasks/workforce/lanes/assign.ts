/**
 * The rules for assigning lanes to workers. A lane leaves a live worker in two steps: one plan revokes it, and a later
 * plan reassigns it once the worker has acknowledged or must have stopped (one owner per lane).
 */

import type { HasExpired } from '../../../lease/observed-age.js';
import type { LeaseRecord } from '../../../lease/record.js';
import { hasOwnerStopped, type Lane, suffixOf, type WorkerAck } from '../store/plan.js';

/** The assigner's knowledge of a lane's owner. */
export interface OwnerState {
  /** Undefined if it has not acknowledged anything. */
  readonly ack: WorkerAck | undefined;
  /** Its membership lease: `gone` if the item was deleted, `unknown` if it is malformed. */
  readonly lease: LeaseRecord | 'gone' | 'unknown';
}

/**
 * Whether a lane can be reassigned, because its owner can no longer be working on it. Either the owner has acknowledged
 * that it stopped, or a lease has run out: its membership, or its lease on a revoked lane.
 *
 * @param leaseMs the plan's lease on a lane
 */
export function isFree(
  lane: Lane,
  number: number,
  { ack, lease }: OwnerState,
  leaseMs: number,
  waited: HasExpired,
): boolean {
  const { owner, drain } = lane;
  if (owner === undefined || hasOwnerStopped(lane, number, ack) || hasMembershipEnded(owner, lease, waited))
    return true;
  return drain !== undefined && waited(`${owner} was revoked at ${drain}`, leaseMs);
}

/** Whether a worker's registration has ended, and the worker must know it. */
export function hasMembershipEnded(worker: string, lease: OwnerState['lease'], waited: HasExpired): boolean {
  if (lease === 'gone') return true;
  if (lease === 'unknown' || lease.holder !== undefined) return false;
  // A worker that left without acknowledging, or was superseded, may not know it yet.
  return lease.dead || lease.reason === 'expired' || waited(`the end of ${worker}`, lease.leaseMs);
}

/**
 * Computes the next assignment, balanced to within one lane and with the fewest moves.
 *
 * @param rev the revision of the next plan, which becomes the token of each newly assigned lane
 * @param workers the eligible workers, in any order
 * @param isLaneFree whether no worker can still be working on a lane
 * @param isSuspected whether a worker may be about to fail; see {@link assignAvoidingSuspects}
 * @param isLeaving whether a worker is releasing its lanes itself, as its work on each ends
 * @returns undefined if nothing changes
 */
export function rebalance(
  lanes: readonly Lane[],
  rev: number,
  workers: readonly string[],
  isLaneFree: (lane: Lane, number: number) => boolean,
  isSuspected: (worker: string) => boolean = () => false,
  isLeaving: (worker: string) => boolean = () => false,
): readonly Lane[] | undefined {
  const free = lanes.map((lane, n) => lane.owner === undefined || isLaneFree(lane, n));
  const settled = lanes.map((lane, n) => (free[n] || lane.drain !== undefined ? undefined : lane.owner));
  const wanted = assignAvoidingSuspects(settled, workers, isSuspected);
  const next = lanes.map((lane, n): Lane => {
    const owner = wanted[n];
    if (owner === undefined) return lane; // no eligible worker
    if (free[n]) return { owner, token: rev };
    const stays = owner === lane.owner || lane.drain !== undefined || isLeaving(lane.owner!);
    return stays ? lane : { ...lane, drain: rev };
  });
  return next.some((lane, n) => lane !== lanes[n]) ? next : undefined;
}

/**
 * Like {@link assign}, but suspected workers get no new lanes while any other worker is eligible. They keep their
 * current lanes, up to their share, because the suspicion may be wrong.
 */
export function assignAvoidingSuspects(
  owners: readonly (string | undefined)[],
  workers: readonly string[],
  isSuspected: (worker: string) => boolean,
): (string | undefined)[] {
  const trusted = workers.filter((worker) => !isSuspected(worker));
  if (trusted.length === 0 || trusted.length === workers.length) return assign(owners, workers);
  const share = Math.ceil(owners.length / workers.length);
  const kept = new Map(workers.filter(isSuspected).map((worker) => [worker, 0]));
  const isKept = owners.map((owner = '') => {
    const count = kept.get(owner) ?? share;
    if (count < share) kept.set(owner, count + 1);
    return count < share;
  });
  const others = assign(
    owners.filter((_, n) => !isKept[n]),
    trusted,
  );
  return owners.map((owner, n) => (isKept[n] ? owner : others.shift()));
}

/**
 * @param owners the current owner of each lane; owners not in `workers` are ignored
 * @returns the next owner of each lane; all undefined if there are no workers
 */
export function assign(owners: readonly (string | undefined)[], workers: readonly string[]): (string | undefined)[] {
  if (workers.length === 0) return owners.map(() => undefined);
  const capacity = sharesOf(owners, workers);
  const take = (worker: string): string => {
    capacity.set(worker, capacity.get(worker)! - 1);
    return worker;
  };
  const kept = owners.map((owner) => ((capacity.get(owner!) ?? 0) > 0 ? take(owner!) : undefined));
  return kept.map((owner) => owner ?? take(emptiest(capacity)));
}

/**
 * The target number of lanes per worker. The remainder goes to those that own the most, which minimizes moves. But if some
 * get none, the oldest workers would keep the lanes of every pool, so the random part of their names decides.
 */
function sharesOf(owners: readonly (string | undefined)[], workers: readonly string[]): Map<string, number> {
  const counts = new Map([...workers].sort().map((worker) => [worker, 0]));
  for (const owner of owners) if (counts.has(owner!)) counts.set(owner!, counts.get(owner!)! + 1);
  const share = Math.floor(owners.length / counts.size);
  const rest = owners.length % counts.size;
  const ranked = [...counts].sort(([a, ofA], [b, ofB]) => (share === 0 && compareSuffixes(a, b)) || ofB - ofA);
  return new Map(ranked.map(([worker], place) => [worker, place < rest ? share + 1 : share]));
}

const compareSuffixes = (a: string, b: string): number =>
  Number(suffixOf(a) > suffixOf(b)) - Number(suffixOf(a) < suffixOf(b));

const emptiest = (capacity: ReadonlyMap<string, number>): string =>
  [...capacity].reduce((best, next) => (next[1] > best[1] ? next : best))[0];
