/**
 * Where locks are stored. A lock without a key is one or more elections. All locks of one name and key share a
 * partition. It is among the elections', whose items the table's policy protects, but no election's name has a `#`. No
 * sort key is `leader`, so keyed locks are not listed as elections, and cause no events or metrics.
 */

/** The longest key, in UTF-8 bytes. With the name, it fits a partition key of 2,048 bytes. */
export const MAX_LOCK_KEY_BYTES = 1_024;

export const LOCK_NAME = /^[A-Za-z0-9._-]{1,48}$/;

export const isLockName = (name: unknown): name is string => typeof name === 'string' && LOCK_NAME.test(name);

/** Whether a lock without a key is stored as this election. */
export const isLockElection = (election: string): boolean =>
  /^((mutex|lock)\..{1,48}|semaphore\..{1,48}\.[1-9]?\d)$/.test(election);

/** The start of the partition keys of all keyed locks. */
export const KEYED_LOCK_PREFIX = 'election#lock#';

/** The partition of a keyed lock. A name has no `#`, so different names and keys never share one. */
export const lockPartition = (name: string, key: string): string => `${KEYED_LOCK_PREFIX}${name}#${key}`;
