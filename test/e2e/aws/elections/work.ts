/**
 * The leader's work: polls for its orders. A Lambda process cannot be killed from outside, so it sends itself SIGKILL
 * during the invocation.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { Leadership } from '../../../../lib/index.js';
import { ORDER_POLL_MS, orderOf } from './order.js';
import { keepSaving } from './saves.js';

export async function lead(leadership: Leadership): Promise<void> {
  const { term, signal } = leadership;
  const { TENURE_TABLE: table = '', TENURE_ELECTION: election = '' } = process.env;
  const client = new DynamoDBClient({});
  const logFailure = (error: unknown): void => {
    if (!signal.aborted) console.error(error);
  };
  let saving: Promise<void> | undefined;
  while (!signal.aborted) {
    try {
      const order = new GetItemCommand({ TableName: table, Key: orderOf(election), ConsistentRead: true });
      const { Item } = await client.send(order, { abortSignal: signal });
      if (Item?.die?.N === String(term)) process.kill(process.pid, 'SIGKILL');
      if (Item?.save?.N === String(term)) saving ??= keepSaving(leadership, client, table, election).catch(logFailure);
      await wait(ORDER_POLL_MS, undefined, { signal });
    } catch (error) {
      logFailure(error);
    }
  }
  await saving;
}
