/**
 * Work that runs once for each key, under a lease whose item also holds the result.
 *
 * A call reads before it writes, so that duplicates write nothing. `run()` queues the call, `start.ts` waits and takes
 * the lease, and `perform.ts` runs the work. `test/support/simulation/recipes/once-world.ts` runs it under random
 * faults.
 */
import { isTenureError } from '../../base/errors.js';
import { firstOf, Latch } from '../../base/latch.js';
import {
  badOption,
  checkHandler,
  checkInteger,
  checkMs,
  checkSignal,
  refuseUndefined,
} from '../../base/option-checks.js';
import { type LockOptions, type RecipeEffects, type RecipeOptions, recipeContext } from '../context.js';
import { measureOnce, type OnceOutcome } from '../instrumentation.js';
import { localLock, removeWaiter } from '../local-lock.js';
import { Waiter } from '../waiting.js';
import { Caller, callersOf } from './caller.js';
import { countdownOf, type InvocationContext, outOfTimeError, WAIT_FRACTION } from './invocation.js';
import { OnceItem } from './item.js';
import { type AsJson, encodeResult, hashOfInput } from './json.js';
import type { OnceLease } from './lease.js';
import { replaceTry } from './operator.js';
import { Try } from './perform.js';
import { withOnceLimit } from './request-limit.js';
import { waitToStart } from './start.js';
import { type OnceStatus, onceStatusOf } from './status.js';
import { type OnceKey, unknownKeys } from './unknown-keys.js';

/** Options of a {@link Once}. */
export interface OnceOptions extends Omit<LockOptions, 'key' | 'onBusy'> {
  /** Identifies the piece of work, such as an order: any text of 1 to 1,024 bytes. Messages show it, so hash a secret. */
  readonly key: string;
  /**
   * After how long the table's TTL may delete the result, in ms: a day to ten years. The result counts until it is
   * deleted, and the work then runs again. An unknown outcome never expires. Default: the result is kept for ever.
   */
  readonly retentionMs?: number | undefined;
}

/** Options of {@link Once.run}. */
export interface OnceRunOptions {
  /**
   * Whether this work may run after an earlier try has thrown, crashed or stalled. With `false`, calls then reject with
   * `OutcomeUnknown`. A function is like `false`, but frees the key for an error of which it returns `true`, because
   * that error proves that the work had no effect.
   */
  readonly safeToRepeat: boolean | ((error: unknown) => boolean);
  /**
   * The request that the key stands for, as JSON data. A call with another input is refused. Only a hash is stored.
   * Default: no input.
   */
  readonly input?: unknown;
  /** Cancels this call's wait. It does not stop work that has started. Default: the wait has no limit. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The context of a Lambda invocation. The lease then ends with the invocation, so that a redelivery gets past a try that
   * has timed out. The lease of repeatable work is at most half of the remaining time. A wait rejects with `Busy` after
   * three quarters of that time. Default: none.
   */
  readonly context?: InvocationContext | undefined;
}

const DAY_MS = 86_400_000;
const SAFE_TO_REPEAT =
  'true if the work may run again after a crash or an error, false if a repeat could do harm, or a function that ' +
  'returns true for each error that proves that the work had no effect';

/**
 * Runs a piece of work once. Other callers with the same name and key, in any process, wait for it and get its result.
 * The constructor sends no request, and there is nothing to close.
 *
 * @example
 * const once = new Once({ name: 'charges', key: order.id, tableName: 'tenure' });
 * const receipt = await once.run(() => charge(order), { input: order, safeToRepeat: false });
 */
export class Once {
  readonly #item: OnceItem;

  /**
   * @param options see {@link OnceOptions}
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: OnceOptions);
  /** @internal For simulations. */
  constructor(options: OnceOptions, effects: RecipeEffects);
  constructor(options: OnceOptions, effects?: RecipeEffects) {
    if (options?.key === undefined) throw badOption('`key`', 'a string that identifies the work', undefined);
    const context = recipeContext('A Once', options, ['key', 'id', 'leaseMs', 'maxHoldMs', 'retentionMs'], effects);
    const { retentionMs } = options;
    if (retentionMs !== undefined) checkMs('retentionMs', retentionMs, DAY_MS, 3_650 * DAY_MS);
    this.#item = new OnceItem(withOnceLimit(context), retentionMs);
  }

  /**
   * Yields the keys of a name whose outcome is unknown, in no order. Each can be passed to `resolve()` or `forget()`. It
   * reads the index that `onceIndex` adds to the table, which is eventually consistent, and has no results.
   *
   * @throws TenureError `BadOption`, `RequestInvalid` without the index, and otherwise as {@link status}. A malformed
   * record is thrown after the last key
   * @example
   * for await (const { key, token } of Once.listUnknown({ name: 'charges', tableName })) console.log(key, token);
   */
  static async *listUnknown(options: Pick<RecipeOptions, 'name' | 'tableName' | 'client'>): AsyncGenerator<OnceKey> {
    const malformed: unknown[] = [];
    yield* unknownKeys(recipeContext('listUnknown()', options, [], undefined), (error) => malformed.push(error));
    if (malformed.length > 0) throw malformed[0];
  }

  /**
   * Returns the stored result, or waits for the caller that is at work, or else runs `work` and stores its result. A
   * call runs its work at most once. Work that returns is done, so throw to stop early.
   *
   * An outage delays the write of a result for up to 30 s. A cancelled wait can take as long to undo its start.
   *
   * @param work receives the {@link OnceLease}, and returns at most 100 KB of JSON data
   * @param options see {@link OnceRunOptions}
   * @returns the result, parsed from its JSON. Every caller gets an equal value
   * @throws the error of this call's own `work`. TenureError `OutcomeUnknown`, `InputMismatch`, `BadOption` or
   * `RecordTooLarge` if the result could not be stored, `Busy` if the time of `context` runs out, and otherwise as `Mutex.acquire()`
   */
  async run<T>(work: (lease: OnceLease) => T | Promise<T>, options: OnceRunOptions): Promise<AsJson<T>> {
    checkHandler('The work of run()', 'a function that receives the lease', work);
    const safeToRepeat = options?.safeToRepeat;
    if (typeof safeToRepeat !== 'boolean' && typeof safeToRepeat !== 'function')
      throw badOption('`safeToRepeat`', SAFE_TO_REPEAT, safeToRepeat);
    const signal = checkSignal('run()', options, ['signal', 'input', 'safeToRepeat', 'context']);
    refuseUndefined(options, { input: 'JSON data, or left out for no check' });
    const remainingMs =
      options.context === undefined ? undefined : countdownOf(this.#item.context.clock, options.context);
    const item = remainingMs === undefined ? this.#item : this.#item.fittedTo(remainingMs, safeToRepeat === true);
    const { context, title } = item;
    const caller = new Caller(title, hashOfInput(options.input), safeToRepeat === true);
    const measured = measureOnce(context);
    const local = localLock(context, title, 1);
    const callers = callersOf(local).add(caller);
    const outOfTime = new Latch();
    let cancelTimer = remainingMs && context.clock.after(WAIT_FRACTION * remainingMs(), () => outOfTime.set());
    const stop = firstOf(signal, caller.answered, outOfTime);
    const waiting = new Waiter(context, stop);
    local.waiters.add(waiting);
    let freeSlot: (() => void) | undefined;
    let cancelRelief: (() => void) | undefined;
    let own: Try | undefined;
    try {
      // 1. Queue behind this process's other callers, who may bring the answer.
      freeSlot = await local.permits.take(context.clock, stop, Number.POSITIVE_INFINITY);
      // 2. Wait for an answer, or for the right to start.
      const term = await waitToStart(item, caller, callers, waiting);
      if (term !== undefined) {
        cancelTimer?.();
        // Its heartbeats declare no lease beyond the timeout.
        cancelTimer = remainingMs && context.clock.after(remainingMs(), () => term.runOut('its invocation has ended'));
        // Work that has lost its lease may still bring its result, or may never end. The others wait one lease more.
        term.stopped.onceSet(() => {
          cancelRelief = context.clock.after(context.timings.leaseMs, () => freeSlot?.());
        });
        // 3. Run the work. The write that stores its result also releases the lease.
        callers.delete(caller);
        own = new Try(item, term);
        const record = await item.pacer.protect(own.perform(work, safeToRepeat));
        for (const one of [caller, ...callers]) one.offer(record);
      }
      if (!caller.answered.isSet) {
        waiting.inheritFailure(local.waiters);
        throw waiting.ended(title, signal?.aborted ? signal.reason : outOfTimeError(title));
      }
      const result = caller.answer(own?.unstored);
      measured?.(own === undefined ? 'duplicate' : 'ran');
      return result as AsJson<T>;
    } catch (error) {
      measured?.(outcomeOf(error, caller, own, signal));
      throw error;
    } finally {
      callers.delete(caller);
      cancelTimer?.();
      cancelRelief?.();
      freeSlot?.();
      removeWaiter(local, waiting);
      stop.release();
    }
  }

  /**
   * Reads the state of the key, for display. Returns undefined if the next call would run its work.
   * @throws TenureError `RequestFailed`, `MalformedRecord`, or a permanent failure such as `AccessDenied`
   */
  async status(): Promise<OnceStatus | undefined> {
    const record = await this.#item.read('other', 0);
    return onceStatusOf(record, this.#item.context.clock.now().wall);
  }

  /**
   * Stores the result that you have looked up for an unknown outcome, or in place of one that could not be stored.
   * Later calls get it, and do not run their work. Waits out the lease of a crashed runner, and lets an operator who has
   * called earlier go first.
   *
   * @param expected the try, as `status()` has shown it
   * @param result at most 100 KB of JSON data
   * @returns false, and changes nothing, if that try is running, has a result, or is no longer the last
   * @throws TenureError `BadOption` or `RecordTooLarge`, and otherwise as {@link status}
   */
  async resolve(expected: Pick<OnceStatus, 'token'>, result: unknown): Promise<boolean> {
    const token = tokenOf(expected);
    const outcome = this.#item.done({ result: encodeResult(result) });
    return replaceTry(
      this.#item,
      ({ lease, state, unstored }) => lease.term === token && (state === 'started' || unstored !== undefined),
      () => outcome,
    );
  }

  /**
   * Forgets an unknown outcome or a result, so that the next call runs its work. Waits out the lease of a crashed runner,
   * and lets a `resolve()` that was called earlier go first.
   *
   * @param expected the try, as `status()` has shown it
   * @returns false, and changes nothing, if that try is or was shown as running, has changed its state, or is no longer
   * the last
   * @throws TenureError `BadOption`, and otherwise as {@link status}
   */
  async forget(expected: Pick<OnceStatus, 'state' | 'token'>): Promise<boolean> {
    const token = tokenOf(expected);
    if (!['running', 'unknown', 'done'].includes(expected.state))
      throw badOption('`state`', '`unknown` or `done`, as status() has shown it', expected.state);
    // A lookup during the work proves nothing.
    if (expected.state === 'running') return false;
    const meant = expected.state === 'done' ? 'done' : 'started';
    return replaceTry(
      this.#item,
      ({ lease, state }) => lease.term === token && state === meant,
      (ownership) => this.#item.free(ownership),
    );
  }
}

const tokenOf = (expected: Pick<OnceStatus, 'token'>): number =>
  checkInteger('token', expected?.token, 1, Number.MAX_SAFE_INTEGER);

/** @param own the call's own try, if it has started one */
function outcomeOf(error: unknown, caller: Caller, own: Try | undefined, signal: AbortSignal | undefined): OnceOutcome {
  if (own?.hasBlockedKey || isTenureError(error, 'OutcomeUnknown')) return 'unknown';
  if (isTenureError(error, 'InputMismatch')) return 'mismatch';
  if (caller.lacksResult) return 'unknown';
  return own === undefined && signal?.aborted && error === signal.reason ? 'cancelled' : 'failed';
}
