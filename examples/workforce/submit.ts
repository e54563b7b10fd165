/** The snippets of docs/tasks, except the worker and the submitter. */
import { type DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import type { Membership } from 'tenure/cluster';
import { NonRetryableError, RetryAfterError, type Workforce } from 'tenure/workforce';

/** An order and its task are stored together, or not at all. */
export async function ordering(
  pool: Workforce,
  documents: DynamoDBDocumentClient,
  TableName: string,
  { id, body }: { id: number; body: string },
): Promise<void> {
  // #region workforce-transact
  const Key = { pk: `order#${id}`, sk: 'v1' };
  const order = { Put: { TableName, Item: { ...Key, body } } }; // the body may exceed 8 KB
  await pool.transact([{ key: `ship-${id}`, payload: Key }], (writes) =>
    documents.send(new TransactWriteCommand({ TransactItems: [order, ...writes] })),
  );
  // #endregion
}

/** A payment that is booked exactly once, however often its task starts. */
export function paying(pool: Workforce, me: Membership, documents: DynamoDBDocumentClient, TableName: string) {
  // #region workforce-once
  return pool.work(me, async ({ payload, fence }) => {
    const { account, amount } = payload as { account: string; amount: number };
    const payment = {
      TableName,
      Key: { pk: `account#${account}`, sk: 'balance' },
      UpdateExpression: 'ADD balance :amount',
      ExpressionAttributeValues: { ':amount': amount },
    };
    await fence.write(documents, [{ Update: payment }, fence.complete('paid')]);
  });
  // #endregion
}

/** Downloads pages, and tells failures that will pass from those that will not. */
export function downloading(pool: Workforce<{ url: string }, number>, me: Membership, print: (line: string) => void) {
  // #region workforce-failures
  pool.on('failed', ({ key, state, failure }) => print(`${key} is ${state}: ${failure.message}`));

  return pool.work(me, async ({ payload, signal, progress }) => {
    const response = await fetch(payload.url, { signal });
    if (response.status === 404) throw new NonRetryableError('There is no such page.');
    if (response.status === 429) throw new RetryAfterError(60_000);
    if (!response.ok) throw new Error(`The status is ${response.status}.`);
    progress('reading the body');
    return (await response.arrayBuffer()).byteLength;
  });
  // #endregion
}

/** What an operator does once the cause of the failures is fixed. */
export async function retrying(pool: Workforce, print: (line: string) => void): Promise<void> {
  // #region workforce-retry
  const { tasks } = await pool.list({ state: 'failed', max: 20 });
  for (const { key, error } of tasks) print(`${key}: ${error}`);

  const { retried } = await pool.retryAll({ state: 'failed' });
  print(`retried ${retried}`);
  // #endregion
}
