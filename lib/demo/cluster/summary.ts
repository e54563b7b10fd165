/** What has become of the tasks, counted from the table, and not from what the processes say. */
import { type DynamoDBClient, paginateQuery } from '@aws-sdk/client-dynamodb';
import { count } from '../terminal/layout.js';
import type { MemberGroup } from './member-group.js';
import { ledgerKey } from './member-messages.js';

/**
 * @param results how each task has ended, by its key
 * @returns one line for people
 * @throws Error if a task has failed, or its payment was booked twice, or not at all
 */
export async function auditPayments(
  results: ReadonlyMap<string, string>,
  group: MemberGroup,
  client: DynamoDBClient,
): Promise<string> {
  const payments = await booked(group, client);
  const wrong = [...results].filter(([key, state]) => state !== 'done' || payments.get(key) !== 1);
  if (wrong.length > 0 || payments.size !== results.size) {
    const [key, state] = wrong[0] ?? ['a payment without a task', 'unknown'];
    throw new Error(
      `${wrong.length} of ${results.size} tasks went wrong; ${key} is ${state}, and was booked ${payments.get(key) ?? 0} times.`,
    );
  }
  const killed = group.all.filter(({ process }) => process.exit?.signal === 'SIGKILL').length;
  const again = [...group.started.values()].filter((times) => times > 1).length;
  return (
    `${count(results.size)} tasks, ${count(results.size)} results, ${count(payments.size)} payments, each booked once: ` +
    `${killed} processes killed, ${again} ${again === 1 ? 'task' : 'tasks'} started more than once`
  );
}

/** How often each payment was booked. */
async function booked({ options }: MemberGroup, client: DynamoDBClient): Promise<Map<string, number>> {
  const { cluster, workTable } = options.work;
  const query = {
    TableName: workTable,
    KeyConditionExpression: 'pk = :ledger',
    ExpressionAttributeValues: { ':ledger': { S: ledgerKey(cluster) } },
    ConsistentRead: true,
  };
  const payments = new Map<string, number>();
  for await (const { Items = [] } of paginateQuery({ client }, query)) {
    for (const { sk, times } of Items) payments.set(sk!.S!, Number(times!.N));
  }
  return payments;
}
