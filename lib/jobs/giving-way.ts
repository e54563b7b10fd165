/**
 * Lets a job's other hosts go first after a try of this host has failed. Otherwise a broken host that is nearest to the
 * table, or whose clock is ahead, would take every firing.
 *
 * A host that sees a try fail elsewhere stores that it is there. Each host that has failed since that one's own last try
 * then waits for a second before it starts a firing, until it has succeeded again. So a host that is alone never waits,
 * and hosts that have all failed run in rotation.
 *
 * A second is too short for a clock that is further ahead. So if a host has failed again although it was asked to give
 * way, the wait is long.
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
  /** The term of its try before that, if that has failed too. */
  readonly previousTerm: number | undefined;
}

/** One host's knowledge of the job's history. It remembers its own failure after the history has dropped it. */
export class GivingWay {
  /** The term of the latest try that has been counted. Undefined before the first read. */
  #countedTerm: number | undefined;
  /** The latest term that had started at the first read. Up to it, a try may be that of this host's earlier process. */
  #inheritedTerm = 0;
  #failure: OwnFailure | undefined;
  /** The latest failure, if it was the last try before this process started. A container may return under a new name. */
  #suspectedTerm: number | undefined;
  /** How often each other host has failed since the last success, and since this host's last try. */
  readonly #failuresOf = new Map<string, number>();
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
      this.#inheritedTerm = latestTerm;
      this.#forget();
    }
    for (const run of runs.toReversed()) {
      if (run.outcome !== 'running' && (run.term ?? 0) > this.#countedTerm!) this.#count(run);
    }
    // Nobody has used the time that this host has left to the others.
    if (runs[0]?.outcome === 'missed') this.#forget();
  }

  /** @param mayWaitLong false for a single call, whose caller may not have that much time, and for a requested run */
  waitMs({ passedOver }: RunRecord, mayWaitLong: boolean): number {
    if (passedOver === undefined) return 0;
    const failure = this.#failure;
    // A host that gives way to a healthy one gets no further try, so one failure must not undo a preference.
    const times = passedOver.times - Number(this.host.priority > 0);
    const term = failure?.term ?? this.#suspectedTerm;
    // The other host may read only at the next firing, so its hint can be one failure behind.
    const isAsked = term !== undefined && passedOver.since < term && (failure?.previousTerm ?? term) <= passedOver.term;
    if (!isAsked || times < 1) return 0;
    if (failure === undefined) return SHORT_WAIT_MS / 2;
    return times > 1 && mayWaitLong ? LONG_WAIT_MS : SHORT_WAIT_MS;
  }

  /** The member to store if a failing host is ahead of this one, unless another host has said as much. */
  toRecord({ passedOver }: RunRecord): PassedOver | undefined {
    // A host that has failed twice in a row is a worse choice than one that has failed once.
    const times = Math.max(0, ...this.#failuresOf.values()) - Number(this.#failure?.previousTerm !== undefined);
    if (times < 1) return undefined;
    const own = { since: this.#failure?.term ?? 0, term: this.#countedTerm!, times };
    return passedOver?.term === own.term && passedOver.since <= own.since ? undefined : own;
  }

  #count({ term = 0, host = '', outcome }: JobRun): void {
    const { id } = this.host;
    const machine = machineOf(host);
    const isOwn = host === id || (term <= this.#inheritedTerm && machine === machineOf(id));
    const hasFailed = outcome !== 'done';
    this.#countedTerm = term;
    this.#hasOtherSucceeded = !isOwn && !hasFailed;
    if (isOwn) {
      this.#failure = hasFailed ? { term, previousTerm: this.#failure?.term } : undefined;
      this.#suspectedTerm = undefined;
    }
    if (isOwn || !hasFailed) {
      this.#failuresOf.clear();
      return;
    }
    this.#suspectedTerm = term === this.#inheritedTerm ? term : undefined;
    if (this.#failuresOf.size >= MAX_REMEMBERED_HOSTS) this.#failuresOf.clear();
    this.#failuresOf.set(machine, (this.#failuresOf.get(machine) ?? 0) + 1);
  }

  #forget(): void {
    this.#failure = undefined;
    this.#suspectedTerm = undefined;
    this.#hasOtherSucceeded = false;
  }
}
