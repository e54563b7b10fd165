/** Sends the writes that may win the lease, and learns from replies and reads whether one of them has. */
import { type Instant, sleep } from '../../base/clock.js';
import { isTenureError, type TenureError } from '../../base/errors.js';
import { wasAbandoned } from '../../base/hedge.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { refusedUnchangedError, showsOwnAcquisition, wasNotApplied } from '../../lease/outcome.js';
import { type LeaseRecord, sameVersion, type Version } from '../../lease/record.js';
import type { AcquireWrite, Reply } from '../../lease/store.js';
import type { Context } from '../context.js';
import { asTenureError, sendRequest } from '../request.js';
import { likelyNonces } from '../term/nonces.js';
import type { WonTerm } from '../term/won-term.js';
import type { Observation, RecordWatcher } from '../watch/record-watcher.js';
import { type Bid, type Claims, type LeaseClaim, mayStillLand } from './claims.js';
import type { HoldOff } from './hold-off.js';
import { newOwnerToken } from './owner-token.js';

/** The extra conditions of an acquisition whose version was named by a datagram and not read. */
export type Unread = Pick<AcquireWrite, 'freeAfter' | 'ended' | 'knownHints'>;

export class Bidder {
  /** The suffix of the owner tokens of the current campaign. */
  suffix: string | undefined;
  /** Failed writes in a row. */
  #failures = 0;
  #lastFailure: TenureError | undefined;
  #fenceTerm = 0;
  #value: unknown;

  constructor(
    private readonly context: Context,
    private readonly watcher: RecordWatcher,
    private readonly claims: Claims,
    private readonly holdOff: HoldOff,
    /** Called when a clone of this process turns out to lead under its id. */
    private readonly onCloned: () => void,
  ) {
    this.#value = context.value;
  }

  /** The failure of the most recent write, unless a later one has had a reply. */
  get failure(): TenureError | undefined {
    return this.#lastFailure;
  }

  clearFailure(): void {
    this.#lastFailure = undefined;
  }

  /** Makes the next acquisition choose a term above that of a fence that was found. */
  fenceSeenAt(term: number): void {
    this.#fenceTerm = Math.max(this.#fenceTerm, term);
  }

  /** The electing write: one conditional update on the version in `seen`, or the creation of the first record. */
  async acquire(seen: Observation, stop: ReadonlyLatch, unread?: Unread): Promise<WonTerm | undefined> {
    const { context } = this;
    const { record } = seen;
    let bid: Bid | undefined;
    try {
      const above = record === undefined ? await this.#survivingFence() : this.#fenceTerm;
      if (stop.isSet) return undefined;
      const { id, store } = context;
      const claim = this.claims.bid(record, () => newOwnerToken(context, this.suffix));
      bid = claim;
      const term = Math.max(record?.term ?? 0, above) + 1;
      const prepare = this.preparer(claim, { term, beat: 0 });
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
      const won = this.handleReply(reply, id, claim);
      if (won !== undefined) return won;
      if (!mayStillLand(claim, reply.record)) this.claims.drop(claim);
    } catch (cause) {
      if (bid !== undefined && noTryCanLand(bid, cause)) this.claims.drop(bid);
      // If the table rejects the value, lead without one.
      if (isTenureError(cause, 'RequestInvalid')) this.#value = undefined;
      await this.backOff(asTenureError(cause, `Acquiring election "${context.election}"`), stop);
    }
    return undefined;
  }

  /**
   * Returns the function to call at the moment a write that may win the lease is sent. It records the send time and the
   * write nonce in the claim, sends the expiry timer, arms the guardian, and returns the fields of the write.
   * @param version the version that the write leaves in the record
   */
  preparer(claim: LeaseClaim, version: Version): (sent: Instant) => Omit<AcquireWrite, 'seen'> & { mark: string } {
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
  handleReply(
    { applied, record }: Reply,
    id: string,
    { attempt, sentAt, nonces, secret }: LeaseClaim,
  ): WonTerm | undefined {
    const { context } = this;
    if (context.id !== id) return undefined; // this process was found to be a clone while the write was in flight
    if (record !== undefined && (applied || showsOwnAcquisition(record, id, attempt))) {
      context.view.see(record);
      return applied ? this.#onWin({ record, sentAt, handedOver: false, nonces, secret }) : this.findWin(record);
    }
    this.#resetFailures();
    context.guardian?.forget();
    this.watcher.observeRefusal(record);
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

  findWin(record: LeaseRecord | undefined): WonTerm | undefined {
    const claim = this.claims.wonBy(record, this.context.id);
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
    this.claims.prune(record);
    if (this.claims.hasTooManyBids) this.claims.dropDeadBids(record);
    this.claims.updatePending(record);
    return undefined;
  }

  #onWin(won: WonTerm): WonTerm {
    this.#resetFailures();
    this.claims.clear(); // all of them were for terms up to this one
    this.holdOff.lift();
    return won;
  }

  /** Reports a failed write, and resolves when it is time for the next try. */
  async backOff(failure: TenureError, stop: ReadonlyLatch): Promise<void> {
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
}

/** Whether nothing was sent for the claim, or only the one try that is known not to have been applied. */
const noTryCanLand = ({ nonces }: LeaseClaim, failure: unknown): boolean =>
  nonces.length === (wasNotApplied(failure) ? 1 : 0);
