/**
 * `tenure/recipes`: locks, a barrier, a write-once value and watched configuration.
 * @module
 */

export { Agreement } from './agreement.js';
export { Barrier, type BarrierOptions } from './barrier.js';
export { Configuration, type ConfigurationValue, type SetOptions, type SetResult } from './configuration.js';
export type { LockOptions, RecipeOptions } from './context.js';
export { FencedLease, Lease } from './lease.js';
export { type AcquireOptions, Lock, type RunOptions, type TryAcquireOptions } from './lock.js';
export type { MultiLease } from './multi-lease.js';
export { MultiMutex, type MultiMutexOptions } from './multi-mutex.js';
export { Mutex } from './mutex.js';
export { ReadWriteLock } from './read-write-lock.js';
export { Semaphore, type SemaphoreOptions } from './semaphore.js';
export type { LockHolder } from './status.js';
