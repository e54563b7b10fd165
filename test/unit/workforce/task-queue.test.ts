/** Which of the other workers' lanes a worker queries, in a pool too large for it to query them all. */
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { dueOf } from '../../../lib/workforce/tasks/store.js';
import { TaskQueue } from '../../../lib/workforce/tasks/task-queue.js';

const POLL_MS = 1_000;
const access = { isOwn: () => false, mayClaim: () => true, isListed: () => true, workers: 32 };

test('a task that waits in a quiet lane is taken, although other lanes ring at every poll', () => {
  const queue = new TaskQueue(64, POLL_MS, new SeededRandom(1));
  const waiting = { due: dueOf(1, 0, 'urgent') };
  const poll = (number: number) => {
    const now = number * POLL_MS;
    for (let lane = 0; lane < 8; lane += 1) queue.touch(lane, now);
    if (number === 20) queue.touch(40, now);
    const lanes = queue.lanesToPoll(access, now);
    expect(lanes.length).toBeLessThanOrEqual(8);
    for (const lane of lanes) {
      const due = lane === 40 && number >= 20 ? [waiting] : [];
      queue.see(lane, { due, isCut: false, nextDueAt: Number.POSITIVE_INFINITY }, access, now);
    }
    return queue.next(access);
  };
  expect(Array.from({ length: 22 }, (_, number) => poll(number)).at(-1)).toMatchObject({ lane: 40, ...waiting });
});
