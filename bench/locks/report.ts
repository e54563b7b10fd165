/** The results of the lock benchmark, and their table. */
import type { Spread } from '../statistics.js';
import { ms, type Section, table, whole } from '../table.js';

/** The cost of locking and unlocking a free lock. */
export interface Use {
  readonly requestsToLock: number;
  readonly requestsToRelease: number;
  readonly medianMs: number;
}

export type LockSystem = 'tenure' | 'peer';
export type KeyAge = 'used' | 'new';
export type Uses = Record<KeyAge, Record<LockSystem, Use>>;

export interface FreeLock {
  readonly uses: Uses;
  /** The times to acquire one key that is used twice a second. Earlier results lack them. */
  readonly paced?: Record<LockSystem, Spread> | undefined;
}

/** Four processes on one key. */
export interface Contention {
  readonly durationMs: number;
  /** Of each process. */
  readonly acquisitions: Record<LockSystem, readonly number[]>;
}

/** The time until five contenders have each used one key `uses` times. */
export interface Contenders {
  readonly uses: number;
  readonly workMs: number;
  readonly libraryMs: number;
  readonly httpMs: number;
}

/** The heap after a garbage collection, at two numbers of keys. */
export interface HeapGrowth {
  readonly fewMb: number;
  readonly manyMb: number;
}

export interface BesideLockClient extends FreeLock {
  /** Added to each request. */
  readonly delayMs: number;
  /** Earlier results lack it. */
  readonly contention?: Contention;
  /** Earlier results lack it, and the server's heap. */
  readonly contenders?: Contenders;
  readonly keys: { readonly few: number; readonly many: number };
  readonly heap: { readonly released: HeapGrowth; readonly held: HeapGrowth; readonly server?: HeapGrowth };
}

function pacedTable({ peer, tenure }: Record<LockSystem, Spread>): string {
  const cells = ({ p50, p99 }: Spread) => [p50.toFixed(1), p99.toFixed(1), (p99 / p50).toFixed(2)];
  const rows = [
    ['Tenure', ...cells(tenure)],
    ['dynamodb-lock-client', ...cells(peer)],
  ];
  return table(['one process acquires one key twice a second', 'p50, ms', 'p99, ms', 'p99 / p50'], rows);
}

function contentionRow({ durationMs, acquisitions: { peer, tenure } }: Contention): string[] {
  const perSecond = (counts: readonly number[]) => counts.reduce((sum, count) => sum + count) / (durationMs / 1_000);
  const cell = (counts: readonly number[]) => `${perSecond(counts).toFixed(1)} (${counts.map(whole).join(' + ')})`;
  const what = `four processes on one key: acquisitions a second (those of each process in ${durationMs / 1_000} s)`;
  return [what, cell(peer), cell(tenure), (perSecond(tenure) / perSecond(peer)).toFixed(2)];
}

function contendersText({ uses, workMs, libraryMs, httpMs }: Contenders): string {
  return (
    `Five contenders that each hold one key ${uses} times for ${workMs} ms take ${ms(libraryMs)} ms with the library, ` +
    `and ${ms(httpMs)} ms over HTTP (${(httpMs / libraryMs).toFixed(2)} times as long).`
  );
}

export function locksTable({ delayMs, uses, paced, contention, contenders, keys, heap }: BesideLockClient): Section {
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
    fewMb.toFixed(1),
    manyMb.toFixed(1),
    (manyMb / fewMb).toFixed(2),
  ];
  const rows = [
    requests('requests before the work, used key', 'used', 'requestsToLock'),
    requests('the same, new key', 'new', 'requestsToLock'),
    requests('requests to release', 'used', 'requestsToRelease'),
    time(`lock and unlock a used key with ${delayMs} ms added to each request, ms, p50`, uses.used),
    time('the same, new key', uses.new),
    ...(contention ? [contentionRow(contention)] : []),
  ];
  const heaps = [
    growth('keys that were locked and released', heap.released),
    ...(heap.server ? [growth('the same in the lease API', heap.server)] : []),
    growth('keys that another process holds', heap.held),
  ];
  return [
    'A mutex beside dynamodb-lock-client',
    table(['', 'dynamodb-lock-client 0.7.3', 'Tenure', 'Tenure / dynamodb-lock-client'], rows),
    ...(paced ? [pacedTable(paced)] : []),
    table(["Tenure's heap, MB", `after ${whole(keys.few)} keys`, `after ${whole(keys.many)}`, 'ratio'], heaps),
    ...(contenders ? [contendersText(contenders)] : []),
  ];
}
