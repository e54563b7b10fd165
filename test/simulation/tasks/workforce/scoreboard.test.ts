/**
 * The scoreboard of the rule for dead tasks. A change that helps in one situation tends to harm in another, so judge it
 * by all of them. Each row has upper limits, and a figure that it omits must be 0. The limits on `dead` and `twice` are
 * the rule's known prices. Workers with a guardian and `wake` have the same limits, except in `GUARDED_LIMITS`.
 */
import { promiseHooks } from 'node:v8';
import { beforeEach, expect, test, vi } from 'vitest';
import { importBundled } from '../../../support/simulation/build.js';
import type * as Situations from '../../../support/simulation/tasks/workforce/situations.js';
import type { Score } from '../../../support/simulation/tasks/workforce/supervised-pools.js';

const {
  HOUR,
  MINUTE,
  PROTECTED,
  SECOND,
  SupervisedPools,
  beside,
  closing,
  crasher,
  family,
  killed,
  large,
  lone,
  outages,
} = await importBundled<typeof Situations>('test/support/simulation/tasks/workforce/situations.ts');

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
const EXITS = { exitsOnLoss: true };
/** One culprit that uses all of its starts, and one that is found out by running alone. */
const TEN_STARTS = { crashes: 10, culpritStarts: 10 };
const FIVE_STARTS = { crashes: 5, culpritStarts: 5 };

const ROWS: [string, Situations.Situation, Partial<Score>][] = [
  ['10 large tasks', large(10, 2 * MINUTE), { crashes: 16, minutes: 45 }],
  ['4 large, long tasks', large(4, 20 * MINUTE), { crashes: 11, minutes: 105 }],
  ['a backlog of 25 large tasks', large(25, 2 * MINUTE), { crashes: 35, minutes: 100 }],
  ['24 large tasks on 3 workers', large(24, 2 * MINUTE, { workers: 3 }), { crashes: 40, minutes: 40 }],
  ['8 large tasks, maxDeaths 2', large(8, 10 * MINUTE, { maxDeaths: 2 }), { crashes: 2, minutes: 90 }],

  ['5 tasks beside a crash after 5 s', beside(5), { ...TEN_STARTS, minutes: 95 }],
  ['beside a crash after 60 s', beside(60), { ...TEN_STARTS, minutes: 105 }],
  ['beside a crash after 150 s', beside(150), { ...TEN_STARTS, minutes: 120 }],
  ['beside a crash after 10 min in another pool', beside(600, { pool: 'b' }), { ...TEN_STARTS, minutes: 195 }],
  ['7 tasks beside 3 culprits', beside(5, { long: 7, culprits: 3 }), { crashes: 22, culpritStarts: 10, minutes: 135 }],
  [
    '7 tasks beside 3 culprits, maxDeaths 2',
    beside(5, { long: 7, culprits: 3, maxDeaths: 2 }),
    { crashes: 8, culpritStarts: 4, minutes: 120 },
  ],
  ['beside a crash and traffic', beside(60, { isBusy: true }), { ...TEN_STARTS, minutes: 105, waitS: 60 }],
  ['12 tasks and a culprit on 3 workers', beside(60, { long: 12, workers: 3 }), { ...TEN_STARTS, minutes: 50 }],
  [
    'beside 6 culprits, 10 min apart',
    beside(5, { culprits: 6, apartMs: 10 * MINUTE }),
    { dead: 3, crashes: 50, culpritStarts: 10, minutes: 130 },
  ],
  ['3 tasks of an hour beside a crash', beside(5, { long: 3, ms: HOUR }), { ...TEN_STARTS, minutes: 200 }],
  [
    'beside a crash and traffic in another pool',
    beside(5, { long: 2, ms: 30 * MINUTE, pool: 'b', isBusy: true }),
    { ...TEN_STARTS, minutes: 80, waitS: 60 },
  ],
  // Isolation ends after 240 leases, which is two hours. A longer task can then run beside the culprit, and be dead.
  [
    '2 tasks of 3 hours beside a slow crash',
    beside(150, { long: 2, ms: 3 * HOUR }),
    { ...TEN_STARTS, dead: 1, minutes: 600 },
  ],

  ['a lone culprit', lone(), FIVE_STARTS],
  ['a lone culprit on a throttled table', lone({ throttled: 0.4 }), FIVE_STARTS],
  ['a lone culprit whose workers connect late', lone({ connectsAfterMs: 2 * SECOND }), FIVE_STARTS],
  ['a culprit in traffic', beside(5, { long: 0, isBusy: true }), { ...TEN_STARTS, waitS: 60 }],
  ['10 culprits', beside(5, { long: 0, culprits: 10 }), { crashes: 38, culpritStarts: 10 }],
  [
    '10 culprits in traffic',
    beside(5, { long: 0, culprits: 10, isBusy: true }),
    { crashes: 38, culpritStarts: 10, waitS: 100 },
  ],

  ['6 outages that the worker survives', outages(6, 5), { minutes: 55 }],
  ['6 exits in outages, 1 task', outages(6, 1, EXITS), { dead: 1, crashes: 6 }],
  ['8 exits in outages, 5 tasks', outages(8, 5, EXITS), { crashes: 8, minutes: 150 }],
  ['12 exits in outages, 1 task', outages(12, 1, EXITS), { dead: 1, crashes: 12 }],
  ['close() in an outage of 45 s', closing(45 * SECOND), { crashes: 1, minutes: 1 }],
  ['close() in an outage of 5 min', closing(5 * MINUTE), { twice: 10, crashes: 1, minutes: 8 }],

  ['1 kill of 60 short tasks, maxDeaths 2', killed(1, 60, SECOND, 2), { crashes: 1, minutes: 2 }],
  ['1 kill, maxDeaths 2', killed(1, 6, 10 * MINUTE, 2), { crashes: 1, minutes: 12 }],
  ['3 kills, maxDeaths 2', killed(3, 6, 10 * MINUTE, 2), { crashes: 3, minutes: 70 }],
  ['5 kills', killed(5, 6, 10 * MINUTE), { crashes: 5, minutes: 20 }],
  ['8 kills', killed(8, 6, 10 * MINUTE), { crashes: 8, minutes: 80 }],
  ['9 kills', killed(9, 6, 10 * MINUTE), { crashes: 9, minutes: 85 }],
  ['11 kills', killed(11, 6, 10 * MINUTE), { dead: 1, crashes: 11, minutes: 90 }],

  ['5 kills of a parent and its child', family({ ms: 5 * MINUTE }, 5), { crashes: 5, minutes: 15 }],
  ['the parent of a culprit', family(crasher(20), 0), { ...TEN_STARTS, minutes: 25 }],
  ['the parent of a culprit in another pool', family(crasher(20), 0, 'b'), { ...TEN_STARTS, minutes: 25 }],
];

/**
 * Culprits that restart together share a crash, and with guardians fewer do. The stated limit is on each one's starts,
 * which are at most twice `maxDeaths`.
 */
const GUARDED_LIMITS: Record<string, Partial<Score>> = { '10 culprits in traffic': { crashes: 40 } };

// No handler blocks here. The hooks that time them are slow, and a crashed process would never remove its own.
beforeEach(() => {
  const hooks = vi.spyOn(promiseHooks, 'createHook').mockReturnValue(() => {});
  return () => hooks.mockRestore();
});

test.each(ROWS)('%s', async (_, play, limits) => expectWithin(await play(SEED), limits));

test.each(ROWS)('with guardians: %s', async (title, play, limits) =>
  expectWithin(await play(SEED, { protectionOf: () => PROTECTED }), { ...limits, ...GUARDED_LIMITS[title] }),
);

function expectWithin(score: Score, limits: Partial<Score>): void {
  const exceeded = Object.entries(score).filter(([name, figure]) => figure > (limits[name as keyof Score] ?? 0));
  expect(exceeded, `SIMULATION_SEED=${SEED} scores ${JSON.stringify(score)}`).toEqual([]);
}

// With some seeds, the culprit happens to run alone, and is dead before any task is isolated.
test.each([1, 2, 3])('neighbours that never end outlive a task that keeps crashing (seed %d)', async (seed) => {
  const neighbours = 3;
  // Only the limit of 240 leases ends their isolation, and each of the culprit's last two starts may wait for all of them.
  const roundMs = neighbours * 2 * HOUR;
  const sim = new SupervisedPools(seed);
  await sim.submitMany(neighbours, { ms: 100 * HOUR });
  await sim.until('all run', () => sim.running.length === neighbours);
  await sim.answer(sim.submit('bad', crasher(3)));
  await sim.until('it is dead', () => sim.stateOf('bad') === 'dead', 2 * roundMs + 50 * MINUTE);
  await sim.until('all run again', () => sim.running.length === neighbours, roundMs);
  expect(await sim.score(0)).toMatchObject({ dead: 0, open: neighbours });
});

test('isolation ends after 240 leases', async () => {
  const sim = new SupervisedPools(1);
  await sim.submitMany(2, { ms: 100 * HOUR }, { maxDeaths: 2 });
  for (let n = 0; n < 2; n += 1) {
    await sim.until('both run', () => sim.running.length === 2);
    sim.crash();
  }
  await sim.until('one is isolated', () => sim.running.length > 0);
  await sim.pass(2 * HOUR - MINUTE);
  expect(sim.running).toHaveLength(1);
  await sim.pass(2 * MINUTE);
  expect(sim.running).toHaveLength(2);
});
