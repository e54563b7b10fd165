/** A caller of the build's mutex. It takes its commands by IPC, and reports each grant and fenced write to its parent. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, PutCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import type * as Recipes from 'tenure/recipes';
import { load, programInput } from '../builds.js';

/** `write` uses the fence of its latest grant. `increments` reads and writes a counter under the lock so many times. */
export type LockerCommand = 'acquire' | 'release' | 'write' | { readonly increments: number };

/** The token of a grant, the outcome of a write, the counter's values, or that the command is done. */
export type LockerReply = number | 'accepted' | 'refused' | number[] | 'done';

const { build, input: options } = programInput<{ name: string; key?: string; tableName: string; leaseMs: number }>();
const { Mutex }: typeof Recipes = await load(build, 'tenure/recipes');
const mutex = new Mutex(options);
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const TableName = options.tableName;
let lease: Recipes.FencedLease;

async function write(): Promise<LockerReply> {
  const { fence } = lease;
  const Put = { TableName, Item: { pk: 'work', sk: 'checked' } };
  try {
    await documents.send(new TransactWriteCommand({ TransactItems: [fence.check(), { Put }] }));
    return 'accepted';
  } catch (error) {
    if (!fence.refused(error)) throw error;
    return 'refused';
  }
}

/** Only the lock keeps two of these apart. */
async function increment(): Promise<number> {
  const Key = { pk: 'work', sk: 'counter' };
  const { Item } = await documents.send(new GetCommand({ TableName, Key, ConsistentRead: true }));
  const count = (Item?.count ?? 0) + 1;
  await documents.send(new PutCommand({ TableName, Item: { ...Key, count } }));
  return count;
}

async function perform(command: LockerCommand): Promise<LockerReply> {
  if (command === 'write') return write();
  if (command === 'release') return lease.release().then(() => 'done');
  if (command === 'acquire') {
    lease = await mutex.acquire();
    return lease.token;
  }
  const counts: number[] = [];
  while (counts.length < command.increments) counts.push(await mutex.run(increment));
  return counts;
}

process.on('message', async (command: LockerCommand) => process.send!(await perform(command)));
process.on('disconnect', () => process.exit());
process.send!('done');
