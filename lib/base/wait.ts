/** The `wait` that programs use in production and, on a virtual clock, in tests. */
import { type Clock, realClock, sleep } from './clock.js';
import { badOption } from './option-checks.js';

/** A sleep that a signal can end. `wait` from `tenure` uses real time, and a test candidate's `wait` virtual time. */
export interface Wait {
  /** As `setTimeout` from `node:timers/promises`: resolves with `value`, or rejects with an `AbortError` on abort. */
  <T = void>(ms: number, value: T, options: { readonly signal?: AbortSignal | undefined }): Promise<T>;
  /** Resolves after `ms`, or as soon as `signal` aborts. Node's `setTimeout` ignores a signal in this position. */
  (ms: number, signal?: AbortSignal): Promise<void>;
}

export function waitOn(clock: Clock): Wait {
  return (async (ms: number, value?: unknown, options?: { readonly signal?: AbortSignal | undefined }) => {
    if (typeof ms !== 'number' || Number.isNaN(ms)) throw badOption('The delay of wait()', 'a number of ms', ms);
    if (options === undefined && value instanceof AbortSignal) return sleep(clock, ms, value);
    // Both mistakes would otherwise give a sleep that no abort ends.
    if (options instanceof AbortSignal || (options === undefined && hasSignal(value))) {
      throw badOption('The signal of wait()', 'passed as in wait(ms, undefined, { signal })', options ?? value);
    }
    const signal = options?.signal;
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw badOption('`signal`', 'an AbortSignal', signal);
    await sleep(clock, ms, ...(signal ? [signal] : []));
    if (!signal?.aborted) return value;
    const error = new Error('The operation was aborted', { cause: signal.reason });
    throw Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
  }) as Wait;
}

const hasSignal = (value: unknown): boolean => (value as { signal?: unknown } | null)?.signal instanceof AbortSignal;

/**
 * Sleeps in real time. It takes the same arguments as the `wait` of a candidate from `tenure/testing`, so code that is
 * given either one stops alike in tests and in production.
 *
 * @example await wait(1_000, undefined, { signal: leadership.signal });
 */
export const wait: Wait = waitOn(realClock);
