/**
 * The ranks of challengers, and the rule that decides whether a leader yields to one.
 *
 * A standby challenges by priority once in each term, and never in a campaign for a single run. If the term follows a
 * lost lease or failed work, the standby waits until `renewedAt` is 100 s from `acquiredAt`. The delay is not counted in leases, which
 * would be too long with a long lease.
 *
 * A relay hands the lease from one invocation of a function to its next. It is a challenge with a rank above every
 * priority, which a leader accepts only from its own id. The relay's owner token has the build in place of a function's
 * hash.
 *
 * A relay starts 200 s before the function's timeout, which leaves three ticks to try. It never starts within the first
 * third of that timeout.
 */

import { followsFailure } from '../lease/reasons.js';
import type { Challenger, LeaseRecord } from '../lease/record.js';
import type { YieldTo } from '../names/yield-to.js';

/** The rank of an operator's challenge: every leader yields to it. */
export const OPERATOR_RANK = 1_000_000_000;
/** The rank of a relay: a newer process with the same candidate id. It is above every priority. */
export const RELAY_RANK = 100_000_000;
/** The rank of a closing leader's notice to its standbys. It is below every priority, so any challenge replaces it. */
export const NOTICE_RANK = -OPERATOR_RANK;
/** The poll interval of a candidate whose challenge is pending. */
export const CHALLENGER_POLL_MS = 100;
/** A challenge counts as refused after this many heartbeats without a hand-over. */
export const REFUSED_AFTER_BEATS = 2;

/** Whether this is no challenger, but the leader's own notice that it is shutting down. */
export const isNotice = (challenger: Pick<Challenger, 'rank'> | undefined): boolean => challenger?.rank === NOTICE_RANK;

/** Whether an operator asks the leader to release the lease, and not to hand it over. */
export const asksForRelease = (challenger: Challenger | undefined): boolean =>
  challenger?.stands === false && challenger.rank >= OPERATOR_RANK;

/** Whether this is a relay or an operator's challenge by candidate `id`, to which the leader will hand over. */
export const asksForHandOver = (challenger: Challenger | undefined, id: string): boolean =>
  challenger?.stands === true && challenger.id === id && challenger.rank >= RELAY_RANK;

/** After a failover, the new term is not challenged by priority until it has lasted this long. */
const FAILBACK_DELAY_MS = 100_000;

/**
 * Whether the leader has replaced a failed one too recently to be challenged by priority. Each crash costs a lease, so
 * a preferred host in a crash loop would otherwise keep the work down. Both times come from the record, so a restarted
 * process continues the wait. The leader's clock may have been set back between them.
 */
export const isRecentFailover = (record: LeaseRecord): boolean =>
  followsFailure(record) && Math.abs(record.renewedAt - record.acquiredAt) < FAILBACK_DELAY_MS;

/** Whether the leader hands over to this challenger. */
export function shouldYield(
  challenger: Challenger,
  leader: { id: string; priority: number; yieldTo: YieldTo },
): boolean {
  if (challenger.rank >= OPERATOR_RANK) return true;
  if (challenger.rank >= RELAY_RANK) return challenger.id === leader.id;
  return leader.yieldTo === 'priority' && challenger.rank > leader.priority;
}
