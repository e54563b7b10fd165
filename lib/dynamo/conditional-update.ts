/**
 * One conditional `UpdateItem`, as every store sends it: it returns the new item where it was applied, and the present one
 * where it was refused. So one round trip both tries and learns.
 */

import { UpdateItemCommand } from '#dynamodb';
import type { CallOptions } from '../base/call-options.js';
import type { Sender } from './client.js';
import { rendered, type Update } from './expression.js';
import { type Item, toItem } from './item.js';

/** The answer: the item after the write, or the one that refused it (undefined if there was none). */
export interface Updated {
  readonly applied: boolean;
  readonly item: Item | undefined;
}

/**
 * Sends it, once. Rejects with what the client threw, unless that is a refusal.
 * @param options.returns `NONE`: the writer knows the whole item, and an applied write answers without it
 */
export async function sendUpdate(
  client: Sender,
  tableName: string,
  key: Item,
  update: Update,
  { signal, returns = 'ALL_NEW' }: CallOptions & { readonly returns?: 'ALL_NEW' | 'NONE' } = {},
): Promise<Updated> {
  const command = new UpdateItemCommand({
    ...updateInput(tableName, key, update),
    ReturnValues: returns,
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
  });
  try {
    return { applied: true, item: (await client.send(command, { abortSignal: signal })).Attributes };
  } catch (cause) {
    if (!isRefusal(cause)) throw cause;
    return { applied: false, item: cause.Item }; // raw attribute values, even from a document client
  }
}

/** What an `UpdateItem` and an update within a transaction have in common. */
export function updateInput(tableName: string, key: Item, update: Update) {
  const { condition, update: expression, names, values } = rendered(update);
  return {
    TableName: tableName,
    Key: key,
    ConditionExpression: condition,
    UpdateExpression: expression,
    ExpressionAttributeNames: names,
    ExpressionAttributeValues: toItem(values),
  };
}

export function isRefusal(error: unknown): error is Error & { Item?: Item } {
  return error instanceof Error && error.name === 'ConditionalCheckFailedException';
}
