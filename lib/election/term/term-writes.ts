/**
 * The writes of one term's holder (section 3): each with a beat above all it has sent in this term, and with a mark of its
 * own. What their answers mean for the term is decided in `term.ts` and `renewals.ts`.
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

/** So many marks at most are named in one condition. What is older and has landed is found out by a refusal. */
export const MARKS_NAMED = 20;
/** So many are remembered: a table that was restored within the term shows one that was seen long ago. */
const MARKS_KEPT = 200;

/** What became of a write; a lost answer says nothing. */
export interface Written {
  readonly fate: Fate;
  /** When it was sent: a lease counts from there. */
  readonly sent: Instant;
  /** The record as the answer showed it. */
  readonly record: LeaseRecord | undefined;
  /** Why there was no answer. */
  readonly failure?: unknown;
}

/** One write of the holder, and how its answer is read. */
interface Sending {
  readonly operation: 'renew' | 'proclaim' | 'resign' | 'handOver';
  readonly doing: string;
  readonly limitMs: number;
  /** Draws the mark that the write leaves, and mails its notice if there is one. */
  readonly mark: () => string;
  readonly send: (marks: Marks, at: number, options: CallOptions) => Promise<Reply>;
  readonly judge: (marks: Marks, reply: Reply) => Fate;
  /** The attempt of the challenge that it is vacated for. */
  readonly answers?: string | undefined;
}

export class TermWrites {
  #beat: number;
  #declare: Declaration | undefined;
  /** The mark last seen in the record. */
  #seen: string | undefined;
  /** Those of this term's writes, the newest last. What was sent after the one that was seen may still land. */
  #sent: string[];

  /**
   * @param record as it showed this term first
   * @param declare what a newcomer in a handed office declares with its first renewal
   * @param sent the marks of what this process has sent for this term before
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

  /** One heartbeat, with what is proclaimed if there is something new. */
  async renew(limitMs: number, proclaim: { value: unknown } | undefined): Promise<Written> {
    const { store, notices, guardian } = this.context;
    const { office } = this;
    const declare = this.#declare;
    const value = proclaim && { value: proclaim.value }; // and nothing else of it: what is here is set in the record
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
   * Gives the office back: to `heir` in one write if there is one, else to any candidate, or to `successor` first.
   * @param expired no heartbeat has landed in time: the record is to say so
   * @param answers the attempt of the challenge that it is vacated for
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
      doing: `Giving back term ${office.term}`,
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

  /** What the release that was sent last leaves in the record. */
  released(heir: Challenger | undefined): Version {
    const { term } = this.office;
    return heir === undefined ? { term, beat: this.#beat } : { term: term + 1, beat: 0 };
  }

  /** True if the record still shows this term in office. */
  async stillHeld(): Promise<boolean> {
    const record = await readNow(this.context);
    return record !== undefined && endOf(this.office, record, this.#isMine) === undefined;
  }

  /** The marks of a write that leaves `next`. */
  #marks(next: string): Marks {
    const underWay = this.#sent.slice(this.#sent.indexOf(this.#seen ?? '') + 1);
    this.#sent.push(next);
    if (this.#sent.length > MARKS_KEPT) this.#sent.shift();
    return { known: [this.#seen, ...underWay.slice(-MARKS_NAMED)], next };
  }

  /** Absent: an older version of tenure, or an operator, has written the record; no clone of this process has. */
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
          marks = this.#marks(mark()); // now, and not before: a clone of this process draws another one
          return send(marks, Math.round(at.wall), options);
        },
        limitMs,
      );
      const fate = judge(marks, reply);
      const { record } = reply;
      // A renewal that was overtaken by the answer to a later one, or whose mark was not named, is no surprise.
      const isSurprise = fate.is === 'unclear' && record !== undefined && marks.known.includes(record.mark);
      const isCorrected = answers !== undefined && (record?.challenger?.attempt ?? answers) !== answers;
      if (isSurprise && !isCorrected && record.beat < this.#beat)
        emitter.emit('error', refusedUnchanged(doing, record));
      if (record !== undefined && fate.is !== 'over') this.#learn(record);
      return { fate, sent, record };
    } catch (failure) {
      if (wasNotApplied(failure)) this.#sent = this.#sent.filter((one) => one !== marks.next);
      // A value that the table does not take must not keep a newcomer from its office.
      if (isTenureError(failure, 'RequestInvalid') && this.#declare !== undefined) {
        this.#declare = { ...this.#declare, value: undefined };
      }
      emitter.emit('error', asTenureError(failure, doing));
      return { fate: { is: 'unclear' }, sent, record: undefined, failure };
    }
  }
}
