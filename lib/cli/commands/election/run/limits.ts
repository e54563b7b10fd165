/** When `tenure run` does not stand at all, and when it ends although nothing has failed: `--try`, `--apart`, `--wait`, `--timeout`. */

import { realClock } from '../../../../base/clock.js';
import { showMs } from '../../../../base/durations.js';
import { patienceMs } from '../../../../election/campaign/try-run.js';
import type { Election, LeaderStatus } from '../../../../index.js';
import type { Timings } from '../../../../lease/timing.js';
import { EXIT } from '../../../failure.js';
import { stateOf } from '../leader-state.js';

export interface Limits {
  /** Not where another leads, or has led since. */
  readonly tries: boolean;
  /** Not where the last term ended less than this ago. */
  readonly apartMs: number;
  /** Not if it is not elected for so long. */
  readonly waitMs: number | undefined;
  /** For so long in any case. */
  readonly timeoutMs: number | undefined;
}

/** Why it does not stand, as the office is now. Clocks of two hosts are compared: `apartMs` must be more than they differ. */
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
 * Ends the run where a limit is reached.
 * @param own the candidate's timings
 * @param found the office before it stood
 * @param end is given the exit code, and why
 * @returns takes the limits away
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
  // A leader that looks silent may be alive: to see its lease run out takes a lease, and a little.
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
        end(EXIT.notLeading, `${leader} was quicker: term ${office.term} is its own`);
      }
    }),
    after(patience, () => hasLed || end(EXIT.notLeading, `was not elected within ${showMs(patience!)}`)),
    after(timeoutMs, () => {
      const [code, what] = hasLed
        ? [EXIT.commandTimedOut, 'the command is ended']
        : [EXIT.notLeading, 'was not elected'];
      end(code, `${what}: --timeout ${showMs(timeoutMs!)} is over`);
    }),
  ];
  return () => {
    for (const take of undo) take();
  };
}
