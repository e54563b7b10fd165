/** Measures why a term's heartbeats have stopped, and explains it in the report of its loss. */

import type { Instant } from '../../base/clock.js';
import { formatDuration } from '../../base/durations.js';
import { isTenureError, REPEAT_ADVICE, type TenureError } from '../../base/errors.js';
import { messageOf } from '../../base/thrown.js';

/** Shorter delays are normal, and get no sentence. */
const NORMAL_DELAY_MS = 250;

/** What was measured since the last successful heartbeat. */
interface Measurements {
  /** The longest delay of a timer. */
  readonly stalledMs: number;
  /** By how much the wall clock has run ahead of the monotonic clock. */
  readonly clockJumpMs: number;
  readonly failedRequests: number;
  /** For how long heartbeats have waited in vain for a reply while the process was running. */
  readonly unansweredMs: number;
}

/** The parts of an error that say why a lease was lost. */
export interface Loss {
  readonly details: Partial<Measurements>;
  /** The last failure of a heartbeat. It is a timeout only if there was no other. */
  readonly cause?: unknown;
}

/** Only such a failure was a reply. The SDK's own timeout and a reset connection have no status. */
function hasHttpStatus(failure: unknown): boolean {
  const cause = isTenureError(failure) ? failure.cause : failure;
  return (cause as { $metadata?: { httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode !== undefined;
}

export class LossMeter {
  #stalledMs = 0;
  #unansweredMs = 0;
  /** The wait since the last failure, which a reply may still end. */
  #waitedMs = 0;
  /** The longest time that the reply to a failed heartbeat has taken. */
  #slowestReplyMs = 0;
  #failures = 0;
  #lastFailure: unknown;
  #isWaitingForReply = false;
  /** When the heartbeat loop last ran, and when it must next run, in monotonic ms. */
  #ranMono = 0;
  #expectedMono = Number.POSITIVE_INFINITY;

  constructor(private since: Instant) {}

  /** Notes that the heartbeat loop is running, and must run again within `withinMs`. */
  running(mono: number, withinMs: number): void {
    this.#advance(mono);
    this.#expectedMono = mono + Math.max(0, withinMs);
  }

  /** As {@link running}, for a heartbeat that is sent now. */
  sent(mono: number, withinMs: number): void {
    this.running(mono, withinMs);
    this.#isWaitingForReply = true;
  }

  /** @param sentMono when this heartbeat was sent. Earlier ones may have waited since before then */
  failed(mono: number, failure: unknown, sentMono: number): void {
    this.#advance(mono);
    const isTimeout = isTenureError(failure) && 'limitMs' in failure.details;
    if (!isTimeout || this.#failures === 0) this.#lastFailure = failure;
    if (isTimeout) return; // that is still no reply
    const replyMs = hasHttpStatus(failure) ? mono - sentMono : 0;
    this.#unansweredMs += Math.max(0, this.#waitedMs - replyMs);
    this.#waitedMs = 0;
    this.#slowestReplyMs = Math.max(this.#slowestReplyMs, replyMs);
    this.#failures += 1;
    this.#isWaitingForReply = false;
  }

  landed(sent: Instant): void {
    this.since = sent;
    this.#stalledMs = this.#failures = 0;
    this.#unansweredMs = this.#waitedMs = this.#slowestReplyMs = 0;
    this.#lastFailure = undefined;
    this.#isWaitingForReply = false;
  }

  measure({ mono, wall }: Instant): Loss {
    this.#advance(mono);
    // The lease may have ended while a slow reply was on its way.
    const isOverdue = this.#waitedMs > this.#slowestReplyMs + NORMAL_DELAY_MS;
    const details = {
      stalledMs: Math.round(this.#stalledMs),
      clockJumpMs: Math.max(0, Math.round(wall - this.since.wall - (mono - this.since.mono))),
      failedRequests: this.#failures,
      unansweredMs: Math.round(this.#unansweredMs + (isOverdue ? this.#waitedMs : 0)),
    };
    return { details, cause: this.#lastFailure };
  }

  /** A stalled process cannot read a reply, so that time does not count against the table. */
  #advance(mono: number): void {
    const lateMs = mono - this.#expectedMono;
    this.#stalledMs = Math.max(this.#stalledMs, lateMs);
    if (this.#isWaitingForReply && lateMs <= NORMAL_DELAY_MS) this.#waitedMs += mono - this.#ranMono;
    this.#ranMono = mono;
  }
}

/** Whether the error is about a lease that has ended although nobody here has asked for that. */
export const isMeasured = ({ details }: TenureError): boolean => 'stalledMs' in details;

/** Whether `error` tells of the same lost term as `loss`, and not of another lease that the work has used. */
export const namesLoss = (error: unknown, { details }: TenureError): boolean =>
  isTenureError(error, 'LeadershipLost') &&
  error.details.election === details.election &&
  error.details.term === details.term;

/** A sentence for each measurement that matters. Each begins with a space, to follow a message. */
export function explainLoss({ details, cause }: Loss): string {
  const { stalledMs = 0, clockJumpMs = 0, failedRequests = 0, unansweredMs = 0 } = details;
  return [
    stalledMs > NORMAL_DELAY_MS &&
      ` A timer ran ${formatDuration(stalledMs)} late: the event loop was blocked, or the process was frozen or short of CPU.`,
    clockJumpMs > NORMAL_DELAY_MS &&
      ` The wall clock jumped ${formatDuration(clockJumpMs)} ahead: it was set, or the machine was suspended.`,
    unansweredMs > NORMAL_DELAY_MS && ` Heartbeats had no reply for ${formatDuration(unansweredMs)}.`,
    failedRequests > 0 &&
      ` Failed heartbeats: ${failedRequests}. The last failure: ${messageOf(cause).replace(` ${REPEAT_ADVICE}`, '')}`,
  ]
    .filter((sentence) => sentence !== false)
    .join('');
}
