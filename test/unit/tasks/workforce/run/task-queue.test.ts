/** The rule for who runs what, and which lanes a worker queries. */
import { expect, test } from 'vitest';
import type { Clock } from '../../../../../lib/base/clock.js';
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { assignmentOf } from '../../../../../lib/tasks/workforce/lanes/claimants.js';
import { TaskQueue } from '../../../../../lib/tasks/workforce/run/task-queue.js';
import { Due, type Priority } from '../../../../../lib/tasks/workforce/store/due.js';

const POLL_MS = 1_000;
const NEVER = Number.POSITIVE_INFINITY;

/** The queue of worker `me` in a pool whose lanes are dealt to its workers in turn. */
function queueOf(me: number, workers: number, lanes: number) {
  const time = { now: 100 * POLL_MS };
  const clock = { now: () => ({ mono: time.now, wall: time.now }) } as Clock;
  const names = Array.from({ length: workers }, (_, n) => `w${n}`);
  const claimants = {
    rev: 1,
    token: 1,
    workers: new Map(names.map((name) => [name, { isReady: true }])),
  };
  const owned = Array.from({ length: lanes }, (_, n) => ({ owner: names[n % workers], token: 1 }));
  const queue = new TaskQueue(lanes, 10, { clock, random: new SeededRandom(1), pollMs: POLL_MS });
  queue.assign(
    assignmentOf({ rev: 1, term: 1, leaseMs: 1, table: 't', expiring: false, lanes: owned, claimants }, `w${me}`),
  );
  const entry = (key: string, polls = 0, priority: Priority = 2) => ({
    due: Due.of(priority, time.now - polls * POLL_MS, key),
  });
  const drain = () => {
    const keys: string[] = [];
    for (let task = queue.next(); task !== undefined; task = queue.next()) keys.push(task.due.key);
    return keys;
  };
  return { queue, time, entry, drain };
}

test.each([
  [3, 4],
  [16, 4],
  [7, 2],
])('with %d workers and %d lanes, each new task has exactly one worker, and each worker has some', (workers, lanes) => {
  const taken = Array.from({ length: workers }, (_, me) => {
    const { queue, entry, drain } = queueOf(me, workers, lanes);
    for (let lane = 0; lane < lanes; lane += 1)
      queue.applyQuery(
        lane,
        Array.from({ length: 100 }, (_, n) => entry(`${lane}-${n}`)),
        false,
        NEVER,
      );
    return drain();
  });
  expect([taken.flat().length, new Set(taken.flat()).size]).toEqual([100 * lanes, 100 * lanes]);
  expect(Math.min(...taken.map(({ length }) => length))).toBeGreaterThan(10);
});

test.each<[string, number, Priority, string[]]>([
  ['is left to it at first', 0, 2, ['own']],
  ['is taken after a poll, once the own ones have started', 1, 2, ['own', 'other']],
  ['goes first if it is much older', 6, 2, ['other', 'own']],
  ['goes first if it is more urgent', 0, 1, ['other', 'own']],
  ['goes last if it is less urgent', 60, 3, ['own', 'other']],
])("another worker's task %s", (_, polls, priority, order) => {
  const { queue, entry, drain } = queueOf(0, 2, 2);
  queue.applyQuery(0, [entry('own')], false, NEVER);
  queue.applyQuery(1, [entry('other', polls, priority)], false, NEVER);
  expect(drain()).toEqual(order);
});

test.each([60, 3_600, 86_400])(
  "another worker's task goes first if it has waited twice as long as %d polls",
  (polls) => {
    const { queue, time, entry, drain } = queueOf(0, 2, 2);
    time.now += 2 * polls * POLL_MS;
    queue.lanesToPoll();
    queue.applyQuery(0, [entry('own', polls)], false, NEVER);
    queue.applyQuery(1, [entry('much older', 2 * polls), entry('older', 1.4 * polls)], false, NEVER);
    expect(drain()).toEqual(['much older', 'own', 'older']);
  },
);

test("another worker's task that falls behind during a poll goes first only after the next", () => {
  const { queue, time, entry } = queueOf(0, 2, 2);
  const others = [entry('other', 60)];
  queue.lanesToPoll();
  queue.applyQuery(0, [entry('old', 60), entry('new', 1), entry('newer')], false, NEVER);
  queue.applyQuery(1, others, false, NEVER);
  expect([queue.next()?.due.key, queue.next()?.due.key]).toEqual(['old', 'new']);
  time.now += POLL_MS;
  expect(queue.lanesToPoll()).toContain(1);
  queue.applyQuery(1, others, false, NEVER);
  expect(queue.next()?.due.key).toBe('other');
});

test("a task is taken a poll after it was first seen, even if its submitter's clock is ahead", () => {
  const { queue, time, entry, drain } = queueOf(0, 2, 2);
  const entries = [entry('other', -3_600)];
  queue.applyQuery(1, entries, false, NEVER);
  expect(drain()).toEqual([]);
  time.now += POLL_MS;
  expect(queue.lanesToPoll()).toContain(1);
  queue.applyQuery(1, entries, false, NEVER);
  expect(drain()).toEqual(['other']);
});

test('a task that waits in a quiet lane is taken, although other lanes ring at every poll', () => {
  const { queue, time, entry } = queueOf(31, 32, 64);
  const waiting = entry('urgent', 1, 1);
  const poll = (number: number) => {
    time.now += POLL_MS;
    for (let lane = 0; lane < 8; lane += 1) queue.touch(lane);
    if (number === 20) queue.touch(40);
    const lanes = queue.lanesToPoll();
    expect(lanes.filter((lane) => lane % 32 !== 31).length).toBeLessThanOrEqual(8);
    for (const lane of lanes) queue.applyQuery(lane, lane === 40 && number >= 20 ? [waiting] : [], false, NEVER);
    return queue.next() ?? [];
  };
  expect(Array.from({ length: 22 }, (_, number) => poll(number)).flat()[0]).toMatchObject({ lane: 40, ...waiting });
});

test('no much newer task starts while the next page of a lane is awaited', () => {
  const { queue, entry, drain } = queueOf(0, 2, 2);
  queue.applyQuery(0, [entry('new')], false, NEVER);
  queue.applyQuery(1, [entry('first', 20)], true, NEVER);
  expect([drain(), queue.lanesToRefill()]).toEqual([['first'], [1]]);
  queue.applyQuery(1, [entry('second', 19)], false, NEVER);
  expect(drain()).toEqual(['second', 'new']);
});

test('the lane that is furthest behind is queried at every poll, beside those whose turn it is', () => {
  const { queue, time, entry } = queueOf(0, 32, 64);
  const waiting = Array.from({ length: 64 }, (_, lane) =>
    entry(`t${lane}`, lane % 32 === 0 ? 0 : lane === 63 ? 90 : 20),
  );
  for (const [lane, task] of waiting.entries()) queue.applyQuery(lane, [task], false, NEVER);
  for (let poll = 0; poll < 10; poll += 1) {
    time.now += POLL_MS;
    const lanes = queue.lanesToPoll();
    expect(lanes).toContain(63);
    expect(lanes.length).toBeLessThanOrEqual(2 + 8 + 8);
    for (const lane of lanes) queue.applyQuery(lane, [waiting[lane]!], false, NEVER);
    expect(queue.next()).toMatchObject({ lane: 63 });
    queue.applyQuery(63, [waiting[63]!], false, NEVER);
  }
});

test('a worker whose clock is behind does not prefer one of its lanes', () => {
  const { queue, time, entry } = queueOf(0, 1, 2);
  const waiting = entry('waiting', -3_600);
  const started = Array.from({ length: 2 }, (_, poll) => {
    time.now += POLL_MS;
    queue.applyQuery(0, [entry(`new-${poll}`, -3_600)], false, NEVER);
    queue.applyQuery(1, [waiting], false, NEVER);
    return queue.next()?.due.key;
  });
  expect(started).toContain('waiting');
});

test('a task that found no free slot has its lane queried before the next poll, but only by its owner', () => {
  const { queue, entry } = queueOf(0, 2, 2);
  for (const lane of [0, 1]) queue.noteUnlisted({ lane, ...entry(`new-${lane}`) });
  expect(queue.lanesToRefill()).toEqual([0]);
  queue.applyQuery(0, [], false, NEVER);
  expect(queue.lanesToRefill()).toEqual([]);
});
