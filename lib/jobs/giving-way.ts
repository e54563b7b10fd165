/**
 * Lets a job's other hosts go first after a try of this host has failed. Otherwise a broken host that is nearest to the
 * table, or whose clock is ahead, would take every firing.
 *
 * Such a host waits for a second before it starts a firing, until it has succeeded again. Each later failure of another
 * host shortens that wait, so hosts that have all failed take turns.
 *
 * A second is too short for a clock that is further ahead. So a host that sees two tries in a row fail elsewhere stores
 * that it is there, and those that have failed since its own last try then wait for longer.
 */
import { isSameMachine } from '../candidate/candidate-id.js';
import type { JobRun } from '../names/job-run.js';
import { runsOf } from './run-history.js';
import type { PassedOver, RunRecord } from './run-record.js';

const SHORT_WAIT_MS = 1_000;
/** It stays below the time after which a job is overdue. */
const LONG_WAIT_MS = 100_000;
const FAILURES_IN_A_ROW = 2;

/** An interrupted try says nothing about its host. */
const isEndedTry = ({ outcome, term, interrupted }: JobRun): boolean =>
  outcome !== 'running' && term !== undefined && !interrupted;

/** What one host has learnt from the job's history. It remembers its own failure after the history has dropped it. */
export class GivingWay {
  /** The term of the latest try that has been counted. Undefined before the first read. */
  #countedTerm: number | undefined;
  /** The term of this host's last try, if that has failed. */
  #failedTerm: number | undefined;
  /** The failures of other hosts since then. */
  #laterFailures = 0;
  /** How many of the latest tries have failed in a row on other hosts. */
  #failuresInARow = 0;
  /** The latest term that had started at the first read. Such a try can be that of an earlier process on this machine. */
  #inheritedTerm = 0;

  constructor(private readonly host: { readonly id: string }) {}

  see(record: RunRecord): void {
    const runs = runsOf(record);
    const latestTerm = Math.max(0, ...runs.map(({ term = 0 }) => term));
    // The term falls if the table is restored.
    if (this.#countedTerm === undefined || latestTerm < this.#countedTerm) {
      this.#countedTerm = 0;
      this.#failedTerm = undefined;
      this.#failuresInARow = 0;
      this.#inheritedTerm = latestTerm;
    }
    for (const run of runs.toReversed()) {
      if (isEndedTry(run) && run.term! > this.#countedTerm!) this.#count(run);
    }
  }

  /** @param mayWaitLong false for a single call, whose caller may not have that much time */
  waitMs({ passedOver }: RunRecord, mayWaitLong: boolean): number {
    const failedTerm = this.#failedTerm;
    if (failedTerm === undefined) return 0;
    const isAsked = passedOver !== undefined && passedOver.since < failedTerm && failedTerm <= passedOver.term;
    return isAsked && mayWaitLong ? LONG_WAIT_MS : SHORT_WAIT_MS / (1 + this.#laterFailures);
  }

  /** The member to store if failing hosts keep this one out, unless another host has said as much. */
  toRecord({ passedOver }: RunRecord): PassedOver | undefined {
    if (this.#failuresInARow < FAILURES_IN_A_ROW) return undefined;
    const own = { since: this.#failedTerm ?? 0, term: this.#countedTerm! };
    return passedOver?.term === own.term && passedOver.since <= own.since ? undefined : own;
  }

  #count({ term, host, outcome }: JobRun): void {
    const { id } = this.host;
    const isOwn = host === id || (term! <= this.#inheritedTerm && host !== undefined && isSameMachine(host, id));
    const hasFailed = outcome !== 'done';
    this.#countedTerm = term;
    this.#failuresInARow = hasFailed && !isOwn ? this.#failuresInARow + 1 : 0;
    if (isOwn) {
      this.#failedTerm = hasFailed ? term : undefined;
      this.#laterFailures = 0;
    } else if (hasFailed) this.#laterFailures += 1;
  }
}
