/** Records a client's DynamoDB requests as IAM sees them. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';

/** One request: the action, the table or index, and the partition key. */
export interface SeenRequest {
  readonly action: string;
  readonly tableName: string;
  readonly indexName: string | undefined;
  readonly key: string;
}

interface Input {
  readonly TableName?: string;
  readonly IndexName?: string;
  readonly Key?: { readonly pk: string | { readonly S: string } };
  readonly Item?: { readonly pk: { readonly S: string } };
  readonly ExpressionAttributeValues?: Readonly<Record<string, { readonly S?: string }>>;
}

/** Requests that IAM authorises item by item. */
interface Batch {
  readonly TransactItems?: readonly { readonly ConditionCheck?: Input; readonly Update?: Input }[];
  readonly RequestItems?: Readonly<Record<string, { readonly Keys: readonly Required<Input>['Key'][] }>>;
  readonly Statements?: readonly {
    readonly Statement: string;
    readonly Parameters: readonly { readonly S: string }[];
  }[];
}

/** Calls `note` for each later request of the client, and returns the client. */
export function noteRequests(client: DynamoDBClient, note: (request: SeenRequest) => void): DynamoDBClient {
  const see = (action: string, input: Input) => {
    const values = input.ExpressionAttributeValues;
    const pk = input.Key?.pk ?? input.Item?.pk ?? (values?.[':pk'] ?? values?.[':lane'])!;
    const key = typeof pk === 'string' ? pk : pk.S!;
    note({ action: `dynamodb:${action}`, tableName: input.TableName!, indexName: input.IndexName, key });
  };
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      (args) => {
        const { TransactItems, RequestItems, Statements } = args.input as Batch;
        for (const { ConditionCheck, Update } of TransactItems ?? []) {
          if (ConditionCheck) see('ConditionCheckItem', ConditionCheck);
          if (Update) see('UpdateItem', Update);
        }
        for (const [TableName, { Keys }] of Object.entries(RequestItems ?? {})) {
          for (const Key of Keys) see('BatchGetItem', { TableName, Key });
        }
        for (const { Statement, Parameters } of Statements ?? []) {
          const [, TableName] = /^INSERT INTO "(.*?)" VALUE {'pk': \?/.exec(Statement)!;
          see('PartiQLInsert', { TableName: TableName!, Key: { pk: Parameters[0]! } });
        }
        const isOne = !(TransactItems || RequestItems || Statements);
        if (isOne) see(commandName.replace('Command', ''), args.input as Input);
        return next(args);
      },
    { step: 'initialize' },
  );
  return client;
}
