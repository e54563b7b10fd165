/**
 * Speed must not spread a crash. These tests compare pools whose workers have a guardian and `wake` with pools whose workers
 * have neither, by what happens to their processes and their work. Unless a row says otherwise, four workers have the
 * default timings, and a supervisor restarts each after 10 s.
 */
import { promiseHooks } from 'node:v8';
import { beforeEach, expect, test, vi } from 'vitest';
import { takeoverDelay } from '../../../../lib/tasks/workforce/blame/blame.js';
import type { TaskRecord } from '../../../../lib/tasks/workforce/store/task-record.js';
import { PROTECTED, UNPROTECTED } from '../../../support/simulation/tasks/cluster/guardians.js';
import {
  badDeployment,
  kills,
  poisonLanes,
  poisonTasks,
  type Trial,
} from '../../../support/simulation/tasks/workforce/crash-spread.js';
import { SupervisedPools } from '../../../support/simulation/tasks/workforce/supervised-pools.js';

const guarded = <T extends Trial>(trial: T): T => ({ protectionOf: () => PROTECTED, ...trial });
const unguarded = <T extends Trial>(trial: T): T => ({ ...trial, protectionOf: () => UNPROTECTED });

// No handler blocks here. The hooks that time them are slow, and a crashed process would never remove its own.
beforeEach(() => {
  const hooks = vi.spyOn(promiseHooks, 'createHook').mockReturnValue(() => {});
  return () => hooks.mockRestore();
});

test.each<[string, Trial]>([
  ['the defaults', {}],
  ['immediate restarts', { restartMs: 0 }],
  ['restarts after a minute', { restartMs: 60_000 }],
  ['two workers', { workers: 2 }],
  ['a lease of 150 s', { leaseMs: 150_000, minutes: 10 }],
  ['a short drainMs', { drainMs: 15_000 }],
  ['clocks that differ by minutes', { skewOf: (n) => ((2 * n) % 5) * 60_000 }],
  ['a second pool', { pools: ['a', 'b'] }],
])('a poisonous lane with %s', async (_, trial) => {
  const before = await poisonLanes(['a 3'], unguarded(trial));
  const { crashes, threeCrashesS, working } = await poisonLanes(['a 3'], guarded(trial));
  expect(threeCrashesS, 'the third crash waits').toBeGreaterThanOrEqual(30);
  // The first takeover is immediate, and the second may come before a lease has passed.
  expect(crashes, 'few more processes crash').toBeLessThanOrEqual(before.crashes + 2);
  expect(working, 'the healthy lanes work about as much').toBeGreaterThanOrEqual(before.working - 0.1);
});

test.each<[string, Trial]>([
  ['four workers', {}],
  ['one worker', { workers: 1 }],
  ['guardians for every second process', { protectionOf: (n) => (n % 2 ? PROTECTED : UNPROTECTED) }],
])('a poisonous task with %s', async (_, trial) => {
  const before = await poisonTasks(1, 5, unguarded(trial));
  const { crashes, fatalStartsS } = await poisonTasks(1, 5, guarded(trial));
  expect([crashes, fatalStartsS.length], 'it is dead in the end').toEqual([5, 1]);
  expect(fatalStartsS[0], 'its last start is no earlier').toBeGreaterThanOrEqual(0.9 * before.fatalStartsS[0]!);
});

test.each<[string, number, number, Trial & { afterMs?: number }]>([
  ['40 tasks and maxDeaths 5', 40, 5, { minutes: 8 }],
  ['40 tasks and maxDeaths 2', 40, 2, { minutes: 5 }],
  ['one task at a time', 10, 2, { workers: 1, concurrency: 1, minutes: 6 }],
  ['tasks that crash after a minute', 1, 5, { workers: 1, afterMs: 60_000, minutes: 8 }],
])('a bad deployment with %s', async (_, tasks, maxDeaths, trial) => {
  const before = await badDeployment(tasks, maxDeaths, unguarded(trial));
  const after = await badDeployment(tasks, maxDeaths, guarded(trial));
  for (let seconds = 60; seconds <= trial.minutes! * 60; seconds += 60) {
    const dead = (fatalStartsS: number[]) => fatalStartsS.filter((at) => at <= seconds).length;
    expect(dead(after), `no more are dead after a rollback at ${seconds} s`).toBeLessThanOrEqual(dead(before));
  }
});

test.each([5_000, 30_000, 150_000])('unrelated kills with a lease of %d ms', async (leaseMs) => {
  const [first, second, third] = await kills([0, 1, 70], guarded({ leaseMs, ownsLanes: true }));
  expect(first, 'the first is taken over at once').toBeLessThan(1);
  expect(second, 'the second waits for the short pause').toBeLessThan(Math.min(30, leaseMs / 1_000));
  expect(third, 'a later one is taken over at once again').toBeLessThan(1);
});

test('kills in a rolling deployment leave tasks idle for no longer than without guardians', async () => {
  const trial = { isDeploying: true };
  const before = await kills([5, 17, 30], unguarded(trial));
  expect(Math.max(...(await kills([5, 17, 30], guarded(trial))))).toBeLessThanOrEqual(Math.max(...before));
});

test('an assigner that follows a clean shutdown admits new workers, although a crashed worker waits', async () => {
  const sim = new SupervisedPools(1, guarded({ workers: 4, lanes: 8, leaseMs: 150_000, pollMs: 1_000 }));
  await sim.pass(20_000);
  for (const _ of ['first', 'second']) {
    sim.crash(sim.living.at(-1));
    await sim.pass(3_000);
  }
  for (let n = 0; n < 8; n += 1) {
    void sim.deploy();
    await sim.pass(3_000);
    await sim.answer(sim.submit(`task-${n}`, {}));
    await sim.pass(3_000);
    expect(sim.stateOf(`task-${n}`), `after ${n + 1} replacements`).toBe('done');
  }
});

test.each([
  ['holds', 100_000, 600_000],
  ['does not hold', 120_000, 0],
])('a count of crashes that nobody resets %s a last start after %d ms', (_, ageMs, delayMs) => {
  const task = { key: 'a', by: 'b', claims: 1, maxDeaths: 2, attempt: 'c' } as TaskRecord;
  expect(takeoverDelay(task, 30_000, ageMs, { retakes: 1, retakenAt: 0 }).delayMs).toBe(delayMs);
});
