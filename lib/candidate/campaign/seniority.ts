/** Counts for how long a standby has waited, and stores that when failing leaders keep it out: see `precedence.ts`. */
import type { CallOptions } from '../../base/call-options.js';
import { followsFailure } from '../../lease/reasons.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { WaiterWrite } from '../../lease/store.js';
import type { Context } from '../context.js';
import { sendRequest } from '../request.js';
import { formatWaiter, isLongTerm, waiterSince } from '../watch/precedence.js';

/** After a single failure, the usual order still applies, and nothing is written. */
const FAILURES_IN_A_ROW = 2;
/** A write is repeated if it has failed, or if a standby that has waited for less time has come first. */
const MAX_WRITES_PER_TERM = 3;

export class Seniority {
  /** The first term behind which this candidate has waited, since it last led. */
  #since: number | undefined;
  /** The latest term that it has seen. */
  #term = 0;
  /** How many terms in a row it has seen fail, and pass to another candidate. Those between two polls count too. */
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
      this.#failures = 0;
    } else if (record.term > this.#term) {
      this.#failures = followsFailure(record) ? this.#failures + record.term - this.#term : 0;
    }
    if (record.term !== this.#term) {
      this.#writes = 0;
      if (record.waiter !== this.#sent && this.#writing === undefined) this.#sent = undefined;
    }
    this.#term = record.term;
    if (isLongTerm(record)) this.#failures = 0;
  }

  /** Stores the hint if it is due. Nothing waits for that write, so it cannot delay a takeover. */
  speakUp(record: LeaseRecord | undefined): void {
    const since = this.#since;
    if (record === undefined || since === undefined || this.#failures < FAILURES_IN_A_ROW) return;
    if (this.#writing !== undefined || this.#writes >= MAX_WRITES_PER_TERM) return;
    if ((waiterSince(record) ?? Number.POSITIVE_INFINITY) <= since) return;
    this.#writes += 1;
    this.#sent = formatWaiter(since, record.term);
    const seen = typeof record.waiter === 'string' ? record.waiter : undefined;
    this.#writing = this.#write({ waiter: this.#sent, seen }).finally(() => {
      this.#writing = undefined;
    });
  }

  /** Removes the hint of a candidate that stops campaigning. A standby that has waited as long stores it again. */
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
    await sendRequest(context, 'notice', send).catch(() => {});
  }
}
