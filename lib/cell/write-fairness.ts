/** How long a gateway that has won a slot waits before it tries for the next one: so all that write get their turn. Pure. */
import type { Gateway } from './replicated-state.js';

type Other = Pick<Gateway, 'accepted' | 'slot' | 'tookMs'>;

/** A gateway that has let so many turns pass has nothing to write. */
const TURNS = 4;
/** What part of a lease a gap takes, at least and at most. No other wait is longer either: each gateway must show that it is there. */
const [SHORTEST_GAP, LONGEST_GAP] = [100, 30];

/** @param isGap whether it is time for a gap, in which any gateway can read what it has missed, and write: one that has not won a slot yet, too */
export function restMs(
  others: readonly Other[],
  { last, ownMs, leaseMs, isGap }: { last: number; ownMs: number; leaseMs: number; isGap: boolean },
): number {
  return Math.min(leaseMs / LONGEST_GAP, isGap ? gapMs(others, leaseMs) : turnMs(others, last, ownMs));
}

/**
 * A gateway that was refused has learned the slot by that, and tries for the next one at once. So the winner waits a moment, an eighth of
 * the other's write. To that it adds what the other needs more than itself to be refused and to write, and a whole write for each turn that
 * the other has missed.
 *
 * @param last the newest slot
 * @param ownMs how long its own last write took
 */
function turnMs(others: readonly Other[], last: number, ownMs: number): number {
  const rivals = others.filter(({ slot }) => last - slot < TURNS * others.length);
  const missed = (slot: number) => (last - slot) / rivals.length - 1;
  return longest(rivals.map(({ slot, tookMs }) => 2 * (tookMs - Math.ceil(ownMs)) + (missed(slot) + 1 / 8) * tookMs));
}

function gapMs(others: readonly Other[], leaseMs: number): number {
  // One that has joined and written nothing yet may be slow.
  if (others.some(({ accepted }) => accepted === 0)) return leaseMs;
  return Math.max(leaseMs / SHORTEST_GAP, 4 * longest(others.map(({ tookMs }) => tookMs)));
}

const longest = (waits: readonly number[]): number => Math.max(0, ...waits);
