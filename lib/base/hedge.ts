/**
 * Hedged requests. A try that is slow is not abandoned: another is sent beside it, and the first reply counts. So a lost
 * packet costs little time, and a server that is merely slow can still be used.
 */
import { bindContext } from './async-context.js';
import type { CallOptions } from './call-options.js';
import type { Clock, Instant } from './clock.js';
import { isTenureError, isTransient, REPEAT_ADVICE, TenureError } from './errors.js';
import { Latch, type ReadonlyLatch } from './latch.js';
import type { Limiter, RequestPriority } from './limiter.js';

/** When tries are sent, and when the call gives up. */
export interface HedgePolicy {
  /** The wait before the first hedge. It doubles for each further one. */
  readonly hedgeAfterMs: number;
  /** The deadline of the call, counted from when its first try is sent. */
  readonly deadlineMs: number;
}

/** With a request timeout of 1.5 s, tries are sent after 0, 0.75 and 2.25 s, and the call fails after 4.5 s. */
export const hedgePolicy = (requestTimeoutMs: number): HedgePolicy => ({
  hedgeAfterMs: Math.max(1, Math.floor(requestTimeoutMs / 2)),
  deadlineMs: 3 * requestTimeoutMs,
});

export interface HedgedCall<T> extends HedgePolicy {
  readonly clock: Clock;
  /** The name of the request, for error messages. */
  readonly operation: string;
  /** Sends one try. `sent` is the time just before, from which a lease may count. */
  readonly send: (options: CallOptions, sent: Instant) => Promise<T>;
  /** Converts the failure of a try. Only a transient one lets other tries continue. */
  readonly toError?: ((cause: unknown) => unknown) | undefined;
  /** Whether to try once more at once if the first try fails transiently. */
  readonly retries: boolean;
  /** A try holds a permit until it ends or is overdue, so that requests that hang cannot block all others. */
  readonly limiter?: Limiter | undefined;
  readonly priority?: RequestPriority | undefined;
  /** Abandons the call, including its tries in flight. */
  readonly until?: ReadonlyLatch | undefined;
  /** Checked just before each try is sent, because it may have waited for a permit. */
  readonly isWanted?: (() => boolean) | undefined;
  /** Called when a try is overdue. Return false to send no hedge. */
  readonly onOverdue?: (() => boolean) | undefined;
  /** Called once for each try that was sent, with its reply or its failure if it got one. */
  readonly onTry?: ((sent: Instant, result: { readonly reply: T } | undefined, error?: unknown) => void) | undefined;
}

/**
 * Resolves with the first reply to any try, and aborts the others. Aborted writes may still be applied.
 * @throws the failure of the last try; TenureError `RequestFailed` at the deadline, or if the call is abandoned
 */
export function hedge<T>(call: HedgedCall<T>): Promise<T> {
  const { clock, limiter, priority = 'other', operation } = call;
  return new Promise((resolve, reject) => {
    const inFlight = new Set<Try>();
    let tries = 0;
    let deadline = 0;
    let isOver = false;
    let isQueued = false;
    let hasPermit = false;
    let cancelTimer = NOOP;
    let unsubscribe = NOOP;

    const returnPermit = () => {
      if (!hasPermit) return;
      hasPermit = false;
      limiter?.leave(priority);
    };
    const end = () => {
      isOver = true;
      cancelTimer();
      unsubscribe();
      for (const one of inFlight) {
        one.set();
        call.onTry?.(one.sent, undefined);
      }
      inFlight.clear();
      returnPermit();
    };
    const fail = (error: unknown) => {
      if (isOver) return;
      end();
      reject(error);
    };
    const failAtDeadline = () => {
      cancelTimer();
      cancelTimer = clock.after(deadline - clock.now().mono, () => fail(timeoutError(operation, call.deadlineMs)));
    };
    const enqueue = () => {
      returnPermit();
      isQueued = true;
      if (limiter === undefined || limiter.tryEnter(priority)) start();
      else limiter.enter(priority, bindContext(start)); // another caller's request frees the permit
    };
    const onOverdue = () => {
      failAtDeadline();
      if (call.onOverdue?.() ?? true) enqueue();
      else returnPermit();
    };
    const onError = (one: Try, cause: unknown) => {
      if (!inFlight.delete(one)) return;
      const error = call.toError?.(cause) ?? cause;
      call.onTry?.(one.sent, undefined, error);
      if (!isTransient(error)) fail(error);
      else if (inFlight.size > 0 || isQueued) return;
      else if (call.retries && tries === 1 && !isOver) {
        failAtDeadline();
        enqueue();
      } else fail(error);
    };
    const onReply = (one: Try, reply: T) => {
      if (!inFlight.delete(one)) return;
      call.onTry?.(one.sent, { reply });
      end();
      resolve(reply);
    };
    const start = () => {
      isQueued = false;
      if (isOver || call.isWanted?.() === false) {
        // Later, or a long queue of unwanted tries would be drained by recursion.
        queueMicrotask(() => limiter?.leave(priority));
        if (inFlight.size === 0) fail(abandonedError(operation));
        return;
      }
      hasPermit = true;
      const one = new Try(clock.now());
      if (tries === 0) deadline = one.sent.mono + call.deadlineMs;
      const waitMs = call.hedgeAfterMs * 2 ** tries;
      tries += 1;
      inFlight.add(one);
      if (one.sent.mono + waitMs >= deadline) failAtDeadline();
      else {
        cancelTimer();
        cancelTimer = clock.after(waitMs, onOverdue);
      }
      try {
        Promise.resolve(call.send(one, one.sent)).then(
          (reply) => onReply(one, reply),
          (error) => onError(one, error),
        );
      } catch (error) {
        // Handled later, like a rejection, so that the permit is not returned while the limiter is still granting it.
        queueMicrotask(() => onError(one, error));
      }
    };

    unsubscribe = call.until?.onceSet(() => fail(abandonedError(operation))) ?? NOOP;
    if (!isOver) enqueue();
  });
}

const NOOP = () => {};

const timeoutError = (operation: string, limitMs: number) =>
  new TenureError(
    'RequestFailed',
    `No reply to \`${operation}\` within ${Math.round(limitMs)} ms: its outcome is unknown. ${REPEAT_ADVICE}`,
    { details: { operation, limitMs } },
  );

const abandonedError = (operation: string) =>
  new TenureError('RequestFailed', `\`${operation}\` was abandoned because it is no longer needed.`, {
    details: { operation, abandoned: true },
  });

/** Whether a call ended because it was no longer needed, which is not a failure to report. */
export const wasAbandoned = (error: unknown): boolean => isTenureError(error) && error.details.abandoned === true;

/** One try, which is set when it is aborted. The `AbortSignal` is created on demand, because not every store needs one. */
class Try extends Latch implements CallOptions {
  readonly cutOff = this;
  #signal: AbortSignal | undefined;

  constructor(readonly sent: Instant) {
    super();
  }

  get signal(): AbortSignal {
    if (this.#signal !== undefined) return this.#signal;
    const controller = new AbortController();
    this.onceSet(() => controller.abort());
    this.#signal = controller.signal;
    return this.#signal;
  }
}
