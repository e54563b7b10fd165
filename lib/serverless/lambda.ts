/** Helpers for a Lambda function's init phase, and for the deadline and the failure of an invocation. */

import { realClock } from '../base/clock.js';
import type { TryOptions, TryResult } from '../election/campaign/try-run.js';
import { END_MARGIN_MS } from '../names/limits.js';

/** The part of the Lambda context that Tenure uses. */
export interface LambdaContext {
  /** The remaining time of the invocation, in ms. */
  getRemainingTimeInMillis(): number;
}

/**
 * Creates SDK clients in the init phase, where a function has the most CPU. `open` makes what an invocation will make,
 * and that is never closed. Clients are shared while anything holds them, so every invocation then finds them ready.
 */
export function createClientsNow(open: () => Promise<unknown>): void {
  if (process.env.AWS_LAMBDA_FUNCTION_NAME === undefined) return; // a handler's tests may change the environment
  open().catch(() => {}); // an invocation reports an invalid environment
}

/**
 * A signal that aborts 10 s before the invocation times out, or a quarter of the remaining time before if that is less.
 * This leaves time to stop the work and release the lease. If the leader were cut off instead, the others would have to
 * wait for its lease to expire.
 */
export function shutdownSignal(context: LambdaContext): { readonly signal: AbortSignal; cancel(): void } {
  const leftMs = context.getRemainingTimeInMillis();
  const controller = new AbortController();
  const cancel = realClock.after(leftMs - Math.min(END_MARGIN_MS, leftMs / 4), () => controller.abort());
  return { signal: controller.signal, cancel };
}

/**
 * The options of a `tryRun` that `signal` ends. Work that ignores the signal is not given more time: the handler returns
 * when the lease ends, which freezes the work before another candidate can lead.
 */
export const untilShutdown = (signal: AbortSignal): TryOptions => ({ signal, drainMs: 0 });

/** Whether the attempt led, or saw a leader that does not look dead. */
export const sawLeader = (result: TryResult): boolean =>
  result.led || (result.office.holder !== undefined && result.takeoverMs === undefined);

/** Fails the invocation if the attempt ended with an error and no leader was seen. */
export function failIfLeaderless(result: TryResult): void {
  if (!result.led && result.cause !== undefined && !sawLeader(result)) throw result.cause;
}
