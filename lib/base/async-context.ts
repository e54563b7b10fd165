/**
 * Keeps `AsyncLocalStorage` stores apart. The library's loops serve many callers, so a callback that they call would
 * otherwise see the store of whichever caller woke the loop.
 */
import { AsyncResource } from 'node:async_hooks';

/**
 * Returns a function that calls `callback` in the context that is current now. Each call gets a copy of it, so one that
 * calls `enterWith()` does not affect the next.
 */
export function bindContext<Args extends unknown[], Result>(
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  const origin = new AsyncResource('tenure');
  return (...args) =>
    origin.runInAsyncScope(() => new AsyncResource('tenure').runInAsyncScope(() => callback(...args)));
}

/** A controller whose signal's listeners run in the context that created it, whoever aborts it. */
export class ContextAbortController extends AbortController {
  override readonly abort = bindContext((reason?: unknown) => super.abort(reason));
}
