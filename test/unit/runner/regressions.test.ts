import { expect, test } from 'vitest';
import type { Price } from '../../robustness/outcomes/prices.js';
import type { Fact } from '../../robustness/outcomes/programs/generated.js';
import { needs, type Pair, regressionsOf, regressionsOfSums } from '../../robustness/outcomes/regressions.js';

function pairOf(was: Fact | undefined, now: Fact | undefined, input = 'calm'): Pair {
  const resultOf = (x: Fact | undefined) => ({ input, facts: { ...(x && { x }) } });
  return { family: 'cells', seed: 1, was: resultOf(was), now: resultOf(now) };
}

const count = (amount: number): Fact => ({ amount, factor: 1.5, slack: 1 });

const PRICE: Price = {
  family: 'cells',
  example: 1,
  facts: ['x'],
  allowance: (input) => (input === 'crashes' ? 30 : 0),
  reason: '',
  heading: '',
};

test.each<[string, Fact | undefined, Fact | undefined, string[]]>([
  ['a smaller amount', { amount: 2 }, { amount: 1 }, []],
  ['an amount at its tolerance', { amount: 2 }, count(4), []],
  ['an amount above it', { amount: 2 }, count(4.5), ['x: 4.5, was 2']],
  ['lost and new names', { kept: ['a', 'b', 'c'] }, { kept: ['b', 'd'] }, ['x: lost a', 'x: lost c']],
  ['fixed and new faults', { faults: ['a', 'b'] }, { faults: ['b', 'c'] }, ['x: gained c']],
  ['a forbidden entry that both have', { forbidden: ['a'] }, { forbidden: ['a'] }, ['x: a']],
  ['a new fact', undefined, { amount: 1 }, []],
  ['a fact that is gone', { amount: 1 }, undefined, ['x: is no longer reported']],
  ['a run with nothing to measure', { amount: 1 }, { unmeasured: true }, []],
])('the comparison of two builds, on %s', (_, was, now, reported) => {
  expect(regressionsOf(pairOf(was, now), [])).toEqual(reported);
});

test('an amount that could not be measured does not pass', () => {
  expect(() => regressionsOf(pairOf({ amount: 1 }, { amount: Number.NaN }), [])).toThrow('finite');
});

test('a price covers its kind of input on any seed, up to its figure', () => {
  const priced = { ...pairOf(count(5), count(35), 'crashes'), seed: 99 };
  expect(regressionsOf(priced, [PRICE])).toEqual([]);
  expect(regressionsOf(pairOf(count(5), count(36), 'crashes'), [PRICE])).toEqual(['x: 36, was 5']);
  expect(regressionsOf(pairOf(count(5), count(35), 'calm'), [PRICE])).toEqual(['x: 35, was 5']);
  expect(regressionsOf({ ...priced, family: 'jobs' }, [PRICE])).toEqual(['x: 35, was 5']);
  expect(regressionsOf(priced, [{ ...PRICE, facts: ['y'] }])).toEqual(['x: 35, was 5']);
});

test('a price covers the loss of only the entries that it names, in its own family', () => {
  const pair = pairOf({ kept: ['rule', 'table'] }, { kept: [] });
  const prices = [{ ...PRICE, lost: /^rule$/ }];
  expect(regressionsOf(pair, prices)).toEqual(['x: lost table']);
  expect(regressionsOf({ ...pair, family: 'jobs' }, prices)).toEqual(['x: lost rule', 'x: lost table']);
});

test('a price is not needed for growth within the tolerance', () => {
  expect(needs(pairOf(count(5), count(35), 'crashes'), PRICE)).toBe(true);
  expect(needs(pairOf(count(5), count(6), 'crashes'), PRICE)).toBe(false);
});

test('one more in every workload fails as a sum, but one more in a few does not', () => {
  const workloads = (worse: number) => Array.from({ length: 16 }, (_, n) => pairOf(count(2), count(n < worse ? 3 : 2)));
  expect(regressionsOfSums(workloads(16), [])).toEqual(['x: 48, was 32']);
  expect(regressionsOfSums(workloads(4), [])).toEqual([]);
});

test('a sum leaves out what a price covers', () => {
  const calm = pairOf(count(5), count(5));
  const pairs = [calm, calm, pairOf(count(5), count(35), 'crashes')];
  expect(regressionsOfSums(pairs, [PRICE])).toEqual([]);
  expect(regressionsOfSums(pairs, [])).toEqual(['x: 45, was 15']);
});
