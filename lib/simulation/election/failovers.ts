/**
 * Measures the gaps between leaders, in true time, and their causes. In a gap, `assertHeld()` passes on no running
 * machine.
 */

import { isPaused } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Log } from '../kernel/event-log.js';
import type { ObservedLeadership } from './observed-leadership.js';

/** How the previous leader's term ended. */
export const CAUSES = ['crash', 'standstill', 'expired', 'revoked', 'resigned', 'handed over'] as const;
export type Cause = (typeof CAUSES)[number];

/** One change of leader. */
export interface Failover {
  readonly cause: Cause;
  readonly withoutLeaderMs: number;
}

const BY_REASON: Readonly<Record<string, Cause>> = {
  resigned: 'resigned',
  revoked: 'revoked',
  yielded: 'handed over',
};

export class Failovers {
  readonly all: Failover[] = [];
  #last: ObservedLeadership | undefined;
  /** The start of the current gap, and its cause if the last leader's machine showed one. */
  #since: { readonly at: number; readonly cause: Cause | undefined } | undefined;
  /** The first reason that the record gave for the end of the last term. */
  #reason: string | undefined;

  constructor(private readonly log: Log) {}

  /** Called for every write that the table applies. */
  changed(is: LeaseRecord): void {
    if (this.#last !== undefined && is.term > this.#last.leadership.term) this.#reason ??= is.reason ?? 'unknown';
    if (!isPaused(is)) return;
    // The gap that contains a pause is no failover.
    this.#last = undefined;
    this.#since = undefined;
  }

  /** Called after every event, with the leader if there is one. */
  seen(leading: ObservedLeadership | undefined, now: number): void {
    if (leading === this.#last && this.#since === undefined) return;
    if (leading === undefined) {
      this.#since ??= { at: now, cause: machineOf(this.#last!) };
      return;
    }
    // A leader that resumes from a pause within its lease has had no successor.
    if (this.#since !== undefined && leading !== this.#last) this.#note(this.#since, now);
    this.#last = leading;
    this.#since = undefined;
    this.#reason = undefined;
  }

  #note({ at, cause }: { at: number; cause: Cause | undefined }, now: number): void {
    const known = cause ?? BY_REASON[this.#reason ?? ''] ?? 'expired';
    const withoutLeaderMs = now - at;
    this.all.push({ cause: known, withoutLeaderMs });
    this.log('failover', () => `no leader for ${Math.round(withoutLeaderMs).toLocaleString('en')} ms (${known})`);
  }
}

function machineOf({ machine }: ObservedLeadership): Cause | undefined {
  if (!machine.alive) return 'crash';
  return machine.frozen ? 'standstill' : undefined;
}
