/** The unknown outcomes in the table's index of `Once`, which a scan of a large table finds late or never. */

import { type OnceKey, unknownKeys } from '../recipes/once/unknown-keys.js';
import type { Table } from '../recipes/operator/leases.js';
import { MAX_ROWS } from './lock-scan.js';
import type { LockList } from './locks-view.js';

/** Oldest first. The scan reports malformed records. Rejects if there is no index, or the role may not read it. */
export async function readIndexedKeys(table: Table): Promise<OnceKey[]> {
  const { client, tableName } = table;
  const keys: OnceKey[] = [];
  for await (const key of unknownKeys({ client, tableName, tableTime: Date.now }, () => {})) {
    keys.push(key);
    if (keys.length === MAX_ROWS) break;
  }
  return keys.sort((a, b) => a.changedAt - b.changedAt);
}

/** Puts the index's keys first, in place of the scan's older rows for them. */
export function withIndexedKeys(list: LockList, indexed: readonly OnceKey[]): LockList {
  const idOf = ({ name, key }: OnceKey): string => `${name}#${key}`;
  const ids = new Set(indexed.map(idOf));
  // The index lacks the `waiter`, which the scan may have seen.
  const waiting = new Map(list.keys.filter(({ hasWaiter }) => hasWaiter).map((key) => [idOf(key), key]));
  const first = indexed.map((key) => (waiting.get(idOf(key))?.token === key.token ? waiting.get(idOf(key))! : key));
  const keys = [...first, ...list.keys.filter((key) => !ids.has(idOf(key)))];
  const added = keys.length - list.keys.length;
  const { omitted } = list;
  const rest = { keys: Math.max(0, omitted.keys - added), unresolved: Math.max(0, omitted.unresolved - added) };
  return { ...list, keys, omitted: { ...omitted, ...rest } };
}
