/**
 * Measures a mutex with keys: its requests and time beside `dynamodb-lock-client`, and its heap after many keys. Each
 * use creates a new `Mutex`, as a request handler does, and a proxy delays each request. The used keys rotate, because
 * a process that holds one lock most of the time backs off. Rivals take one key without work or pause, one system after
 * the other. The heap is measured after a garbage collection, and does not include the table.
 */
import { execFile, type PromiseWithChild } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { BatchWriteItemCommand, type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { keyOf } from '../../lib/dynamo/item.js';
import { createTable } from '../../lib/dynamo/table.js';
import { startAgent } from '../../lib/http/index.js';
import { MAX_LEASE_MS } from '../../lib/lease/timing.js';
import { engineClient, engineEnv, startEngine } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import { Mutex } from '../../lib/recipes/index.js';
import { mutexKeys } from '../../lib/recipes/lock-keys.js';
import { batchesOf } from '../../lib/tasks/workforce/store/batches.js';
import { startProxy } from '../../test/support/fault-proxy.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE, installPeers } from '../setup.js';
import type { ContendersTask } from './contenders-program.js';
import type { HeapTask } from './lock-heap-program.js';
import type { UseTask } from './lock-use-program.js';
import type { LockerSettings } from './lockers.js';
import type { BesideLockClient, Contenders, Contention, FreeLock, HeapGrowth } from './report.js';
import type { RivalTask } from './rival-program.js';

const FULL = { warmUps: 200, rounds: 200, contentionMs: 30_000, races: 5, few: 10_000, many: 100_000 };
const QUICK = { warmUps: 25, rounds: 25, contentionMs: 10_000, races: 1, few: 200, many: 2_000 };
type Sizes = typeof FULL;

const DELAY_MS = 5;
const RIVALS = 4;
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
  const heapProgram = bundle('locks/lock-heap-program', { splitting: true });
  const heapGrowth = (name: string, areHeld: boolean, overHttp = false) =>
    run<HeapGrowth>(heapProgram, endpoint, { tableName, name, areHeld, overHttp, ...keys });
  const libraryHeaps = async (): Promise<BesideLockClient['heap']> => {
    const released = await heapGrowth('free', false);
    await holdKeys(client, 'held', keys.many);
    return { released, held: await heapGrowth('held', true) };
  };
  try {
    await createTable({ client, tableName, stream: false });
    const compared = await compare(endpoint, sizes);
    // Heaps do not depend on the load, so these run side by side.
    const [library, server] = await Promise.all([libraryHeaps(), heapGrowth('free', false, true)]);
    return { delayMs: DELAY_MS, ...compared, keys, heap: { ...library, server } };
  } finally {
    client.destroy();
    await stop();
  }
}

async function compare(
  target: string,
  { warmUps, rounds, races, contentionMs: durationMs }: Sizes,
): Promise<FreeLock & { contention: Contention; contenders: Contenders }> {
  const peers = await installPeers(console.log);
  const { endpoint, on, stop } = await startProxy({ target });
  on(() => ({ kind: 'delay', beforeMs: DELAY_MS }));
  const settings = { endpoint, tableName, peers };
  try {
    const free = await run<FreeLock>(bundle('locks/lock-use-program'), endpoint, { ...settings, warmUps, rounds });
    const tenure = await contend({ ...settings, durationMs, system: 'tenure' });
    const peer = await contend({ ...settings, durationMs, system: 'peer' });
    const contenders = await raceAgent(settings, races);
    return { ...free, contenders, contention: { durationMs, acquisitions: { tenure, peer } } };
  } finally {
    await stop();
  }
}

async function raceAgent(settings: LockerSettings, races: number): Promise<Contenders> {
  const client = engineClient(settings.endpoint);
  const agent = await startAgent({ tableName, client, locks: ['orders'], port: 0, token: false });
  try {
    return await run(bundle('locks/contenders-program'), settings.endpoint, {
      ...settings,
      races,
      agentUrl: agent.url,
    });
  } finally {
    await agent.close();
    client.destroy();
  }
}

/** Returns the acquisitions of each rival. */
async function contend(task: RivalTask): Promise<number[]> {
  const file = await bundle('locks/rival-program');
  const rivals = Array.from({ length: RIVALS }, () => start(file, task.endpoint, task));
  try {
    const ended = Promise.all(rivals);
    const ready = Promise.all(rivals.map(({ child }) => once(child.stdout!, 'data')));
    await Promise.race([ready, ended]);
    for (const { child } of rivals) child.stdin!.end();
    return (await ended).map(({ stdout }) => JSON.parse(stdout) as number);
  } finally {
    for (const { child } of rivals) child.kill();
  }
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

/** Runs a bundled program in a process of its own, and returns the JSON that it prints. */
async function run<Result>(
  program: Promise<string>,
  endpoint: string,
  task: UseTask | HeapTask | ContendersTask,
): Promise<Result> {
  const { stdout } = await start(await program, endpoint, task);
  return JSON.parse(stdout) as Result;
}

function start(file: string, endpoint: string, task: object): PromiseWithChild<{ stdout: string }> {
  const args = ['--expose-gc', file, JSON.stringify(task)];
  const running = promisify(execFile)(process.execPath, args, { env: { ...process.env, ...engineEnv(endpoint) } });
  endWithParent(running.child);
  return running;
}
