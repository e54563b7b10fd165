/**
 * The leader's work: polls for the kill command. A Lambda process cannot be killed from outside, so it sends itself
 * SIGKILL during the invocation.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { Leadership } from '../../../../lib/index.js';
import { orderOf } from './order.js';

const EVERY_MS = 500;

export async function lead({ term, signal }: Leadership): Promise<void> {
  const { TENURE_TABLE: TableName, TENURE_ELECTION: election = '' } = process.env;
  const client = new DynamoDBClient({});
  while (!signal.aborted) {
    try {
      const order = new GetItemCommand({ TableName, Key: orderOf(election), ConsistentRead: true });
      const { Item } = await client.send(order, { abortSignal: signal });
      if (Item?.term?.N === String(term)) process.kill(process.pid, 'SIGKILL');
      await wait(EVERY_MS, undefined, { signal });
    } catch (error) {
      if (!signal.aborted) console.error(error);
    }
  }
}
