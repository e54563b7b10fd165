/**
 * The standby's loop: poll the record, and when the lease is free or has expired, acquire it with one conditional
 * write. A candidate wins only through a write that it sent itself.
 *
 * Standbys wait by reading, because refused writes would be billed as writes and contend with the leader. A reservation
 * holds off other candidates for two heartbeats.
 */

import { sleep } from '../../base/clock.js';
import type { TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { WakeUp } from '../../base/wake-up.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { Announcement } from '../hint.js';
import type { WonTerm } from '../term/won-term.js';
import { type Observation, RecordWatcher } from '../watch/record-watcher.js';
import { Bidder } from './bidder.js';
import { Challenges } from './challenges.js';
import { Claims } from './claims.js';
import { FastPath } from './fast-path.js';
import type { HoldOff } from './hold-off.js';
import { Seniority } from './seniority.js';

/** How many times a leaving candidate reads the record to resolve claims whose reply was lost. */
const MAX_FINAL_READS = 3;

/** A record that the caller has seen before its campaign. */
export interface CallersRead extends Pick<Observation, 'record' | 'since'> {
  readonly isContended: boolean;
  /** If set, a refusal of the first write ends the campaign, and this receives the record that the refusal has shown. */
  readonly onRefused?: ((record: LeaseRecord | undefined) => void) | undefined;
}

/** The order in which candidates take over, if they keep one. */
export interface Succession {
  positionAfter(record: LeaseRecord | undefined): number | undefined;
  rejoin(): void;
  joinWithNewId(): void;
}

/** How one campaign runs, and when it ends. */
export interface CampaignConditions {
  readonly stop: ReadonlyLatch;
  /** Retry permanent failures too, because an operator may fix them. */
  readonly keepTrying: boolean;
  /** Whether it competes for lasting work, so that the standby that has waited longest goes first after failures. */
  readonly hasSeniority?: boolean | undefined;
  /**
   * Asked after each read that has not won. Such callers often start together, so each waits a random delay before it
   * writes. Default: the candidate is a standby, which waits for the lease.
   */
  readonly givesUp?: ((seen: Observation, hasChallenged: boolean) => boolean) | undefined;
  /** Whether it waits a random delay before it writes, although it never gives up. */
  readonly waitsAtRandom?: boolean | undefined;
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
  /** Whether to take a free lease that is reserved for another candidate. Default: never. */
  readonly skipsReservation?: ((record: LeaseRecord) => boolean) | undefined;
}

export class Acquisition {
  readonly #watcher: RecordWatcher;
  readonly #claims = new Claims();
  readonly challenges: Challenges;
  /** The version for which the stagger delay has already elapsed. */
  #staggeredFor: string | undefined;
  readonly #wake = new WakeUp();
  /** Idle without the option `wake`. */
  readonly #fastPath: FastPath;
  readonly #bidder: Bidder;
  readonly #seniority: Seniority;
  /** Those of the current campaign. */
  #conditions: Partial<CampaignConditions> = {};

  constructor(
    private readonly context: Context,
    private readonly succession: Succession | undefined,
    private readonly holdOff: HoldOff,
    private readonly onState: (state: 'standby' | 'contending') => void,
    /** Called when a clone of this process turns out to lead under its id. */
    onCloned: () => void,
  ) {
    this.#watcher = new RecordWatcher(context);
    this.#bidder = new Bidder(context, this.#watcher, this.#claims, holdOff, onCloned);
    this.#seniority = new Seniority(context);
    this.#fastPath = new FastPath(context, this.#watcher, this.#claims, holdOff, this.#seniority, this.#bidder);
    this.challenges = new Challenges(context, this.#claims, () => this.wake());
  }

  /** The most recent failure, unless a later request has succeeded. */
  get failure(): TenureError | undefined {
    return this.#watcher.failure ?? this.#bidder.failure;
  }

  /** Keeps a failure of an earlier campaign from being reported for this one. */
  clearFailure(): void {
    this.#bidder.clearFailure();
  }

  /** Polls now instead of at the next heartbeat. `named` is the version from a wake-up datagram, if there was one. */
  wake(named?: Announcement): void {
    if (named !== undefined) this.#fastPath.onNamed(named);
    this.#wake.set();
  }

  /** See {@link Bidder.fenceSeenAt}. */
  fenceSeenAt(term: number): void {
    this.#bidder.fenceSeenAt(term);
  }

  /** Discards all claims and observations, which belong to the process that this one was cloned from. */
  reset(): void {
    this.#claims.clear();
    this.#watcher.reset();
    this.wake();
  }

  /** The reads of this candidate, for a caller that decides by one of them whether to campaign. */
  get watcher(): Pick<RecordWatcher, 'observation' | 'poll'> {
    return this.#watcher;
  }

  /**
   * Campaigns until the lease is won. Returns undefined if `stop` is set first, or if the caller gives up.
   * @throws TenureError a permanent failure, unless `keepTrying` is set
   */
  async win(conditions: CampaignConditions): Promise<WonTerm | undefined> {
    const won = await this.#campaign(conditions);
    if (won !== undefined) this.#seniority.reset();
    return won;
  }

  async #campaign(conditions: CampaignConditions): Promise<WonTerm | undefined> {
    const { stop, keepTrying, hasSeniority, givesUp, read, suffix, asOperator } = conditions;
    this.#conditions = conditions;
    this.#staggeredFor = undefined;
    this.#bidder.suffix = suffix;
    this.onState('standby');
    let fatal: TenureError | undefined;
    const given = read && this.#watcher.adopt(read.record, read.since);
    if (given !== undefined && !read?.isContended && this.#plan()?.do === 'contend') {
      const taken = await this.#bidder.acquire(given, stop);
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
        if (fatal === undefined) await this.#sleepUntil(this.#watcher.nextMono, stop);
        continue;
      }
      // 3. We may have won already: through a write whose reply was lost, or through a hand-over.
      const won = this.#bidder.findWin(seen.record);
      if (won !== undefined) return won;
      if (hasSeniority) this.#seniority.see(seen.record);
      // 4. The caller may have seen enough, as when another candidate has won.
      if (givesUp?.(seen, this.#claims.isPending)) {
        this.#bidder.clearFailure();
        break;
      }
      // 5. The lease is free or has expired: try to acquire it. If failing leaders keep us out instead, say so.
      const plan = this.#plan();
      if (plan?.do === 'contend' && plan.delayMs === 0) this.#staggeredFor = seen.key; // we are next, and the read is fresh
      const isNext = plan?.do === 'contend' && this.#staggeredFor === seen.key;
      if (hasSeniority && !isNext && !stop.isSet) this.#seniority.speakUp(seen.record);
      if (plan?.do === 'contend') {
        if (!isNext || stop.isSet) continue;
        this.onState('contending');
        const taken = await this.#bidder.acquire(seen, stop);
        if (taken !== undefined) return taken;
        fatal = this.#fatal(keepTrying);
        continue;
      }
      // 6. The lease is held. Challenge a leader of lower priority, then sleep until the next poll.
      this.onState('standby');
      this.#bidder.clearFailure();
      const outranks =
        suffix === undefined && seen.record !== undefined && this.context.priority > seen.record.priority;
      if (asOperator !== undefined) await asOperator(seen.record!);
      else if (outranks && !stop.isSet) await this.challenges.byPriority(seen.record!, this.holdOff.mayChallenge);
      const nextPollAt = this.challenges.nextPollAt(asOperator !== undefined);
      await this.#sleepUntil(Math.min(plan?.until ?? 0, this.#watcher.nextStandbyMono, nextPollAt), stop);
    }
    const [taken] = await Promise.all([this.#resolveClaims(), this.#seniority.withdraw()]);
    if (taken === undefined && fatal !== undefined) throw fatal;
    return taken;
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
      const won = seen && this.#bidder.findWin(seen.record);
      if (won !== undefined) return won;
      if (seen !== undefined) this.#claims.dropDeadBids(seen.record);
    }
    this.#claims.clear();
    return undefined;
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
    const { asOperator, givesUp, waitsAtRandom, hasSeniority, skipsReservation } = this.#conditions;
    return this.#watcher.plan({
      position: asOperator === undefined ? this.succession?.positionAfter(record) : 0,
      isStandby: givesUp === undefined && !waitsAtRandom,
      waitsSince: hasSeniority ? this.#seniority.since : undefined,
      holdOffUntil: this.holdOff.untilFor(record),
      skipsReservation: record && skipsReservation?.(record),
    });
  }

  /** Returns a permanent failure that ends the campaign. With `keepTrying`, only warns about it. */
  #fatal(keepTrying: boolean): TenureError | undefined {
    const { failure } = this;
    if (failure?.permanent !== true) return undefined;
    if (!keepTrying) return failure;
    this.context.emitter.warnIfNoListener(failure);
    return undefined;
  }

  /** A standby's sleep between two polls. @param mono its end, in monotonic ms, unless the candidate is woken sooner */
  async #sleepUntil(mono: number, stop: ReadonlyLatch): Promise<void> {
    const { clock } = this.context;
    await sleep(clock, mono - clock.now().mono, stop, this.#wake);
    this.#wake.clear();
  }
}
