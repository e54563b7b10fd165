/** A time limit for a handler. */

import type { Clock } from '../../base/clock.js';
import { anySignal } from '../../base/latch.js';
import { wholeMs } from '../../base/option-checks.js';
import type { Handler } from './claim.js';

const DAY_MS = 86_400_000;

/** The same handler, but after `timeoutMs` its signal aborts, and it throws without waiting any longer. */
export function withTimeLimit(handler: Handler, clock: Clock, timeoutMs: number | undefined): Handler {
  if (timeoutMs === undefined) return handler;
  wholeMs('timeoutMs', timeoutMs, 1, DAY_MS);
  return async (task) => {
    const late = new AbortController();
    const cancel = clock.after(timeoutMs, () => late.abort(new Error(`The handler took longer than ${timeoutMs} ms.`)));
    const timedOut = new Promise((_, reject) =>
      late.signal.addEventListener('abort', () => reject(late.signal.reason)),
    );
    // After `timedOut` listens: what a handler returns because of the abort is not a result.
    const { signal, release } = anySignal(task.signal, late.signal);
    try {
      return await Promise.race([timedOut, handler({ ...task, signal })]);
    } finally {
      cancel();
      release();
    }
  };
}
