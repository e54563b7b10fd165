/** Campaigns to consume every feed, and changes a checkpoint as an operator when it is told to. */
import { isTenureError } from '../../../../lib/base/errors.js';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { Election } from '../../../../lib/election/election.js';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { timingsOf } from '../timings.js';
import { FeedConsumer } from './feed-consumer.js';
import type { Change, ChangeResult, Cursor, FeedReport, FeedTask } from './feed-messages.js';

const task = givenTask<FeedTask>();
const channel = new SupervisorChannel<FeedReport, Change>();
const consumer = new FeedConsumer(task, new SeededRandom(task.seed), (save) => channel.report({ save }));
const options = { tableName: task.tableName, ...timingsOf(task.leaseMs) };

async function change({ feed, id, value, expect, timeoutMs, killedAfter }: Change): Promise<ChangeResult> {
  const election = new Election({ ...options, name: feed, id });
  election.on('request', ({ operation }) => {
    if (operation === killedAfter) process.kill(process.pid, 'SIGKILL');
  });
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const { changed, previous } = await (value === undefined
      ? election.resetCheckpoint({ expect, signal })
      : election.setCheckpoint(value, { expect, signal }));
    return { id, outcome: changed ? 'changed' : 'mismatch', previous: previous as Cursor | undefined };
  } catch (error) {
    if (isTenureError(error, 'LeadershipLost')) return { id, outcome: 'unknown' };
    if (isTenureError(error, 'RequestFailed') || error === signal.reason) return { id, outcome: 'failed' };
    throw error;
  } finally {
    await election.close();
  }
}

/** `run()` would survive the error, and the nemesis must see it. */
function crash(error: unknown): never {
  console.error(error);
  process.exit(1);
}

channel.onCommand((order) => void change(order).then((result) => channel.report({ change: result })));
await Promise.all(
  task.feeds.map((name) =>
    new Election({ ...options, name }).run((leadership) => consumer.consume(name, leadership).catch(crash)),
  ),
);
