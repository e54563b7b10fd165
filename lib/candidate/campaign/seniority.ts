/** Counts for how long a standby has waited, and stores that when failing leaders keep it out: see `precedence.ts`. */
import type { CallOptions } from '../../base/call-options.js';
import { followsFailure } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { WaiterWrite } from '../../lease/store.js';
import type { Context } from '../context.js';
import { sendRequest } from '../request.js';
import { formatWaiter, LONG_TERM_MS, lastedMs, waiterSince } from '../watch/precedence.js';

/** A standby speaks up after this many failed terms in a row, each shorter than this. Rarer ones keep the usual order. */
const FAILURES = { inARow: 2, shorterThanMs: 300_000 };
/**
 * It also does so after this many terms of any kind, because a broken host may resign, or be told to shut down. Healthy
 * hosts that alternate look the same, so it does that only in one of as many terms.
 */
const TERMS_IN_A_ROW = 5;
/** A write is repeated if it has failed, or if a standby that has waited for less time has come first. */
const MAX_WRITES_PER_TERM = 3;
/** A standby that closes waits for its writes, also in an outage. */
const WRITE_LIMIT_MS = 500;

export class Seniority {
  /** The first term behind which this candidate has waited, since it last led. */
  #since: number | undefined;
  /** The latest term that it has seen. */
  #term = 0;
  /** How many short terms in a row have passed to another candidate. Those between two polls count too. */
  #terms = 0;
  /** How many of the latest have failed. */
  #failures = 0;
  #writes = 0;
  /** The hint that it has sent, while the record may have it. */
  #sent: string | undefined;
  #writing: Promise<unknown> | undefined;

  constructor(private readonly context: Context) {}

  get since(): number | undefined {
    return this.#since;
  }

  /** The hints that the record may have without binding this candidate, as far as it knows them. */
  knownHints(record: LeaseRecord): readonly string[] {
    return [...new Set([record.waiter, this.#sent])].filter((hint) => typeof hint === 'string');
  }

  /** Starts again, because this candidate has won. */
  reset(): void {
    this.#since = undefined;
    this.#sent = undefined;
  }

  /** Takes note of a record that has not made this candidate the leader. */
  see(record: LeaseRecord | undefined): void {
    if (record === undefined) return;
    // The term falls if the table is restored.
    if (this.#since === undefined || record.term < this.#term) {
      this.#since = record.holder === undefined ? record.term + 1 : record.term;
      this.#terms = this.#failures = 0;
    } else if (record.term > this.#term) {
      const passed = record.term - this.#term;
      this.#terms += passed;
      this.#failures = followsFailure(record) ? this.#failures + passed : 0;
    }
    if (record.term !== this.#term) {
      this.#writes = 0;
      if (record.waiter !== this.#sent && this.#writing === undefined) this.#sent = undefined;
    }
    this.#term = record.term;
    if (lastedMs(record) >= FAILURES.shorterThanMs) this.#failures = 0;
    if (lastedMs(record) >= LONG_TERM_MS) this.#terms = 0;
  }

  /**
   * Stores the hint if it is due, and removes it once a term has lasted. Nothing waits for those writes, so they cannot
   * delay a takeover.
   */
  speakUp(record: LeaseRecord | undefined): void {
    const since = this.#since;
    const isOverdue = this.#terms >= TERMS_IN_A_ROW && this.#term % TERMS_IN_A_ROW === 0;
    const isKeptOut = this.#failures >= FAILURES.inARow || isOverdue;
    if (record === undefined || since === undefined || this.#writing !== undefined) return;
    if (!isKeptOut) {
      if (lastedMs(record) >= FAILURES.shorterThanMs) void this.withdraw();
      return;
    }
    if (this.#writes >= MAX_WRITES_PER_TERM) return;
    if ((waiterSince(record) ?? Number.POSITIVE_INFINITY) <= since) return;
    this.#writes += 1;
    this.#sent = formatWaiter(since, record.term);
    const seen = typeof record.waiter === 'string' ? record.waiter : undefined;
    this.#writing = this.#write({ waiter: this.#sent, seen }).finally(() => {
      this.#writing = undefined;
    });
  }

  /** Removes this candidate's hint, as when it stops campaigning. A standby that has waited as long stores it again. */
  async withdraw(): Promise<void> {
    const seen = this.#sent;
    if (seen === undefined) return;
    this.#sent = undefined;
    this.#writes = 0;
    await this.#writing;
    await this.#write({ waiter: undefined, seen });
  }

  /** A failure is ignored, because the polls report an outage, and no guarantee rests on a hint. */
  async #write(write: WaiterWrite): Promise<void> {
    const { context } = this;
    const send = (options: CallOptions) => context.store.nameWaiter(write, options);
    await sendRequest(context, 'notice', send, { limitMs: WRITE_LIMIT_MS }).catch(() => {});
  }
}
