/**
 * Counts the requests of a free lock, times its use, and prints one line of JSON. Both systems alternate in one
 * process, so that they see the same load.
 */
import { promisify } from 'node:util';
import { engineClient } from '../../lib/local/engine/client.js';
import { givenTask } from '../../lib/local/process/supervisor-channel.js';
import { Mutex } from '../../lib/recipes/index.js';
import { startProxy } from '../../test/support/fault-proxy.js';
import { spread } from '../statistics.js';
import { failOpenClient } from '../systems/dynamodb-lock-client.js';
import type { KeyAge, LockSystem, Use, Uses } from './report.js';

export interface UseTask {
  readonly endpoint: string;
  readonly tableName: string;
  readonly peers: string;
  readonly warmUps: number;
  readonly rounds: number;
}

/** Takes a key's lock, and returns the function that releases it. */
type Locker = (key: string) => Promise<() => Promise<void>>;

/** A process that keeps taking one lock backs off for the sake of others, so each key rests between its uses. */
const USED_KEYS = 50;
/** Tenure's defaults. */
const TIMINGS = { leaseMs: 10_000, heartbeatMs: 3_000 };

const { endpoint, tableName, peers, warmUps, rounds } = givenTask<UseTask>();
// As in Tenure, connections stay open. The SDK v2 would open one for each request.
process.env.AWS_NODEJS_CONNECTION_REUSE_ENABLED = '1';

function lockersAt(endpoint: string): Record<LockSystem, Locker> {
  const client = engineClient(endpoint);
  const peer = failOpenClient({ tableName, endpoint, peers, ...TIMINGS });
  const acquireLock = promisify(peer.acquireLock.bind(peer));
  return {
    async tenure(key) {
      const lease = await new Mutex({ name: 'orders', key, tableName, client }).acquire();
      return () => lease.release();
    },
    async peer(key) {
      const lock = await acquireLock({ pk: key, sk: 'lock' });
      return promisify(lock.release.bind(lock));
    },
  };
}

async function timeMs(lock: Locker, key: string): Promise<number> {
  const began = performance.now();
  const release = await lock(key);
  await release();
  return performance.now() - began;
}

async function countRequests(system: LockSystem, key: string): Promise<Omit<Use, 'medianMs'>> {
  const proxy = await startProxy({ target: endpoint });
  const release = await lockersAt(proxy.endpoint)[system](key);
  const requestsToLock = proxy.log.length;
  await release();
  await proxy.stop();
  return { requestsToLock, requestsToRelease: proxy.log.length - requestsToLock };
}

const lockers = lockersAt(endpoint);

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

const created = await measure((round) => `order:${round}`);
// Each of these keys was created above.
const used = await measure((round) => `order:${round % USED_KEYS}`);
console.log(JSON.stringify({ used, new: created } satisfies Uses));
process.exit();
