/**
 * An operator's view and change of a checkpoint. Only a leader writes a checkpoint, so the operator leads for a moment:
 * challenge, campaign, save, resign. Raising the fence shuts out the earlier leader, whatever it has cached or has in
 * flight, and the next term starts with the new value.
 */
import { isTenureError, TenureError } from '../../base/errors.js';
import { isSameJson } from '../../base/json-text.js';
import { firstOf, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { checkFlag, checkKeys } from '../../base/option-checks.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { Candidate } from '../campaign/candidate.js';
import { OPERATOR_RANK } from '../campaign/challenge-rules.js';
import { isTermOfOneRun } from '../campaign/owner-token.js';
import type { Context } from '../context.js';
import { checkSignal } from '../election-calls.js';
import { sendRequest } from '../request.js';
import type { Leadership } from '../term/leadership.js';
import type { Term } from '../term/term.js';
import { jsonOf, parseCheckpoint } from './value.js';

/** The options of `Election.setCheckpoint` and `Election.resetCheckpoint`. */
export interface CheckpointOptions {
  /**
   * Changes nothing unless this is the value, both before the leader is asked to step down and once it has stopped.
   * Default: any value, or none.
   */
  readonly expect?: unknown;
  /**
   * `false` waits until the lease is free. Pass it for `leaderOnly()`, whose interrupted handler loses the rest of its
   * event. A job's try is never interrupted. Default `true`.
   */
  readonly interrupt?: boolean | undefined;
  /** Ends the wait, and withdraws the request to the leader. Default: only `Election.close` does. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of `Election.checkpointStatus`. */
export interface CheckpointStatus {
  /** Undefined if there is none. */
  readonly value: unknown;
}

/** The result of `Election.setCheckpoint` and `Election.resetCheckpoint`. */
export interface CheckpointChange {
  /** False if `expect` did not match. */
  readonly changed: boolean;
  /** The value that was replaced, or that did not match. Undefined if there was none, or if it was damaged. */
  readonly previous: unknown;
}

/** A validated change. Its values are JSON, so the caller may reuse its objects. */
interface ResolvedChange {
  /** Undefined removes the checkpoint. */
  readonly json: string | undefined;
  readonly expected: string | undefined;
  readonly interrupt: boolean;
  readonly signal: AbortSignal | undefined;
}

/** @throws TenureError `BadOption` or `RecordTooLarge`, so that a bad value disturbs no leader */
export function resolveChange(method: string, value: unknown, options: CheckpointOptions): ResolvedChange {
  checkKeys(method, options, ['expect', 'interrupt', 'signal']);
  return {
    json: jsonOf(value),
    expected: jsonOf(options.expect),
    interrupt: checkFlag('interrupt', options.interrupt ?? true),
    signal: checkSignal(method, options),
  };
}

export async function readCheckpoint(context: Context): Promise<CheckpointStatus> {
  const fence = await sendRequest(context, 'readFence', (options) => context.store.readFence(options));
  return { value: parseCheckpoint(context.election, fence?.checkpoint) };
}

export class CheckpointOperator {
  /** The term that was found to be a job's try. */
  #jobTerm: number | undefined;
  #challengedTerm = Number.POSITIVE_INFINITY;

  constructor(
    private readonly context: Context,
    private readonly candidate: Candidate,
    private readonly hasJob: () => Promise<boolean>,
    private readonly change: ResolvedChange,
    private readonly stop: ReadonlyLatch,
  ) {}

  /** Resolves to undefined if `stop` is set before the lease is won. */
  async run(): Promise<CheckpointChange | undefined> {
    if (this.stop.isSet) return undefined;
    // 1. A change that is bound to fail disturbs no leader.
    if (this.change.expected !== undefined) {
      const { value } = await readCheckpoint(this.context);
      if (!this.#isExpected(value)) return { changed: false, previous: value };
    }
    // 2. Win the lease and raise the fence. From then on, nobody else changes the value.
    const led = await this.#elect();
    if (led === undefined) return undefined;
    // 3. Save, and release the lease. A save is repeated until the term ends, and nobody works until then.
    const release = () => this.#release(led.term);
    const cancelTimer = this.context.clock.after(this.context.timings.leaseMs, release);
    const unsubscribe = this.stop.onceSet(release);
    try {
      return await this.#save(led.leadership);
    } finally {
      cancelTimer();
      unsubscribe();
      await release();
      this.candidate.idle();
    }
  }

  /** The first failure of a challenge or of an own term ends the campaign, so that it does not depose leader after leader. */
  async #elect(): ReturnType<Candidate['elect']> {
    const failed = new Latch();
    const stop = firstOf(this.stop, failed);
    let failure: unknown;
    const asOperator = (record: LeaseRecord) =>
      this.#challenge(record).catch((error) => {
        failure = error;
        failed.set();
      });
    const led = await this.candidate.elect({ stop, keepTrying: false, asOperator }).finally(() => stop.release());
    if (led === undefined && failed.isSet) throw failure;
    return led;
  }

  async #challenge(record: LeaseRecord): Promise<void> {
    const { candidate, context } = this;
    if (candidate.failure !== undefined) throw candidate.failure;
    if (record.term > this.#challengedTerm && [record.holder, record.previous].includes(context.id)) {
      const message = `The lease of election "${context.election}" was lost before the checkpoint could be changed. Try again.`;
      throw new TenureError('RequestFailed', message);
    }
    if (!(await this.#shouldChallenge(record)) || this.stop.isSet) return;
    this.#challengedTerm = record.term;
    await candidate.challenge(record, OPERATOR_RANK, 'an operator changes the checkpoint');
  }

  async #shouldChallenge(record: LeaseRecord): Promise<boolean> {
    if (!this.change.interrupt || record.holder === undefined) return false;
    // An operator's challenge replaces another's, so two changes at once would keep replacing each other's.
    if (record.challenger !== undefined && record.challenger.rank >= OPERATOR_RANK) return false;
    if (!isTermOfOneRun(record)) return true;
    // Such a term is a job's try or a call of `tryRun()`. A job's first try records the job just after it has won.
    if (record.beat === 0 || record.term === this.#jobTerm) return false;
    if (!(await this.hasJob())) return true;
    this.#jobTerm = record.term;
    return false;
  }

  async #save(leadership: Leadership): Promise<CheckpointChange> {
    const { json } = this.change;
    const previous = valueUnlessDamaged(leadership);
    if (!this.#isExpected(previous)) return { changed: false, previous };
    await (json === undefined ? leadership.resetCheckpoint() : leadership.checkpoint.save(JSON.parse(json)));
    return { changed: true, previous };
  }

  /** It names no successor: a reservation for one environment of a function would make the others skip their events. */
  async #release(term: Term): Promise<void> {
    void term.quit({ reason: 'resigned', skipsHoldOff: true }); // the caller may want to lead next
    await term.resign();
  }

  #isExpected(value: unknown): boolean {
    const { expected } = this.change;
    return expected === undefined || (value !== undefined && isSameJson(expected, JSON.stringify(value)));
  }
}

function valueUnlessDamaged({ checkpoint }: Leadership): unknown {
  try {
    return checkpoint.value;
  } catch (error) {
    if (isTenureError(error, 'MalformedRecord')) return undefined;
    throw error;
  }
}
