/** Properties of lane assignment, for arbitrary plans and workers. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { assign, assignAvoidingSuspects, rebalance } from '../../../../../lib/tasks/workforce/lanes/assign.js';
import type { Lane } from '../../../../../lib/tasks/workforce/store/plan.js';

const WORKERS = ['a', 'b', 'c', 'd', 'e'];
const some = fc.uniqueArray(fc.constantFrom(...WORKERS), { minLength: 1 });
const owners = fc.array(fc.option(fc.constantFrom(...WORKERS), { nil: undefined }), { minLength: 1, maxLength: 12 });

const countsOf = (assigned: readonly (string | undefined)[], workers: readonly string[]) =>
  workers.map((worker) => assigned.filter((owner) => owner === worker).length);

/** The minimum number of moves, by trying every distribution of the remainder. */
function fewestMoves(now: readonly (string | undefined)[], workers: readonly string[]): number {
  const counts = countsOf(now, workers);
  const [share, rest] = [Math.floor(now.length / workers.length), now.length % workers.length];
  const kept: number[] = [];
  for (let bits = 0; bits < 2 ** workers.length; bits += 1) {
    const gets = workers.map((_, n) => (bits >> n) & 1);
    if (gets.filter(Boolean).length !== rest) continue;
    kept.push(counts.reduce((sum, count, n) => sum + Math.min(count, share + gets[n]!), 0));
  }
  return now.length - Math.max(...kept);
}

describe('assign', () => {
  test('is balanced within one, minimizes moves, and is stable', async () => {
    await fc.assert(
      fc.property(owners, some, (now, workers) => {
        const assigned = assign(now, workers);
        const counts = countsOf(assigned, workers);
        expect(counts.reduce((a, b) => a + b)).toBe(now.length);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
        expect(assigned.filter((owner, n) => owner !== now[n]).length).toBe(fewestMoves(now, workers));
        expect(assign(assigned, [...workers].reverse())).toEqual(assigned);
      }),
    );
  });

  test('assigns nothing without workers', () => {
    expect(assign(['gone', undefined], [])).toEqual([undefined, undefined]);
  });

  test('suspected workers keep their lanes, and get no more while another worker is eligible', async () => {
    await fc.assert(
      fc.property(owners, some, some, (now, workers, suspects) => {
        const isSuspected = (worker: string) => suspects.includes(worker);
        const assigned = assignAvoidingSuspects(now, workers, isSuspected);
        expect(assignAvoidingSuspects(assigned, workers, isSuspected)).toEqual(assigned);
        const others = workers.filter((worker) => !isSuspected(worker));
        if (others.length === 0) return;
        const gained = assigned.filter((owner, n) => owner !== now[n]);
        expect(gained.filter((owner) => !others.includes(owner!))).toEqual([]);
        const counts = countsOf(assigned, others);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
      }),
    );
    expect(assignAvoidingSuspects(['a', 'b', undefined], ['a', 'b'], (worker) => worker === 'a')).toEqual([
      'a',
      'b',
      'b',
    ]);
  });
});

describe('deal', () => {
  const never = () => false;

  test('assigns free lanes, with the revision of the plan as their token', () => {
    const lanes: Lane[] = [{ token: 0 }, { owner: 'dead', token: 3 }, { owner: 'a', token: 2 }];
    expect(rebalance(lanes, 9, ['a', 'b', 'c'], ({ owner }) => owner === 'dead')).toEqual([
      { owner: 'b', token: 9 },
      { owner: 'c', token: 9 },
      { owner: 'a', token: 2 },
    ]);
  });

  test('takes a lane from a live worker in two steps', () => {
    const lanes: Lane[] = [
      { owner: 'a', token: 1 },
      { owner: 'a', token: 1 },
    ];
    const asked = rebalance(lanes, 2, ['a', 'b'], never)!;
    expect(asked).toEqual([
      { owner: 'a', token: 1 },
      { owner: 'a', token: 1, drain: 2 },
    ]);
    expect(rebalance(asked, 3, ['a', 'b'], never)).toBeUndefined(); // until it has stopped
    expect(rebalance(asked, 3, ['a', 'b'], ({ drain }) => drain === 2)).toEqual([
      { owner: 'a', token: 1 },
      { owner: 'b', token: 3 },
    ]);
  });

  test('a revoked lane that is no longer needed elsewhere returns under a new token', () => {
    const asked: Lane[] = [{ owner: 'a', token: 1, drain: 2 }];
    expect(rebalance(asked, 3, ['a'], never)).toBeUndefined();
    expect(rebalance(asked, 3, ['a'], () => true)).toEqual([{ owner: 'a', token: 3 }]);
  });

  test('changes nothing without eligible workers', () => {
    expect(rebalance([{ owner: 'a', token: 1 }], 2, [], never)).toBeUndefined();
  });

  test('never takes a lane from a live owner in one step, only increases tokens, and converges to balance', async () => {
    const step = fc.record({ workers: some, stopped: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1 }), fc.integer({ min: 1, max: 9 }), (steps, size) => {
        let lanes: readonly Lane[] = Array.from({ length: size }, () => ({ token: 0 }));
        let rev = 1;
        const go = (workers: readonly string[], isFree: (lane: Lane) => boolean) => {
          const next = rebalance(lanes, rev + 1, workers, isFree);
          if (next === undefined) return false;
          rev += 1;
          for (const [n, lane] of next.entries()) {
            const was = lanes[n]!;
            if (lane.owner === was.owner && lane.token === was.token) continue;
            expect(was.owner === undefined || isFree(was)).toBe(true);
            expect(lane.token).toBeGreaterThan(was.token);
          }
          lanes = next;
          return true;
        };
        for (const { workers, stopped } of steps) go(workers, ({ drain }) => drain !== undefined && stopped);
        const { workers } = steps.at(-1)!;
        let rounds = 0;
        while (go(workers, ({ drain }) => drain !== undefined)) {
          rounds += 1;
          expect(rounds).toBeLessThan(5);
        }
        const counts = countsOf(
          lanes.map(({ owner }) => owner),
          workers,
        );
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
        expect(lanes.every(({ owner, drain }) => workers.includes(owner!) && drain === undefined)).toBe(true);
      }),
    );
  });
});
