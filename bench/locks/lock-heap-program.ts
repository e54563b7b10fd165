/** Tries the locks of many keys, and prints the heap at two points as one line of JSON. The table is in another process. */
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { Mutex } from '../../lib/recipes/index.js';
import type { HeapGrowth } from './report.js';

export interface HeapTask {
  readonly tableName: string;
  readonly name: string;
  /** Whether another process holds every key. The keys are the numbers from 0. */
  readonly areHeld: boolean;
  readonly few: number;
  readonly many: number;
}

const IN_FLIGHT = 32;

const { tableName, name, areHeld, few, many } = givenTask<HeapTask>();
let tried = 0;

async function tryKeysUpTo(count: number): Promise<void> {
  while (tried < count) {
    const key = `${tried}`;
    tried += 1;
    const lease = await new Mutex({ name, key, tableName }).tryAcquire();
    if ((lease === undefined) !== areHeld) throw new Error(`Key ${key} should be ${areHeld ? 'held' : 'free'}.`);
    await lease?.release();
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
