/** Records a client's DynamoDB requests as IAM sees them. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { accessesOf } from '../../support/dynamo-rules/accesses.js';

/** One request: the action, the table or index, the partition key and the attributes. */
export interface SeenRequest {
  readonly action: string;
  readonly tableName: string;
  readonly indexName: string | undefined;
  readonly key: string;
  readonly attributes: readonly string[];
}

/** Calls `note` for each later request of the client, and returns the client. */
export function noteRequests(client: DynamoDBClient, note: (request: SeenRequest) => void): DynamoDBClient {
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      (args) => {
        for (const { item, ...access } of accessesOf(commandName.replace('Command', ''), args.input)) {
          const pk = item.pk ?? item.lane ?? ''; // DescribeTable names no item
          note({ ...access, key: typeof pk === 'string' ? pk : pk.S! }); // a document client has not marshalled it yet
        }
        return next(args);
      },
    { step: 'initialize' },
  );
  return client;
}
