/**
 * Lets a job's other hosts go first after a try of this host has failed. Otherwise a broken host that is nearest to the
 * table, or whose clock is ahead, would take every firing.
 *
 * Such a host waits for about a second before it starts a firing, until it has succeeded again. One that has failed twice
 * in a row waits longer than any that has failed once. Each later failure of another host shortens the wait, so hosts
 * that have all failed take turns.
 *
 * A second is too short for a clock that is further ahead. So a host that sees another fail twice stores that it is
 * there, and those that have failed since its own last try then wait for longer.
 */
import { machineOf } from '../candidate/candidate-id.js';
import type { JobRun } from '../names/job-run.js';
import { runsOf } from './run-history.js';
import type { PassedOver, RunRecord } from './run-record.js';

const SHORT_WAIT_MS = 1_000;
/** It stays below the time after which a job is overdue. */
const LONG_WAIT_MS = 100_000;
const MAX_REMEMBERED_HOSTS = 100;

/** This host's last try, if that has failed. */
interface OwnFailure {
  readonly term: number;
  /** Whether its try before that has failed too. */
  readonly isRepeated: boolean;
  /** The failures of other hosts since then. */
  laterFailures: number;
}

/** What one host has learnt from the job's history. It remembers its own failure after the history has dropped it. */
export class GivingWay {
  /** The term of the latest try that has been counted. Undefined before the first read. */
  #countedTerm: number | undefined;
  /** The latest term that had started at the first read. Up to it, a try may be that of this host's earlier process. */
  #inheritedTerm = 0;
  #failure: OwnFailure | undefined;
  /** The other hosts that have failed since the last success, and since this host's last try. */
  readonly #failedHosts = new Set<string>();
  /** Whether one of them has done so twice. */
  #isPassedOver = false;
  #hasOtherSucceeded = false;

  constructor(private readonly host: { readonly id: string; readonly priority: number }) {}

  /** Whether the last try has succeeded on another host, and this one is not preferred. */
  get isReserve(): boolean {
    return this.#hasOtherSucceeded && this.host.priority === 0;
  }

  see(record: RunRecord): void {
    const runs = runsOf(record);
    const latestTerm = Math.max(0, ...runs.map(({ term = 0 }) => term));
    // The term falls if the table is restored.
    if (this.#countedTerm === undefined || latestTerm < this.#countedTerm) {
      this.#countedTerm = 0;
      this.#failure = undefined;
      this.#inheritedTerm = latestTerm;
    }
    for (const run of runs.toReversed()) {
      if (run.outcome !== 'running' && (run.term ?? 0) > this.#countedTerm!) this.#count(run);
    }
    // Nobody has used the time that this host has left to the others.
    if (runs[0]?.outcome === 'missed') {
      this.#failure = undefined;
      this.#hasOtherSucceeded = false;
    }
  }

  /** @param mayWaitLong false for a single call, whose caller may not have that much time */
  waitMs({ passedOver }: RunRecord, mayWaitLong: boolean): number {
    const failure = this.#failure;
    if (failure === undefined) return 0;
    const isAsked = passedOver !== undefined && passedOver.since < failure.term && failure.term <= passedOver.term;
    if (isAsked && mayWaitLong) return LONG_WAIT_MS;
    if (this.#isPassedOver) return 0;
    const recency = 1 / (1 + failure.laterFailures);
    if (failure.isRepeated) return (1 + recency / 2) * SHORT_WAIT_MS;
    // A host that gives way to a healthy one gets no further try, so one failure must not undo a preference.
    return this.host.priority > 0 ? 0 : recency * SHORT_WAIT_MS;
  }

  /** The member to store if failing hosts keep this one out, unless another host has said as much. */
  toRecord({ passedOver }: RunRecord): PassedOver | undefined {
    if (!this.#isPassedOver) return undefined;
    const own = { since: this.#failure?.term ?? 0, term: this.#countedTerm! };
    return passedOver?.term === own.term && passedOver.since <= own.since ? undefined : own;
  }

  #count({ term = 0, host = '', outcome }: JobRun): void {
    const { id } = this.host;
    const isOwn = host === id || (term <= this.#inheritedTerm && machineOf(host) === machineOf(id));
    const hasFailed = outcome !== 'done';
    this.#countedTerm = term;
    this.#hasOtherSucceeded = !isOwn && !hasFailed;
    if (isOwn)
      this.#failure = hasFailed ? { term, isRepeated: this.#failure !== undefined, laterFailures: 0 } : undefined;
    if (isOwn || !hasFailed) {
      this.#failedHosts.clear();
      this.#isPassedOver = false;
      return;
    }
    this.#isPassedOver ||= this.#failedHosts.has(machineOf(host));
    if (this.#failedHosts.size < MAX_REMEMBERED_HOSTS) this.#failedHosts.add(machineOf(host));
    // The last failure before this process started may be its own, because a container returns under a new name.
    if (term === this.#inheritedTerm) this.#failure ??= { term, isRepeated: false, laterFailures: 0 };
    if (this.#failure !== undefined) this.#failure.laterFailures += 1;
  }
}
