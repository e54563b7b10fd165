/**
 * The work of a `Heartbeater`: a module that exports `lead`. The constructs bundle it into each candidate's function.
 * It adds each payment of a feed to a total exactly once, although a new term starts about every 12 minutes.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Leadership } from 'tenure';

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));

// #region checkpoint
export async function lead({ checkpoint, signal, id }: Leadership): Promise<void> {
  while (!signal.aborted) {
    const cursor = (checkpoint.value as number | undefined) ?? 0; // as the last save left it, in any term
    const { next, amount } = await readFeed(cursor, signal);
    const Update = {
      TableName: process.env.WORK_TABLE,
      Key: { id: 'invoices' },
      UpdateExpression: 'SET leader = :leader ADD charged :amount',
      ExpressionAttributeValues: { ':leader': id, ':amount': amount },
    };
    await checkpoint.save(next, { documents, items: [{ Update }] }); // both commit, or neither
  }
}
// #endregion

/** Replace this with your source, such as a stream or an API with a cursor. It has one payment each second. */
async function readFeed(cursor: number, signal: AbortSignal): Promise<{ next: number; amount: number }> {
  await wait(1_000, undefined, { signal });
  return { next: cursor + 1, amount: 100 };
}
