/**
 * Your own function, whose work runs only in the leader even if several invocations are concurrent. `connect()` sets
 * its environment and grants; see docs/elections/leader-only.md.
 */
// #region leader-only
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const election = Election.fromEnvironment();
election.on('error', (error) => console.error(error.message));

export const handler = leaderOnly(election, async (event: { customers: string[] }, leadership) => {
  let reminded = 0;
  for (const customer of event.customers) {
    if (leadership.signal.aborted) break; // the invocation then fails, so that the event is delivered again
    // A stamp will do, because this write depends on no read. After a read, use `fence.write()`.
    const reminder = leadership.fence.stamp({
      TableName: process.env.WORK_TABLE,
      Key: { id: customer },
      UpdateExpression: 'ADD reminders :one',
      ExpressionAttributeValues: { ':one': 1 },
    });
    await documents.send(new UpdateCommand(reminder));
    reminded += 1;
  }
  return { reminded };
});
// #endregion
