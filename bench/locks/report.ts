/** The results of the lock benchmark, and their table. */
import { type Section, table, whole } from '../table.js';

/** The cost of locking and unlocking a free lock. */
export interface Use {
  readonly requestsToLock: number;
  readonly requestsToRelease: number;
  readonly medianMs: number;
}

export type LockSystem = 'tenure' | 'peer';
export type KeyAge = 'used' | 'new';
export type Uses = Record<KeyAge, Record<LockSystem, Use>>;

/** The heap after a garbage collection, at two numbers of keys. */
export interface HeapGrowth {
  readonly fewMb: number;
  readonly manyMb: number;
}

export interface BesideLockClient {
  /** Added to each request. */
  readonly delayMs: number;
  readonly uses: Uses;
  readonly keys: { readonly few: number; readonly many: number };
  readonly heap: { readonly released: HeapGrowth; readonly held: HeapGrowth };
}

export function locksTable({ delayMs, uses, keys, heap }: BesideLockClient): Section {
  const requests = (what: string, age: KeyAge, count: Exclude<keyof Use, 'medianMs'>) => [
    what,
    whole(uses[age].peer[count]),
    whole(uses[age].tenure[count]),
    '',
  ];
  const time = (what: string, { peer, tenure }: Uses[KeyAge]) => [
    what,
    peer.medianMs.toFixed(1),
    tenure.medianMs.toFixed(1),
    (tenure.medianMs / peer.medianMs).toFixed(2),
  ];
  const growth = (what: string, { fewMb, manyMb }: HeapGrowth) => [
    what,
    '',
    `${manyMb.toFixed(1)} / ${fewMb.toFixed(1)}`,
    (manyMb / fewMb).toFixed(2),
  ];
  const rows = [
    requests('requests before the work, used key', 'used', 'requestsToLock'),
    requests('the same, new key', 'new', 'requestsToLock'),
    requests('requests to release', 'used', 'requestsToRelease'),
    time(`lock and unlock a used key with ${delayMs} ms added to each request, ms, p50`, uses.used),
    time('the same, new key', uses.new),
    growth(`heap after ${whole(keys.many)} / ${whole(keys.few)} keys were locked and released, MB`, heap.released),
    growth('the same, for keys that another process holds', heap.held),
  ];
  return ['A mutex beside dynamodb-lock-client', table(['', 'dynamodb-lock-client 0.7.3', 'Tenure', 'ratio'], rows)];
}
