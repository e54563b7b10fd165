/** The state of a key, for display. */

import type { OnceRecord } from '../once-store.js';
import { leaseStateOf } from '../status.js';

/** The last try of a key. It never has the result. */
export interface OnceStatus {
  /** `unknown` if the try has stored no result, and its lease has ended or, by a comparison of two clocks, looks dead. */
  readonly state: 'running' | 'unknown' | 'done';
  /** The fencing token of that try. */
  readonly token: number;
  /** The option `id` of its runner, or of whoever has resolved it. */
  readonly id: string;
  /** When it started or, if it is done, ended: in epoch ms by the runner's clock. */
  readonly changedAt: number;
  /** Set if the work is done, but its result could not be stored. Calls reject until `resolve()` gives it one. */
  readonly lacksResult?: true;
}

/** Undefined if the next call would run its work. */
export function onceStatusOf(record: OnceRecord | undefined, wall: number): OnceStatus | undefined {
  if (record === undefined || record.state === 'free') return undefined;
  const { lease } = record;
  const known = { token: lease.term, id: lease.holder ?? lease.previous ?? 'unknown' };
  if (record.state === 'done') {
    const changedAt = lease.vacatedAt ?? lease.renewedAt;
    return { state: 'done', ...known, changedAt, ...(record.unstored !== undefined && { lacksResult: true }) };
  }
  const state = leaseStateOf(lease, wall) === 'held' ? 'running' : 'unknown';
  return { state, ...known, changedAt: lease.acquiredAt };
}
