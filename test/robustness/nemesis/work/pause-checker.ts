/** Judges the pauses of one feed: no term starts and no fenced effect commits during one. */
import { commitsOf, type FeedHistory, pausedTermsOf } from './feed-checker.js';

/** What direct reads have shown between the start of a pause and the first order to resume it. */
export interface WatchedPause {
  readonly term: number;
  /** How many effects have committed. */
  readonly effects: number;
  readonly hasLasted: boolean;
}

export interface PauseHistory extends FeedHistory {
  readonly watched: readonly WatchedPause[];
  /** The terms of the pauses that their operators have reported as stored. */
  readonly confirmed: readonly number[];
}

/** Each violation starts with the name of its kind. */
export function judgePauses(history: PauseHistory): string[] {
  const { feed, records, fences, changes, watched, confirmed } = history;
  const violations: string[] = [];
  const report = (term: number, what: string) => violations.push(`pause: in term ${term} of ${feed}, ${what}`);
  const paused = pausedTermsOf(history);
  for (const term of confirmed) {
    if (!paused.has(term)) report(term, 'a pause was confirmed, but never stored');
  }
  for (const term of paused) {
    if (!fences.some((fence) => fence.term === term)) report(term, 'the fence was not raised');
  }
  for (const [n, { term, isPaused }] of records.entries()) {
    const next = records[n + 1];
    if (isPaused && next !== undefined && next.term !== term)
      report(term, `term ${next.term} started without a resume`);
  }
  for (const { term, holder, isInPause } of commitsOf(history)) {
    if (isInPause && !changes.some(({ id }) => id === holder)) report(term, `save ${holder} committed`);
  }
  for (const { term, effects, hasLasted } of watched) {
    if (effects > 0) report(term, `${effects} effects committed before the resume`);
    if (!hasLasted) report(term, 'the pause ended before its resume');
  }
  return violations;
}
