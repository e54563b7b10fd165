/** Campaigns to consume every feed, and changes a checkpoint, pauses or resumes as an operator when it is told to. */
import { isTenureError } from '../../../../lib/base/errors.js';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { Election } from '../../../../lib/election/election.js';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { timingsOf } from '../timings.js';
import { FeedConsumer } from './feed-consumer.js';
import type { Change, ChangeResult, Cursor, FeedReport, FeedTask, Order, Pause, PausedTerm } from './feed-messages.js';

const task = givenTask<FeedTask>();
const channel = new SupervisorChannel<FeedReport, Order>();
const consumer = new FeedConsumer(task, new SeededRandom(task.seed), (save) => channel.report({ save }));
const options = { tableName: task.tableName, ...timingsOf(task.leaseMs) };

function operatorOf({ feed, id, killedAfter }: Change | Pause): Election {
  const election = new Election({ ...options, name: feed, id });
  election.on('request', ({ operation }) => {
    if (operation === killedAfter) process.kill(process.pid, 'SIGKILL');
  });
  return election;
}

/** Whether the error promises that nothing has changed. */
const isRefusal = (error: unknown): boolean => isTenureError(error, 'RequestFailed') || isTenureError(error, 'Busy');

async function change(order: Change): Promise<ChangeResult> {
  const { id, value, expect, timeoutMs } = order;
  const election = operatorOf(order);
  const signal = AbortSignal.timeout(timeoutMs);
  const options = { signal, ...(expect !== undefined && { expect }) };
  try {
    const { changed, previous } = await (value === undefined
      ? election.resetCheckpoint(options)
      : election.setCheckpoint(value, options));
    return { id, outcome: changed ? 'changed' : 'mismatch', previous: previous as Cursor | undefined };
  } catch (error) {
    if (isTenureError(error, 'LeadershipLost')) return { id, outcome: 'unknown' };
    if (isRefusal(error) || error === signal.reason) return { id, outcome: 'failed' };
    throw error;
  } finally {
    await election.close();
  }
}

async function pause(order: Pause): Promise<void> {
  const election = operatorOf(order);
  try {
    const paused = await election.internals.pause(true, AbortSignal.timeout(order.timeoutMs));
    if (paused !== undefined) channel.report({ paused: { feed: order.feed, term: paused.term } });
  } catch (error) {
    if (!isRefusal(error) && !isTenureError(error, 'LeadershipLost')) throw error;
  } finally {
    await election.close();
  }
}

/** The nemesis repeats its order until the table shows the resume. */
async function resume({ feed, term }: PausedTerm): Promise<void> {
  const election = new Election({ ...options, name: feed });
  try {
    await election.internals.resume(term);
  } catch (error) {
    if (!isRefusal(error)) throw error;
  } finally {
    await election.close();
  }
}

async function obey(order: Order): Promise<void> {
  if ('pause' in order) await pause(order.pause);
  else if ('resume' in order) await resume(order.resume);
  else channel.report({ change: await change(order.change) });
}

/** `run()` would survive the error, and the nemesis must see it. */
function crash(error: unknown): never {
  console.error(error);
  process.exit(1);
}

channel.onCommand((order) => void obey(order));
await Promise.all(
  task.feeds.map((name) =>
    new Election({ ...options, name }).run((leadership) => consumer.consume(name, leadership).catch(crash)),
  ),
);
