/**
 * A conditional `UpdateItem` that returns the new item on success and the current item on failure, so a failed write
 * needs no extra read.
 */

import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { renderUpdate, type Update } from './expression.js';
import { isConditionFailure } from './failure.js';
import { type Item, toItem } from './item.js';
import { type Sender, type SendOptions, sendCommand } from './send.js';

/** The item after the write, or the item that failed the condition (undefined if there was none). */
export interface UpdateResult {
  readonly applied: boolean;
  readonly item: Item | undefined;
}

/**
 * Sends the update once. Rejects with the client's error, unless that is a failed condition.
 * @param options.returns `NONE` omits the item from a successful response, for writers that already know it, and
 * `ALL_OLD` returns the item that was replaced
 */
export async function sendUpdate(
  client: Sender,
  tableName: string,
  key: Item,
  update: Update,
  options: SendOptions & { readonly returns?: 'ALL_NEW' | 'ALL_OLD' | 'NONE' } = {},
): Promise<UpdateResult> {
  const command = new UpdateItemCommand({
    ...updateInput(tableName, key, update),
    ReturnValues: options.returns ?? 'ALL_NEW',
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
  });
  try {
    return { applied: true, item: (await sendCommand(client, command, options)).Attributes };
  } catch (cause) {
    if (!isConditionFailure(cause)) throw cause;
    return { applied: false, item: cause.Item }; // raw attribute values, even from a document client
  }
}

/** The parameters shared by an `UpdateItem` and an update in a transaction. */
export function updateInput(tableName: string, key: Item, update: Update) {
  const { condition, update: expression, names, values } = renderUpdate(update);
  return {
    TableName: tableName,
    Key: key,
    ConditionExpression: condition || undefined,
    UpdateExpression: expression,
    ExpressionAttributeNames: names,
    ExpressionAttributeValues: toItem(values),
  };
}
