/**
 * A candidate acquires one lease and holds it. Elections, jobs, locks and members all use it, and it imports none of them.
 *
 * It promises that each term has one holder, that terms only rise, and that the fence has been raised before a term's
 * work starts. That rests on the table's conditional writes alone. It also promises to tell the work to stop before
 * another candidate can take the lease. That rests on clocks whose rates differ by at most `drift`, and a paused process
 * notices too late, so only the fence makes writes safe.
 *
 * Its loop is standby -> contending -> leading -> stepping down -> standby, until it is stopped. Losing a term stops
 * the work, not the candidate. Background failures become `error` events.
 */

import { sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';
import type { FenceRecord, LeaseRecord } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import { cloneId } from '../candidate-id.js';
import type { Context } from '../context.js';
import type { CandidateState } from '../events.js';
import { Fence } from '../fence/fence.js';
import type { Announcement } from '../hint.js';
import { asTenureError } from '../request.js';
import type { Checkpoint } from '../term/checkpoint.js';
import { fenceScopeOf } from '../term/fence-scope.js';
import { Leadership } from '../term/leadership.js';
import { startsHoldOff } from '../term/release.js';
import { ShortWork } from '../term/short-work.js';
import { Term } from '../term/term.js';
import type { WonTerm } from '../term/won-term.js';
import { runWork, type Work } from '../term/work.js';
import type { Succession } from './acquisition.js';
import { Acquisition, type CampaignConditions } from './acquisition.js';
import { raiseTermFence } from './fence-raising.js';
import { HoldOff } from './hold-off.js';

export class Candidate {
  readonly acquisition: Acquisition;
  readonly holdOff: HoldOff;
  #state: CandidateState = 'idle';
  #term: Term | undefined;
  /** Why the fence could not be raised for the last term that was won. */
  #fenceFailure: TenureError | undefined;

  constructor(
    private readonly context: Context,
    private readonly succession?: Succession,
    /** Default: a leadership has no checkpoint. */
    private readonly checkpointOf?: (term: Term, fence: Fence, item: FenceRecord | undefined) => Checkpoint,
  ) {
    this.holdOff = new HoldOff(context.clock, context.timings.leaseMs);
    this.acquisition = new Acquisition(
      context,
      succession,
      this.holdOff,
      (state) => this.#setState(state),
      () => this.takeNewIdentity(),
    );
  }

  get state(): CandidateState {
    return this.#state;
  }

  /** The current term, from its acquisition to its end. */
  get term(): Term | undefined {
    return this.#term;
  }

  /** Whether it has a term that is not over. */
  get leads(): boolean {
    return this.#term !== undefined && this.#term.over === undefined;
  }

  /** The request failure that has kept this candidate from winning, if any. */
  get failure(): TenureError | undefined {
    return this.acquisition.failure ?? this.#fenceFailure;
  }

  wake(named?: Announcement): void {
    this.acquisition.wake(named);
  }

  /** @param to the intended successor. Default: this candidate if it is campaigning, otherwise any */
  challenge(seen: LeaseRecord, rank: number, why: string, to?: string): Promise<Reply> {
    const isForSelf = to === undefined || to === this.context.id;
    const stands = isForSelf && (this.#state === 'standby' || this.#state === 'contending');
    return this.acquisition.challenges.ask(seen, rank, { why, stands, ...(!stands && to !== undefined && { to }) });
  }

  /** Campaigns until `stop` is set, and runs `work` once for each term that is won. Runs of `work` never overlap. */
  async run(work: Work, stop: ReadonlyLatch): Promise<void> {
    const shortWork = new ShortWork(this.context);
    while (!stop.isSet) {
      // 1. Wait as a standby until we are elected.
      const led = await this.elect({ stop, keepTrying: true, hasSeniority: !this.context.ignoresSeniority });
      if (led === undefined) break;
      // 2. Run the work until it returns or the term ends, then release the lease.
      const end = await runWork(this.context, led.term, led.leadership, work, stop, { reason: 'closed', timed: true });
      // 3. Pause if the work keeps ending at once.
      const pauseMs = shortWork.record(end);
      if (pauseMs === 0) continue;
      this.idle();
      await sleep(this.context.clock, pauseMs, stop);
    }
    this.idle();
  }

  /**
   * Campaigns until a leadership has started. Returns undefined if `stop` or `deadline` is set first, or if the
   * caller gives up.
   * @throws TenureError a permanent failure, unless `keepTrying` is set
   */
  async elect(
    conditions: CampaignConditions,
    deadline: ReadonlyLatch = new Latch(),
  ): Promise<{ term: Term; leadership: Leadership } | undefined> {
    const until = firstOf(conditions.stop, deadline);
    this.#fenceFailure = undefined;
    this.acquisition.clearFailure();
    try {
      for (let { read } = conditions; ; read = undefined) {
        // 1. Win the record.
        const won = await this.acquisition.win({ ...conditions, read, stop: until });
        if (won === undefined) break;
        // 2. Raise the fence and start leading. If that fails, go back to being a standby.
        const leadership = await this.#startTerm(won, conditions);
        if (leadership !== undefined) return { term: this.#term!, leadership };
        this.#term = undefined;
      }
    } catch (error) {
      this.#term = undefined;
      this.idle();
      throw error;
    } finally {
      until.release();
    }
    this.idle();
    return undefined;
  }

  /** Releases the current term when its next heartbeat is due. Resolves when the term is over. */
  async close(): Promise<void> {
    await this.#term?.quit({ reason: 'closed', timed: true });
  }

  /** Marks the end of a campaign. */
  idle(state: 'idle' | 'closed' = 'idle'): void {
    if (this.#state !== 'closed') this.#setState(state);
  }

  /** Takes a new id because this process is, or may be, a clone. Its term and its claims belong to the original. */
  takeNewIdentity(): void {
    this.context.id = cloneId(this.context.id, this.context.random);
    this.#term?.end('cloned');
    this.acquisition.reset();
    this.succession?.joinWithNewId();
  }

  /** Prepares a term that was just won. Returns undefined, with the term ended, if the work cannot start. */
  async #startTerm(won: WonTerm, { stop, keepTrying }: CampaignConditions): Promise<Leadership | undefined> {
    const { context } = this;
    const term = new Term(context, won);
    this.#term = term;
    this.#setState('contending');
    let fenceItem: FenceRecord | undefined;
    // 1. Raise the fence, so that writes of earlier terms are rejected before our work starts.
    if (!stop.isSet) {
      const raised = await raiseTermFence(context, term, stop);
      this.#fenceFailure = raised.is === 'given up' ? raised.failure : undefined;
      if (raised.is === 'raised') fenceItem = raised.fence;
      else if (raised.is === 'ahead') await this.#onFenceAhead(term, raised.term);
      else if (raised.is === 'cloned') this.#onCloned(term);
      else if (raised.is === 'given up' && !stop.isSet && term.over === undefined) {
        this.holdOff.start(term.term);
        await term.quit({ reason: 'resigned' });
        if (raised.failure?.permanent && !keepTrying) throw raised.failure;
      }
    }
    // 2. Renew if too little of the lease is left, then announce the leadership.
    if (term.over === undefined && !stop.isSet && (await term.secured(stop)) && !stop.isSet) {
      const announce = () => {
        this.#setState('leading');
        context.emitter.emit('elected', { term: term.term, id: term.ownership.holder, ...term.predecessor });
      };
      if (term.start(announce)) return this.#leadershipOf(term, fenceItem);
    }
    // 3. We cannot lead. Release the lease if we still hold it.
    if (term.over === undefined) await term.quit({ reason: 'resigned' });
    else if (term.over === 'cloned') this.#onCloned(term);
    return undefined;
  }

  #leadershipOf(term: Term, fenceItem: FenceRecord | undefined): Leadership {
    const fence = new Fence(fenceScopeOf(this.context, term));
    this.#monitor(term);
    return new Leadership(term, fence, this.checkpointOf?.(term, fence, fenceItem));
  }

  /**
   * Handles a fence that is at a later term, or at this term under another owner token. If we still hold the record, it
   * was restored without the fence, and we acquire again above the fence. Otherwise we have been superseded.
   */
  async #onFenceAhead(term: Term, fenceTerm: number): Promise<void> {
    this.acquisition.fenceSeenAt(fenceTerm);
    const { emitter, election } = this.context;
    try {
      if (!(await term.stillHeld())) return term.end('superseded', true);
      const message =
        `The fence of election "${election}" is at term ${fenceTerm}, but its record was behind: term ${term.term} was ` +
        'just acquired. The record was restored, deleted or edited; the lease will be acquired again above the fence.';
      emitter.emit('error', new TenureError('TermFell', message, { details: { fenceTerm, term: term.term } }));
    } catch (cause) {
      // We may still hold the lease. Releasing it is harmless if we do not.
      emitter.emit('error', asTenureError(cause, `Reading the record of election "${election}"`));
    }
    await term.quit({ reason: 'resigned', to: this.context.id });
  }

  /** Starts the health check and subscribes to the end of the term. */
  #monitor(term: Term): void {
    const { clock } = this.context;
    const startedAt = clock.now().mono;
    void this.acquisition.challenges.health.watch(term.stopped, () => {
      term.noteFailure();
      void term.quit({ reason: 'resigned', noticeIfSlow: true });
    });
    term.stopped.onceSet(() => this.#setState('stepping down'));
    term.ended.onceSet(() => {
      this.holdOff.recordTerm(clock.now().mono - startedAt);
      if (startsHoldOff(term.quitting) && term.over !== 'expired') this.holdOff.start(term.term);
      if (term.over === 'cloned') this.#onCloned(term);
      else this.succession?.rejoin();
    });
  }

  /** A clone of this process wrote first, so this process continues under a new id. */
  #onCloned(term: Term): void {
    if (term.ownership.holder === this.context.id) this.takeNewIdentity();
  }

  #setState(state: CandidateState): void {
    const was = this.#state;
    if (was === state || was === 'closed') return;
    this.#state = state;
    this.context.emitter.emit('state', { state, was });
  }
}
