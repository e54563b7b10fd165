import { expect, test } from 'vitest';
import { type FeedHistory, judgeFeed, type ReportedChange } from '../../robustness/nemesis/work/feed-checker.js';
import { coverageOf, judgeCoverage } from '../../robustness/nemesis/work/feed-coverage.js';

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

test('a run that has exercised too little fails', () => {
  const coverage = coverageOf([REPLAYED], 0);
  expect(coverage).toMatchObject({ 'confirmed saves': 1, 'unconfirmed saves that committed': 1, replays: 1, skips: 0 });
  expect(judgeCoverage(coverage)).toContain('too little: skips: 0 of at least 1. Raise --each.');
});
