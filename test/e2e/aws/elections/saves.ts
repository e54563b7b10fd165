/** A busy leader's checkpoint saves. Each adds one to a count in the checkpoint, and to one in each of its items. */
import { setTimeout as wait } from 'node:timers/promises';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Leadership } from '../../../../lib/index.js';

export const ITEMS_PER_SAVE = 24;
/** Limits the cost, also if no order to die follows. They take at least 75 s. */
export const MAX_SAVES = 300;
const EVERY_MS = 250;

/** The checkpoint's value. */
export interface Saved {
  readonly saves: number;
  /** From the start of the first save to the start of this one. */
  readonly ms: number;
}

/** The items share the record's partition, and so its shard of the stream. IAM lets a candidate update them. */
export const savedKeysOf = (election: string): { pk: string; sk: string }[] =>
  Array.from({ length: ITEMS_PER_SAVE }, (_, index) => ({ pk: `election#${election}`, sk: `saved#${index}` }));

export async function keepSaving(
  { checkpoint, signal }: Leadership,
  client: DynamoDBClient,
  table: string,
  election: string,
): Promise<void> {
  const documents = DynamoDBDocumentClient.from(client);
  const items = savedKeysOf(election).map((Key) => ({
    Update: { TableName: table, Key, UpdateExpression: 'ADD saves :one', ExpressionAttributeValues: { ':one': 1 } },
  }));
  const startedAt = performance.now();
  for (let saves = 1; saves <= MAX_SAVES; saves += 1) {
    const saved: Saved = { saves, ms: Math.round(performance.now() - startedAt) };
    await Promise.all([checkpoint.save(saved, { documents, items }), wait(EVERY_MS, undefined, { signal })]);
  }
}
