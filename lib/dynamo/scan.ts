/** Finds all items of one kind with a paged scan of the whole table. */
import { type DynamoDBClient, ScanCommand, type ScanCommandOutput } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../base/errors.js';
import type { Item } from './item.js';
import { pages } from './paging.js';
import { sendCommand } from './send.js';
import { unexpectedKey } from './table.js';

/** A part of a filter expression. One with `OR` must be in parentheses. */
export interface ScanCondition {
  readonly expression: string;
  readonly names: Readonly<Record<string, string>>;
  readonly values: Item;
}

/** The totals of a scan so far, including the items that it has filtered out. */
export interface ScanTally {
  items: number;
  readUnits: number;
}

export interface ItemKind {
  /** The start of the partition key, or several. */
  readonly prefix: string | readonly string[];
  /** Leaves out the partition keys that start with this. */
  readonly except?: string;
  /** The sort key, or several. Default: any. */
  readonly sk?: string | readonly string[];
  /** A condition on other attributes. */
  readonly where?: ScanCondition;
  /** Returns only the keys. */
  readonly keysOnly?: boolean;
  /** The attributes to return with `keysOnly`, besides the keys. */
  readonly also?: readonly string[];
}

/** @throws TenureError `WrongKey` if the scan is empty because the table has a different key schema */
export async function* scanItems(
  client: DynamoDBClient,
  tableName: string,
  kind: ItemKind,
  tally?: ScanTally,
): AsyncGenerator<Item> {
  let isEmpty = true;
  for await (const page of pages((from) => scanPage(client, tableName, kind, from, tally))) {
    isEmpty &&= !page.Items?.length;
    yield* page.Items ?? [];
  }
  if (isEmpty) await checkKeySchema(client, tableName);
}

/** Sends one request, which reads at most 1 MB of the table. */
export async function scanPage(
  client: DynamoDBClient,
  tableName: string,
  { prefix, except, sk = [], where, keysOnly, also = [] }: ItemKind,
  from: Item | undefined,
  tally?: ScanTally,
): Promise<ScanCommandOutput> {
  const sortKeys = Object.fromEntries([sk].flat().map((S, n) => [`:sk${n}`, { S }]));
  const prefixes = Object.fromEntries([prefix].flat().map((S, n) => [`:prefix${n}`, { S }]));
  const others = Object.fromEntries(also.map((name) => [`#${name}`, name]));
  const exception = except === undefined ? '' : ' AND NOT begins_with(#pk, :except)';
  const condition = where === undefined ? '' : ` AND ${where.expression}`;
  const ofPartition = Object.keys(prefixes).map((name) => `begins_with(#pk, ${name})${exception}${condition}`);
  const ofSortKey = Object.keys(sortKeys).join(', ');
  // AND binds more tightly than OR, and DynamoDB rejects redundant parentheses.
  const filter = ofPartition.map((test) => (ofSortKey ? `#sk IN (${ofSortKey}) AND ${test}` : test)).join(' OR ');
  const page = await sendCommand(
    client,
    new ScanCommand({
      TableName: tableName,
      FilterExpression: filter,
      ...(keysOnly && { ProjectionExpression: ['#pk', '#sk', ...Object.keys(others)].join(', ') }),
      ExpressionAttributeNames: {
        '#pk': 'pk',
        ...((keysOnly || ofSortKey) && { '#sk': 'sk' }),
        ...others,
        ...where?.names,
      },
      ExpressionAttributeValues: {
        ...sortKeys,
        ...prefixes,
        ...where?.values,
        ...(except !== undefined && { ':except': { S: except } }),
      },
      ...(tally && { ReturnConsumedCapacity: 'TOTAL' }),
      ExclusiveStartKey: from,
    }),
  );
  if (tally !== undefined) {
    tally.items += page.ScannedCount ?? 0;
    tally.readUnits += page.ConsumedCapacity?.CapacityUnits ?? 0;
  }
  return page;
}

/**
 * Checks that the table can be read, by scanning one item.
 * @throws TenureError `WrongKey` if it has a different key schema
 */
export async function probeTable(client: DynamoDBClient, tableName: string): Promise<void> {
  const { LastEvaluatedKey: key } = await sendCommand(client, new ScanCommand({ TableName: tableName, Limit: 1 }));
  if (key?.pk?.S === undefined || key.sk?.S === undefined) await checkKeySchema(client, tableName);
}

async function checkKeySchema(client: DynamoDBClient, tableName: string): Promise<void> {
  const found = await unexpectedKey(client, tableName).catch(() => undefined); // DescribeTable permission is optional
  if (found !== undefined) throw new TenureError('WrongKey', `The key of table ${show(tableName)} is ${found}.`);
}
