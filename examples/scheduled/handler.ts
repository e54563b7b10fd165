/**
 * A daily function that sends each customer one statement, although a schedule can fire twice, invocations can overlap,
 * and one can be killed midway. `connect()` sets its environment; see stack.ts.
 * For a new job on a schedule, prefer `ScheduledJob`, as in ../scheduled-job.
 */
// #region scheduled
import { DynamoDBClient, TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { Election, type Leadership } from 'tenure';
import { leaderOnly } from 'tenure/lambda';

const TableName = process.env.WORK_TABLE;
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const election = Election.fromEnvironment();
election.on('error', (error) => console.error(error.message));

/** The day for which the schedule fired, which is not always the day on which it runs. */
const dayOf = (event: { time: string }) => event.time.slice(0, 10);

export const handler = leaderOnly(election, async (event: { time: string }, leadership) => {
  const day = dayOf(event);
  const done = await read(`day#${day}`);
  if (done !== undefined) return { day, ran: false, why: `it was done in term ${done.term}` };
  let sent = 0;
  for (const customer of await customers()) {
    leadership.signal.throwIfAborted(); // Lambda retries the invocation, and the retry continues from here
    if (await sendStatement(leadership, customer, day)) sent += 1;
  }
  const mark = { id: `day#${day}`, term: leadership.term, sent };
  await leadership.fence.write(documents, [{ Put: { TableName, Item: mark } }]);
  return { day, ran: true, sent, term: leadership.term };
});

async function read(id: string): Promise<Record<string, unknown> | undefined> {
  return (await documents.send(new GetCommand({ TableName, Key: { id }, ConsistentRead: true }))).Item;
}

async function customers(): Promise<string[]> {
  return ((await read('customers'))?.ids ?? []) as string[];
}

/** One write. Its condition allows it once a day, and the fence rejects an earlier leader. */
async function sendStatement({ fence }: Leadership, customer: string, day: string): Promise<boolean> {
  const statement = {
    TableName,
    Key: { id: `customer#${customer}` },
    UpdateExpression: 'ADD statementDays :days, statements :one',
    ConditionExpression: 'NOT contains(statementDays, :day)', // not only the last day: an earlier one can be retried
    ExpressionAttributeValues: { ':day': day, ':days': new Set([day]), ':one': 1 },
  };
  try {
    await fence.write(documents, [{ Update: statement }]);
    return true;
  } catch (error) {
    if (fence.refused(error)) throw error; // deposed while paused: a later leader sends it
    const reason = error instanceof TransactionCanceledException ? error.CancellationReasons?.[0] : undefined;
    if (reason?.Code === 'ConditionalCheckFailed') return false; // it was sent before
    throw error;
  }
}
// #endregion
