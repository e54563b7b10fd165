import { expect, test } from 'vitest';
import {
  type CallReport,
  type Effect,
  type GroupHistory,
  groupCoverageOf,
  judgeGroupCoverage,
  judgeGroups,
} from '../../robustness/nemesis/work/group-checker.js';

const EFFECT: Effect = { id: 'a', term: 2, fenceTerm: 2, isHot: false };
const HOT: Effect = { ...EFFECT, isHot: true };

/** @param sizes the number of calls in each of its transactions */
const call = (outcome: CallReport['outcome'], ...sizes: number[]): CallReport => ({
  id: 'a',
  outcome,
  requests: sizes.map((calls) => ({ token: `of-${calls}`, calls })),
});

const historyOf = (parts: Partial<GroupHistory>): GroupHistory => ({ calls: [], effects: [], total: 0, ...parts });

test.each<[string, Partial<GroupHistory>, string[]]>([
  ['resolved and committed', { calls: [call('written', 3)], effects: [HOT], total: 1 }, []],
  ['is unconfirmed and committed', { calls: [call('unknown', 3)], effects: [EFFECT] }, []],
  ['was rejected without effect', { calls: [call('rejected', 3)] }, []],
  ['was rejected alone, and committed', { calls: [call('rejected', 3, 1)], effects: [EFFECT] }, []],
  ['was rejected in a group, and committed', { calls: [call('rejected', 3)], effects: [EFFECT] }, ['failed call']],
  ['was fenced in a group, and committed', { calls: [call('fenced', 3)], effects: [EFFECT] }, ['failed call']],
  ['resolved without effect', { calls: [call('written', 1)] }, ['lost call']],
  ['was never reported, and committed twice', { effects: [EFFECT, EFFECT] }, ['repeated call']],
  ['committed after a raise', { effects: [{ ...EFFECT, fenceTerm: 3 }] }, ['late call']],
  ['committed in part', { effects: [HOT] }, ['total']],
])('a call that %s', (_, parts, kinds) => {
  expect(judgeGroups(historyOf(parts)).map((violation) => violation.split(':')[0])).toEqual(kinds);
});

test('only calls that shared a transaction count as coverage', () => {
  const calls = [call('written', 5, 4, 4), call('written', 3), call('written', 3, 1), call('fenced', 1)];
  const coverage = groupCoverageOf(historyOf({ calls }));
  expect(coverage).toMatchObject({
    written: 2,
    'written after a repeated request': 1,
    'written after a refused group': 1,
    fenced: 0,
  });
  expect(judgeGroupCoverage(coverage)).toContain('too little: fenced: 0 of at least 5. Raise --each.');
});
