/** Campaigns in every election, and as a leader makes concurrent calls of `fence.write()` with `groupCommit`. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient, type TransactWriteItemsInput } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Fence } from '../../../../lib/candidate/fence/fence.js';
import type { TransactItem } from '../../../../lib/candidate/fence/fenced-write.js';
import type { Leadership } from '../../../../lib/candidate/term/leadership.js';
import { leaseClientConfig } from '../../../../lib/dynamo/client.js';
import { cancellationCodes } from '../../../../lib/dynamo/transaction.js';
import { Election } from '../../../../lib/election/election.js';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { timingsOf } from '../timings.js';
import type { CallReport, SentRequest } from './group-checker.js';

export interface GroupTask {
  readonly tableName: string;
  readonly elections: readonly string[];
  readonly leaseMs: number;
  readonly seed: number;
}

/** A leader has this many loops, each of which makes a burst of calls and awaits them. */
const LOOPS = 2;
const BURST_SIZES = [1, 3, 5, 8, 14];
const MAX_GAP_MS = 800;
/** The share of calls that require a permit which does not exist yet. */
const GATED = 0.08;
/** The share of calls that also add to the total, which all elections share. Such calls end groups, and conflict. */
const HOT = 0.1;
const MAX_TERM_LEASES = 5;

const { tableName: TableName, elections, leaseMs, seed } = givenTask<GroupTask>();
const channel = new SupervisorChannel<CallReport, never>();
const random = new SeededRandom(seed);
/** The SDK repeats a request, so one transaction can have a request that is late and another that is refused. */
const documents = DynamoDBDocumentClient.from(
  new DynamoDBClient({ ...leaseClientConfig(leaseMs / 2), maxAttempts: 3 }),
);
/** The requests of each unfinished call, by its id. */
const requestsOf = new Map<string, SentRequest[]>();

documents.middlewareStack.add(
  (next) => async (args) => {
    const { TransactItems = [], ClientRequestToken: token = '' } = args.input as TransactWriteItemsInput;
    const ids = TransactItems.flatMap(({ Update }) => (Update?.Key?.pk?.S === 'call' ? Update.Key.sk!.S! : []));
    for (const id of ids) requestsOf.get(id)?.push({ token, calls: ids.length });
    return next(args);
  },
  { step: 'deserialize' },
);

function itemsOf(id: string, { name, term }: Fence): TransactItem[] {
  const isHot = random.withProbability(HOT);
  const items: TransactItem[] = [
    {
      Update: {
        TableName,
        Key: { pk: 'call', sk: id },
        UpdateExpression: 'SET election = :name, term = :term, isHot = :isHot ADD effects :one',
        ExpressionAttributeValues: { ':name': name, ':term': term, ':isHot': isHot, ':one': 1 },
      },
    },
  ];
  if (isHot) {
    const Key = { pk: 'total', sk: 'total' };
    items.push({
      Update: { TableName, Key, UpdateExpression: 'ADD effects :one', ExpressionAttributeValues: { ':one': 1 } },
    });
  }
  if (random.withProbability(GATED))
    items.push({ ConditionCheck: { TableName, Key: permitKey(id), ConditionExpression: 'attribute_exists(pk)' } });
  return items;
}

const permitKey = (id: string) => ({ pk: 'permit', sk: id });

function outcomeOf(error: unknown, fence: Fence): CallReport['outcome'] {
  if (fence.refused(error)) return 'fenced';
  return cancellationCodes(error).includes('ConditionalCheckFailed') ? 'rejected' : 'unknown';
}

async function call(fence: Fence): Promise<CallReport['outcome']> {
  const id = randomUUID();
  const requests: SentRequest[] = [];
  requestsOf.set(id, requests);
  const outcome = await fence.write(documents, itemsOf(id, fence), { groupCommit: { keys: ['pk', 'sk'] } }).then(
    () => 'written' as const,
    (error) => outcomeOf(error, fence),
  );
  requestsOf.delete(id);
  channel.report({ id, outcome, requests });
  // With the permit, a late request of a cancelled transaction can commit.
  if (outcome !== 'written') documents.send(new PutCommand({ TableName, Item: permitKey(id) })).catch(() => {});
  return outcome;
}

/** Ignores the end of its term, as a leader that was paused does. Only the fence stops it. */
async function writeUntilFenced(fence: Fence): Promise<void> {
  for (;;) {
    const outcomes = await Promise.all(Array.from({ length: random.pick(BURST_SIZES) }, () => call(fence)));
    if (outcomes.includes('fenced')) return;
    await sleep(random.between(0, MAX_GAP_MS));
  }
}

async function lead(leadership: Leadership): Promise<void> {
  const { fence, signal } = leadership;
  for (let loop = 0; loop < LOOPS; loop += 1) void writeUntilFenced(fence);
  await sleep(random.between(1, MAX_TERM_LEASES) * leaseMs, undefined, { signal }).catch(() => {});
}

const options = { tableName: TableName, ...timingsOf(leaseMs) };
await Promise.all(elections.map((name) => new Election({ ...options, name }).run(lead)));
