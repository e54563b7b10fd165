/**
 * Judges one feed. The table's stream shows which saves and changes have committed, also those whose callers never
 * learned it. So each message has exactly one right number of effects, and no outcome needs a tolerance.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Change, ChangeResult, Cursor, Save } from './feed-messages.js';

export interface FeedHistory {
  readonly feed: string;
  /** Each state of the fence item, in the table's order, with the holder of its term. */
  readonly fences: readonly { term: number; holder: string | undefined; cursor: Cursor | undefined }[];
  /** Each state of the election's record, in the table's order. */
  readonly records: readonly { term: number; isPaused: boolean }[];
  /** The count of each message, by its number. */
  readonly effects: ReadonlyMap<number, number>;
  /** The reports that have arrived. A killed process sends none. */
  readonly saves: readonly Pick<Save, 'id' | 'outcome'>[];
  readonly changes: readonly ReportedChange[];
}

export interface ReportedChange extends Pick<Change, 'id' | 'value' | 'expect'> {
  readonly result: Omit<ChangeResult, 'id'> | undefined;
}

/** A write of the fence item other than a raise. */
export interface Commit {
  readonly term: number;
  /** Whether that term ended in a pause. */
  readonly isInPause: boolean;
  /** Who led. During a pause nobody does, so this is the id in the stored value. */
  readonly holder: string | undefined;
  readonly was: Cursor | undefined;
  readonly is: Cursor | undefined;
}

export const positionOf = (cursor: Cursor | undefined): number => cursor?.at ?? 0;
const show = (cursor: Cursor | undefined): string => JSON.stringify(cursor) ?? 'nothing';

/** Each violation starts with the name of its kind. */
export function judgeFeed(history: FeedHistory): string[] {
  const commits = commitsOf(history);
  const changes = history.changes.flatMap((change) => judgeChange(history, change, commits));
  return [...judgeEffects(history, commits), ...judgeSaves(history), ...changes];
}

export const pausedTermsOf = ({ records }: FeedHistory): Set<number> =>
  new Set(records.filter(({ isPaused }) => isPaused).map(({ term }) => term));

export function commitsOf(history: FeedHistory): Commit[] {
  const { fences } = history;
  const paused = pausedTermsOf(history);
  return fences.flatMap(({ term, holder, cursor }, n) => {
    const before = fences[n - 1];
    if (before?.term !== term) return [];
    const isInPause = paused.has(term);
    return [{ term, isInPause, holder: isInPause ? cursor?.by : holder, was: before.cursor, is: cursor }];
  });
}

/** The ids of the saves and changes whose values have been stored. */
export const storedIds = ({ fences }: FeedHistory): Set<string> =>
  new Set(fences.flatMap(({ cursor }) => cursor?.by ?? []));

/** Between two changes, the leaders consume each message once: from the first's value to what the second replaced. */
function judgeEffects({ feed, fences, effects, changes }: FeedHistory, commits: readonly Commit[]): string[] {
  const operators = new Set<string | undefined>(changes.map(({ id }) => id));
  const expected = new Map<number, number>();
  const consume = (from: Cursor | undefined, to: Cursor | undefined) => {
    for (let n = positionOf(from) + 1; n <= positionOf(to); n += 1) expected.set(n, (expected.get(n) ?? 0) + 1);
  };
  let from: Cursor | undefined;
  for (const { was, is } of commits.filter(({ holder }) => operators.has(holder))) {
    consume(from, was);
    from = is;
  }
  consume(from, fences.at(-1)?.cursor);
  return [...new Set([...expected.keys(), ...effects.keys()])]
    .map((message) => ({ message, found: effects.get(message) ?? 0, right: expected.get(message) ?? 0 }))
    .filter(({ found, right }) => found !== right)
    .map(
      ({ message, found, right }) => `effects: message ${message} of ${feed} has ${found}, and should have ${right}`,
    );
}

function judgeSaves(history: FeedHistory): string[] {
  const stored = storedIds(history);
  return history.saves.flatMap(({ id, outcome }) => {
    const save = `save ${id} of ${history.feed}`;
    if (outcome === 'saved') return stored.has(id) ? [] : [`lost save: ${save} resolved, but never committed`];
    return outcome !== 'unknown' && stored.has(id) ? [`failed save: ${save} was ${outcome}, but committed`] : [];
  });
}

function judgeChange({ feed, fences }: FeedHistory, change: ReportedChange, commits: readonly Commit[]): string[] {
  const { id, value, expect, result } = change;
  const name = `${id} of ${feed}`;
  const [commit, second] = commits.filter(({ holder }) => holder === id);
  const { outcome = 'unknown', previous } = result ?? {};
  if (commit === undefined) {
    if (outcome === 'changed') return [`change: ${name} was confirmed, but never committed`];
    if (outcome !== 'mismatch') return [];
    const isRight = expect !== undefined && !isDeepStrictEqual(previous, expect);
    const hasExisted = previous === undefined || fences.some(({ cursor }) => isDeepStrictEqual(cursor, previous));
    return isRight && hasExisted ? [] : [`expect: ${name} expected ${show(expect)}, and refused ${show(previous)}`];
  }
  const { was, is } = commit;
  if (second !== undefined) return [`change: ${name} committed more than once`];
  if (!isDeepStrictEqual(is, value)) return [`change: ${name} stored ${show(is)} instead of ${show(value)}`];
  if (outcome === 'mismatch' || outcome === 'failed') return [`change: ${name} reported "${outcome}", but committed`];
  if (expect !== undefined && !isDeepStrictEqual(was, expect))
    return [`expect: ${name} expected ${show(expect)}, and replaced ${show(was)}`];
  if (outcome === 'changed' && !isDeepStrictEqual(was, previous))
    return [`change: ${name} replaced ${show(was)}, and reported ${show(previous)}`];
  return [];
}
