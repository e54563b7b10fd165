/**
 * Charges each subscriber once a month. Each payment is a new ledger item, so no condition on it can detect a
 * duplicate. The leader checks the ledger first, and the fence makes that check sufficient.
 */
// #region billing-charge
import { type DynamoDBDocumentClient, PutCommand, QueryCommand } from '@aws-sdk/lib-dynamodb';
import type { Leadership } from 'tenure';

/** The amount, the subscribers and the ledger. */
export interface Bill {
  readonly documents: DynamoDBDocumentClient;
  readonly tableName: string;
  readonly ledger: string;
  readonly subscribers: readonly string[];
  readonly amount: number;
  /** Leave this `true`. The demonstration turns it off to show the double charge. */
  readonly fenced: boolean;
  /** Called between the check and the write, for the demonstration. */
  readonly beforeWrite?: (subscriber: string) => Promise<void>;
}

/** Charges every uncharged subscriber until the leadership ends. The next leader continues from there. */
export async function chargeAll(
  leadership: Leadership,
  bill: Bill,
  tell: (what: 'charged' | 'refused', subscriber: string) => void,
): Promise<void> {
  for (const subscriber of bill.subscribers) {
    if (leadership.signal.aborted) return;
    if (await isCharged(bill, subscriber)) continue;
    leadership.assertHeld(); // true now, but perhaps not when the write arrives
    await bill.beforeWrite?.(subscriber);
    try {
      await charge(leadership, bill, subscriber);
      tell('charged', subscriber);
    } catch (error) {
      if (!leadership.fence.refused(error)) throw error;
      return tell('refused', subscriber); // deposed: a later leader has started, and will charge it
    }
  }
}

async function isCharged({ documents, tableName, ledger }: Bill, subscriber: string): Promise<boolean> {
  const payments = new QueryCommand({
    TableName: tableName,
    KeyConditionExpression: 'pk = :ledger AND begins_with(sk, :subscriber)',
    ExpressionAttributeValues: { ':ledger': `ledger#${ledger}`, ':subscriber': `${subscriber}#` },
    ConsistentRead: true,
  });
  return ((await documents.send(payments)).Items ?? []).length > 0;
}

async function charge({ term, id, fence }: Leadership, bill: Bill, subscriber: string): Promise<void> {
  const { documents, tableName: TableName, ledger, amount, fenced } = bill;
  // The key includes the term, so a leader's retry after a lost reply overwrites its own payment.
  const Item = { pk: `ledger#${ledger}`, sk: `${subscriber}#${term}`, subscriber, amount, term, by: id };
  if (fenced) await fence.write(documents, [{ Put: { TableName, Item } }]);
  else await documents.send(new PutCommand({ TableName, Item }));
}
// #endregion
