/**
 * The standby's loop: poll the record, and when the lease is free or has expired, acquire it with one conditional
 * write. A candidate wins only through a write that it sent itself.
 */
import { type Clock, type Instant, sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import { anySet, Latch, type Once } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { refusedUnchanged, showsMine, wasNotApplied } from '../../lease/outcome.js';
import { type LeaseRecord, sameVersion, type Version } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import { FREE_REASONS } from '../../names/reasons.js';
import type { Context } from '../context.js';
import { RecordWatcher, type Sighting } from '../record-watcher.js';
import { asTenureError, call } from '../request.js';
import type { Roster } from '../roster/roster.js';
import { MARKS_NAMED } from '../term/term-writes.js';
import { Challenges } from './challenges.js';
import { type Bid, type Claim, Claims, mayStillLand, newAttempt, type Won } from './claims.js';
import type { HoldOff } from './hold-off.js';
import { type Considered, isTaken, judgeWoken, type Woken } from './try-run.js';

/** How many times a leaving candidate reads the record to resolve claims whose reply was lost. */
const LAST_LOOKS = 3;

/** The conditions that end a campaign. */
export interface Standing {
  readonly stop: Once;
  /** Retry permanent failures too, because an operator may fix them. */
  readonly keepTrying: boolean;
  /** For `tryRun`: give up if another candidate has taken the lease since this version. */
  readonly since?: { readonly key: string; readonly reservedMs: number | undefined };
}

export class Acquisition {
  readonly #watcher: RecordWatcher;
  readonly #claims = new Claims();
  readonly challenges: Challenges;
  /** The version for which the stagger delay has already elapsed. */
  #courteousFor: string | undefined;
  readonly #pause: Pause;
  /** Failed writes in a row. */
  #failures = 0;
  #lastFailure: TenureError | undefined;
  #fenceTerm = 0;
  #value: unknown;

  constructor(
    private readonly context: Context,
    private readonly roster: Roster | undefined,
    private readonly holdOff: HoldOff,
    private readonly tell: (state: 'standby' | 'contending') => void,
    /** Called when a clone of this process turns out to lead under its id. */
    private readonly isCloned: () => void,
  ) {
    this.#watcher = new RecordWatcher(context);
    this.#pause = new Pause(context.clock);
    this.challenges = new Challenges(context, this.#claims, () => this.wake());
    this.#value = context.value;
  }

  /** The most recent failure, unless a later request has succeeded. */
  get failure(): TenureError | undefined {
    return this.#watcher.failure ?? this.#lastFailure;
  }

  /** Keeps a failure of an earlier campaign from being reported for this one. */
  forgetFailure(): void {
    this.#lastFailure = undefined;
  }

  /** Polls now instead of at the next heartbeat. `named` is the version from a wake-up datagram, if there was one. */
  wake(named?: Version): void {
    this.#pause.end(named);
  }

  /** Makes the next acquisition choose a term above that of a fence that was found. */
  fenceSeenAt(term: number): void {
    this.#fenceTerm = Math.max(this.#fenceTerm, term);
  }

  /** Discards all claims and observations, which belong to the process that this one was cloned from. */
  forget(): void {
    this.#claims.clear();
    this.#watcher.forget();
    this.wake();
  }

  /** Reads once and decides whether `tryRun` should campaign. Returns undefined if the read failed. */
  async consider(me: Pick<Woken, 'relayAfterMs' | 'reservedMs'>): Promise<Considered | undefined> {
    const before = this.#watcher.sighting;
    const sighting = await this.#watcher.look();
    if (sighting === undefined) return undefined;
    const { key, record, since } = sighting;
    const { clock, id, build } = this.context;
    const now = clock.now();
    const seenBefore = before?.key === key && record !== undefined && now.mono - since.mono > record.renewMs;
    return { key, sighting, verdict: judgeWoken(record, now.wall, { ...me, id, build, seenBefore }) };
  }

  /**
   * Campaigns until the lease is won. Returns undefined if `stop` is set first, or if another candidate has taken the
   * lease after `since`.
   * @throws TenureError a permanent failure, unless `keepTrying` is set
   */
  async win({ stop, keepTrying, since }: Standing): Promise<Won | undefined> {
    this.#courteousFor = undefined;
    this.tell('standby');
    let fatal: TenureError | undefined;
    while (!stop.isSet && fatal === undefined) {
      // 1. Fast path: a wake-up datagram named a released version. Try to acquire it without reading.
      const named = this.#pause.named();
      const unread = named && (await this.#takeUnread(named, stop));
      if (unread !== undefined) return unread;
      // 2. Read the record. If the lease looked free, wait for our stagger delay first, so that standbys do not all
      //    write at once.
      await this.#beCourteous(stop);
      if (stop.isSet) break;
      const seen = await this.#pause.unlessNamed(this.#watcher.look());
      if (seen === undefined) {
        fatal = this.#fatal(keepTrying);
        if (fatal === undefined) await this.#pause.until(this.#watcher.nextAt, stop);
        continue;
      }
      // 3. We may have won already: through a write whose reply was lost, or through a hand-over.
      const won = this.#recognise(seen.record);
      if (won !== undefined) return won;
      // 4. `tryRun` gives up once another candidate leads.
      if (since !== undefined && this.#isTaken(seen, since)) {
        this.#lastFailure = undefined;
        break;
      }
      // 5. The lease is free or has expired: try to acquire it.
      const plan = this.#plan();
      if (plan?.do === 'contend') {
        if (plan.delayMs === 0) this.#courteousFor = seen.key; // we are next, and the read is fresh
        if (this.#courteousFor !== seen.key || stop.isSet) continue;
        this.tell('contending');
        const taken = await this.#acquire(seen, stop);
        if (taken !== undefined) return taken;
        fatal = this.#fatal(keepTrying);
        continue;
      }
      // 6. The lease is held. Challenge a leader of lower priority, then sleep until the next poll.
      this.tell('standby');
      this.#lastFailure = undefined;
      const outranks = seen.record !== undefined && this.context.priority > seen.record.priority;
      if (outranks && !stop.isSet) await this.challenges.byPriority(seen.record!, this.holdOff.mayChallenge);
      await this.#pause.until(Math.min(plan?.until ?? 0, this.#watcher.nextAt, this.challenges.nextLookAt), stop);
    }
    const taken = await this.#leave();
    if (taken === undefined && fatal !== undefined) throw fatal;
    return taken;
  }

  /**
   * The electing write: one conditional update on the version in `seen`, or the creation of the first record.
   * @param freeAfter given if the version was named by a datagram and not read; see {@link AcquireWrite}
   */
  async #acquire(seen: Sighting, stop: Once, freeAfter?: readonly string[]): Promise<Won | undefined> {
    const { context } = this;
    const { record } = seen;
    let bid: Bid | undefined;
    let sentBefore = false;
    try {
      const above = record === undefined ? await this.#survivingFence() : this.#fenceTerm;
      if (stop.isSet) return undefined;
      const { id, store } = context;
      const claim = this.#claims.bid(record, () => newAttempt(context));
      bid = claim;
      sentBefore = claim.stamp !== undefined;
      const term = Math.max(record?.term ?? 0, above) + 1;
      const prepare = this.#preparer(claim, { term, beat: 0 });
      const reply = await call(context, record === undefined ? 'create' : 'acquire', (options, sent) =>
        record === undefined
          ? store.create(prepare(sent), options)
          : store.acquire({ ...prepare(sent), seen: record, freeAfter }, options),
      );
      if (freeAfter === undefined && reply.record !== undefined && sameVersion(reply.record, record)) {
        throw refusedUnchanged(`Acquiring election "${context.election}"`, reply.record);
      }
      const won = this.#answered(reply, id, claim);
      if (won !== undefined) return won;
      if (!mayStillLand(claim, reply.record)) this.#claims.drop(claim);
    } catch (cause) {
      if (bid !== undefined && !sentBefore && wasNotApplied(cause)) this.#claims.drop(bid); // it cannot land later
      // If the table rejects the value, lead without one.
      if (isTenureError(cause, 'RequestInvalid')) this.#value = undefined;
      await this.#backOff(asTenureError(cause, `Acquiring election "${context.election}"`), stop);
    }
    return undefined;
  }

  /** Takes the version that a datagram named without reading it: a released lease, or a hand-over that we asked for. */
  async #takeUnread(named: Version, stop: Once): Promise<Won | undefined> {
    const { context } = this;
    const asked = this.#claims.grantedBy(named);
    if (asked === undefined) {
      const vacancy = this.#watcher.named(named, this.holdOff.untilFor(this.#watcher.sighting?.record));
      return vacancy && this.#acquire(vacancy, stop, FREE_REASONS);
    }
    const { id, store } = context;
    const prepare = this.#preparer(asked, { term: asked.term + 1, beat: 1 });
    try {
      const reply = await call(context, 'renew', (options, sent) => {
        const { mark, ...write } = prepare(sent);
        return store.renew({ ...write, beat: 1, marks: { known: [], next: mark }, unread: true }, options);
      });
      return this.#answered(reply, id, asked);
    } catch (cause) {
      await this.#backOff(asTenureError(cause, `Accepting the hand-over of election "${context.election}"`), stop);
      return undefined;
    }
  }

  /**
   * Returns the function to call at the moment a write that may win the lease is sent. It records the send time and the
   * write nonce in the claim, sends the expiry timer, arms the guardian, and returns the fields of the write.
   * @param version the version that the write leaves in the record
   */
  #preparer(claim: Claim, version: Version) {
    const { notices, guardian, id, priority, timings } = this.context;
    const office = { term: version.term, attempt: claim.attempt, holder: id };
    const declare = { leaseMs: timings.leaseMs, renewMs: timings.renewMs, priority, value: this.#value };
    return (sent: Instant) => {
      claim.stamp ??= sent; // after a retry, the lease still counts from the first try
      const mark = notices.mail({ ...version, attempt: claim.attempt });
      const at = Math.round(sent.wall);
      claim.marks.push(mark);
      guardian?.keep({ office, marks: { known: claim.marks.slice(-MARKS_NAMED) }, at });
      return { office, mark, declare, at };
    };
  }

  /** Interprets the reply to a claim. A refusal returns the current record, so it also counts as a read. */
  #answered({ applied, record }: Reply, id: string, { attempt, stamp }: Claim): Won | undefined {
    const { context } = this;
    if (context.id !== id) return undefined; // this process was found to be a clone while the write was in flight
    if (record !== undefined && (applied || showsMine(record, id, attempt))) {
      context.view.see(record);
      return applied ? this.#won({ record, stamp, handedOver: false }) : this.#recognise(record);
    }
    this.#resetFailures();
    context.guardian?.forget();
    this.#watcher.refused(record);
    return undefined;
  }

  /** A fence can outlive a deleted record. Terms continue above it, so that no fencing token is issued twice. */
  async #survivingFence(): Promise<number> {
    const { store } = this.context;
    const fence = await call(this.context, 'readFence', (options) => store.readFence(options));
    return Math.max(fence?.term ?? 0, this.#fenceTerm);
  }

  #recognise(record: LeaseRecord | undefined): Won | undefined {
    const claim = this.#claims.wonBy(record, this.context.id);
    if (claim !== undefined) {
      const { marks } = claim;
      const isUsed = record!.beat > 0 && !marks.includes(record!.mark!);
      if (!isUsed)
        return this.#won({ record: record!, stamp: undefined, handedOver: claim.kind === 'challenge', marks });
      this.isCloned(); // the claim is ours, but a clone has renewed it
      return undefined;
    }
    this.#claims.prune(record);
    this.#claims.judgePending(record);
    return undefined;
  }

  #won(won: Won): Won {
    this.#resetFailures();
    this.#claims.clear(); // all of them were for terms up to this one
    this.#courteousFor = undefined;
    this.holdOff.lift();
    return won;
  }

  /**
   * Cleans up before the candidate leaves: withdraws its challenges, and returns a claim that has won so that the
   * caller can release it. The reads are bounded in number and time, because the table may be unreachable.
   */
  async #leave(): Promise<Won | undefined> {
    const { clock, timings } = this.context;
    const until = clock.now().mono + 2 * timings.requestTimeoutMs;
    for (let look = 0; look < LAST_LOOKS && !this.#claims.isEmpty; look += 1) {
      if (look > 0 && clock.now().mono >= until) break;
      if (look > 0) await sleep(clock, Math.min(timings.renewMs, 50 * 2 ** look));
      await this.challenges.withdraw();
      const seen = this.#claims.isEmpty ? undefined : await this.#watcher.look();
      const won = seen && this.#recognise(seen.record);
      if (won !== undefined) return won;
      if (seen !== undefined) this.#claims.dropDeadBids(seen.record);
    }
    this.#claims.clear();
    return undefined;
  }

  #isTaken({ key, record }: Sighting, since: NonNullable<Standing['since']>): boolean {
    if (record === undefined || key === since.key) return false;
    const { id, clock } = this.context;
    return isTaken(record, clock.now().wall, { id, reservedMs: since.reservedMs }, this.#claims.isPending);
  }

  async #beCourteous(stop: Once): Promise<void> {
    const plan = this.#plan();
    const key = this.#watcher.sighting?.key;
    if (plan?.do !== 'contend' || this.#courteousFor === key) return;
    this.tell('contending');
    await sleep(this.context.clock, plan.delayMs, stop);
    this.#courteousFor = key;
  }

  #plan() {
    const record = this.#watcher.sighting?.record;
    const position = this.roster?.placeAfter(record);
    return this.#watcher.plan({ position, isWoken: this.#pause.isWoken, holdOffUntil: this.holdOff.untilFor(record) });
  }

  /** Reports a failed write, and resolves when it is time for the next try. */
  async #backOff(failure: TenureError, stop: Once): Promise<void> {
    const { clock, chance, emitter, timings } = this.context;
    emitter.emit('error', failure);
    this.#lastFailure = failure;
    this.#failures += 1;
    // After the first lost reply, read the record at once: the write may have won.
    const isLost = isTenureError(failure, 'RequestFailed') && this.#failures === 1;
    if (!isLost) await sleep(clock, backoffMs(this.#failures, timings.renewMs, chance.unit()), stop);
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
    this.context.emitter.warnUnheard(failure);
    return undefined;
  }
}

/** A standby's sleep between two polls. Waking the candidate ends it early. */
class Pause {
  #wake = new Latch();
  #isWoken = false;
  #named: Version | undefined;
  #isNamed = new Latch();

  constructor(private readonly clock: Clock) {}

  /** Whether the last pause ended because the candidate was woken. */
  get isWoken(): boolean {
    return this.#isWoken;
  }

  /**
   * Ends the current pause, or the next one if there is none.
   * @param named the version from a wake-up datagram, if there was one
   */
  end(named?: Version): void {
    this.#named = named ?? this.#named;
    if (named !== undefined) this.#isNamed.set();
    this.#wake.set();
  }

  /** Returns and clears the version that a datagram has named. */
  named(): Version | undefined {
    const named = this.#named;
    this.#named = undefined;
    this.#isNamed = new Latch();
    return named;
  }

  /** Resolves with the result of the read, or with undefined as soon as a datagram names a version. */
  unlessNamed<T>(look: Promise<T>): Promise<T | undefined> {
    return Promise.race([look, anySet(this.#isNamed).then(() => undefined)]);
  }

  /** @param mono the end of the pause, in monotonic ms */
  async until(mono: number, stop: Once): Promise<void> {
    await sleep(this.clock, mono - this.clock.now().mono, stop, this.#wake);
    this.#isWoken = this.#wake.isSet;
    if (this.#isWoken) this.#wake = new Latch();
  }
}
