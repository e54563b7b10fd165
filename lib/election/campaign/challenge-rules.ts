/** The ranks of challengers, and the rule that decides whether a leader yields to one. */
import type { Challenger } from '../../lease/record.js';
import type { YieldTo } from '../options.js';

/** The rank of an operator's challenge: every leader yields to it. */
export const OPERATOR_RANK = 1_000_000_000;
/** The rank of a relay: a newer process with the same candidate id. It is above every priority. */
export const RELAY_RANK = 100_000_000;
/** The poll interval of a candidate whose challenge is pending. */
export const CHALLENGER_POLL_MS = 100;
/** A challenge counts as refused after this many heartbeats without a hand-over. */
export const REFUSED_AFTER_BEATS = 2;

/** Whether the leader hands over to this challenger. */
export function shouldYield(
  challenger: Challenger,
  leader: { id: string; priority: number; yieldTo: YieldTo },
): boolean {
  if (challenger.rank >= OPERATOR_RANK) return true;
  if (challenger.rank >= RELAY_RANK) return challenger.id === leader.id;
  return leader.yieldTo === 'priority' && challenger.rank > leader.priority;
}
