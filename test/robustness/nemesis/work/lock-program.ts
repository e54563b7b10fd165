/** Increments counters by reading and then writing them, each under its own key of a mutex. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import pg from 'pg';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { leaseClientConfig } from '../../../../lib/dynamo/client.js';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { type FencedLease, Mutex } from '../../../../lib/recipes/index.js';
import { type PendingUpdate, prepareInPostgres } from './postgres-counter.js';

export interface LockTask {
  readonly tableName: string;
  readonly keys: readonly string[];
  readonly leaseMs: number;
  readonly seed: number;
  /** Where the counters are. Default: in the table. */
  readonly postgres: pg.PoolConfig | undefined;
}

/** A write that the table has acknowledged. */
export interface Update {
  readonly key: string;
  readonly count: number;
}

/** Callers in one process share a queue if they pick the same key. */
const CALLERS = 3;
const MAX_WORK_MS = 100;
/** The share of writes that are sent after the release, as by a holder that was paused. */
const HELD_BACK = 0.1;

const { tableName, keys, leaseMs, seed, postgres } = givenTask<LockTask>();
const channel = new SupervisorChannel<Update, never>();
const random = new SeededRandom(seed);
const documents = DynamoDBDocumentClient.from(new DynamoDBClient(leaseClientConfig(leaseMs / 2)));
const pool = postgres && new pg.Pool(postgres).on('error', () => {});

async function prepareInTable(key: string, { fence }: FencedLease): Promise<PendingUpdate> {
  const Key = { pk: 'counter', sk: key };
  const read = await documents.send(new GetCommand({ TableName: tableName, Key, ConsistentRead: true }));
  const count: number = (read.Item?.count ?? 0) + 1;
  const TransactItems = [fence.check(), { Put: { TableName: tableName, Item: { ...Key, count } } }];
  return { count, write: (pause) => pause().then(() => documents.send(new TransactWriteCommand({ TransactItems }))) };
}

/** A failed request ends the update without a report. */
async function increment(key: string, lease: FencedLease): Promise<void> {
  const preparing = pool ? prepareInPostgres(pool, key, lease, random.unit() < 0.5) : prepareInTable(key, lease);
  const update = await preparing.catch(() => {});
  if (!update) return;
  const writeAfter = (delayMs: number): Promise<void> =>
    update
      .write(() => sleep(delayMs))
      .then(
        () => channel.report({ key, count: update.count }),
        () => {},
      );
  if (random.unit() < HELD_BACK) void writeAfter(random.between(0, leaseMs));
  else await writeAfter(random.between(0, MAX_WORK_MS));
}

async function keepUpdating(): Promise<never> {
  for (;;) {
    const key = random.pick(keys);
    const mutex = new Mutex({ name: 'counters', key, tableName, leaseMs });
    // An update whose read has failed can end after its lease without having used its fence.
    await mutex.run((lease) => increment(key, lease), { throwIfLost: false });
  }
}

await Promise.all(Array.from({ length: CALLERS }, keepUpdating));
