/** Every branch of the rule for tasks that crash their workers. `claims` is the number of losses, plus the current claim. */
import { describe, expect, test } from 'vitest';
import {
  backoffMs,
  isCounted,
  isSuspect,
  mayBeLastStart,
  runsApart,
  takeoverDelay,
  verdictOn,
  withLoss,
  withoutLoss,
} from '../../../../../lib/tasks/workforce/blame/blame.js';

const LEASE_MS = 30_000;
const NOW = 1_000_000_000;
const taskWith = (fields) => ({ key: 'a', by: 'submitter', attempt: 'current', maxDeaths: 5, ...fields });
const AT_FAULT = { losses: 'x y', alone: 'x' };

test.each([
  // claims, evidence, may be its last start, is a suspect, runs apart, why it is dead
  [1, {}, false, false, false, undefined],
  [2, {}, false, false, false, undefined],
  [3, {}, false, true, false, undefined],
  [4, AT_FAULT, false, true, false, undefined],
  [5, AT_FAULT, true, true, false, undefined],
  [6, AT_FAULT, true, false, false, /5 times\. At least once, the task ran alone/],
  [6, { losses: 'y', alone: 'x' }, true, true, false, undefined],
  [8, {}, true, true, false, undefined],
  [9, {}, true, true, true, undefined],
  [10, {}, true, true, true, undefined],
  [11, {}, true, false, true, /10 times, twice its `maxDeaths`/],
  [11, AT_FAULT, true, false, true, /10 times\. At least once/],
])('start %d of a task with %j', (claims, evidence, last, suspect, apart, verdict) => {
  const task = taskWith({ claims, ...evidence });
  expect([mayBeLastStart(task), isSuspect(task), runsApart(task)]).toEqual([last, suspect, apart]);
  expect(verdictOn(task)).toEqual(verdict && expect.stringMatching(verdict));
});

describe('the backoff after a loss', () => {
  const backoffOf = (claims, key = 'a') => backoffMs(taskWith({ claims, key }), LEASE_MS);

  test.each([1, 4, 10])('is zero after %d losses', (claims) => expect(backoffOf(claims)).toBe(0));

  test.each([5, 7])('after %d losses and the next add up to four leases', (claims) => {
    expect(Math.min(backoffOf(claims), backoffOf(claims + 1))).toBeGreaterThan(0);
    expect(backoffOf(claims) + backoffOf(claims + 1)).toBe(4 * LEASE_MS);
  });

  test('differs between tasks, and between pairs of losses', () => {
    expect(new Set([backoffOf(5), backoffOf(5, 'b'), backoffOf(7), backoffOf(9)]).size).toBe(4);
  });
});

describe('a takeover', () => {
  const crashing = { retakes: 1, retakenAt: NOW - 1_000 };
  const backoff = backoffMs(taskWith({ claims: 5 }), LEASE_MS);

  test.each([
    ['is immediate after an early loss', { claims: 1 }, undefined, 0, undefined],
    ['adds up the time that guardians have saved', { claims: 2, savedMs: 10 }, { ...crashing, savedMs: 5 }, 0, 15],
    ['waits for that time before a start that may be the last', { claims: 4, savedMs: 10 }, { savedMs: 5 }, 15, 0],
    ['stores no saved time if the task had none', { claims: 4 }, { savedMs: 5 }, 5, undefined],
    ["then waits for the pool's crashes to stop", { claims: 4 }, crashing, 20 * LEASE_MS, undefined],
    ['but not for old ones', { claims: 4 }, { retakes: 1, retakenAt: 0 }, 0, undefined],
    ['adds the backoff', { claims: 5 }, { savedMs: 5 }, backoff + 5, undefined],
    ['lets the lost worker report before a verdict', { claims: 10 }, crashing, 3 * LEASE_MS, undefined],
    ['also if the lost start ran alone', { claims: 5, alone: 'current' }, undefined, 3 * LEASE_MS, undefined],
  ])('%s', (_, fields, last, delayMs, savedMs) => {
    expect(takeoverDelay(taskWith(fields), LEASE_MS, NOW, last)).toEqual({ delayMs, savedMs });
  });
});

describe('the list of losses', () => {
  test.each([
    [undefined, 'current'],
    ['a b', 'a b current'],
    ['a b c d e', 'b c d e current'],
  ])('%j becomes %j with the current claim', (losses, next) => expect(withLoss(taskWith({ losses }))).toBe(next));

  test.each([
    ['a b', 'b'],
    ['b', 'b'],
    ['a', undefined],
    [undefined, undefined],
  ])('%j becomes %j once "a" is excused', (losses, next) => expect(withoutLoss(taskWith({ losses }), 'a')).toBe(next));

  test.each([
    ['ab cd', 'cd', true],
    ['ab cd', 'c', false],
    ['ab cd', undefined, false],
    [undefined, 'ab', false],
  ])('%j counts %j: %j', (losses, attempt, counts) => expect(isCounted(taskWith({ losses }), attempt)).toBe(counts));
});
