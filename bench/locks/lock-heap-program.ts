/** Tries the locks of many keys, and prints the heap at two points as one line of JSON. */
import { setImmediate } from 'node:timers/promises';
import type { DynamoDBClient, GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { lockPartition } from '../../lib/names/locks.js';
import { Mutex } from '../../lib/recipes/index.js';
import { MemoryTable } from '../../test/support/memory-table/memory-table.js';
import { httpLocker } from './http-locker.js';
import type { Locker } from './lockers.js';
import type { HeapGrowth } from './report.js';

export interface HeapTask {
  readonly tableName: string;
  readonly name: string;
  /** Whether another process holds every key. The keys are the numbers from 0. */
  readonly areHeld: boolean;
  /** Whether free keys are taken through the lease API. */
  readonly overHttp: boolean;
  readonly few: number;
  readonly many: number;
}

const IN_FLIGHT = 32;

const { tableName, name, areHeld, overHttp, few, many } = givenTask<HeapTask>();
let tried = 0;

/**
 * Free keys take five requests each, which would keep an engine busy for many minutes. So their items are in memory, and
 * only while the key is in use. Held keys are read from the engine, with the default client.
 */
const partitions = new Map<string, MemoryTable>();
const inMemory = {
  async send(command: GetItemCommand | UpdateItemCommand): Promise<unknown> {
    await setImmediate();
    return partitions.get(command.input.Key!.pk!.S!)!.serve(command);
  },
};
const client = areHeld ? undefined : (inMemory as unknown as DynamoDBClient);

const tryMutex: Locker = async (key) => {
  const lease = await new Mutex({ name, key, tableName, client }).tryAcquire();
  if ((lease === undefined) !== areHeld) throw new Error(`Key ${key} should be ${areHeld ? 'held' : 'free'}.`);
  return async () => lease?.release();
};

/** Loaded on demand, so that the server is no part of the library's heap. */
async function serverLocker(): Promise<Locker> {
  const { leaseApi } = await import('../../lib/http/api/app.js');
  return httpLocker(name, leaseApi({ tableName, client, locks: [name] }).app.request);
}

const lock = overHttp ? await serverLocker() : tryMutex;

async function tryKeysUpTo(count: number): Promise<void> {
  while (tried < count) {
    const key = `${tried}`;
    tried += 1;
    const partition = lockPartition(name, key);
    partitions.set(partition, new MemoryTable());
    const release = await lock(key);
    await release();
    partitions.delete(partition);
  }
}

async function heapMbAfter(count: number): Promise<number> {
  await Promise.all(Array.from({ length: IN_FLIGHT }, () => tryKeysUpTo(count)));
  gc!();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

const growth: HeapGrowth = { fewMb: await heapMbAfter(few), manyMb: await heapMbAfter(many) };
console.log(JSON.stringify(growth));
process.exit();
