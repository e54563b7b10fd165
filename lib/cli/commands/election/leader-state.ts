/** What an office looks like from outside: the words and the JSON that `status`, `ls` and `watch` share. Pure. */

import { show } from '../../../base/errors.js';
import type { LeaderStatus } from '../../../index.js';
import { MAX_LEASE_MS } from '../../../lease/timing.js';
import { endingOf } from '../../../names/reasons.js';

/**
 * `led`; `silent`: led by the record, but the last heartbeat looks older than its lease; `vacant`; `new`: nobody was ever
 * elected. `silent` compares the clocks of two machines: a hint.
 */
export type OfficeState = 'led' | 'silent' | 'vacant' | 'new';

export function stateOf(office: LeaderStatus): OfficeState {
  if (office.term === 0) return 'new';
  if (office.holder === undefined) return 'vacant';
  return (leaseLeftMs(office) ?? 0) > 0 ? 'led' : 'silent';
}

/** What is left of the lease, by two clocks: a hint; undefined where nobody holds it. */
export function leaseLeftMs({ holder, leaseMs, ageMs }: LeaderStatus): number | undefined {
  if (holder === undefined || leaseMs === undefined || ageMs === undefined) return undefined;
  return Math.min(leaseMs, MAX_LEASE_MS) - ageMs;
}

/** The office as JSON. The names are part of the interface: docs/reference/cli.md lists them. */
export function officeJson(office: LeaderStatus) {
  return { ...office, state: stateOf(office), leaseLeftMs: leaseLeftMs(office) };
}

/** When a vacancy may be taken, and by which candidates. */
export function whenFree(office: LeaderStatus): string {
  const { successor, leaseMs, renewMs } = office;
  if (!endingOf(office).isFree)
    return `to be taken when it was seen unchanged for a lease (${leaseMs ?? '?'} ms): the old leader may be alive`;
  if (successor !== undefined) return `kept for ${successor}, for ${2 * (renewMs ?? 0)} ms; then free`;
  return 'free at once';
}

/** One line for a change of office. */
export function changeLine(office: LeaderStatus): string {
  const { term, holder, previous, reason, value, dead, successor } = office;
  if (term === 0) return 'nobody was ever elected';
  const how = reason === 'revoked' && dead ? 'revoked, dead' : reason;
  if (holder === undefined) {
    const heir = successor === undefined ? '' : `; kept for ${successor}`;
    return `vacant after term ${term} of ${previous ?? 'nobody'} (${how ?? 'no reason given'}${heir})`;
  }
  const before = previous === undefined ? 'the first' : `after ${previous}: ${how ?? 'no reason given'}`;
  const proclaims = value === undefined ? '' : `, proclaims ${show(value)}`;
  return `${holder} leads term ${term} (${before})${proclaims}`;
}
