/** Charges an order once at a payment provider, or debits it exactly once in DynamoDB. */
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Once } from 'tenure/recipes';

const tableName = process.env.TENURE_TABLE ?? 'tenure';

export interface Order {
  readonly id: string;
  readonly account: string;
  readonly cents: number;
}

// #region payment
export const wasNeverSent = (error: unknown) => (error as { cause?: { code?: string } }).cause?.code === 'ECONNREFUSED';

/** Makes one request, so that a refused connection proves that nothing was sent. */
async function charge(url: string, order: Order): Promise<unknown> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(order),
    redirect: 'error',
    signal: AbortSignal.timeout(30_000),
  });
  if (response.ok || response.status === 402) return response.json(); // a charge or a decline
  throw new Error(`The provider answered with ${response.status}.`);
}

export function chargeOrder(url: string, order: Order) {
  const once = new Once({ name: 'charges', key: order.id, tableName });
  return once.run(() => charge(url, order), { input: order, safeToRepeat: wasNeverSent });
}
// #endregion

// #region debit
export function debitOrder(documents: DynamoDBDocumentClient, order: Order) {
  const debit = {
    Update: {
      TableName: tableName,
      Key: { pk: `account#${order.account}`, sk: 'balance' },
      UpdateExpression: 'ADD cents :change',
      ExpressionAttributeValues: { ':change': -order.cents },
    },
  };
  const once = new Once({ name: 'debits', key: order.id, tableName });
  return once.run((lease) => lease.fence.write(documents, [debit, lease.complete({ paid: order.cents })]), {
    input: order,
    safeToRepeat: true,
  });
}
// #endregion
