/**
 * One term from the holder's side: counting down the lease, stopping the work, and releasing. Only the clock or a
 * refused write demotes the holder; an unreachable table by itself does not. The end of a term is final.
 */

import { setMaxListeners } from 'node:events';
import { bindContext } from '../../base/async-context.js';
import { type Instant, sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { anySet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import type { HolderOutcome, LostReason } from '../../lease/outcome.js';
import { LOST_REASONS, type ReasonText } from '../../lease/reasons.js';
import type { Challenger, LeaseRecord } from '../../lease/record.js';
import type { TermOwnership } from '../../lease/store.js';
import { elapsedForHolder, remainingLeaseMs } from '../../lease/timing.js';
import { checkFits, copyValue } from '../../lease/value.js';
import { isNotice, shouldYield } from '../challenge-rules.js';
import type { Context } from '../context.js';
import { publicChallenger } from '../leader-status.js';
import { explainLoss, type Loss, namesLoss } from './loss.js';
import { Proclamation } from './proclamation.js';
import { type ReleaseRequest, type ReleaseResult, releaseLease } from './release.js';
import { Renewals, type RenewalTarget } from './renewals.js';
import { TermPhase } from './term-phase.js';
import { TermWrites } from './term-writes.js';
import type { WonTerm } from './won-term.js';

const REASONS: Readonly<Record<LostReason, ReasonText>> = LOST_REASONS;

/** Renews the lease from outside the event loop. */
export interface Backup {
  /** Tells it when the holder's own latest successful heartbeat was sent. */
  follow(sent: Instant): void;
  /** When its latest successful heartbeat was sent. */
  renewedAt(): Instant | undefined;
  stop(): void;
}

/** Resolves to undefined if there can be no backup. */
export type StartBackup = (context: Context, ownership: TermOwnership) => Promise<Backup | undefined>;

export class Term implements RenewalTarget {
  readonly ownership: TermOwnership;
  readonly #phase = new TermPhase();
  readonly #writes: TermWrites;
  readonly #renewals: Renewals;
  readonly #proclamation = new Proclamation();
  readonly #workEnded = new Latch();
  readonly #renewalsEnded = new Latch();
  /** When a voluntary stop asked the work to finish. Heartbeats continue from then for at most {@link #drainMs}. */
  #drainingSince: Instant | undefined;
  #drainMs: number;
  readonly #releaseNow = new Latch();
  readonly #evaluated = new Set<string>();
  /** The owner token of the latest challenge, if it was refused. */
  #refused: string | undefined;
  /** Created on first use: many work functions never read the signal. */
  #abort: AbortController | undefined;
  /** Runs the signal's listeners in the async context of the campaign, whoever ends the term. */
  readonly #abortWork = bindContext((abort: AbortController) => abort.abort(this.lostError('The work must stop')));
  #renewedAt: Instant | undefined;
  #backup: Backup | undefined;
  #latest: LeaseRecord;
  #started = false;
  /** The work has found no time left, or has seen the fence refuse a write. */
  #sawLoss = false;
  #resignedFirst = false;
  #hasFailed = false;
  /**
   * Defers the end of the term while `elected` is being emitted, so that every listener sees `elected` before `lost`.
   */
  #announcing = false;
  #endedMeanwhile: LostReason | undefined;
  #quit: ReleaseRequest | undefined;
  #released: Promise<ReleaseResult> | undefined;
  /** Why the term ended, or why it is ending. */
  #reason: LostReason | undefined;
  /** Replaces the reason's usual explanation. */
  #why: string | undefined;
  /** What was measured, if the work was stopped although nobody here had asked for that. */
  #loss: Loss | undefined;
  #defersReport = false;
  /** The record has confirmed the end, so there is nothing left to release. */
  #endSeen = false;
  #cancelTimer = () => {};

  constructor(
    private readonly context: Context,
    { record, sentAt, handedOver, nonces, secret }: WonTerm,
  ) {
    const { id, priority, value } = context;
    const { leaseMs, renewMs } = context.timings;
    this.ownership = { term: record.term, attempt: record.attempt, holder: id };
    const declare = handedOver ? { leaseMs, renewMs, priority, value } : undefined;
    this.#writes = new TermWrites(context, this.ownership, record, declare, nonces, secret);
    this.#latest = record;
    this.#drainMs = context.drainMs;
    this.#renewedAt = sentAt;
    const firstMono = sentAt ? sentAt.mono + renewMs : this.#now().mono;
    this.#renewals = new Renewals(context, this.#writes, this.#proclamation, this, firstMono);
  }

  get term(): number {
    return this.ownership.term;
  }

  /** Why the term ended; undefined while it lasts. */
  get over(): LostReason | undefined {
    this.#checkDeadline();
    return this.#phase.is('over') ? this.#reason : undefined;
  }

  /** What was measured, if the term was lost. */
  get loss(): Loss | undefined {
    return this.#loss;
  }

  /** The request to release, if there was one. */
  get quitting(): ReleaseRequest | undefined {
    return this.#quit;
  }

  /**
   * Aborts when the work must stop. Checks the clock, so that a blocked event loop cannot hide the deadline (timely
   * step-down).
   */
  get signal(): AbortSignal {
    this.#checkDeadline();
    if (this.#abort === undefined) {
      const abort = new AbortController();
      setMaxListeners(0, abort.signal); // the work may pass it to any number of requests
      this.#abort = abort;
      this.stopped.onceSet(() => this.#abortWork(abort));
    }
    return this.#abort.signal;
  }

  /** Whether the work may have seen that it had to stop: by the signal, `remainingMs()` or a refused write. */
  get wasWatched(): boolean {
    return this.#abort !== undefined || this.#sawLoss;
  }

  /** Whether the work resigned before anything told it to stop. */
  get resignedFirst(): boolean {
    return this.#resignedFirst;
  }

  /** Records that the work has seen the fence refuse one of its writes. */
  fenced(laterTerm: number): void {
    this.#sawLoss = true;
    this.context.emitter.emit('fenced', { term: this.term, laterTerm });
  }

  /** The same as `signal.aborted`, but does not count as reading the signal. */
  get mustStop(): boolean {
    this.#checkDeadline();
    return this.stopped.isSet;
  }

  /** Set when the work must stop. */
  get stopped(): ReadonlyLatch {
    return this.#phase.reached('stopping');
  }

  get renewalsEnded(): ReadonlyLatch {
    return this.#renewalsEnded;
  }

  /** Set when the term is over for this holder, whatever the reason. */
  get ended(): ReadonlyLatch {
    return this.#phase.reached('over');
  }

  /** The time left on the lease, in ms. It is 0 once the lease has expired or a release is about to be sent. */
  remainingMs(): number {
    this.#checkDeadline();
    const leftMs = this.#phase.is('leading', 'stopping') ? Math.max(0, this.leftMs()) : 0;
    this.#sawLoss ||= leftMs === 0;
    return leftMs;
  }

  /**
   * Resolves true once enough of the lease is left to start the work. A term that was discovered in the record must
   * renew first. Resolves false if that takes longer than a lease, or if the term ends.
   */
  async secured(stop: ReadonlyLatch): Promise<boolean> {
    const until = this.#now().mono + this.context.timings.leaseMs;
    while (!this.#phase.is('over') && !stop.isSet && this.#now().mono < until) {
      if (this.hasTimeToWork()) return true;
      await anySet(this.#renewals.renewNow(), stop, this.ended);
    }
    return false;
  }

  /** Starts leading, if enough of the lease is left. Calls `announce` before any end is reported (timely step-down). */
  start(announce: () => void): boolean {
    if (!this.#phase.is('acquired') || !this.hasTimeToWork()) return false;
    this.#started = this.#phase.enter('leading');
    this.#announcing = true;
    announce();
    this.#announcing = false;
    if (this.#endedMeanwhile !== undefined) this.end(this.#endedMeanwhile);
    this.#checkDeadline();
    this.#armTimer();
    return true;
  }

  /**
   * Proclaims a value with an immediate heartbeat. Resolves when it, or a later one, is stored.
   * @throws TenureError `BadOption`, `RecordTooLarge`, `RequestInvalid`, or `LeadershipLost`
   */
  async proclaim(value: unknown): Promise<void> {
    const copy = copyValue(value);
    checkFits(this.context.place, { ...this.#latest, value: copy });
    this.#checkDeadline();
    if (this.stopped.isSet) throw this.lostError('proclaim() failed');
    const landed = this.#proclamation.set(copy);
    this.#renewals.renewNow();
    await landed;
  }

  /** Lets a backup's heartbeats count as the holder's own. It stops when they do. */
  async backUp(start: StartBackup): Promise<void> {
    const backup = await start(this.context, this.ownership);
    if (backup === undefined) return;
    this.#backup = backup;
    backup.follow(this.#renewedAt!);
    this.#renewalsEnded.onceSet(() => backup.stop());
  }

  /** Records that the work has finished. */
  workEnded(): void {
    this.#workEnded.set();
  }

  /** Makes the release say that this term has failed, unless the work had already been told to stop. */
  noteFailure(): void {
    this.#hasFailed ||= !this.mustStop;
  }

  /** Releases the term now, without waiting until the next heartbeat is due. */
  resign(to?: string): Promise<ReleaseResult> {
    this.#resignedFirst ||= !this.mustStop;
    this.#workEnded.set();
    this.#releaseNow.set();
    return this.quit({ reason: 'resigned', to });
  }

  /** Stops the work, then releases the term. A second call joins the first, and may name a successor. */
  quit(why: ReleaseRequest): Promise<ReleaseResult> {
    this.#checkDeadline(); // a lease that ran out before this request is a loss
    const first = this.#quit;
    this.#drainMs = Math.min(this.#drainMs, why.drainMs ?? this.#drainMs);
    this.#quit = first === undefined ? why : { ...first, to: why.to ?? first.to };
    if (first === undefined) this.#released = this.#stopAndRelease(why);
    return this.#released ?? Promise.resolve().then(() => this.#released!); // a listener re-entered the first call
  }

  /** Tells the work to stop and sends no more heartbeats, so that the lease expires. @param why a clause for errors */
  runOut(why: string): void {
    if (this.mustStop) return;
    this.#why = why;
    this.#enter('stopping', 'expired');
  }

  /** Ends the term locally. `seen` is true if the record confirmed the end. */
  end(reason: LostReason, seen = false): void {
    if (this.#phase.is('over')) return;
    if (this.#announcing) {
      this.#endedMeanwhile = reason;
      return;
    }
    this.#endSeen = seen;
    this.#enter('over', reason);
  }

  /**
   * Holds back the report of a loss, for a call whose rejection may take its place.
   * @returns a function that sends the report, unless it is given a rejection that names the loss
   */
  deferReport(): (rejection: unknown) => void {
    const wasReported = this.#loss !== undefined;
    this.#defersReport = true;
    return (rejection) => {
      this.#defersReport = false;
      if (this.#loss !== undefined && !wasReported) this.#reportLoss(rejection);
    };
  }

  /** Reads the record, and returns whether it still shows this term as held. */
  stillHeld(): Promise<boolean> {
    return this.#writes.stillHeld();
  }

  /** The error for using this leadership after its end. */
  lostError(what: string): TenureError {
    const { election, place } = this.context;
    const { term } = this;
    const reason = this.#reason ?? this.#quit?.reason ?? 'expired';
    const loss = this.#loss ?? { details: {} };
    return new TenureError(
      'LeadershipLost',
      `${what}: term ${term} of ${place.title} is over for this candidate; ${this.#why ?? REASONS[reason].sentence}. ` +
        `Stop the work of this term.${explainLoss(loss)}`,
      { cause: loss.cause, details: { election, term, reason, ...loss.details } },
    );
  }

  /** Whether a heartbeat may be sent: while leading, and while the work finishes after a voluntary stop. */
  mayRenew(): boolean {
    this.#checkDeadline();
    const since = this.#drainingSince;
    if (since !== undefined && elapsedForHolder(since, this.#now()) >= this.#drainMs) this.#renewalsEnded.set();
    return !this.#renewalsEnded.isSet;
  }

  /** Who led the term before this one, and how that has ended. */
  get predecessor(): Pick<LeaseRecord, 'previous' | 'reason'> {
    const { previous, reason } = this.#latest;
    return { ...(previous !== undefined && { previous }), ...(reason !== undefined && { reason }) };
  }

  /** Whether the work has started. From then on, a reply that comes after the deadline is useless. */
  get started(): boolean {
    return this.#started;
  }

  landed(record: LeaseRecord, sent: Instant, leftMs: number): boolean {
    this.#checkDeadline(); // a reply after the deadline must not restore the lease
    if (this.#phase.is('releasing', 'over')) return false;
    const { view, emitter } = this.context;
    this.#renewedAt = sent;
    this.#latest = record;
    this.#backup?.follow(sent);
    this.#armTimer();
    view.see(record);
    const latencyMs = this.#now().mono - sent.mono;
    emitter.emit('heartbeat', { term: this.term, beat: record.beat, sentAt: sent.wall, latencyMs, leftMs });
    this.#considerChallenge(record.challenger);
    return true;
  }

  refused(reason: LostReason, record: LeaseRecord | undefined): void {
    const { view, emitter, election } = this.context;
    if (record === undefined) {
      const error = vanishedError(election, this.term);
      this.#why ??= 'its record was deleted';
      emitter.emit('error', error);
      emitter.warnIfNoListener(error, 'always');
    } else view.see(record);
    this.end(reason, reason !== 'cloned');
  }

  #now(): Instant {
    return this.context.clock.now();
  }

  leftMs(): number {
    const backedUpAt = this.#backup?.renewedAt();
    const ownMs = this.#leftSince(this.#renewedAt);
    return backedUpAt === undefined ? ownMs : Math.max(ownMs, this.#leftSince(backedUpAt));
  }

  #leftSince(sent: Instant | undefined): number {
    return sent === undefined ? 0 : remainingLeaseMs(sent, this.#now(), this.context.timings);
  }

  /** Whether the lease has more time left than the work needs to stop. It reads the clock, and changes nothing. */
  hasTimeToWork(): boolean {
    return this.leftMs() > this.context.timings.stepDownMs;
  }

  /** Advances the phase if a deadline has passed. Every use of the leadership calls this first. */
  #checkDeadline(): void {
    if (this.#announcing || !this.#phase.is('leading', 'stopping')) return;
    const leftMs = this.leftMs();
    if (leftMs <= 0) this.end('expired');
    else if (this.#phase.is('leading') && leftMs <= this.context.timings.stepDownMs) this.#enter('stopping', 'expired');
  }

  /** Changes the phase before notifying listeners, so that they cannot delay the demotion. */
  #enter(next: 'stopping' | 'releasing' | 'over', reason: LostReason): void {
    const wasReported = !this.#started || this.#phase.is('releasing', 'over');
    const isLoss = this.#isNewLoss(next === 'over' && reason === 'expired');
    if (isLoss) this.#loss = this.#renewals.meter.measure(this.#now());
    this.#reason = next === 'over' || this.#reason === undefined ? reason : this.#reason;
    if (next !== 'stopping' || this.#drainingSince === undefined) this.#renewalsEnded.set();
    this.#phase.enter(next);
    if (next === 'over') this.context.guardian?.forget();
    this.#armTimer();
    this.#proclamation.end(() => this.lostError('proclaim() failed'));
    if (!wasReported && next !== 'stopping') {
      this.context.emitter.emit('lost', { term: this.term, id: this.ownership.holder, reason });
    }
    if (isLoss && !this.#defersReport) this.#reportLoss();
  }

  #isNewLoss(hasExpired: boolean): boolean {
    // Whoever has given a cause of its own also reports it.
    if (this.#why !== undefined || this.#loss !== undefined) return false;
    if (this.#quit === undefined) return this.#phase.is('leading');
    // During a voluntary stop, only an expiry that comes although the lease is still being renewed.
    return hasExpired && this.#phase.is('leading', 'stopping') && !this.#renewalsEnded.isSet;
  }

  #reportLoss(rejection?: unknown): void {
    const { emitter, callerReportsLoss } = this.context;
    const error = this.lostError('The lease was lost');
    if (callerReportsLoss || namesLoss(rejection, error)) emitter.trace?.('error', error);
    else {
      emitter.emit('error', error);
      emitter.warnIfNoListener(error, 'always');
    }
  }

  #armTimer(): void {
    this.#cancelTimer();
    if (!this.#phase.is('leading', 'stopping')) return;
    const until = this.#phase.is('stopping') ? 0 : this.context.timings.stepDownMs;
    // Round up, or a leftover fraction of a millisecond would make the timer fire in a tight loop.
    this.#cancelTimer = this.context.clock.after(Math.ceil(this.leftMs() - until), () => {
      this.#checkDeadline();
      this.#armTimer();
    });
  }

  /** Evaluates each challenge once, and yields if the rules require it. */
  #considerChallenge(challenger: Challenger | undefined): void {
    if (challenger === undefined || isNotice(challenger) || !this.#started) return;
    if (this.#evaluated.has(challenger.attempt)) return;
    this.#evaluated.add(challenger.attempt);
    const { id, priority, yieldTo, emitter } = this.context;
    const yields = shouldYield(challenger, { id, priority, yieldTo });
    emitter.emit('challenged', { term: this.term, challenger: publicChallenger(challenger), yields });
    this.#refused = yields ? undefined : challenger.attempt;
    if (!yields) return;
    if (this.#quit?.reason === 'yielded')
      this.#quit = { ...this.#quit, challenger }; // a later challenge corrects the first
    // Without a campaigning challenger to hand over to, release when the standbys poll.
    else void this.quit({ reason: 'yielded', challenger, timed: !challenger.stands });
  }

  async #stopAndRelease({ timed = false, noticeIfSlow, reason }: ReleaseRequest): Promise<ReleaseResult> {
    // 1. Tell the work to stop: now, or when the standbys poll. Standbys that listen for datagrams are woken instead.
    if (timed && this.#started && !this.context.standbys.allListen) await this.#untilStandbysPoll(reason);
    this.#checkDeadline();
    const expiring = this.#phase.is('stopping');
    if (this.#phase.is('leading')) this.#drain(reason);
    if (noticeIfSlow && !expiring && !this.context.standbys.allListen) void this.#giveNoticeIfSlow();
    // 2. Wait until it has stopped. If that takes longer than `drainMs`, the lease expires instead.
    if (this.#started) await anySet(this.#workEnded, this.ended);
    this.#checkDeadline();
    // 3. Stop using the lease, let any heartbeat in flight finish, and write the release.
    if (!this.#phase.is('over')) this.#enter('releasing', expiring ? 'expired' : reason);
    if (!this.#phase.is('over')) await this.#renewals.ended;
    const outcome = this.#phase.is('over') ? undefined : await this.#release(expiring ? 'expired' : reason);
    const released = this.#endSeen && this.#reason !== 'cloned';
    if (!released && this.#reason !== 'cloned')
      this.context.onUnreleased?.(this.ownership.attempt, this.#writes.isMine);
    this.context.emitter.emit('released', { term: this.term, released });
    return { released, outcome };
  }

  /** Waits until the next heartbeat is due, and holds that heartbeat back. */
  async #untilStandbysPoll(reason: ReleaseRequest['reason']): Promise<void> {
    const { clock, timings } = this.context;
    const { dueMono } = this.#renewals;
    // After a challenge, the record already shows that a release is coming.
    if (reason === 'closed' && !this.stopped.isSet) this.#writes.giveNotice(this.#refused);
    // Standbys that know of the release poll often once the heartbeat is missing.
    this.#renewals.postpone(dueMono + timings.renewMs / 2);
    await sleep(clock, dueMono - clock.now().mono, this.#releaseNow, this.stopped);
  }

  /**
   * Gives notice just before the standbys poll. Work that has stopped by then needs none, and so costs no write. The
   * heartbeat is not held back, because the work that is still stopping needs its lease.
   */
  async #giveNoticeIfSlow(): Promise<void> {
    const { clock, timings } = this.context;
    const leadMs = timings.renewMs / 30;
    await sleep(clock, Math.max(leadMs, this.#renewals.dueMono - leadMs - clock.now().mono), this.#renewalsEnded);
    if (!this.#renewalsEnded.isSet) this.#writes.giveNotice(this.#refused);
  }

  /** Asks the work to stop, and keeps renewing until it has. */
  #drain(reason: LostReason): void {
    this.#drainingSince = this.#now();
    this.#workEnded.onceSet(() => this.#renewalsEnded.set());
    this.#enter('stopping', reason);
  }

  async #release(reason: LostReason): Promise<HolderOutcome> {
    const until = this.#now().mono + (this.#started ? this.leftMs() : this.context.timings.leaseMs);
    const quit = () => ({ ...this.#quit!, expired: reason === 'expired', hasFailed: this.#hasFailed });
    const outcome = await releaseLease(this.context, this.#writes, quit, until, this.ended);
    // A release reports `superseded` only if there is no record.
    if (outcome.is === 'over' && outcome.reason === 'superseded')
      this.context.emitter.emit('error', vanishedError(this.context.election, this.term));
    this.end(outcome.is === 'over' ? outcome.reason : reason, outcome.is !== 'unclear');
    return outcome;
  }
}

/** The error for a record that was deleted during a term. */
const vanishedError = (election: string, term: number): TenureError =>
  new TenureError(
    'RecordVanished',
    `The record of election "${election}" is gone: term ${term} ends. The table was replaced or the item deleted, and ` +
      'fencing tokens may repeat unless the fence survived.',
    { details: { term } },
  );
