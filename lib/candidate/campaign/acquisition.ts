/**
 * The standby's loop: poll the record, and when the lease is free or has expired, acquire it with one conditional
 * write. A candidate wins only through a write that it sent itself.
 */
import { type Clock, type Instant, sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import { wasAbandoned } from '../../base/hedge.js';
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import type { Context } from '../../election/context.js';
import type { Roster } from '../../election/roster/roster.js';
import { decideTry, isTaken, type Preflight, skipsReservation, type TryHints } from '../../election/try-run/try-run.js';
import { refusedUnchangedError, showsOwnAcquisition, wasNotApplied } from '../../lease/outcome.js';
import { type LeaseRecord, sameVersion, type Version } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import type { Announcement } from '../hint.js';
import { asTenureError, sendRequest } from '../request.js';
import { likelyNonces } from '../term/nonces.js';
import { type Observation, RecordWatcher } from '../watch/record-watcher.js';
import { Challenges } from './challenges.js';
import { type Bid, Claims, type LeaseClaim, mayStillLand, type WonTerm } from './claims.js';
import { FastPath, type Unread } from './fast-path.js';
import type { HoldOff } from './hold-off.js';
import { newOwnerToken } from './owner-token.js';

/** How many times a leaving candidate reads the record to resolve claims whose reply was lost. */
const MAX_FINAL_READS = 3;

/** A record that the caller has seen before its campaign. */
export interface CallersRead extends Pick<Observation, 'record' | 'since'> {
  readonly isContended: boolean;
  /** If set, a refusal of the first write ends the campaign, and this receives the record that the refusal has shown. */
  readonly onRefused?: ((record: LeaseRecord | undefined) => void) | undefined;
}

/** The conditions that end a campaign. */
export interface CampaignConditions {
  readonly stop: ReadonlyLatch;
  /** Retry permanent failures too, because an operator may fix them. */
  readonly keepTrying: boolean;
  /** For `tryRun` and locks: give up if another candidate has taken the lease since this version. */
  readonly since?: {
    readonly key: string;
    /** Also give up if that candidate has released it again. */
    readonly evenIfReleased?: boolean;
  } & Pick<TryHints, 'reservedMs' | 'scheduled'>;
  /** The result of the caller's own read. A free lease is then acquired at once, unless others may be waiting for it too. */
  readonly read?: CallersRead | undefined;
  /**
   * The suffix of the owner token of a single run. Such a campaign never challenges by priority, which would interrupt
   * the same work on another host. Default: the option `build`.
   */
  readonly suffix?: string | undefined;
  /**
   * Makes it an operator's campaign, which polls often, and has no stagger delay. It is called after each read that
   * finds the lease held or reserved, in place of a challenge by priority.
   */
  readonly asOperator?: ((record: LeaseRecord) => Promise<void>) | undefined;
  /** Takes a free lease even if it is reserved for another candidate. */
  readonly ignoresReservation?: boolean | undefined;
}

export class Acquisition {
  readonly #watcher: RecordWatcher;
  readonly #claims = new Claims();
  readonly challenges: Challenges;
  /** The version for which the stagger delay has already elapsed. */
  #staggeredFor: string | undefined;
  readonly #pause: Pause;
  /** Idle without the option `wake`. */
  readonly #fastPath: FastPath;
  /** Failed writes in a row. */
  #failures = 0;
  #lastFailure: TenureError | undefined;
  /** If set, the current campaign gives up once another candidate has taken the lease since this version. */
  #since: CampaignConditions['since'];
  #suffix: CampaignConditions['suffix'];
  #isOperator = false;
  #ignoresReservation = false;
  #fenceTerm = 0;
  #value: unknown;

  constructor(
    private readonly context: Context,
    private readonly roster: Roster | undefined,
    private readonly holdOff: HoldOff,
    private readonly onState: (state: 'standby' | 'contending') => void,
    /** Called when a clone of this process turns out to lead under its id. */
    private readonly onCloned: () => void,
  ) {
    this.#watcher = new RecordWatcher(context);
    this.#pause = new Pause(context.clock);
    this.#fastPath = new FastPath(context, this.#watcher, this.#claims, holdOff, {
      acquire: this.#acquire.bind(this),
      preparer: this.#preparer.bind(this),
      handleReply: this.#handleReply.bind(this),
      backOff: this.#backOff.bind(this),
    });
    this.challenges = new Challenges(context, this.#claims, () => this.wake());
    this.#value = context.value;
  }

  /** The most recent failure, unless a later request has succeeded. */
  get failure(): TenureError | undefined {
    return this.#watcher.failure ?? this.#lastFailure;
  }

  /** Keeps a failure of an earlier campaign from being reported for this one. */
  clearFailure(): void {
    this.#lastFailure = undefined;
  }

  /** Polls now instead of at the next heartbeat. `named` is the version from a wake-up datagram, if there was one. */
  wake(named?: Announcement): void {
    if (named !== undefined) this.#fastPath.onNamed(named);
    this.#pause.end();
  }

  /** Makes the next acquisition choose a term above that of a fence that was found. */
  fenceSeenAt(term: number): void {
    this.#fenceTerm = Math.max(this.#fenceTerm, term);
  }

  /** Discards all claims and observations, which belong to the process that this one was cloned from. */
  reset(): void {
    this.#claims.clear();
    this.#watcher.reset();
    this.wake();
  }

  /** Reads once and decides whether `tryRun` should campaign. Returns undefined if the read failed. */
  async preflight(me: TryHints): Promise<Preflight | undefined> {
    const before = this.#watcher.observation;
    const observation = await this.#watcher.poll();
    if (observation === undefined) return undefined;
    const { key, record, since } = observation;
    const { clock, id, build } = this.context;
    const now = clock.now();
    const seenBefore = before?.key === key && record !== undefined && now.mono - since.mono > record.renewMs;
    return { key, observation, verdict: decideTry(record, now.wall, { ...me, id, build, seenBefore }) };
  }

  /**
   * Campaigns until the lease is won. Returns undefined if `stop` is set first, or if another candidate has taken the
   * lease after `since`.
   * @throws TenureError a permanent failure, unless `keepTrying` is set
   */
  async win(conditions: CampaignConditions): Promise<WonTerm | undefined> {
    const { stop, keepTrying, since, read, suffix, asOperator } = conditions;
    this.#isOperator = asOperator !== undefined;
    this.#ignoresReservation = conditions.ignoresReservation === true;
    this.#staggeredFor = undefined;
    this.#since = since;
    this.#suffix = suffix;
    this.onState('standby');
    let fatal: TenureError | undefined;
    const given = read && this.#watcher.adopt(read.record, read.since);
    if (given !== undefined && !read?.isContended && this.#plan()?.do === 'contend') {
      const taken = await this.#acquire(given, stop);
      if (taken !== undefined) return taken;
      const shown = this.#watcher.observation;
      if (read?.onRefused !== undefined && shown !== undefined && shown.key !== given.key && this.#claims.isEmpty) {
        read.onRefused(shown.record);
        return undefined;
      }
      fatal = this.#fatal(keepTrying);
    }
    while (!stop.isSet && fatal === undefined) {
      // 1. Fast path: a wake-up datagram named a released version. Try to acquire it without reading.
      const named = this.#fastPath.takeNamed();
      const unread = named && (await this.#fastPath.acquire(named, stop));
      if (unread !== undefined) return unread;
      // 2. Read the record. If the lease looked free, wait for our stagger delay first, so that standbys do not all
      //    write at once.
      await this.#waitStaggerDelay(stop);
      if (stop.isSet) break;
      const seen = await this.#fastPath.unlessNamed(this.#watcher.poll({ until: stop }));
      if (seen === undefined) {
        fatal = this.#fatal(keepTrying);
        if (fatal === undefined) await this.#pause.until(this.#watcher.nextMono, stop);
        continue;
      }
      // 3. We may have won already: through a write whose reply was lost, or through a hand-over.
      const won = this.#findWin(seen.record);
      if (won !== undefined) return won;
      // 4. `tryRun` gives up once another candidate leads, or an operator has paused the election.
      if (since !== undefined && this.#isTaken(seen, since)) {
        this.#lastFailure = undefined;
        break;
      }
      // 5. The lease is free or has expired: try to acquire it.
      const plan = this.#plan();
      if (plan?.do === 'contend') {
        if (plan.delayMs === 0) this.#staggeredFor = seen.key; // we are next, and the read is fresh
        if (this.#staggeredFor !== seen.key || stop.isSet) continue;
        this.onState('contending');
        const taken = await this.#acquire(seen, stop);
        if (taken !== undefined) return taken;
        fatal = this.#fatal(keepTrying);
        continue;
      }
      // 6. The lease is held. Challenge a leader of lower priority, then sleep until the next poll.
      this.onState('standby');
      this.#lastFailure = undefined;
      const outranks =
        suffix === undefined && seen.record !== undefined && this.context.priority > seen.record.priority;
      if (asOperator !== undefined) await asOperator(seen.record!);
      else if (outranks && !stop.isSet) await this.challenges.byPriority(seen.record!, this.holdOff.mayChallenge);
      const nextPollAt = this.challenges.nextPollAt(this.#isOperator);
      await this.#pause.until(Math.min(plan?.until ?? 0, this.#watcher.nextStandbyMono, nextPollAt), stop);
    }
    const taken = await this.#resolveClaims();
    if (taken === undefined && fatal !== undefined) throw fatal;
    return taken;
  }

  /** The electing write: one conditional update on the version in `seen`, or the creation of the first record. */
  async #acquire(seen: Observation, stop: ReadonlyLatch, unread?: Unread): Promise<WonTerm | undefined> {
    const { context } = this;
    const { record } = seen;
    let bid: Bid | undefined;
    try {
      const above = record === undefined ? await this.#survivingFence() : this.#fenceTerm;
      if (stop.isSet) return undefined;
      const { id, store } = context;
      const claim = this.#claims.bid(record, () => newOwnerToken(context, this.#suffix));
      bid = claim;
      const term = Math.max(record?.term ?? 0, above) + 1;
      const prepare = this.#preparer(claim, { term, beat: 0 });
      const reply = await sendRequest(
        context,
        record === undefined ? 'create' : 'acquire',
        (options, sent) =>
          record === undefined
            ? store.create(prepare(sent), options)
            : store.acquire({ ...prepare(sent), seen: record, ...unread }, options),
        { isWanted: () => !stop.isSet },
      );
      if (unread === undefined && reply.record !== undefined && sameVersion(reply.record, record)) {
        throw refusedUnchangedError(`Acquiring election "${context.election}"`, reply.record);
      }
      const won = this.#handleReply(reply, id, claim);
      if (won !== undefined) return won;
      if (!mayStillLand(claim, reply.record)) this.#claims.drop(claim);
    } catch (cause) {
      if (bid !== undefined && noTryCanLand(bid, cause)) this.#claims.drop(bid);
      // If the table rejects the value, lead without one.
      if (isTenureError(cause, 'RequestInvalid')) this.#value = undefined;
      await this.#backOff(asTenureError(cause, `Acquiring election "${context.election}"`), stop);
    }
    return undefined;
  }

  /**
   * Returns the function to call at the moment a write that may win the lease is sent. It records the send time and the
   * write nonce in the claim, sends the expiry timer, arms the guardian, and returns the fields of the write.
   * @param version the version that the write leaves in the record
   */
  #preparer(claim: LeaseClaim, version: Version) {
    const { expiryTimers, guardian, id, priority, timings } = this.context;
    const ownership = { term: version.term, attempt: claim.attempt, holder: id };
    const declare = { leaseMs: timings.leaseMs, renewMs: timings.renewMs, priority, value: this.#value };
    return (sent: Instant) => {
      claim.sentAt ??= sent; // after a retry, the lease still counts from the first try
      const mark = expiryTimers.send(version);
      const at = Math.round(sent.wall);
      claim.nonces.push(mark);
      guardian?.keep({ ownership, marks: { known: likelyNonces([...claim.nonces]) }, at });
      return { ownership, mark, declare, at, hasSecret: claim.secret !== undefined };
    };
  }

  /** Interprets the reply to a claim. A refusal returns the current record, so it also counts as a read. */
  #handleReply(
    { applied, record }: Reply,
    id: string,
    { attempt, sentAt, nonces, secret }: LeaseClaim,
  ): WonTerm | undefined {
    const { context } = this;
    if (context.id !== id) return undefined; // this process was found to be a clone while the write was in flight
    if (record !== undefined && (applied || showsOwnAcquisition(record, id, attempt))) {
      context.view.see(record);
      return applied ? this.#onWin({ record, sentAt, handedOver: false, nonces, secret }) : this.#findWin(record);
    }
    this.#resetFailures();
    context.guardian?.forget();
    this.#watcher.observeRefusal(record);
    return undefined;
  }

  /** A fence can outlive a deleted record. Terms continue above it, so that no fencing token is issued twice. */
  async #survivingFence(): Promise<number> {
    const { store, termFloor } = this.context;
    // The floor is above the fence unless a clock is wrong. Raising the fence then fails, and corrects the term.
    if (termFloor !== undefined) return Math.max(termFloor(), this.#fenceTerm);
    const fence = await sendRequest(this.context, 'readFence', (options) => store.readFence(options));
    return Math.max(fence?.term ?? 0, this.#fenceTerm);
  }

  #findWin(record: LeaseRecord | undefined): WonTerm | undefined {
    const claim = this.#claims.wonBy(record, this.context.id);
    if (claim !== undefined) {
      const { nonces, secret } = claim;
      const wasRenewedByClone = record!.beat > 0 && !nonces.includes(record!.mark!);
      if (!wasRenewedByClone)
        return this.#onWin({
          record: record!,
          sentAt: undefined,
          handedOver: claim.kind === 'challenge',
          nonces,
          secret,
        });
      this.onCloned(); // the claim is ours, but a clone has renewed it
      return undefined;
    }
    this.#claims.prune(record);
    if (this.#claims.hasTooManyBids) this.#claims.dropDeadBids(record);
    this.#claims.updatePending(record);
    return undefined;
  }

  #onWin(won: WonTerm): WonTerm {
    this.#resetFailures();
    this.#claims.clear(); // all of them were for terms up to this one
    this.#staggeredFor = undefined;
    this.holdOff.lift();
    return won;
  }

  /**
   * Cleans up before the candidate leaves: withdraws its challenges, and returns a claim that has won so that the
   * caller can release it. The reads are bounded in number and time, because the table may be unreachable.
   */
  async #resolveClaims(): Promise<WonTerm | undefined> {
    const { clock, timings } = this.context;
    const until = clock.now().mono + 2 * timings.requestTimeoutMs;
    for (let reads = 0; reads < MAX_FINAL_READS && !this.#claims.isEmpty; reads += 1) {
      if (reads > 0 && clock.now().mono >= until) break;
      if (reads > 0) await sleep(clock, Math.min(timings.renewMs, 50 * 2 ** reads));
      await this.challenges.withdraw();
      const seen = this.#claims.isEmpty ? undefined : await this.#watcher.poll();
      const won = seen && this.#findWin(seen.record);
      if (won !== undefined) return won;
      if (seen !== undefined) this.#claims.dropDeadBids(seen.record);
    }
    this.#claims.clear();
    return undefined;
  }

  #isTaken({ key, record }: Observation, since: NonNullable<CampaignConditions['since']>): boolean {
    if (record === undefined || key === since.key) return false;
    const { id, clock } = this.context;
    if (since.evenIfReleased && record.holder === undefined && record.previous !== id) return true;
    return isTaken(record, clock.now().wall, { id, reservedMs: since.reservedMs }, this.#claims.isPending);
  }

  async #waitStaggerDelay(stop: ReadonlyLatch): Promise<void> {
    const plan = this.#plan();
    const key = this.#watcher.observation?.key;
    if (plan?.do !== 'contend' || this.#staggeredFor === key) return;
    this.onState('contending');
    await sleep(this.context.clock, plan.delayMs, stop);
    this.#staggeredFor = key;
  }

  #plan() {
    const record = this.#watcher.observation?.record;
    const position = this.#isOperator ? 0 : this.roster?.positionAfter(record);
    const { id, clock } = this.context;
    const since = this.#since;
    return this.#watcher.plan({
      position,
      isStandby: since === undefined,
      holdOffUntil: this.holdOff.untilFor(record),
      skipsReservation:
        this.#ignoresReservation || (record && since && skipsReservation(record, clock.now().wall, { ...since, id })),
    });
  }

  /** Reports a failed write, and resolves when it is time for the next try. */
  async #backOff(failure: TenureError, stop: ReadonlyLatch): Promise<void> {
    const { clock, random, emitter, timings } = this.context;
    if (wasAbandoned(failure)) return;
    emitter.emit('error', failure);
    this.#lastFailure = failure;
    this.#failures += 1;
    // After the first lost reply, read the record at once: the write may have won.
    const isLost = isTenureError(failure, 'RequestFailed') && this.#failures === 1;
    if (!isLost) await sleep(clock, backoffMs(this.#failures, timings.renewMs, random.unit()), stop);
  }

  #resetFailures(): void {
    this.#lastFailure = undefined;
    this.#failures = 0;
  }

  /** Returns a permanent failure that ends the campaign. With `keepTrying`, only warns about it. */
  #fatal(keepTrying: boolean): TenureError | undefined {
    const { failure } = this;
    if (failure?.permanent !== true) return undefined;
    if (!keepTrying) return failure;
    this.context.emitter.warnIfNoListener(failure);
    return undefined;
  }
}

/** A standby's sleep between two polls. Waking the candidate ends it early. */
class Pause {
  #wake = new Latch();

  constructor(private readonly clock: Clock) {}

  /** Ends the current pause, or the next one if there is none. */
  end(): void {
    this.#wake.set();
  }

  /** @param mono the end of the pause, in monotonic ms */
  async until(mono: number, stop: ReadonlyLatch): Promise<void> {
    await sleep(this.clock, mono - this.clock.now().mono, stop, this.#wake);
    if (this.#wake.isSet) this.#wake = new Latch();
  }
}

/** Whether nothing was sent for the claim, or only the one try that is known not to have been applied. */
const noTryCanLand = ({ nonces }: LeaseClaim, failure: unknown): boolean =>
  nonces.length === (wasNotApplied(failure) ? 1 : 0);
