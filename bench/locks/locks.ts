/** Measures a mutex with keys: its requests and time beside `dynamodb-lock-client`, and its heap after many keys. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { BatchWriteItemCommand, type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { keyOf } from '../../lib/dynamo/item.js';
import { createTable } from '../../lib/dynamo/table.js';
import { MAX_LEASE_MS } from '../../lib/lease/timing.js';
import { engineClient, engineEnv, startEngine } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import { Mutex } from '../../lib/recipes/index.js';
import { mutexKeys } from '../../lib/recipes/lock-keys.js';
import { batchesOf } from '../../lib/tasks/workforce/tasks/batches.js';
import { startProxy } from '../../test/support/fault-proxy.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE, installPeers } from '../setup.js';
import type { HeapTask } from './lock-heap-program.js';
import type { UseTask } from './lock-use-program.js';
import type { BesideLockClient, HeapGrowth, Uses } from './report.js';

const FULL = { warmUps: 200, rounds: 200, few: 10_000, many: 100_000 };
const QUICK = { warmUps: 25, rounds: 25, few: 200, many: 2_000 };
type Sizes = typeof FULL;

const DELAY_MS = 5;
/** The limit of `BatchWriteItem`. */
const MAX_BATCH = 25;
const tableName = 'locks';

export async function locks(options: Options): Promise<BesideLockClient> {
  const sizes = options.quick ? QUICK : FULL;
  const keys = { few: sizes.few, many: sizes.many };
  const { endpoint, stop } = await startEngine({
    engine: options.engine,
    prefer: FASTEST_ENGINE,
    onProgress: console.log,
  });
  const client = engineClient(endpoint);
  const heapGrowth = (name: string, areHeld: boolean) =>
    run<HeapGrowth>('locks/lock-heap-program', endpoint, { tableName, name, areHeld, ...keys });
  try {
    await createTable({ client, tableName, stream: false });
    const uses = await measureUses(endpoint, sizes);
    const released = await heapGrowth('free', false);
    await holdKeys(client, 'held', keys.many);
    const held = await heapGrowth('held', true);
    return { delayMs: DELAY_MS, uses, keys, heap: { released, held } };
  } finally {
    client.destroy();
    await stop();
  }
}

async function measureUses(target: string, { warmUps, rounds }: Sizes): Promise<Uses> {
  const peers = await installPeers(console.log);
  const { endpoint, on, stop } = await startProxy({ target });
  on(() => ({ kind: 'delay', beforeMs: DELAY_MS }));
  return run<Uses>('locks/lock-use-program', endpoint, { endpoint, tableName, peers, warmUps, rounds }).finally(stop);
}

/** Stores a copy of one held lease for each key. The lease is long enough to outlast the measurement. */
async function holdKeys(client: DynamoDBClient, name: string, count: number): Promise<void> {
  const itemKey = (key: string) => {
    const { place } = mutexKeys({ name, key });
    return keyOf(place, place.sk);
  };
  const lease = await new Mutex({ name, key: 'original', tableName, client, leaseMs: MAX_LEASE_MS }).acquire();
  const read = new GetItemCommand({ TableName: tableName, Key: itemKey('original'), ConsistentRead: true });
  const { Item } = await client.send(read);
  await lease.release();
  const copies = Array.from({ length: count }, (_, n) => ({ PutRequest: { Item: { ...Item, ...itemKey(`${n}`) } } }));
  for (const batch of batchesOf(copies, MAX_BATCH)) {
    await client.send(new BatchWriteItemCommand({ RequestItems: { [tableName]: batch } }));
  }
}

/** Runs a program in a process of its own, and returns the JSON that it prints. */
async function run<Result>(program: string, endpoint: string, task: UseTask | HeapTask): Promise<Result> {
  const args = ['--expose-gc', await bundle(program), JSON.stringify(task)];
  const running = promisify(execFile)(process.execPath, args, { env: { ...process.env, ...engineEnv(endpoint) } });
  endWithParent(running.child);
  return JSON.parse((await running).stdout) as Result;
}
