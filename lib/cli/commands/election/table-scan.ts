/** Finds all elections with a paged scan of the whole table. */

import { type DynamoDBClient, ScanCommand } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../../../base/errors.js';
import { checkName, isElectionName } from '../../../base/option-checks.js';
import type { Item } from '../../../dynamo/item.js';
import { pages } from '../../../dynamo/paging.js';
import { sendCommand } from '../../../dynamo/send.js';
import { unexpectedKey } from '../../../dynamo/table.js';
import { type LeaderStatus, leaderStatusOf } from '../../../election/leader-status.js';
import { parseRecord } from '../../../lease/attributes.js';
import { electionKeys, partitionKey } from '../../../lease/key.js';

const PREFIX = partitionKey('');

/** The result of a scan. A malformed record does not hide the others. */
export interface ElectionScan {
  readonly statuses: readonly LeaderStatus[];
  /** One error per unreadable record. */
  readonly malformed: readonly Error[];
}

export async function allElections(client: DynamoDBClient, tableName: string): Promise<ElectionScan> {
  const statuses: LeaderStatus[] = [];
  const malformed: Error[] = [];
  for await (const item of records(client, tableName)) {
    const election = nameOf(item);
    try {
      statuses.push(leaderStatusOf(checkName(election), parseRecord(electionKeys(election), item), Date.now()));
    } catch (error) {
      malformed.push(error as Error);
    }
  }
  return { statuses: statuses.sort((a, b) => compare(a.election, b.election)), malformed };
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
    sendCommand(
      client,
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
  const found = await unexpectedKey(client, tableName).catch(() => undefined); // DescribeTable permission is optional
  if (found !== undefined) throw new TenureError('WrongKey', `The key of table ${show(tableName)} is ${found}.`);
}
