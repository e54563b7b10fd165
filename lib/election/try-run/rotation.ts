/**
 * Rotates the work among scheduled functions, so that one gets to run when others, whose triggers come earlier, keep
 * failing. A run that follows a failed one is a retry, and says so in its owner token. A function that a retry keeps out
 * records how late it came. If the retry fails too, its function waits that long in its next invocations, and runs only
 * if nobody else has taken the lease by then. A lone function keeps nobody out, and so never waits.
 *
 * A function must recognise its own earlier terms, because a failure starts the rotation. A scheduled run, also
 * one of `leaderOnly()`, therefore puts a hash of its function's account, Region and name in the owner token
 * (`campaign/owner-token.ts`). The token stays in the record after the term, so the function recognises its own
 * reservation even under a new id. A run that succeeds leaves a reservation, so a term that ended without one has
 * failed.
 *
 * Wall clocks only decide whether an invocation campaigns (`try-run.ts`). It then waits for expiry like any standby.
 */
import { hash } from 'node:crypto';
import type { CallOptions } from '../../base/call-options.js';
import { TenureError } from '../../base/errors.js';
import { delayedRetrySuffix, hasSuffix, labelOf, retrySuffix } from '../../candidate/campaign/owner-token.js';
import type { Context } from '../../candidate/context.js';
import { asTenureError, sendRequest } from '../../candidate/request.js';
import { isFree } from '../../candidate/watch/takeover-plan.js';
import type { LeaseRecord } from '../../lease/record.js';
import { type RotationRecord, RotationStore } from './rotation-store.js';
import { type ScheduledTry, type TryHints, wasOwnTerm, YIELD_MS } from './try-run.js';

/** For each failing function. Lambda's retries of an invocation may use up two. The healthy function may be gone, so there is a limit. */
const MAX_WAITS = 4;

/** Wait this long for another function, then campaign with this suffix in the owner token. */
interface Retry {
  readonly waitMs: number;
  readonly suffix: string;
}

export class Rotation {
  readonly #functionKey: string;

  private constructor(
    private readonly context: Context,
    private readonly store: RotationStore,
    private readonly scheduled: ScheduledTry,
  ) {
    this.#functionKey = scheduled.functionKey ?? hash('sha256', context.id).slice(0, 8);
  }

  /** Returns undefined unless the try is a scheduled run whose trigger the other functions receive too. */
  static of(context: Context, { scheduled, reservedMs }: TryHints): Rotation | undefined {
    const { clientHandle, tableName, election } = context;
    if (scheduled === undefined || !reservedMs || clientHandle === undefined) return undefined;
    return new Rotation(context, new RotationStore(clientHandle.client, tableName, election), scheduled);
  }

  /** Called by a try that is about to campaign for this record. Returns undefined if its run would be no retry. */
  async decide(record: LeaseRecord | undefined): Promise<Retry | undefined> {
    if (record === undefined) return undefined;
    const { context, scheduled } = this;
    const hasFailed = record.successor === undefined;
    if (!hasFailed && wasOwnTerm(record, { id: context.id, reservedMs: undefined, scheduled })) return undefined;
    const retry = { waitMs: 0, suffix: retrySuffix(this.#functionKey) };
    const rotation = await this.#readCurrent(record);
    if (!rotation?.failing.includes(this.#functionKey)) return hasFailed ? retry : undefined;
    // The function that was next in the rotation has failed too.
    if (hasFailed && !rotation.failing.includes(labelOf(record.attempt) ?? '')) return retry;
    // A wait that is not counted could repeat for ever.
    const isCounted =
      rotation.waits < limitOf(rotation) && (await this.#write({ ...rotation, waits: rotation.waits + 1 }));
    if (!isCounted) return retry;
    // `lateMs` counts from the start of the retry, which may have yielded first. The other may have to watch an expiry.
    const waitMs = scheduled.maxYieldMs + rotation.lateMs + (isFree(record) ? 0 : record.leaseMs);
    return { waitMs, suffix: delayedRetrySuffix(this.#functionKey) };
  }

  /**
   * Called by a try that did not lead. A wait must not make the function skip its own next trigger.
   * @throws TenureError `WorkFailed` if the holder is a run of this function that has waited
   */
  refuseToSkip(record: LeaseRecord | undefined): void {
    if (record?.holder === undefined || !hasSuffix(record.attempt, delayedRetrySuffix(this.#functionKey))) return;
    throw new TenureError(
      'WorkFailed',
      `The work of election "${this.context.election}" has not started. An earlier invocation of this function still ` +
        'holds the lease, because it first waited for another function. The log has the failure that made it wait.',
    );
  }

  /** Called by a try that did not lead. Records it if it is the first that another function's retry keeps out. */
  async keptOut(record: LeaseRecord | undefined): Promise<void> {
    if (record?.holder === undefined) return;
    const holder = labelOf(record.attempt);
    if (holder === undefined || holder === this.#functionKey) return;
    if (!hasSuffix(record.attempt, retrySuffix(holder))) return;
    // A retry that has replaced a dead holder has watched its lease expire first.
    const startedAt = record.acquiredAt - (record.reason === 'expired' ? record.leaseMs : 0);
    const lateMs = Math.ceil(Math.max(0, this.context.clock.now().wall - startedAt)) + YIELD_MS;
    const rotation = await this.#readCurrent(record);
    if (rotation?.term === record.term) return;
    // This function is never on the list that it writes, so somebody always tries at once.
    const earlier = rotation?.failing.includes(this.#functionKey) ? undefined : rotation;
    await this.#write({
      failing: [...new Set([...(earlier?.failing ?? []), holder])],
      term: record.term,
      lateMs: (earlier?.lateMs ?? 0) + lateMs,
      waits: 0,
    });
  }

  /** Returns the rotation record unless it is more than a few terms old. */
  async #readCurrent({ term }: LeaseRecord): Promise<RotationRecord | undefined> {
    const rotation = await this.#request('readRun', (options) => this.store.read(options));
    return rotation !== undefined && term >= rotation.term && term <= rotation.term + limitOf(rotation)
      ? rotation
      : undefined;
  }

  async #write(rotation: RotationRecord): Promise<boolean> {
    return (await this.#request('recordRun', (options) => this.store.write(rotation, options))) ?? false;
  }

  /** A failure is only emitted, because the rotation must never stop a run. */
  async #request<T>(
    operation: 'readRun' | 'recordRun',
    send: (options: CallOptions) => Promise<T>,
  ): Promise<T | undefined> {
    const { timings, emitter, election } = this.context;
    try {
      return await sendRequest(this.context, operation, send, { limitMs: timings.requestTimeoutMs });
    } catch (cause) {
      emitter.emit('error', asTenureError(cause, `Rotating the functions of election "${election}"`));
      return undefined;
    }
  }
}

/** How many waits, and how many terms, a rotation record lasts at most. */
const limitOf = ({ failing }: RotationRecord): number => MAX_WAITS * failing.length;
