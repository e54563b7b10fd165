/** Charges an order once at a payment provider, or debits it exactly once in DynamoDB. */
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Once } from 'tenure/recipes';

const tableName = process.env.TENURE_TABLE ?? 'tenure';

export interface Order {
  readonly id: string;
  readonly account: string;
  readonly cents: number;
}

export interface Provider {
  /** Resolves with a decline too. Rejects if there was no answer. */
  charge(order: Order): Promise<{ readonly charge: string } | { readonly declined: string }>;
}

// #region payment
// True only of a call that makes one request: pass `redirect: 'error'` to fetch(), and do not retry inside the work.
export const wasNeverSent = (error: unknown) => (error as { cause?: { code?: string } }).cause?.code === 'ECONNREFUSED';

export function chargeOrder(provider: Provider, order: Order) {
  const once = new Once({ name: 'charges', key: order.id, tableName });
  return once.run(() => provider.charge(order), { input: order, safeToRepeat: wasNeverSent });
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
  const once = new Once({ name: 'charges', key: order.id, tableName });
  return once.run((lease) => lease.fence.write(documents, [debit, lease.complete({ paid: order.cents })]), {
    input: order,
    safeToRepeat: true,
  });
}
// #endregion
