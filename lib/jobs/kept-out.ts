/** Notices that a job cannot start because permanent work leads its election. */
import { isTermOfOneRun } from '../candidate/campaign/owner-token.js';
import type { Context } from '../candidate/context.js';
import { OVERDUE_MS } from './job-status.js';
import { unfinishedRun } from './run-history.js';
import type { RunRecord } from './run-record.js';
import type { RunReports } from './run-reports.js';

/** One wait for the lease. It reports at most once. */
export class KeptOut {
  /** Since when every check has found a permanent leader, on the monotonic clock. */
  #since: number;
  #isReported = false;

  constructor(
    private readonly context: Context,
    private readonly reports: RunReports,
  ) {
    this.#since = context.clock.now().mono;
  }

  /** @param last the run record, or undefined if it could not be read */
  check(last: RunRecord | undefined): void {
    if (this.#isReported) return;
    const { mono } = this.context.clock.now();
    // While a run is unfinished, the holder may be one of the job's own hosts.
    const isIdle = last !== undefined && unfinishedRun(last) === undefined;
    const holder = isIdle ? this.#permanentLeader() : undefined;
    if (holder === undefined) {
      this.#since = mono;
    } else if (mono - this.#since >= OVERDUE_MS) {
      this.#isReported = true;
      this.reports.ledBy(holder);
    }
  }

  /** The holder, if it is renewing a term that it has not won for one run. */
  #permanentLeader(): string | undefined {
    const { clock, view } = this.context;
    const lease = view.latest;
    if (lease === undefined || isTermOfOneRun(lease)) return undefined;
    return clock.now().wall - lease.renewedAt <= lease.leaseMs ? lease.holder : undefined;
  }
}
