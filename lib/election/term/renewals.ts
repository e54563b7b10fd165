/**
 * The heartbeat loop of one term. Heartbeats are sent one at a time on a fixed schedule. One that gets no reply is
 * retried without waiting for the next, until a try succeeds or the lease is over.
 */

import type { Instant } from '../../base/clock.js';
import { sleep } from '../../base/clock.js';
import { isTenureError, isUnreadable } from '../../base/errors.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { attemptTimeoutMs } from '../../dynamo/client.js';
import type { LostReason } from '../../lease/outcome.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { Proclamation } from './proclamation.js';
import type { TermWrites } from './term-writes.js';

/** The first retry is immediate. The second waits this long, and later delays double. */
const FIRST_PAUSE_MS = 50;
/** The lower bound on the maximum retry delay, for leases under a second. */
const MIN_PAUSE_MS = 25;
/** A timer that fires at most this early counts as on time. */
const TIMER_ERROR_MS = 1;

/** The term, as the heartbeat loop sees it. */
export interface RenewalTarget {
  /** Set when heartbeats should stop. */
  readonly stopped: ReadonlyLatch;
  /** Checks the clock, and returns whether a heartbeat may still be sent. */
  mayRenew(): boolean;
  readonly started: boolean;
  /** The time left on the lease, in ms. */
  leftMs(): number;
  /** Reports a successful heartbeat. Returns false if the reply came too late. */
  landed(record: LeaseRecord, sent: Instant, leftMs: number): boolean;
  refused(reason: LostReason, record: LeaseRecord | undefined): void;
}

export class Renewals {
  /** When the next scheduled heartbeat is due, in monotonic ms. */
  #dueAt: number;
  #failures = 0;
  #retryAt = 0;
  #requested = new Latch();
  #settled = new Latch();
  /** Resolves when the loop has stopped and no heartbeat is in flight. */
  readonly ended: Promise<void>;

  /** @param firstAt when the first heartbeat is due, in monotonic ms */
  constructor(
    private readonly context: Context,
    private readonly writes: TermWrites,
    private readonly proclamation: Proclamation,
    private readonly term: RenewalTarget,
    firstAt: number,
  ) {
    this.#dueAt = firstAt;
    this.ended = this.#run();
  }

  /** When the next heartbeat is due, in monotonic ms. */
  get dueAt(): number {
    return this.#dueAt;
  }

  /** Sends an extra heartbeat now, unless one is being retried. The result is set when the next try has finished. */
  renewNow(): ReadonlyLatch {
    this.#requested.set();
    return this.#settled;
  }

  async #run(): Promise<void> {
    const { clock } = this.context;
    while (!this.term.stopped.isSet) {
      const requested = this.#requested;
      const isRetry = this.#failures > 0;
      const at = isRetry ? Math.min(this.#retryAt, this.#dueAt) : this.#dueAt;
      await sleep(clock, at - clock.now().mono, this.term.stopped, ...(isRetry ? [] : [requested]));
      if (!this.term.mayRenew()) break;
      if (requested.isSet) this.#requested = new Latch();
      await this.#beat();
    }
    this.#settled.set();
  }

  async #beat(): Promise<void> {
    const { clock, timings } = this.context;
    this.#advanceSchedule();
    const leftMs = this.term.leftMs();
    const tryMs = attemptTimeoutMs(timings.requestTimeoutMs);
    const limitMs = this.term.started ? Math.min(tryMs, leftMs) : tryMs;
    const { wanted } = this.proclamation;
    const { outcome, sent, record, failure } = await this.writes.renew(limitMs, wanted);
    if (outcome.is === 'landed') {
      this.#failures = 0;
      if (this.term.landed(outcome.record, sent, leftMs) && wanted !== undefined) this.proclamation.landed(wanted);
    } else if (outcome.is === 'over') {
      this.term.refused(outcome.reason, record);
    } else if (
      wanted !== undefined &&
      (isTenureError(failure, 'RequestInvalid') || isTenureError(failure, 'WrongKey'))
    ) {
      this.proclamation.refused(wanted, failure);
      this.#failures = 1;
      this.#retryAt = clock.now().mono;
    } else {
      this.#failures += 1;
      // An unreadable record needs a manual fix, so fast retries would not help.
      this.#retryAt = isUnreadable(failure) ? this.#dueAt : clock.now().mono + this.#pauseMs();
    }
    const settled = this.#settled;
    this.#settled = new Latch();
    settled.set();
  }

  /**
   * Skips the scheduled times that have passed. Extra heartbeats never shift the schedule, which standbys have learned.
   */
  #advanceSchedule(): void {
    const { clock, timings } = this.context;
    const late = clock.now().mono - this.#dueAt;
    if (late < -TIMER_ERROR_MS) return;
    this.#dueAt += timings.renewMs * (Math.floor(Math.max(0, late) / timings.renewMs) + 1);
  }

  /** Exponential backoff with a low cap, so that the leader renews soon after an outage ends. */
  #pauseMs(): number {
    if (this.#failures === 1) return 0;
    const { timings, chance } = this.context;
    const maxMs = Math.max(MIN_PAUSE_MS, timings.requestTimeoutMs / 4);
    return Math.min(maxMs, FIRST_PAUSE_MS * 2 ** Math.min(10, this.#failures - 2)) * (0.75 + chance.unit() / 4);
  }
}
