/**
 * Your own function, whose work runs only in the leader even if several invocations are concurrent. `connect()` sets
 * its environment and grants; see docs/elections/leader-only.md.
 */
// #region leader-only
import { ConditionalCheckFailedException, DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const election = Election.fromEnvironment();
election.on('error', (error) => console.error(error.message));

export const handler = leaderOnly(election, async (event: { customers: string[] }, leadership, context) => {
  let reminded = 0;
  for (const customer of event.customers) {
    if (leadership.signal.aborted) break; // the invocation then fails, so that the event is delivered again
    // A stamp will do, because this write depends on no read. After a read, use `fence.write()`.
    const reminder = leadership.fence.stamp({
      TableName: process.env.WORK_TABLE,
      Key: { id: customer },
      UpdateExpression: 'ADD reminders :one, requests :ids',
      ConditionExpression: 'NOT contains(requests, :id)', // Lambda's retry of an event has the same request id
      ExpressionAttributeValues: { ':one': 1, ':id': context.awsRequestId, ':ids': new Set([context.awsRequestId]) },
    });
    try {
      await documents.send(new UpdateCommand(reminder));
      reminded += 1;
    } catch (error) {
      const isRepeat = error instanceof ConditionalCheckFailedException && !leadership.fence.refused(error);
      if (!isRepeat) throw error;
    }
  }
  return { reminded };
});
// #endregion
