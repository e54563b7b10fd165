/** Finds all elections with a paged scan of the whole table. */

import { type DynamoDBClient, ScanCommand } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../../../base/errors.js';
import { checkName, isElectionName } from '../../../base/option-checks.js';
import type { Item } from '../../../dynamo/item.js';
import { pages } from '../../../dynamo/paging.js';
import { otherKey } from '../../../dynamo/table.js';
import { type LeaderStatus, officeOf } from '../../../election/leader-status.js';
import { parseRecord } from '../../../lease/attributes.js';
import { electionPlace, partitionKey } from '../../../lease/key.js';

const PREFIX = partitionKey('');

/** The result of a scan. A malformed record does not hide the others. */
export interface Found {
  readonly offices: readonly LeaderStatus[];
  /** One error per unreadable record. */
  readonly malformed: readonly Error[];
}

export async function allElections(client: DynamoDBClient, tableName: string): Promise<Found> {
  const offices: LeaderStatus[] = [];
  const malformed: Error[] = [];
  for await (const item of records(client, tableName)) {
    const election = nameOf(item);
    try {
      offices.push(officeOf(checkName(election), parseRecord(electionPlace(election), item), Date.now()));
    } catch (error) {
      malformed.push(error as Error);
    }
  }
  return { offices: offices.sort((a, b) => compare(a.election, b.election)), malformed };
}

/** The names of all elections, except invalid ones. */
export async function electionNames(client: DynamoDBClient, tableName: string): Promise<string[]> {
  const names: string[] = [];
  for await (const item of records(client, tableName, 'pk')) {
    const name = nameOf(item);
    if (isElectionName(name)) names.push(name);
  }
  return names.sort(compare);
}

const nameOf = (item: Item): string => item.pk!.S!.slice(PREFIX.length);
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** @throws TenureError `WrongKey` if the scan is empty because the table has a different key schema */
async function* records(client: DynamoDBClient, tableName: string, only?: string): AsyncGenerator<Item> {
  const scan = pages((from) =>
    client.send(
      new ScanCommand({
        TableName: tableName,
        FilterExpression: '#sk = :leader AND begins_with(#pk, :election)',
        ...(only !== undefined && { ProjectionExpression: '#pk' }),
        ExpressionAttributeNames: { '#pk': 'pk', '#sk': 'sk' },
        ExpressionAttributeValues: { ':leader': { S: 'leader' }, ':election': { S: PREFIX } },
        ExclusiveStartKey: from,
      }),
    ),
  );
  let isEmpty = true;
  for await (const page of scan) {
    isEmpty &&= !page.Items?.length;
    yield* page.Items ?? [];
  }
  if (!isEmpty) return;
  const found = await otherKey(client, tableName).catch(() => undefined); // DescribeTable permission is optional
  if (found !== undefined) throw new TenureError('WrongKey', `The key of table ${show(tableName)} is ${found}.`);
}
