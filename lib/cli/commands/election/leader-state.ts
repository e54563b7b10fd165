/** The text and JSON forms of a leader's status, shared by `status`, `ls` and `watch`. */

import { show } from '../../../base/errors.js';
import type { LeaderStatus } from '../../../election/leader-status.js';
import { MAX_LEASE_MS } from '../../../lease/timing.js';
import { endingOf } from '../../../names/reasons.js';

/**
 * - `led`: there is a leader.
 * - `silent`: the record names a leader, but its last heartbeat appears older than its lease. This compares two hosts'
 *   clocks, so it is only a hint.
 * - `vacant`: the last term has ended.
 * - `new`: no leader was ever elected.
 */
export type OfficeState = 'led' | 'silent' | 'vacant' | 'new';

export function stateOf(office: LeaderStatus): OfficeState {
  if (office.term === 0) return 'new';
  if (office.holder === undefined) return 'vacant';
  return (leaseLeftMs(office) ?? 0) > 0 ? 'led' : 'silent';
}

/** An estimate of the remaining lease, from two hosts' clocks. Undefined if there is no holder. */
export function leaseLeftMs({ holder, leaseMs, ageMs }: LeaderStatus): number | undefined {
  if (holder === undefined || leaseMs === undefined || ageMs === undefined) return undefined;
  return Math.min(leaseMs, MAX_LEASE_MS) - ageMs;
}

/** The JSON form. Its field names are public: see docs/reference/cli.md. */
export function officeJson(office: LeaderStatus) {
  return { ...office, state: stateOf(office), leaseLeftMs: leaseLeftMs(office) };
}

/** Describes when a vacant lease can be acquired, and by whom. */
export function whenFree(office: LeaderStatus): string {
  const { successor, leaseMs, renewMs } = office;
  if (!endingOf(office).isFree)
    return `available after it stays unchanged for one lease (${leaseMs ?? '?'} ms): the old leader may be alive`;
  if (successor !== undefined) return `reserved for ${successor} for ${2 * (renewMs ?? 0)} ms, then available`;
  return 'available now';
}

/** Describes a leadership change in one line. */
export function changeLine(office: LeaderStatus): string {
  const { term, holder, previous, reason, value, dead, successor } = office;
  if (term === 0) return 'no leader has been elected yet';
  const how = reason === 'revoked' && dead ? 'revoked, dead' : reason;
  if (holder === undefined) {
    const heir = successor === undefined ? '' : `; reserved for ${successor}`;
    return `no leader after term ${term} of ${previous ?? 'nobody'} (${how ?? 'no reason given'}${heir})`;
  }
  const before = previous === undefined ? 'first leader' : `after ${previous}: ${how ?? 'no reason given'}`;
  const proclaims = value === undefined ? '' : `, proclaims ${show(value)}`;
  return `${holder} leads term ${term} (${before})${proclaims}`;
}
