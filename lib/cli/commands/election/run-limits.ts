/** When `tenure run` does not stand at all, and when it ends although nothing has failed: `--try`, `--apart`, `--wait`, `--timeout`. */

import { realClock } from '../../../base/clock.js';
import { showMs } from '../../../base/durations.js';
import { patienceMs } from '../../../election/campaign/try-run.js';
import type { Election, LeaderStatus } from '../../../index.js';
import type { Timings } from '../../../lease/timing.js';
import { EXIT } from '../../failure.js';
import { stateOf } from './leader-state.js';

export interface Limits {
  /** `--try`: give up if another candidate leads or wins. */
  readonly tries: boolean;
  /** `--apart`: give up if the last term ended within this time. */
  readonly apartMs: number;
  /** `--wait`: give up if not elected within this time. */
  readonly waitMs: number | undefined;
  /** `--timeout`: the overall limit. */
  readonly timeoutMs: number | undefined;
}

/** The reason not to campaign, if there is one. Compares two hosts' clocks, so `apartMs` must exceed their skew. */
export function whyNotNow(office: LeaderStatus, { tries, apartMs }: Limits, now: number): string | undefined {
  const { holder, term, previous, vacatedAt, reason } = office;
  if (!tries) return undefined;
  if (stateOf(office) === 'led') return `${holder} leads term ${term}`;
  if (holder !== undefined || vacatedAt === undefined || reason !== 'resigned') return undefined;
  const agoMs = Math.abs(now - vacatedAt);
  return agoMs < apartMs
    ? `${previous} ended term ${term} ${showMs(agoMs)} ago, and --apart is ${showMs(apartMs)}`
    : undefined;
}

/**
 * Ends the run when a limit is reached.
 * @param own the candidate's timings
 * @param found the leader's status before the campaign
 * @param end receives the exit code and the reason
 * @returns a function that cancels the limits
 */
export function keepLimits(
  election: Election,
  { tries, waitMs, timeoutMs }: Limits,
  own: Timings,
  found: LeaderStatus | undefined,
  end: (exitCode: number, why: string) => void,
): () => void {
  let hasLed = false;
  let term = found?.term;
  // A leader that appears unresponsive may be alive, and observing its expiry takes slightly more than one lease.
  const seenOutMs = patienceMs(Math.max(own.leaseMs, found?.leaseMs ?? 0), own);
  const patience = waitMs ?? (tries ? seenOutMs : undefined);
  const after = (ms: number | undefined, then: () => void) => (ms === undefined ? () => {} : realClock.after(ms, then));
  const undo = [
    election.on('elected', () => {
      hasLed = true;
    }),
    election.on('office', (office) => {
      const leader = office.holder ?? office.previous;
      const isLater = term !== undefined && office.term > term;
      term ??= office.term;
      if (tries && !hasLed && isLater && leader !== election.id) {
        end(EXIT.notLeading, `${leader} won term ${office.term} first`);
      }
    }),
    after(patience, () => hasLed || end(EXIT.notLeading, `not elected within ${showMs(patience!)}`)),
    after(timeoutMs, () => {
      const [code, what] = hasLed ? [EXIT.commandTimedOut, 'stopping the command'] : [EXIT.notLeading, 'not elected'];
      end(code, `${what}: --timeout ${showMs(timeoutMs!)} has elapsed`);
    }),
  ];
  return () => {
    for (const take of undo) take();
  };
}
