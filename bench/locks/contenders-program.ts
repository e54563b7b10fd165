/** Times five contenders for one key, with the library and through an agent in turn, and prints one line of JSON. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { spread } from '../statistics.js';
import { httpLocker } from './http-locker.js';
import { type Locker, type LockerSettings, lockersOf } from './lockers.js';
import type { Contenders } from './report.js';

export interface ContendersTask extends LockerSettings {
  readonly agentUrl: string;
  readonly races: number;
}

const CONTENDERS = 5;
const USES = 10;
const WORK_MS = 20;

const { agentUrl, races, ...settings } = givenTask<ContendersTask>();
// Each has a client of its own, so they share no queue, and compete as processes do.
const library = Array.from({ length: CONTENDERS }, () => lockersOf(settings).tenure);
const http = library.map(() => httpLocker('orders', (path, request) => fetch(agentUrl + path, request)));

async function use(lock: Locker, key: string): Promise<void> {
  for (let n = 0; n < USES; n += 1) {
    const release = await lock(key);
    await sleep(WORK_MS);
    await release();
  }
}

async function raceMs(lockers: readonly Locker[]): Promise<number> {
  const key = randomUUID();
  const began = performance.now();
  await Promise.all(lockers.map((lock) => use(lock, key)));
  return performance.now() - began;
}

await Promise.all([...library, ...http].map((lock) => use(lock, `warm-up:${randomUUID()}`)));
const times = { library: [] as number[], http: [] as number[] };
for (let race = 0; race < races; race += 1) {
  times.library.push(await raceMs(library));
  times.http.push(await raceMs(http));
}
const medians = { libraryMs: spread(times.library)!.p50, httpMs: spread(times.http)!.p50 };
console.log(JSON.stringify({ uses: USES, workMs: WORK_MS, ...medians } satisfies Contenders));
process.exit();
