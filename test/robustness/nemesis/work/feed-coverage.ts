/** Counts the situations that a run of the saves has exercised. Without them, it would pass whatever the code does. */
import { commitsOf, type FeedHistory, pausedTermsOf, positionOf, storedIds } from './feed-checker.js';
import type { PauseHistory } from './pause-checker.js';

/** A small fraction of what a run with `--each 12` has, so that chance does not fail it. */
const MINIMUMS = {
  'confirmed saves': 50,
  'rejected saves': 5,
  'unconfirmed saves that committed': 1,
  'unconfirmed saves that did not': 1,
  skips: 1,
  replays: 1,
  resets: 1,
  'matches of expect': 1,
  mismatches: 1,
  'unconfirmed changes that committed': 1,
  'unconfirmed changes that did not': 1,
  conflicts: 5,
  'confirmed pauses': 1,
  'unconfirmed pauses that were stored': 0, // too rare to demand
  'changes during a pause': 1,
  'resumes after which the work went on': 2,
};

export type Coverage = Record<keyof typeof MINIMUMS, number>;
type Situation = keyof Coverage;

/** @param conflicts the number of transactions that a conflict has cancelled */
export function coverageOf(histories: readonly PauseHistory[], conflicts: number): Coverage {
  const coverage = Object.fromEntries(Object.keys(MINIMUMS).map((situation) => [situation, 0])) as Coverage;
  for (const history of histories) {
    for (const situation of [...savesOf(history), ...changesOf(history), ...pausesOf(history)])
      coverage[situation] += 1;
  }
  return { ...coverage, conflicts };
}

export function judgeCoverage(coverage: Coverage): string[] {
  return (Object.entries(MINIMUMS) as [Situation, number][])
    .filter(([situation, min]) => coverage[situation] < min)
    .map(([situation, min]) => `too little: ${situation}: ${coverage[situation]} of at least ${min}. Raise --each.`);
}

function* savesOf(history: FeedHistory): Iterable<Situation> {
  const unconfirmed = storedIds(history);
  for (const { id } of history.changes) unconfirmed.delete(id);
  for (const { id, outcome } of history.saves) {
    if (outcome === 'unknown' && !unconfirmed.has(id)) yield 'unconfirmed saves that did not';
    if (outcome === 'rejected') yield 'rejected saves';
    if (outcome !== 'saved') continue;
    unconfirmed.delete(id);
    yield 'confirmed saves';
  }
  for (const _ of unconfirmed) yield 'unconfirmed saves that committed';
}

function* changesOf(history: FeedHistory): Iterable<Situation> {
  const commits = commitsOf(history);
  for (const { id, expect, result } of history.changes) {
    const commit = commits.find(({ holder }) => holder === id);
    const isUnconfirmed = result === undefined || result.outcome === 'unknown';
    if (result?.outcome === 'mismatch') yield 'mismatches';
    if (commit === undefined) {
      const hasLed = history.fences.some(({ holder }) => holder === id);
      if (isUnconfirmed && hasLed) yield 'unconfirmed changes that did not';
      continue;
    }
    if (isUnconfirmed) yield 'unconfirmed changes that committed';
    if (commit.isInPause) yield 'changes during a pause';
    if (expect !== undefined) yield 'matches of expect';
    if (commit.is === undefined) yield 'resets';
    else if (commit.is.at > positionOf(commit.was)) yield 'skips';
    else if (commit.is.at < positionOf(commit.was)) yield 'replays';
  }
}

function* pausesOf(history: PauseHistory): Iterable<Situation> {
  const { changes, confirmed } = history;
  const saves = commitsOf(history).filter(({ holder }) => !changes.some(({ id }) => id === holder));
  for (const term of pausedTermsOf(history)) {
    yield confirmed.includes(term) ? 'confirmed pauses' : 'unconfirmed pauses that were stored';
    if (saves.some((save) => save.term > term)) yield 'resumes after which the work went on';
  }
}
