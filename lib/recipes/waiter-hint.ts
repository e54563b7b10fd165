/**
 * The attribute `waiter` of a lock's record, which names the caller that is first in the queue. It is only a hint: it
 * is no part of the version or of another write's condition, and one that cannot be parsed is ignored.
 */
import type { LeaseRecord } from '../lease/record.js';

/** For how long a free lease is left to the named waiter. */
export const GRACE_MS = 1_000;

export interface WaiterHint {
  /** The term that the waiter first saw. The lowest goes first, so no clock decides the order. */
  readonly rank: number;
  /** The term that the waiter last saw. */
  readonly term: number;
  /** When the waiter named itself, on its wall clock. */
  readonly at: number;
  readonly id: string;
}

export const formatHint = ({ rank, term, at, id }: WaiterHint): string => `${rank} ${term} ${Math.round(at)} ${id}`;

export const hintTextOf = (record: LeaseRecord | undefined): string | undefined =>
  typeof record?.waiter === 'string' ? record.waiter : undefined;

/**
 * A hint counts only for its own term, and for one that may have begun while it was in flight. Releases before 0.9 do
 * not remove the hint when they acquire, so a dead waiter could otherwise keep its place in the queue.
 */
export function hintOf(record: LeaseRecord | undefined): WaiterHint | undefined {
  const [, rank, term, at, id] = /^(\d+) (\d+) (\d+) (\S+)/.exec(hintTextOf(record) ?? '') ?? [];
  if (record === undefined || id === undefined) return undefined;
  const hint = { rank: Number(rank), term: Number(term), at: Number(at), id };
  return hint.term === record.term || Math.abs(record.acquiredAt - hint.at) <= GRACE_MS ? hint : undefined;
}
