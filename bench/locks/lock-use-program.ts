/**
 * Counts the requests of a free lock, times its use, and prints one line of JSON. Both systems alternate in one
 * process, so that they see the same load.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { startProxy } from '../../test/support/fault-proxy.js';
import { spread } from '../statistics.js';
import { type Locker, type LockerSettings, lockersOf } from './lockers.js';
import type { FreeLock, KeyAge, LockSystem, Use, Uses } from './report.js';

export interface UseTask extends LockerSettings {
  readonly warmUps: number;
  readonly rounds: number;
}

/** A process that holds one lock most of the time backs off for the sake of others, so each key rests between uses. */
const USED_KEYS = 50;
const PACE_MS = 500;

const { warmUps, rounds, ...settings } = givenTask<UseTask>();

async function timeMs(lock: Locker, key: string): Promise<number> {
  const began = performance.now();
  const release = await lock(key);
  await release();
  return performance.now() - began;
}

async function countRequests(system: LockSystem, key: string): Promise<Omit<Use, 'medianMs'>> {
  const proxy = await startProxy({ target: settings.endpoint });
  const release = await lockersOf({ ...settings, endpoint: proxy.endpoint })[system](key);
  const requestsToLock = proxy.log.length;
  await release();
  await proxy.stop();
  return { requestsToLock, requestsToRelease: proxy.log.length - requestsToLock };
}

const lockers = lockersOf(settings);

async function measure(keyOf: (round: number) => string): Promise<Uses[KeyAge]> {
  const times: Record<LockSystem, number[]> = { tenure: [], peer: [] };
  const end = warmUps + rounds;
  for (let round = 0; round < end; round += 1) {
    const order: LockSystem[] = round % 2 === 0 ? ['tenure', 'peer'] : ['peer', 'tenure'];
    for (const system of order) times[system].push(await timeMs(lockers[system], keyOf(round)));
  }
  const use = async (system: LockSystem): Promise<Use> => ({
    ...(await countRequests(system, keyOf(end))),
    medianMs: spread(times[system].slice(warmUps))!.p50,
  });
  return { tenure: await use('tenure'), peer: await use('peer') };
}

/** Times the acquisitions of one key, which each system uses in its own half of every period. */
async function measurePaced(key: string): Promise<FreeLock['paced']> {
  const times: Record<LockSystem, number[]> = { tenure: [], peer: [] };
  for (let round = 0; round < rounds; round += 1) {
    for (const system of ['tenure', 'peer'] as const) {
      const turn = sleep(PACE_MS / 2);
      const began = performance.now();
      const release = await lockers[system](key);
      times[system].push(performance.now() - began);
      await release();
      await turn;
    }
  }
  return { tenure: spread(times.tenure)!, peer: spread(times.peer)! };
}

const created = await measure((round) => `order:${round}`);
// Each of these keys was created above.
const used = await measure((round) => `order:${round % USED_KEYS}`);
const paced = await measurePaced('order:1');
console.log(JSON.stringify({ uses: { used, new: created }, paced } satisfies FreeLock));
process.exit();
