/**
 * Decides when a standby polls: once per heartbeat, just after the heartbeat is expected to land. It works like a
 * phase-locked loop. A poll that finds the new heartbeat moves the next poll a little earlier; one that comes too early
 * is repeated, which brackets the landing time.
 *
 * The notice of a shutdown: a closing leader stores a challenge in its own name, with a rank below every priority. No
 * status, event or metric shows it as a challenger. The leader then sends its release in place of the next heartbeat. A
 * standby that finds that heartbeat missing, and the notice in the record, polls every 10 ms, or every eighth of its
 * wait if that is longer. It does the same if the leader's last heartbeat has shown it an operator's challenge. These
 * polls are not in step, so a standby that is not first in line adds one poll interval to its stagger delay. Observers
 * keep their schedule, because 300 of them would need 7,000 read units in a second.
 *
 * Standbys acquire without jitter and without a second read. Functions and locks keep both, because they contend much
 * more often. A lease without a holder is polled again after 50 ms, and then at doubling intervals.
 *
 * The notice has these prices:
 *
 * - Each standby may send an acquisition, so a failover among 50 standbys costs up to 51 writes. A leader that is
 *   killed after its notice costs each standby up to 82 requests.
 * - A challenge that the leader has refused outranks the notice, so the leader withdraws it with one more write.
 * - A standby can start before an operator's `pause --no-interrupt` that is waiting.
 *
 * The Quint model needs no action for the notice. It is the model's write `challenge`, which changes neither the
 * version nor the holder, and no leader hands over to its rank. Its only effect is on when standbys read, and the model
 * already lets them read at any time. The simulation runs the notice with the shipping code.
 */
import type { Instant } from '../../base/clock.js';
import type { LeaseRecord } from '../../lease/record.js';
import { MAX_LEASE_MS } from '../../lease/timing.js';

/** The delay before re-reading after a poll that found nothing new. It doubles with each re-read. */
const REREAD_MS = 50;
/** The shortest interval between the polls for a release that is due. */
const RELEASE_POLL_MS = 10;
/** The smallest step by which the anchor moves earlier. */
const MIN_STEP_MS = 2;
/**
 * The growth of the step while no poll is too early, so that a very late anchor catches up. Growth is fast until a
 * re-read has bracketed the landing time, and slow once the period is known too.
 */
const STEP_GROWTH = { searching: 1.5, found: 1.3, locked: 1.1 };
/** The period is the median of this many heartbeat intervals. */
const STEPS_KEPT = 16;
/** The range of heartbeats over which the local clock's rate is measured. */
const RATE_STEPS = { min: 8, max: 256 };
/** A heartbeat that is off schedule by more than this fraction of a period is a stray, such as a proclamation. */
const STRAY_SHARE = 1 / 32;
/** More strays in a row than this mean that the schedule has changed. */
const STRAYS_IGNORED = 2;
/**
 * The limit on re-reads for the scheduled heartbeat after a stray. If it has not appeared by then, the stray was that
 * heartbeat, and the leader's wall clock was set back.
 */
const STRAY_REREADS = 3;
/** The largest plausible rate difference between two working clocks. */
const MAX_RATE_ERROR = 0.02;

/** A precisely known landing time, on the local monotonic clock and on the leader's wall clock. */
interface Fix {
  readonly mono: number;
  readonly renewedAt: number;
}

/**
 * A standby's estimate of the leader's heartbeat schedule. Times are on the local monotonic clock, except `renewedAt`.
 */
export interface HeartbeatPhase {
  readonly term: number;
  readonly beat: number;
  /** The estimated time at which the last heartbeat became visible. */
  readonly anchor: number;
  readonly renewedAt: number;
  /** How far the anchor moves earlier after a poll that found the heartbeat on its first read. */
  readonly stepMs: number;
  /** Recent heartbeat intervals according to `renewedAt`, followed by their median. */
  readonly steps: readonly number[];
  readonly usual: number | undefined;
  /** Whether the landing time has ever been bracketed closely. */
  readonly found: boolean;
  /** The measured rate of the local clock relative to the leader's. */
  readonly rate: number;
  /** The start of the rate measurement. */
  readonly origin: Fix | undefined;
  /** The strays since the last scheduled heartbeat: their count, and the estimated and declared times of the latest. */
  readonly strays: { readonly count: number; readonly landed: number; readonly renewedAt: number } | undefined;
}

/** One poll of a held record: when it was sent, and when the last poll was sent that did not yet show this version. */
export interface Poll {
  readonly sent: Instant;
  readonly unchangedMono: number | undefined;
  /** Whether an earlier poll for the same heartbeat found nothing new. */
  readonly reread: boolean;
}

/**
 * Updates the estimate after a poll that found a new version of a held record. The heartbeat landed between the
 * previous poll and this one. `renewedAt` narrows that down, unless it contradicts those bounds.
 */
export function advance(phase: HeartbeatPhase | undefined, record: LeaseRecord, poll: Poll): HeartbeatPhase {
  const beats = phase?.term === record.term ? record.beat - phase.beat : 0;
  if (phase === undefined || beats <= 0) return firstEstimate(record, poll);
  const sent = poll.sent.mono;
  const gapFrom = poll.unchangedMono ?? sent - periodLimits(record).max;
  const gap = sent - gapFrom;
  const usual = phase.usual ?? record.renewMs;
  const declared = (record.renewedAt - phase.renewedAt) / beats;
  // An interval that is negative or longer than a lease means that the leader's wall clock was set.
  const step = declared > 0 && declared <= Math.min(record.leaseMs, MAX_LEASE_MS) ? declared : usual;
  const expected = phase.anchor + step * beats * phase.rate;
  const { strays } = phase;
  const count = (strays?.count ?? 0) + 1;
  const isNewSchedule = strays !== undefined && isWhole((record.renewedAt - strays.renewedAt) / usual);
  if (!isWhole((step * beats) / usual) && !isNewSchedule && count <= STRAYS_IGNORED) {
    // A stray does not shift the schedule.
    return { ...phase, strays: { count, landed: Math.min(sent, expected), renewedAt: record.renewedAt } };
  }
  const missed = poll.reread || expected < gapFrom;
  const steps = [...phase.steps.slice(1 - STEPS_KEPT), step];
  // Restart the rate measurement if the schedule or the leader's wall clock has jumped.
  const origin = Math.abs(declared - usual) > usual / 32 ? undefined : phase.origin;
  const anchor = missed ? sent - gap / 2 : Math.min(expected, sent) - phase.stepMs;
  const isFix = missed && gap <= 4 * REREAD_MS;
  const fix = { mono: anchor, renewedAt: record.renewedAt };
  const measure = isFix ? measured({ rate: phase.rate, origin }, fix, usual) : { rate: phase.rate, origin };
  return {
    term: record.term,
    beat: record.beat,
    anchor,
    renewedAt: record.renewedAt,
    stepMs: missed ? Math.max(MIN_STEP_MS, gap / 16) : grownStepMs(phase, steps.length, record),
    steps,
    usual: median(steps),
    found: phase.found || (missed && gap <= 2 * REREAD_MS),
    rate: measure.rate,
    origin: measure.origin,
    strays: undefined,
  };
}

/** Whether a number of periods is an integer, within the tolerance for strays. */
const isWhole = (periods: number): boolean => Math.abs(periods - Math.round(periods)) <= STRAY_SHARE;

/** The next step after a poll that was not too early. */
function grownStepMs({ stepMs, found }: HeartbeatPhase, steps: number, { renewMs }: LeaseRecord): number {
  const stage = steps >= STEPS_KEPT ? 'locked' : found ? 'found' : 'searching';
  return Math.min(renewMs / 4, stepMs * STEP_GROWTH[stage]);
}

/** The first estimate for a term. It trusts `renewedAt` if that is consistent with the polls. */
function firstEstimate(record: LeaseRecord, poll: Poll): HeartbeatPhase {
  const { mono, wall } = poll.sent;
  const hinted = mono - Math.max(0, wall - record.renewedAt);
  const gapFrom = poll.unchangedMono ?? mono - periodLimits(record).max;
  const isPlausible = hinted > gapFrom && record.renewedAt <= wall + REREAD_MS;
  return {
    term: record.term,
    beat: record.beat,
    anchor: isPlausible ? hinted : mono,
    renewedAt: record.renewedAt,
    stepMs: isPlausible ? REREAD_MS / 2 : record.renewMs / 4,
    steps: [],
    usual: undefined,
    found: false,
    rate: 1,
    origin: undefined,
    strays: undefined,
  };
}

/**
 * Measures the clock rate between two fixes that are far enough apart. An implausible rate is ignored: a wall clock was
 * set.
 */
function measured({ rate, origin }: Pick<HeartbeatPhase, 'rate' | 'origin'>, fix: Fix, period: number) {
  const theirs = origin === undefined ? 0 : fix.renewedAt - origin.renewedAt;
  if (origin === undefined || theirs < 0) return { rate, origin: fix };
  if (theirs < RATE_STEPS.min * period) return { rate, origin };
  const found = (fix.mono - origin.mono) / theirs;
  const credible = Math.abs(found - 1) <= MAX_RATE_ERROR;
  return { rate: credible ? found : rate, origin: credible && theirs < RATE_STEPS.max * period ? origin : fix };
}

/** Uses a typed array, which sorts many times faster. A standby computes one median per heartbeat. */
function median(values: readonly number[]): number | undefined {
  return new Float64Array(values).sort()[Math.floor(values.length / 2)];
}

/** The heartbeat interval on the local clock. */
export function periodMs(phase: HeartbeatPhase, record: LeaseRecord): number {
  const { min, max } = periodLimits(record);
  return Math.min(max, Math.max(min, (phase.usual ?? record.renewMs) * phase.rate));
}

/**
 * The poll interval while nobody holds the lease. It starts short and doubles, because a standby usually takes over at once.
 * @param unchangedMs for how long this version has been seen
 */
export function idlePollMs(record: LeaseRecord, unchangedMs: number): number {
  const { min, max } = periodLimits(record);
  return Math.min(max, Math.max(min, record.renewMs), Math.max(REREAD_MS, unchangedMs));
}

/**
 * Bounds the poll interval, because a record can declare anything: polls must neither flood the table nor miss a whole
 * lease. The lower bound also keeps a burst of proclamations from being taken for the schedule (bounded traffic).
 */
function periodLimits(record: LeaseRecord): { min: number; max: number } {
  const max = Math.max(10, Math.min(record.leaseMs, MAX_LEASE_MS) / 2);
  return { min: Math.max(10, Math.min(record.renewMs, max) / 4), max };
}

/** Whether the poll found only a stray, so that the scheduled heartbeat is still to come. */
export function isStillDue({ strays, anchor }: HeartbeatPhase, periodMs: number, sent: number): boolean {
  if (strays === undefined) return false;
  const scheduledAt = anchor + periodMs * Math.floor((sent - anchor) / periodMs + 1e-9);
  return strays.landed < scheduledAt - periodMs * STRAY_SHARE;
}

/**
 * Returns the time of the next poll, and whether it is a re-read or waits for the next heartbeat.
 * @param sent when the last poll was sent, in monotonic ms
 * @param rereads how many polls for the current heartbeat have found nothing new
 */
export function nextPoll(
  phase: HeartbeatPhase,
  record: LeaseRecord,
  sent: number,
  rereads: number,
): { at: number; reread: boolean } {
  const period = periodMs(phase, record);
  const slot = phase.anchor + period * (Math.floor(Math.max(0, sent - phase.anchor) / period + 1e-9) + 1);
  const again = sent + REREAD_MS * 2 ** Math.max(0, rereads - 1);
  const isWorthIt = rereads > 0 && (phase.strays === undefined || rereads <= STRAY_REREADS);
  return isWorthIt && again < slot ? { at: again, reread: true } : { at: slot, reread: false };
}

/**
 * The poll interval for a release that has been due for `waitedMs`. It is an eighth of that wait, so it adds little to
 * the time that the work takes to stop, and a release that never comes costs a bounded number of reads.
 */
export const releasePollMs = (waitedMs: number): number => Math.max(RELEASE_POLL_MS, waitedMs / 8);
