/**
 * The caller's permissions. IAM decides by the partition key, so each request names a real partition, but an item that
 * does not exist. Writes also have a condition that cannot hold: DynamoDB evaluates it only for an allowed request.
 */
import {
  BatchGetItemCommand,
  DeleteItemCommand,
  ExecuteStatementCommand,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  TransactWriteItemsCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { isConditionFailure } from '../../../dynamo/failure.js';
import { type Item, toItem } from '../../../dynamo/item.js';
import { type Command, sendCommand } from '../../../dynamo/send.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import type { Access } from '../../../names/access.js';
import { ONCE_INDEX, TABLE_KEY, TABLES, type TableKind } from '../../../names/tables.js';
import {
  type Check,
  countOf,
  failed,
  isDenied,
  lacksTransactions,
  passed,
  type Result,
  unchecked,
  warning,
} from './findings.js';
import type { Scratch } from './scratch.js';
import type { Subject } from './subject.js';

const ConditionExpression = 'attribute_exists(pk) AND attribute_not_exists(sk)';

interface Target {
  readonly TableName: string;
  readonly IndexName: string | undefined;
  readonly Key: Item;
  readonly expiry: Item;
  /** The attribute to update, if the role may not update the expiry. */
  readonly attribute: string | undefined;
}

const expiryUpdate = ({ expiry, attribute }: Target) => ({
  UpdateExpression: `SET ${attribute ?? Object.keys(expiry)[0]} = :expiry`,
  ExpressionAttributeValues: { ':expiry': Object.values(expiry)[0]! },
});

function keyNamesOf(indexName: string | undefined): Record<string, string> {
  const { partitionKey, sortKey } =
    [TABLES.tasks.index, ONCE_INDEX].find(({ name }) => name === indexName) ?? TABLE_KEY;
  return { '#pk': partitionKey, '#sk': sortKey };
}

/** A request for each action of `lib/names/access.ts`. */
const REQUESTS: Readonly<Record<string, (target: Target) => Command<unknown>>> = {
  GetItem: ({ TableName, Key }) => new GetItemCommand({ TableName, Key }),
  BatchGetItem: ({ TableName, Key }) => new BatchGetItemCommand({ RequestItems: { [TableName]: { Keys: [Key] } } }),
  Query: ({ TableName, IndexName, Key }) =>
    new QueryCommand({
      TableName,
      IndexName,
      KeyConditionExpression: '#pk = :pk AND #sk = :sk',
      ExpressionAttributeNames: keyNamesOf(IndexName),
      ExpressionAttributeValues: { ':pk': Key.pk!, ':sk': Key.sk! },
    }),
  UpdateItem: (target) =>
    new UpdateItemCommand({
      TableName: target.TableName,
      Key: target.Key,
      ConditionExpression,
      ...expiryUpdate(target),
    }),
  PutItem: ({ TableName, Key, expiry }) =>
    new PutItemCommand({ TableName, Item: { ...Key, ...expiry }, ConditionExpression }),
  DeleteItem: ({ TableName, Key }) => new DeleteItemCommand({ TableName, Key, ConditionExpression }),
  ConditionCheckItem: ({ TableName, Key }) =>
    new TransactWriteItemsCommand({ TransactItems: [{ ConditionCheck: { TableName, Key, ConditionExpression } }] }),
  // An insert takes no condition, so this one writes an item.
  PartiQLInsert: ({ TableName, Key, expiry }) => {
    const item = { ...Key, ...expiry };
    const attributes = Object.keys(item).map((name) => `'${name}': ?`);
    const Statement = `INSERT INTO "${plainTableName(TableName)}" VALUE {${attributes.join(', ')}}`;
    return new ExecuteStatementCommand({ Statement, Parameters: Object.values(item) });
  },
};
const CREATING = ['UpdateItem', 'PutItem', 'PartiQLInsert'];
/** The role of a lock has over fifty kinds of request. */
const MAX_NAMED = 15;

export function roleChecks(scratch: Scratch, kind: TableKind, subject: Subject): Check[] {
  const checks: Record<string, Check['run']> = {
    allowed: () => allowed(scratch, subject),
    ...(kind === 'elections' && { 'record-protected': () => recordProtected(scratch, subject) }),
  };
  return Object.entries(checks).map(([id, run]) => ({ id: `role.${id}`, table: scratch.tableName, run }));
}

async function allowed(scratch: Scratch, subject: Subject): Promise<Result | undefined> {
  const { roles, name, tables } = subject;
  if (name === undefined)
    return unchecked('no role was named', 'Pass --election, --lock, --cluster, --pool or --cell with your own name.');
  const denied: string[] = [];
  const tried = new Set<string>();
  for (const access of scratch.access) {
    const { index, actions, keys, attributes } = access;
    const ofAttributes = attributes === undefined ? '' : ` of ${attributes.join(' and ')}`;
    for (const action of actions.map((one) => one.replace('dynamodb:', ''))) {
      if (action.startsWith('Describe')) continue; // a gateway works without it, and the checks of the table say if it is denied
      for (const pattern of keys) {
        const request = `${action}${ofAttributes} on ${pattern}${index === undefined ? '' : ` in the index ${index}`}`;
        if (!tried.has(request) && !(await isAllowed(scratch, action, pattern, access))) denied.push(request);
        tried.add(request);
      }
    }
  }
  if (tried.size === 0) return undefined;
  const role = `the role (${roles.join(', ')})`;
  if (denied.length === 0) return passed(`${role} needs ${countOf(tried.size, 'kind')} of request, and none is denied`);
  const { kind, name: tableName } = tables.at(-1)!;
  const flags = [...(kind === 'elections' ? [] : [`--${kind}`]), ...roles.map((one) => `--grant ${one}=${name}`)];
  const more = denied.length > MAX_NAMED ? ` and ${denied.length - MAX_NAMED} more` : '';
  return failed(
    `${role} needs, but is denied: ${denied.slice(0, MAX_NAMED).join(', ')}${more}`,
    `Attach the policy of \`tenure table print ${flags.join(' ')} --table ${plainTableName(tableName)}\`. If it is attached, look for a deny in ` +
      "the table's, the VPC endpoint's or the organization's policies.",
  );
}

/** A deleted or replaced record would restart at term 1. */
async function recordProtected(scratch: Scratch, { name }: Subject): Promise<Result> {
  const own = scratch.access.flatMap(({ keys }) => keys).filter((key) => key.startsWith('election#'));
  const open = new Set<string>();
  for (const pattern of new Set(own.length > 0 ? own : ['election#*']))
    for (const action of ['DeleteItem', 'PutItem']) if (await isAllowed(scratch, action, pattern)) open.add(action);
  // A role that is limited to its own elections is denied everything on an invented one.
  if (open.size === 0 && name === undefined && !(await isAllowed(scratch, 'UpdateItem', 'election#*')))
    return unchecked('the role may not write every election', 'Pass --election with your own name.');
  if (open.size === 0) return passed("the role can neither delete nor replace an election's record");
  return warning(
    `the role may use ${[...open].join(' and ')} on an election's record`,
    'A deleted record restarts at term 1, which defeats fencing. Give the table the resource policy of `tenure table print`.',
  );
}

/** Some roles need nothing else of a table. */
export async function mayQuery(scratch: Scratch): Promise<boolean> {
  const access = scratch.access.find(({ actions }) => actions.includes('dynamodb:Query'));
  return access !== undefined && isAllowed(scratch, 'Query', access.keys[0]!, access);
}

async function isAllowed(
  scratch: Scratch,
  action: string,
  pattern: string,
  { index, attributes }: Pick<Access, 'index' | 'attributes'> = {},
): Promise<boolean> {
  const Key = scratch.keyIn(scratch.partitionLike(pattern), action);
  const command = REQUESTS[action]!({
    TableName: scratch.tableName,
    IndexName: index,
    Key,
    expiry: toItem(scratch.expiry),
    attribute: attributes?.[0],
  });
  try {
    await sendCommand(scratch.client, command);
  } catch (error) {
    if (isDenied(error)) return false;
    if (isConditionFailure(error) || (error as Error).name === 'TransactionCanceledException') return true;
    if (action === 'ConditionCheckItem' && lacksTransactions(error as Error)) return true; // so it is not needed
    if ((error as Error).name !== 'DuplicateItemException') throw error; // of an insert that was repeated
  }
  if (CREATING.includes(action)) scratch.track(Key);
  return true;
}
