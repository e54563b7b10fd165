/** Splits a DynamoDB request into the accesses that IAM authorises, and DynamoDB bills, one by one. */
import type { Item } from '../../../lib/dynamo/item.js';

export interface Access {
  /** Such as `dynamodb:UpdateItem`. */
  readonly action: string;
  readonly tableName: string;
  readonly indexName: string | undefined;
  /** At least the item's key. Of a query, the attributes that it compares for equality; of a scan, none. */
  readonly item: Item;
  /** The top-level attributes that the request names, in its key, its item or an expression. */
  readonly attributes: readonly string[];
}

/** The fields of all requests that name tables and items. */
interface Input {
  readonly TableName?: string;
  readonly IndexName?: string;
  readonly Key?: Item;
  readonly Item?: Item;
  readonly KeyConditionExpression?: string;
  readonly UpdateExpression?: string;
  readonly ConditionExpression?: string;
  readonly FilterExpression?: string;
  readonly ProjectionExpression?: string;
  readonly ExpressionAttributeNames?: Record<string, string>;
  readonly ExpressionAttributeValues?: Item;
  readonly TransactItems?: readonly Record<string, Input>[];
  readonly RequestItems?: Record<string, { readonly Keys: readonly Item[] } | readonly Record<string, Input>[]>;
  readonly Statements?: readonly Statement[];
}

interface Statement {
  readonly Statement: string;
  readonly Parameters: readonly Item[string][];
}

/**
 * @param op the operation, such as `UpdateItem`
 * @throws Error for PartiQL other than the inserts that Tenure sends
 */
export function accessesOf(op: string, request: object): Access[] {
  const input = request as Input;
  if (input.TransactItems)
    return input.TransactItems.flatMap(Object.entries).map(([kind, one]) => accessOf(`${kind}Item`, one));
  if (input.RequestItems) {
    return Object.entries(input.RequestItems).flatMap(([TableName, batch]) => {
      const inputs: Input[] = 'Keys' in batch ? batch.Keys.map((Key) => ({ Key })) : batch.flatMap(Object.values);
      return inputs.map((one) => accessOf(op, { ...one, TableName }));
    });
  }
  if (op.includes('Execute')) return (input.Statements ?? [request as Statement]).map(insertOf);
  return [accessOf(op, input)];
}

function accessOf(action: string, input: Input): Access {
  const { TableName = '*', IndexName, Key, Item } = input;
  return {
    action: `dynamodb:${action}`,
    tableName: TableName,
    indexName: IndexName,
    item: Key ?? Item ?? equalIn(input),
    attributes: attributesIn(input),
  };
}

/** A name in an expression that is not a value, a function or a nested attribute. */
const NAME = /(?<![\w:.#])#?\w+\b(?!\()/g;
const NO_ATTRIBUTE = /^(SET|REMOVE|ADD|DELETE|AND|OR|NOT|BETWEEN|IN|\d+)$/i;

function attributesIn(input: Input): string[] {
  const { UpdateExpression, ConditionExpression, KeyConditionExpression, FilterExpression, ProjectionExpression } =
    input;
  const expressions = [
    UpdateExpression,
    ConditionExpression,
    KeyConditionExpression,
    FilterExpression,
    ProjectionExpression,
  ];
  const names = (expressions.join(' ').match(NAME) ?? []).filter((name) => !NO_ATTRIBUTE.test(name));
  const named = names.map((name) => input.ExpressionAttributeNames?.[name] ?? name);
  return [...new Set([...Object.keys(input.Key ?? input.Item ?? {}), ...named])];
}

function equalIn({ KeyConditionExpression = '', ExpressionAttributeNames, ExpressionAttributeValues }: Input): Item {
  return Object.fromEntries(
    [...KeyConditionExpression.matchAll(/(#?\w+) *= *(:\w+)/g)].map(([, name, value]) => [
      ExpressionAttributeNames?.[name!] ?? name,
      ExpressionAttributeValues?.[value!],
    ]),
  );
}

function insertOf({ Statement, Parameters }: Statement): Access {
  const [, TableName, attributes] = /^INSERT INTO "([^"]+)" VALUE \{((?:'[^']+': \?(?:, )?)+)\}$/.exec(Statement) ?? [];
  if (attributes === undefined)
    throw new Error(`Expected an INSERT whose values are parameters, but got: ${Statement}`);
  const Item = Object.fromEntries([...attributes.matchAll(/'([^']+)'/g)].map(([, name], at) => [name, Parameters[at]]));
  return accessOf('PartiQLInsert', { TableName, Item });
}
