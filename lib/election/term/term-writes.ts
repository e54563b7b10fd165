/**
 * The holder's writes within one term. Each has a fresh nonce, and a heartbeat counter above all that were sent before.
 * `term.ts` and `renewals.ts` decide how the replies affect the term.
 */
import type { CallOptions } from '../../base/call-options.js';
import type { Instant } from '../../base/clock.js';
import { isTenureError } from '../../base/errors.js';
import {
  endOf,
  type Fate,
  fateOfRelease,
  fateOfRenewal,
  refusedUnchanged,
  wasNotApplied,
} from '../../lease/outcome.js';
import type { Challenger, LeaseRecord, Version } from '../../lease/record.js';
import type { Declaration, Marks, Reply, Tenancy } from '../../lease/store.js';
import type { Context } from '../context.js';
import { asTenureError, call, readNow } from '../request.js';

/** The limit on nonces in one condition. If an older write has landed, the refusal reveals it. */
export const MARKS_NAMED = 20;
/** The limit on remembered nonces. A table that is restored during the term can show an old one. */
const MARKS_KEPT = 200;

/** The result of one write. Without a reply, the outcome is `unclear`. */
export interface Written {
  readonly fate: Fate;
  /** When the write was sent. The lease counts from then. */
  readonly sent: Instant;
  /** The record in the reply. */
  readonly record: LeaseRecord | undefined;
  /** Why there was no reply. */
  readonly failure?: unknown;
}

/** One write, and how to interpret its reply. */
interface Sending {
  readonly operation: 'renew' | 'proclaim' | 'resign' | 'handOver';
  readonly doing: string;
  readonly limitMs: number;
  /** Generates the write's nonce, and sends its expiry timer if it has one. */
  readonly mark: () => string;
  readonly send: (marks: Marks, at: number, options: CallOptions) => Promise<Reply>;
  readonly judge: (marks: Marks, reply: Reply) => Fate;
  /** The owner token of the challenge that this release responds to. */
  readonly answers?: string | undefined;
}

export class TermWrites {
  #beat: number;
  #declare: Declaration | undefined;
  /** The nonce last seen in the record. */
  #seen: string | undefined;
  /** The nonces of this term's writes, oldest first. Writes sent after the one last seen may still land. */
  #sent: string[];

  /**
   * @param record the first record that showed this term
   * @param declare the timings, priority and value to write with the first renewal after a hand-over
   * @param sent the nonces of writes that this process has already sent for this term
   */
  constructor(
    private readonly context: Context,
    private readonly office: Tenancy,
    record: LeaseRecord,
    declare: Declaration | undefined,
    sent: readonly string[] = [],
  ) {
    this.#sent = [...sent];
    this.#beat = record.beat;
    this.#seen = record.mark;
    this.#declare = declare;
  }

  /** Sends one heartbeat, with the proclaimed value if there is a new one. */
  async renew(limitMs: number, proclaim: { value: unknown } | undefined): Promise<Written> {
    const { store, notices, guardian } = this.context;
    const { office } = this;
    const declare = this.#declare;
    const value = proclaim && { value: proclaim.value }; // only the value: every field here is written to the record
    this.#beat += 1;
    const beat = this.#beat;
    const written = await this.#send({
      operation: proclaim === undefined ? 'renew' : 'proclaim',
      doing: `A heartbeat of term ${office.term}`,
      limitMs,
      mark: () => notices.mail({ ...office, beat }),
      send: (marks, at, options) => {
        guardian?.keep({ office, marks: { known: [...marks.known, marks.next] }, at });
        return store.renew({ office, marks, beat, at, declare, proclaim: value }, options);
      },
      judge: (marks, reply) => fateOfRenewal(office, marks, reply, this.#isMine),
    });
    if (written.fate.is === 'landed') this.#declare = undefined;
    return written;
  }

  /**
   * Hands over to `challenger` if there is one. Otherwise releases the lease, reserved for `successor` if given.
   * @param expired record the reason `expired`, because no heartbeat succeeded in time
   * @param answers the owner token of the challenge that this release responds to
   */
  async release(
    limitMs: number,
    heir: Challenger | undefined,
    { successor, expired, answers }: { successor: string | undefined; expired: boolean; answers: string | undefined },
  ): Promise<Written> {
    const { store, notices, chance } = this.context;
    const { office } = this;
    if (heir === undefined) this.#beat += 1;
    const beat = this.#beat;
    return this.#send({
      operation: heir === undefined ? 'resign' : 'handOver',
      doing: `Releasing term ${office.term}`,
      limitMs,
      mark: () =>
        heir === undefined ? chance.attempt() : notices.mail({ term: office.term + 1, beat: 0, attempt: heir.attempt }),
      send: (marks, at, options) =>
        heir === undefined
          ? store.resign({ office, marks, beat, at, successor, expired, answers }, options)
          : store.handOver({ office, marks, challenger: heir, at }, options),
      judge: (_marks, reply) => fateOfRelease(office, reply, this.#isMine),
      answers,
    });
  }

  /** The version that the latest release writes. */
  released(heir: Challenger | undefined): Version {
    const { term } = this.office;
    return heir === undefined ? { term, beat: this.#beat } : { term: term + 1, beat: 0 };
  }

  /** Reads the record, and returns whether it still shows this term as held. */
  async stillHeld(): Promise<boolean> {
    const record = await readNow(this.context);
    return record !== undefined && endOf(this.office, record, this.#isMine) === undefined;
  }

  /** Records the nonce `next`, and returns it with the nonces that its write accepts in the record. */
  #marks(next: string): Marks {
    const underWay = this.#sent.slice(this.#sent.indexOf(this.#seen ?? '') + 1);
    this.#sent.push(next);
    if (this.#sent.length > MARKS_KEPT) this.#sent.shift();
    return { known: [this.#seen, ...underWay.slice(-MARKS_NAMED)], next };
  }

  /** A missing nonce means that an older release or an operator wrote the record, not a clone. */
  #isMine = (mark: string | undefined): boolean =>
    mark === undefined || mark === this.#seen || this.#sent.includes(mark);

  #learn(record: LeaseRecord): void {
    if (endOf(this.office, record) === undefined) this.#seen = record.mark;
  }

  async #send({ operation, doing, limitMs, mark, send, judge, answers }: Sending): Promise<Written> {
    const { emitter, clock } = this.context;
    let sent = clock.now();
    let marks: Marks = { known: [], next: '' };
    try {
      const reply = await call(
        this.context,
        operation,
        (options, at) => {
          sent = at;
          marks = this.#marks(mark()); // generated at send time, so that a clone gets a different one
          return send(marks, Math.round(at.wall), options);
        },
        limitMs,
      );
      const fate = judge(marks, reply);
      const { record } = reply;
      // A refusal is expected if a later write overtook this one, or if the record's nonce was not in the condition.
      const isSurprise = fate.is === 'unclear' && record !== undefined && marks.known.includes(record.mark);
      const isCorrected = answers !== undefined && (record?.challenger?.attempt ?? answers) !== answers;
      if (isSurprise && !isCorrected && record.beat < this.#beat)
        emitter.emit('error', refusedUnchanged(doing, record));
      if (record !== undefined && fate.is !== 'over') this.#learn(record);
      return { fate, sent, record };
    } catch (failure) {
      if (wasNotApplied(failure)) this.#sent = this.#sent.filter((one) => one !== marks.next);
      // An invalid value must not keep a new leader from renewing after a hand-over.
      if (isTenureError(failure, 'RequestInvalid') && this.#declare !== undefined) {
        this.#declare = { ...this.#declare, value: undefined };
      }
      emitter.emit('error', asTenureError(failure, doing));
      return { fate: { is: 'unclear' }, sent, record: undefined, failure };
    }
  }
}
