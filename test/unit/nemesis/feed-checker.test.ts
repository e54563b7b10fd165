import { expect, test } from 'vitest';
import { type FeedHistory, judgeFeed, type ReportedChange } from '../../robustness/nemesis/work/feed-checker.js';
import { coverageOf, judgeCoverage } from '../../robustness/nemesis/work/feed-coverage.js';
import { judgePauses, type PauseHistory } from '../../robustness/nemesis/work/pause-checker.js';

const kindsOf = (violations: readonly string[]) => violations.map((violation) => violation.split(':')[0]);
const counts = (...effects: number[]) => new Map(effects.map((count, n) => [n + 1, count]));

const FIRST = { at: 2, by: 'first' };
const REPLAY = { at: 1, by: 'operator' };
const SECOND = { at: 3, by: 'second' };
const CHANGE: ReportedChange = {
  id: 'operator',
  value: REPLAY,
  expect: FIRST,
  result: { outcome: 'changed', previous: FIRST },
};

/** A leader consumes messages 1 and 2, an operator changes the cursor, and the next leader consumes up to 3. */
function historyWith(value: ReportedChange['value']): FeedHistory {
  return {
    feed: 'feed',
    fences: [
      { term: 1, holder: 'a', cursor: undefined },
      { term: 1, holder: 'a', cursor: FIRST },
      { term: 2, holder: 'operator', cursor: FIRST },
      { term: 2, holder: 'operator', cursor: value },
      { term: 3, holder: 'b', cursor: value },
      { term: 3, holder: 'b', cursor: SECOND },
    ],
    records: [],
    effects: counts(1, 2, 1),
    saves: [{ id: 'first', outcome: 'saved' }],
    changes: [{ ...CHANGE, value }],
  };
}

const REPLAYED = historyWith(REPLAY);
const changed = (change: Partial<ReportedChange>) => ({ changes: [{ ...CHANGE, ...change }] });
const uncommitted = (change: Partial<ReportedChange>) => ({ changes: [CHANGE, { ...CHANGE, id: 'other', ...change }] });

test.each<[string, Partial<FeedHistory>, string[]]>([
  ['a replayed message takes effect again', {}, []],
  ['a reset replays every message', { ...historyWith(undefined), effects: counts(2, 2, 1) }, []],
  ['a skipped message has no effect', { ...historyWith({ ...REPLAY, at: 3 }), effects: counts(1, 1) }, []],
  ['a skipped message takes effect', { ...historyWith({ ...REPLAY, at: 3 }), effects: counts(1, 1, 1) }, ['effects']],
  ['an effect is repeated', { effects: counts(2, 2, 1) }, ['effects']],
  ['an effect is missing', { effects: counts(1, 2) }, ['effects']],
  ['a save of unknown outcome commits', { saves: [{ id: 'second', outcome: 'unknown' }] }, []],
  ['a rejected save does not commit', { saves: [{ id: 'third', outcome: 'rejected' }] }, []],
  ['a rejected save commits', { saves: [{ id: 'second', outcome: 'rejected' }] }, ['failed save']],
  ['a confirmed save does not commit', { saves: [{ id: 'third', outcome: 'saved' }] }, ['lost save']],
  ["a killed operator's change commits", changed({ result: undefined }), []],
  ['a failed change commits', changed({ result: { outcome: 'failed' } }), ['change']],
  ['a change stores another value', changed({ value: SECOND }), ['change']],
  ['a change misreports the previous value', changed({ result: { outcome: 'changed' } }), ['change']],
  ['a change replaces an unexpected value', changed({ expect: SECOND }), ['expect']],
  ['a confirmed change does not commit', uncommitted({}), ['change']],
  ['a change refuses an unexpected value', uncommitted({ result: { outcome: 'mismatch', previous: SECOND } }), []],
  ['a change refuses the expected one', uncommitted({ result: { outcome: 'mismatch', previous: FIRST } }), ['expect']],
])('a feed in which %s', (_, history, kinds) => {
  expect(kindsOf(judgeFeed({ ...REPLAYED, ...history }))).toEqual(kinds);
});

const WATCHED = { term: 2, effects: 0, hasLasted: true };
const IN_PAUSE = { term: 2, isPaused: true };
const NEXT_TERM = { term: 3, isPaused: false };
/** The same, but another operator pauses in term 2, and the change is made during that pause. */
const PAUSED: PauseHistory = {
  ...REPLAYED,
  fences: REPLAYED.fences.map((fence) => (fence.term === 2 ? { ...fence, holder: 'pause' } : fence)),
  records: [IN_PAUSE, { term: 2, isPaused: false }, NEXT_TERM],
  watched: [WATCHED],
  confirmed: [2],
};

test('a change during a pause is counted like any other', () => {
  expect([...judgeFeed(PAUSED), ...judgePauses(PAUSED)]).toEqual([]);
  const counted = { replays: 1, 'changes during a pause': 1, 'resumes after which the work went on': 1 };
  expect(coverageOf([PAUSED], 0)).toMatchObject(counted);
});

test.each<[string, Partial<PauseHistory>]>([
  ['term 3 started without a resume', { records: [IN_PAUSE, NEXT_TERM] }],
  ['a pause was confirmed, but never stored', { records: [] }],
  ['the fence was not raised', { fences: PAUSED.fences.filter(({ term }) => term !== 2) }],
  ['save operator committed', { changes: [] }],
  ['3 effects committed before the resume', { watched: [{ ...WATCHED, effects: 3 }] }],
  ['the pause ended before its resume', { watched: [{ ...WATCHED, hasLasted: false }] }],
])('a pause in which %s', (what, history) => {
  expect(judgePauses({ ...PAUSED, ...history })).toEqual([`pause: in term 2 of feed, ${what}`]);
});

test('a run that has exercised too little fails', () => {
  const coverage = coverageOf([{ ...REPLAYED, watched: [], confirmed: [] }], 0);
  expect(coverage).toMatchObject({ 'confirmed saves': 1, 'unconfirmed saves that committed': 1, replays: 1, skips: 0 });
  expect(judgeCoverage(coverage)).toContain('too little: skips: 0 of at least 1. Raise --each.');
});
