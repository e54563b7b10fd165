/** Adds what the lease of a `Once` says about operators to its key. */
import type { OnceKey } from '../recipes/once/unknown-keys.js';
import type { KeyRow } from './locks-view.js';

/** A runner's own end raises `beat`. An operator stores a result in a new term, whose `beat` is 0. */
export function keyRowOf(key: OnceKey, lease: { readonly beat: number; readonly waiter?: unknown }): KeyRow {
  if (key.state === 'unknown' && lease.waiter !== undefined) return { ...key, hasWaiter: true };
  return key.state === 'done' && lease.beat === 0 ? { ...key, isResolved: true } : key;
}
