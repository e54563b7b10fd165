/**
 * The heartbeat loop of one term. Heartbeats are sent on a fixed schedule. One that fails or is overdue is followed by
 * another without waiting for the next, until a reply confirms one of them or the lease is over. A late reply counts
 * too, from the time when its heartbeat was sent.
 */

import type { Instant } from '../../base/clock.js';
import { sleep } from '../../base/clock.js';
import { isTenureError, isUnreadable } from '../../base/errors.js';
import { hedgePolicy } from '../../base/hedge.js';
import { anySet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { Broadcast, WakeUp } from '../../base/wake-up.js';
import type { LostReason } from '../../lease/outcome.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Context } from '../context.js';
import { LossMeter } from './loss.js';
import type { PendingValue, Proclamation } from './proclamation.js';
import type { TermWrites, WriteResult } from './term-writes.js';

/** The first retry is immediate. The second waits this long, and later delays double. */
const FIRST_PAUSE_MS = 50;
/** The lower bound on the maximum retry delay, for leases under a second. */
const MIN_PAUSE_MS = 25;
/** A timer that fires at most this early counts as on time. */
const TIMER_ERROR_MS = 1;

/** The term, as the heartbeat loop sees it. */
export interface RenewalTarget {
  /** Set when heartbeats should stop. */
  readonly renewalsEnded: ReadonlyLatch;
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
  #dueMono: number;
  #failures = 0;
  #retryMono = 0;
  /** No scheduled heartbeat is sent before this time, in monotonic ms. */
  #notBefore = 0;
  /** How many replies have ended a series of retries. */
  #replies = 0;
  /** The heartbeats in flight, oldest first. Setting a latch abandons its heartbeat. */
  readonly #inFlight: Latch[] = [];
  readonly #requested = new WakeUp();
  readonly #settled = new Broadcast();
  /** Resolves when the loop has stopped and no heartbeat is in flight. */
  readonly ended: Promise<void>;
  readonly meter: LossMeter;

  /** @param firstMono when the first heartbeat is due, in monotonic ms */
  constructor(
    private readonly context: Context,
    private readonly writes: TermWrites,
    private readonly proclamation: Proclamation,
    private readonly term: RenewalTarget,
    firstMono: number,
  ) {
    this.#dueMono = firstMono;
    this.meter = new LossMeter(context.clock.now());
    this.ended = this.#run();
  }

  /** When the next heartbeat is due, in monotonic ms. */
  get dueMono(): number {
    return this.#dueMono;
  }

  /** Sends an extra heartbeat now, unless one is being retried. The result is set when the next try has finished. */
  renewNow(): ReadonlyLatch {
    this.#requested.set();
    return this.#settled.next;
  }

  /** Delays the next scheduled heartbeat until `mono`. Retries and the schedule are unaffected. */
  postpone(mono: number): void {
    this.#notBefore = mono;
  }

  async #run(): Promise<void> {
    const { clock } = this.context;
    while (!this.term.renewalsEnded.isSet) {
      const isRetry = this.#failures > 0;
      const at = this.#nextMono();
      const { mono } = clock.now();
      this.meter.running(mono, at - mono);
      await sleep(clock, at - mono, this.term.renewalsEnded, ...(isRetry ? [] : [this.#requested]));
      if (!this.term.mayRenew()) break;
      const isRequested = this.#requested.clear();
      if (!isRequested && this.#nextMono() > at) continue; // a late reply made the retry unnecessary, or it was postponed
      await this.#beat();
    }
    for (const abandon of this.#inFlight.splice(0)) abandon.set();
    this.#settled.end();
  }

  #nextMono(): number {
    return this.#failures > 0 ? Math.min(this.#retryMono, this.#dueMono) : Math.max(this.#dueMono, this.#notBefore);
  }

  /** Sends one heartbeat, and resolves when it has ended or is overdue. */
  async #beat(): Promise<void> {
    this.#advanceSchedule();
    const leftMs = this.term.leftMs();
    const { wanted } = this.proclamation;
    const replies = this.#replies;
    const abandon = new Latch();
    const next = new Latch();
    let failure: unknown;
    this.#inFlight.push(abandon);
    const sentMono = this.context.clock.now().mono;
    this.meter.sent(sentMono, hedgePolicy(this.context.timings.requestTimeoutMs).hedgeAfterMs);
    const limits = {
      limitMs: this.term.started ? leftMs : undefined,
      until: abandon,
      isWanted: () => this.term.mayRenew(),
      onOverdue() {
        next.set();
        return false; // the hedge is a heartbeat of its own, with a higher counter
      },
    };
    void this.writes.renew(limits, wanted).then((result) => {
      if (!abandon.isSet) this.#onResult(result, abandon, sentMono, leftMs, wanted);
      failure = result.failure;
      next.set();
    });
    await anySet(next);
    if (this.#replies > replies) return;
    this.#failures += 1;
    // An unreadable record needs a manual fix, so fast retries would not help.
    this.#retryMono = isUnreadable(failure) ? this.#dueMono : this.context.clock.now().mono + this.#pauseMs();
    this.#settled.notify();
  }

  #onResult(
    { outcome, sent, record, failure }: WriteResult,
    own: Latch,
    sentMono: number,
    leftMs: number,
    wanted?: PendingValue,
  ): void {
    const position = this.#inFlight.indexOf(own);
    this.#inFlight.splice(position, 1);
    const isInvalid = isTenureError(failure, 'RequestInvalid') || isTenureError(failure, 'WrongKey');
    if (outcome.is === 'landed') {
      // Earlier heartbeats can no longer land, and their replies would extend nothing.
      for (const abandon of this.#inFlight.splice(0, position)) abandon.set();
      if (this.term.landed(outcome.record, sent, leftMs) && wanted !== undefined) this.proclamation.landed(wanted);
      this.meter.landed(sent);
      if (this.proclamation.wanted !== undefined) this.renewNow();
    } else if (outcome.is === 'over') {
      this.term.refused(outcome.reason, record);
    } else if (wanted !== undefined && isInvalid) {
      this.proclamation.refused(wanted, failure);
      this.renewNow();
    } else {
      if (failure !== undefined) this.meter.failed(this.context.clock.now().mono, failure, sentMono);
      return;
    }
    this.#failures = 0;
    this.#replies += 1;
    this.#settled.notify();
  }

  /**
   * Skips the scheduled times that have passed. Extra heartbeats never shift the schedule, which standbys have learned.
   */
  #advanceSchedule(): void {
    const { clock, timings } = this.context;
    const late = clock.now().mono - this.#dueMono;
    if (late < -TIMER_ERROR_MS) return;
    this.#dueMono += timings.renewMs * (Math.floor(Math.max(0, late) / timings.renewMs) + 1);
  }

  /** Exponential backoff with a low cap, so that the leader renews soon after an outage ends. */
  #pauseMs(): number {
    if (this.#failures === 1) return 0;
    const { timings, random } = this.context;
    const maxMs = Math.max(MIN_PAUSE_MS, timings.requestTimeoutMs / 4);
    return Math.min(maxMs, FIRST_PAUSE_MS * 2 ** Math.min(10, this.#failures - 2)) * (0.75 + random.unit() / 4);
  }
}
