/** The JSON that the locks page receives. It never has the result of a `Once`. */
import type { LockId } from '../recipes/lock-keys.js';
import type { OnceKey } from '../recipes/once/unknown-keys.js';
import type { HeldLease } from '../recipes/operator/table-scan.js';
import type { Reading } from './sample.js';

export interface KeyRow extends OnceKey {
  /** An operator has begun to wait out the runner's lease. That operator's process may have ended since. */
  readonly hasWaiter?: true;
  /** The action that this console is performing on the key. */
  readonly pending?: 'resolve' | 'forget';
  /** Whether an operator has stored the result. */
  readonly isResolved?: true;
}

export interface LockRows {
  /** Those that look dead come first, and then the oldest. */
  readonly held: readonly HeldLease[];
  /** Those that need an operator come first, and then the running ones. */
  readonly keys: readonly KeyRow[];
  /** The errors of the records that cannot be read. */
  readonly malformed: readonly string[];
  /** When the reading began. Each state and age is of that time, or later. */
  readonly at: number;
}

export interface LockList extends LockRows {
  /** Only after `complete` has the whole table been read. */
  readonly scan: 'scanning' | 'complete' | 'atLimit';
  /** The number of items that have been read, of any kind. */
  readonly items: number;
  /** The rows that were found, but are not listed. Done keys are not counted. `unresolved` is part of `keys`. */
  readonly omitted: Readonly<Record<'held' | 'keys' | 'unresolved' | 'malformed', number>>;
  /** Whether there may be more done keys than those listed. */
  readonly mayOmitDone: boolean;
}

export interface LocksView {
  readonly tableName: string;
  /** Undefined if the console was started with names, and so does not scan. Beside `trouble`, it is the last known list. */
  readonly list: Reading<LockList> | undefined;
  /** Present if the page has asked for one name and key. */
  readonly lookup?: (Reading<LockRows> & { readonly isInvalid?: true }) | undefined;
}

export interface LocksQuery extends Partial<LockId> {
  /** Reads the lock again, because an operator has just asked for it. */
  readonly isFresh?: boolean;
}
