/**
 * The holder's writes within one term. Each has a fresh nonce, and a heartbeat counter above all that were sent before.
 * `term.ts` and `renewals.ts` decide how the replies affect the term.
 */
import type { CallOptions } from '../../base/call-options.js';
import type { Instant } from '../../base/clock.js';
import { isTenureError } from '../../base/errors.js';
import { wasAbandoned } from '../../base/hedge.js';
import { Latch } from '../../base/latch.js';
import {
  endReasonOf,
  type HolderOutcome,
  outcomeOfRelease,
  outcomeOfRenewal,
  refusedUnchangedError,
  wasNotApplied,
} from '../../lease/outcome.js';
import type { Challenger, LeaseRecord, Version } from '../../lease/record.js';
import type { Reply, ResignWrite, TermOwnership, TermSettings, WriteNonces } from '../../lease/store.js';
import { NOTICE_RANK } from '../challenge-rules.js';
import type { Context } from '../context.js';
import type { ReleaseProof } from '../hint.js';
import { asTenureError, type RequestLimits, readNow, sendRequest } from '../request.js';
import { Nonces } from './nonces.js';

/** The result of one write. Without a reply, the outcome is `unclear`. */
export interface WriteResult {
  readonly outcome: HolderOutcome;
  /** When the write was sent. The lease counts from then. */
  readonly sent: Instant;
  /** The record in the reply. */
  readonly record: LeaseRecord | undefined;
  /** Why there was no reply. */
  readonly failure?: unknown;
}

/** One write, and how to interpret its reply. */
interface WriteSpec {
  readonly operation: 'renew' | 'proclaim' | 'resign' | 'handOver';
  readonly action: string;
  readonly limits: RequestLimits;
  /** Generates the write's nonce, and sends its expiry timer if it has one. */
  readonly mark: () => string;
  readonly send: (marks: WriteNonces, at: number, options: CallOptions) => Promise<Reply>;
  readonly interpret: (marks: WriteNonces, reply: Reply) => HolderOutcome;
  /** The owner token of the challenge that this release responds to. */
  readonly answers?: string | undefined;
}

export class TermWrites {
  #beat: number;
  #declare: TermSettings | undefined;
  readonly #nonces: Nonces;
  /** The heartbeat counter last seen in the record. */
  #seenBeat: number;
  /** Set with the first try of a release. */
  readonly #releasing = new Latch();

  /**
   * @param record the first record that showed this term
   * @param declare the timings, priority and value to write with the first renewal after a hand-over
   * @param sent the nonces of writes that this process has already sent for this term
   * @param secret the secret of the owner token, if it has one
   */
  constructor(
    private readonly context: Context,
    private readonly ownership: TermOwnership,
    record: LeaseRecord,
    declare: TermSettings | undefined,
    sent: readonly string[] = [],
    private readonly secret?: string,
  ) {
    this.#nonces = new Nonces(record.mark, sent);
    this.#beat = record.beat;
    this.#seenBeat = record.beat;
    this.#declare = declare;
  }

  /** Sends one heartbeat, with the proclaimed value if there is a new one. */
  async renew(limits: RequestLimits, proclaim: { value: unknown } | undefined): Promise<WriteResult> {
    const { store, expiryTimers, guardian } = this.context;
    const { ownership } = this;
    const declare = this.#declare;
    const value = proclaim && { value: proclaim.value }; // only the value: every field here is written to the record
    this.#beat += 1;
    const beat = this.#beat;
    const written = await this.#send({
      operation: proclaim === undefined ? 'renew' : 'proclaim',
      action: `A heartbeat of term ${ownership.term}`,
      limits,
      mark: () => expiryTimers.send({ ...ownership, beat }),
      send: (marks, at, options) => {
        guardian?.keep({ ownership, marks: { known: [...marks.known, marks.next] }, at });
        return store.renew({ ownership, marks, beat, at, declare, proclaim: value }, options);
      },
      interpret: (marks, reply) => outcomeOfRenewal(ownership, marks, reply, this.#nonces.isMine),
    });
    if (written.outcome.is === 'landed') this.#declare = undefined;
    return written;
  }

  /**
   * Hands over to `challenger` if there is one. Otherwise releases the lease, reserved for `successor` if given.
   * @param ending.expired record the reason `expired`, because no heartbeat succeeded in time
   * @param ending.answers the owner token of the challenge that this release responds to
   */
  async release(
    limits: RequestLimits,
    challenger: Challenger | undefined,
    ending: Pick<ResignWrite, 'successor' | 'expired' | 'hasFailed' | 'answers' | 'paused'>,
  ): Promise<WriteResult> {
    const { store, expiryTimers, random } = this.context;
    const { ownership } = this;
    this.#releasing.set();
    if (challenger === undefined) this.#beat += 1;
    const beat = this.#beat;
    return this.#send({
      operation: challenger === undefined ? 'resign' : 'handOver',
      action: `Releasing term ${ownership.term}`,
      limits,
      mark: () => (challenger === undefined ? random.id() : expiryTimers.send({ term: ownership.term + 1, beat: 0 })),
      send: (marks, at, options) =>
        challenger === undefined
          ? store.resign({ ownership, marks, beat, at, ...ending }, options)
          : store.handOver({ ownership, marks, challenger, at }, options),
      interpret: (_marks, reply) => outcomeOfRelease(ownership, reply, this.#nonces.isMine),
      answers: ending.answers,
    });
  }

  /**
   * Tells the standbys that a release will replace the next heartbeat. The notice is stored as a challenge of the lowest
   * rank. It only makes standbys poll more often, so nothing waits for it, and its failure is ignored.
   * @param refused the owner token of a refused challenge, which outranks the notice and is withdrawn first
   */
  giveNotice(refused: string | undefined): void {
    const { context } = this;
    const { term, holder } = this.ownership;
    const challenger = { id: holder, attempt: context.random.id(), rank: NOTICE_RANK, why: 'closing', stands: false };
    const send = async (options: CallOptions) => {
      if (refused !== undefined) await context.store.withdraw({ attempt: refused }, options);
      return context.store.challenge({ term, holder, challenger }, options);
    };
    sendRequest(context, 'notice', send, { until: this.#releasing }).catch(() => {});
  }

  /** The version that the next release will write. */
  nextRelease(challenger: Challenger | undefined): Version {
    const { term } = this.ownership;
    return challenger === undefined ? { term, beat: this.#beat + 1 } : { term: term + 1, beat: 0 };
  }

  /** Tells whether this process generated a write nonce. */
  get isMine(): Nonces['isMine'] {
    return this.#nonces.isMine;
  }

  /** Whoever has this can end the term, so it must stay private until the work has ended. */
  get proof(): ReleaseProof | undefined {
    return this.secret === undefined ? undefined : { secret: this.secret, beat: this.#seenBeat };
  }

  /** Reads the record, and returns whether it still shows this term as held. */
  async stillHeld(): Promise<boolean> {
    const record = await readNow(this.context);
    return record !== undefined && endReasonOf(this.ownership, record, this.#nonces.isMine) === undefined;
  }

  #learn(record: LeaseRecord): void {
    if (endReasonOf(this.ownership, record) !== undefined) return;
    this.#nonces.see(record.mark);
    this.#seenBeat = record.beat;
    this.#beat = Math.max(this.#beat, record.beat); // a backup may have renewed
  }

  async #send({ operation, action, limits, mark, send, interpret, answers }: WriteSpec): Promise<WriteResult> {
    const { emitter, clock } = this.context;
    const sendTry = async (options: CallOptions, sent: Instant) => {
      const marks = this.#nonces.add(mark()); // generated at send time, so that a clone gets a different one
      try {
        const { applied, record } = await send(marks, Math.round(sent.wall), options);
        return { applied, record, marks, sent };
      } catch (failure) {
        if (wasNotApplied(failure)) this.#nonces.remove(marks.next);
        throw failure;
      }
    };
    try {
      const reply = await sendRequest(this.context, operation, sendTry, limits);
      const { record, marks, sent } = reply;
      const outcome = interpret(marks, reply);
      // A refusal is expected if a later write overtook this one, or if the record's nonce was not in the condition.
      const isSurprise = outcome.is === 'unclear' && record !== undefined && marks.known.includes(record.mark);
      const isCorrected = answers !== undefined && (record?.challenger?.attempt ?? answers) !== answers;
      if (isSurprise && !isCorrected && record.beat < this.#beat)
        emitter.emit('error', refusedUnchangedError(action, record));
      if (record !== undefined && outcome.is !== 'over') this.#learn(record);
      return { outcome, sent, record };
    } catch (failure) {
      // An invalid value must not keep a new leader from renewing after a hand-over.
      if (isTenureError(failure, 'RequestInvalid') && this.#declare !== undefined) {
        this.#declare = { ...this.#declare, value: undefined };
      }
      if (!wasAbandoned(failure)) emitter.emit('error', asTenureError(failure, action));
      return { outcome: { is: 'unclear' }, sent: clock.now(), record: undefined, failure };
    }
  }
}
