/**
 * The demo's work: a counter that only the leader raises, in a table of its own, every few seconds or once for each duty.
 * Each write carries the term as its fence, so that the counter's term never goes back. Replace it by your own module
 * that exports `lead`. Without a table (`WORK_TABLE`) it only holds the office.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient, UpdateItemCommand } from '#dynamodb';
import { toItem } from '../lib/dynamo/item.js';
import type { Leadership } from '../lib/index.js';
import type { Handler } from '../lib/workforce/index.js';

/** The demo's task, for a worker of a pool: it returns what it was given. */
export const work: Handler = ({ payload }) => payload;

const EVERY_MS = 5_000;
let client: DynamoDBClient | undefined;

export async function lead(leadership: Leadership): Promise<void> {
  const isScheduled = ['scheduled', 'duty'].includes(process.env.TENURE_MODE ?? 'always');
  if (!process.env.WORK_TABLE) return isScheduled ? undefined : aborted(leadership);
  client ??= new DynamoDBClient({}); // not at the start: a standby never needs it
  while (!leadership.signal.aborted) {
    const { Key, ExpressionAttributeValues, ...step } = leadership.fence.stamp({
      TableName: process.env.WORK_TABLE,
      Key: { id: process.env.TENURE_ELECTION },
      UpdateExpression: 'SET #leader = :leader, #at = :at ADD #count :one',
      ExpressionAttributeNames: { '#leader': 'leader', '#at': 'at', '#count': 'count' },
      ExpressionAttributeValues: { ':leader': leadership.id, ':at': new Date().toISOString(), ':one': 1 },
    });
    // By the SDK's document client it would be `new UpdateCommand(stamped)`: a second client, at each start.
    const raw = { ...step, Key: toItem(Key), ExpressionAttributeValues: toItem(ExpressionAttributeValues) };
    try {
      await client.send(new UpdateItemCommand(raw), { abortSignal: leadership.signal });
      if (isScheduled) return;
      await wait(EVERY_MS, undefined, { signal: leadership.signal });
    } catch (error) {
      if (leadership.signal.aborted || leadership.fence.refused(error)) return;
      throw error;
    }
  }
}

function aborted({ signal }: Leadership): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
