/** The signal that tells a task's handler, or the work on a lane, to stop. */
import { setMaxListeners } from 'node:events';
import { ContextAbortController } from '../../../base/async-context.js';
import type { ReadonlyLatch } from '../../../base/latch.js';

/**
 * Returns a getter of the signal. The getter, `aborted` and `throwIfAborted()` check the clock, because a blocked event
 * loop runs no timer.
 * @param checkClock sets `stop` if the time is up
 */
export function workSignal(stop: ReadonlyLatch, checkClock: () => unknown, reason?: () => unknown): () => AbortSignal {
  let signal: AbortSignal | undefined;
  const create = () => {
    const controller = new ContextAbortController();
    setMaxListeners(0, controller.signal); // the work may pass it to any number of requests
    stop.onceSet(() => controller.abort(reason?.()));
    const isAborted = (): boolean => {
      checkClock();
      return Reflect.get(AbortSignal.prototype, 'aborted', controller.signal);
    };
    const throwIfAborted = () => {
      if (isAborted()) throw controller.signal.reason;
    };
    return Object.defineProperties(controller.signal, {
      aborted: { get: isAborted },
      throwIfAborted: { value: throwIfAborted },
    });
  };
  return () => {
    checkClock();
    signal ??= create();
    return signal;
  };
}
