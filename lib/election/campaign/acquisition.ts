/**
 * From standby to office (section 6). A standby polls; at a vacancy or an expiry it waits by courtesy, then reads, then
 * writes. Winning is a write of one's own that was applied, nothing else.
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

/** How often a candidate that leaves looks for claims whose answer was lost. */
const LAST_LOOKS = 3;

/** How long to stand for office. */
export interface Standing {
  readonly stop: Once;
  /** Go on after a permanent failure too: an operator may repair it. */
  readonly keepTrying: boolean;
  /** For a candidate that was woken: it leaves when others have done something with the office since this version. */
  readonly since?: { readonly key: string; readonly reservedMs: number | undefined };
}

export class Acquisition {
  readonly #watcher: RecordWatcher;
  readonly #claims = new Claims();
  readonly challenges: Challenges;
  /** The version for which the courtesy is over. */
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
    /** A copy of this process goes on in its name: it draws a new id, and forgets what is the copy's. */
    private readonly isCloned: () => void,
  ) {
    this.#watcher = new RecordWatcher(context);
    this.#pause = new Pause(context.clock);
    this.challenges = new Challenges(context, this.#claims, () => this.wake());
    this.#value = context.value;
  }

  /** The last failure since a read and a write went through. */
  get failure(): TenureError | undefined {
    return this.#watcher.failure ?? this.#lastFailure;
  }

  /** What has failed before is not why this time nothing was won. */
  forgetFailure(): void {
    this.#lastFailure = undefined;
  }

  /** Look now instead of at the next heartbeat's place; for the version that a datagram has named, if one did. */
  wake(named?: Version): void {
    this.#pause.end(named);
  }

  /** A fence was found at this term: the next acquisition goes above it. */
  fenceSeenAt(term: number): void {
    this.#fenceTerm = Math.max(this.#fenceTerm, term);
  }

  /** What was claimed and seen belongs to the process of which this one is a copy. */
  forget(): void {
    this.#claims.clear();
    this.#watcher.forget();
    this.wake();
  }

  /** One look, for a candidate that was woken: whether it is worth while to stand. Undefined if nothing could be seen. */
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
   * Stands until the office is won. Undefined if `stop` is set first, or another has taken the office since.
   * @throws TenureError a permanent failure, unless it is to keep trying
   */
  async win({ stop, keepTrying, since }: Standing): Promise<Won | undefined> {
    this.#courteousFor = undefined;
    this.tell('standby');
    let fatal: TenureError | undefined;
    while (!stop.isSet && fatal === undefined) {
      // 0. What a datagram has named is not read first: the table says whether it is there.
      const named = this.#pause.named();
      const unread = named && (await this.#takeUnread(named, stop));
      if (unread !== undefined) return unread;
      // 1. At a vacancy or an expiry, wait by courtesy; then look, so that one write meets no other.
      await this.#beCourteous(stop);
      if (stop.isSet) break;
      const seen = await this.#pause.unlessNamed(this.#watcher.look());
      if (seen === undefined) {
        fatal = this.#fatal(keepTrying);
        if (fatal === undefined) await this.#pause.until(this.#watcher.nextAt, stop);
        continue;
      }
      // 2. A claim whose answer was lost, or that the leader has granted, has won already.
      const won = this.#recognise(seen.record);
      if (won !== undefined) return won;
      // 3. A candidate that would rather not run leaves when somebody leads.
      if (since !== undefined && this.#isTaken(seen, since)) {
        this.#lastFailure = undefined;
        break;
      }
      // 4. Free, or expired: the electing write.
      const plan = this.#plan();
      if (plan?.do === 'contend') {
        if (plan.courtesyMs === 0) this.#courteousFor = seen.key; // it is its turn, and it has just looked
        if (this.#courteousFor !== seen.key || stop.isSet) continue;
        this.tell('contending');
        const taken = await this.#acquire(seen, stop);
        if (taken !== undefined) return taken;
        fatal = this.#fatal(keepTrying);
        continue;
      }
      // 5. Held: ask for it by priority, and look again at the next heartbeat's place.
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
   * The electing write: one conditional update of the version that was just read.
   * @param freeAfter for one that was named, and not read: see {@link AcquireWrite}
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
      if (bid !== undefined && !sentBefore && wasNotApplied(cause)) this.#claims.drop(bid); // nothing to look for
      // Better a leader that proclaims nothing than none.
      if (isTenureError(cause, 'RequestInvalid')) this.#value = undefined;
      await this.#backOff(asTenureError(cause, `Acquiring election "${context.election}"`), stop);
    }
    return undefined;
  }

  /** A vacancy that a datagram has named, or an office that this candidate has asked for and is being handed. */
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
      await this.#backOff(asTenureError(cause, `Taking up election "${context.election}"`), stop);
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

  /** What the answer to a claim means. A refusal is a look as well. */
  #answered({ applied, record }: Reply, id: string, { attempt, stamp }: Claim): Won | undefined {
    const { context } = this;
    if (context.id !== id) return undefined; // this process turned out to be a clone: what it has sent is forgotten
    if (record !== undefined && (applied || showsMine(record, id, attempt))) {
      context.view.see(record);
      return applied ? this.#won({ record, stamp, handedOver: false }) : this.#recognise(record);
    }
    this.#resetFailures();
    context.guardian?.forget();
    this.#watcher.refused(record);
    return undefined;
  }

  /** Where a fence survived its record, terms go on above it: a fencing token is never given twice. */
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
      this.isCloned(); // it was this process's claim, too, and has been renewed by another memory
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
   * On the way out nothing is left behind: challenges are withdrawn, and what has won is returned, to be given back. A claim
   * whose answer was lost is looked for a few times; a table that does not answer is not asked for long.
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
    await sleep(this.context.clock, plan.courtesyMs, stop);
    this.#courteousFor = key;
  }

  #plan() {
    const record = this.#watcher.sighting?.record;
    const place = this.roster?.placeAfter(record);
    return this.#watcher.plan({ place, isWoken: this.#pause.isWoken, holdOffUntil: this.holdOff.untilFor(record) });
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

  /** A permanent failure ends the standing, or is said once where nobody listens. */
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

  /** The last one ended because the candidate was woken, not because it was time to look. */
  get isWoken(): boolean {
    return this.#isWoken;
  }

  /**
   * Ends this one, or the next.
   * @param named the version that a datagram has named, if one did
   */
  end(named?: Version): void {
    this.#named = named ?? this.#named;
    if (named !== undefined) this.#isNamed.set();
    this.#wake.set();
  }

  /** The version that was named since this was last asked. */
  named(): Version | undefined {
    const named = this.#named;
    this.#named = undefined;
    this.#isNamed = new Latch();
    return named;
  }

  /** What a look shows. Undefined if a datagram names a version before: that need not wait for the answer. */
  unlessNamed<T>(look: Promise<T>): Promise<T | undefined> {
    return Promise.race([look, anySet(this.#isNamed).then(() => undefined)]);
  }

  /** @param mono monotonic ms */
  async until(mono: number, stop: Once): Promise<void> {
    await sleep(this.clock, mono - this.clock.now().mono, stop, this.#wake);
    this.#isWoken = this.#wake.isSet;
    if (this.#isWoken) this.#wake = new Latch();
  }
}
