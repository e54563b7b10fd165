import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type Runnable, Scheduler } from '../../../../lib/cells/gateway/scheduler.js';

/** A scheduler whose clock advances only by the cost of the steps. */
function setUp() {
  const time = { mono: 0, wall: 0 };
  const errors: unknown[] = [];
  const scheduler = new Scheduler({ now: () => ({ ...time }), after: () => () => {} }, (error) => errors.push(error));
  const start = (steps: number, stepMs: number, isLight = false) => {
    const job = {
      left: steps,
      doneAtMs: 0,
      isLight,
      get isReady() {
        return job.left > 0;
      },
      step() {
        job.left--;
        time.mono += stepMs;
        job.doneAtMs = time.mono;
      },
    };
    scheduler.wake(job);
    return job;
  };
  const finish = async (...jobs: Runnable[]) => {
    let longestMs = 0;
    while (jobs.some((job) => job.isReady)) {
      const before = time.mono;
      await nextTurn();
      longestMs = Math.max(longestMs, time.mono - before);
    }
    return longestMs;
  };
  return { time, errors, scheduler, start, finish };
}

test('a job runs at once while there is time', () => {
  expect(setUp().start(4, 1).left).toBe(0);
});

test('all jobs share one budget per time slice', async () => {
  const { time, start, finish } = setUp();
  const herd = Array.from({ length: 200 }, () => start(2, 2));
  expect(time.mono).toBe(4);
  expect(await finish(...herd)).toBe(4);
});

test('a light step overtakes the waiting jobs', async () => {
  const { start, finish } = setUp();
  const herd = Array.from({ length: 200 }, () => start(1, 50));
  const ping = start(1, 0.125, true);
  await finish(...herd);
  expect(ping.doneAtMs).toBe(50.125);
});

test('jobs get equal time, whatever their steps cost', async () => {
  const { start, finish } = setUp();
  const [slow, quick] = [start(20, 50), start(2_000, 0.5)];
  await finish(slow, quick);
  expect(Math.abs(slow.doneAtMs - quick.doneAtMs)).toBeLessThanOrEqual(100);
});

test('a flood of light steps does not starve the other jobs', async () => {
  const { start, finish } = setUp();
  const flood = Array.from({ length: 1_000 }, () => start(1, 1, true));
  const other = start(1, 1);
  await finish(other, ...flood);
  expect(other.doneAtMs).toBeLessThan(20);
});

test('a step that throws is reported, and the next job runs', () => {
  const { errors, scheduler, start } = setUp();
  const job = {
    isReady: true,
    isLight: false,
    step() {
      job.isReady = false;
      throw 'broken';
    },
  };
  scheduler.wake(job);
  expect([errors, start(1, 1).left]).toEqual([['broken'], 0]);
});
