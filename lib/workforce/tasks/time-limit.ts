/** A time limit for a handler. */

import type { Clock } from '../../base/clock.js';
import { anySignal } from '../../base/latch.js';
import { wholeMs } from '../../base/option-checks.js';
import type { Handler } from './claim.js';

const DAY_MS = 86_400_000;

/**
 * Wraps a handler so that after `timeoutMs` its signal aborts and the attempt fails, without waiting for the handler.
 */
export function withTimeLimit(handler: Handler, clock: Clock, timeoutMs: number | undefined): Handler {
  if (timeoutMs === undefined) return handler;
  wholeMs('timeoutMs', timeoutMs, 1, DAY_MS);
  return async (task) => {
    const late = new AbortController();
    const cancel = clock.after(timeoutMs, () => late.abort(new Error(`The handler took longer than ${timeoutMs} ms.`)));
    const timedOut = new Promise((_, reject) =>
      late.signal.addEventListener('abort', () => reject(late.signal.reason)),
    );
    // Subscribe after `timedOut`, so that a value returned in response to the abort does not become the result.
    const { signal, release } = anySignal(task.signal, late.signal);
    try {
      return await Promise.race([timedOut, handler({ ...task, signal })]);
    } finally {
      cancel();
      release();
    }
  };
}
