/** Tenure's mutex and `dynamodb-lock-client` behind one interface. */
import { promisify } from 'node:util';
import { engineClient } from '../../lib/local/engine/client.js';
import { Mutex } from '../../lib/recipes/index.js';
import { failOpenClient } from '../systems/dynamodb-lock-client.js';
import type { LockSystem } from './report.js';

export interface LockerSettings {
  readonly endpoint: string;
  readonly tableName: string;
  readonly peers: string;
}

/** Takes a key's lock, and returns the function that releases it. */
export type Locker = (key: string) => Promise<() => Promise<void>>;

/** Tenure's defaults. */
const TIMINGS = { leaseMs: 10_000, heartbeatMs: 3_000 };

// As in Tenure, connections stay open. The SDK v2 would open one for each request.
process.env.AWS_NODEJS_CONNECTION_REUSE_ENABLED = '1';

export function lockersOf({ endpoint, tableName, peers }: LockerSettings): Record<LockSystem, Locker> {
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
