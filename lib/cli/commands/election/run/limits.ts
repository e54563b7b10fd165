/** The limits of a run without a schedule: `--try`, `--apart`, `--wait` and `--timeout`. */
import { realClock } from '../../../../base/clock.js';
import { formatDuration } from '../../../../base/durations.js';
import type { LeaderStatus } from '../../../../candidate/leader-status.js';
import type { Election } from '../../../../election/election.js';
import { tryTimeoutMs } from '../../../../election/try-run/try-run.js';
import { isPaused, whyPaused } from '../../../../lease/reasons.js';
import type { Timings } from '../../../../lease/timing.js';
import { EXIT } from '../../../failure.js';
import { stateOf } from '../leader-state.js';

/** The flags that end a run although nothing has failed. */
export interface RunLimits {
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
export function reasonToSkip(status: LeaderStatus, { tries, apartMs }: RunLimits, now: number): string | undefined {
  const { holder, term, previous, vacatedAt, reason } = status;
  if (!tries) return undefined;
  if (isPaused(status)) return whyPaused(status);
  if (stateOf(status) === 'led') return `${holder} leads term ${term}`;
  if (holder !== undefined || vacatedAt === undefined || reason !== 'resigned') return undefined;
  const agoMs = Math.abs(now - vacatedAt);
  return agoMs < apartMs
    ? `${previous} ended term ${term} ${formatDuration(agoMs)} ago, and --apart is ${formatDuration(apartMs)}`
    : undefined;
}

/**
 * Ends the run when a limit is reached.
 * @param own the candidate's timings
 * @param found the leader's status before the campaign
 * @param end receives the exit code and the reason
 * @returns a function that cancels the limits
 */
export function enforceLimits(
  election: Election,
  { tries, waitMs, timeoutMs }: RunLimits,
  own: Timings,
  found: LeaderStatus | undefined,
  end: (exitCode: number, why: string) => void,
): () => void {
  let hasLed = false;
  let term = found?.term;
  // A leader that appears unresponsive may be alive, and observing its expiry takes slightly more than one lease.
  const expiryWaitMs = tryTimeoutMs(Math.max(own.leaseMs, found?.leaseMs ?? 0), own);
  const campaignLimitMs = waitMs ?? (tries ? expiryWaitMs : undefined);
  const after = (ms: number | undefined, then: () => void) => (ms === undefined ? () => {} : realClock.after(ms, then));
  const undo = [
    election.on('elected', () => {
      hasLed = true;
    }),
    election.on('office', (status) => {
      const leader = status.holder ?? status.previous;
      const isLater = term !== undefined && status.term > term;
      term ??= status.term;
      if (tries && !hasLed && isLater && leader !== election.id) {
        end(EXIT.notLeading, `${leader} won term ${status.term} first`);
      }
    }),
    after(
      campaignLimitMs,
      () => hasLed || end(EXIT.notLeading, `not elected within ${formatDuration(campaignLimitMs!)}`),
    ),
    after(timeoutMs, () => {
      const [code, what] = hasLed ? [EXIT.commandTimedOut, 'stopping the command'] : [EXIT.notLeading, 'not elected'];
      end(code, `${what}: --timeout ${formatDuration(timeoutMs!)} has elapsed`);
    }),
  ];
  return () => {
    for (const cancel of undo) cancel();
  };
}
