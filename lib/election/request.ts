/** Sends an election's requests, with a concurrency limit, a timeout, retries and a `request` event for each try. */

import type { CallOptions } from '../base/call-options.js';
import type { Instant } from '../base/clock.js';
import { internalError, isBug, isTenureError, show, TenureError } from '../base/errors.js';
import { Latch } from '../base/latch.js';
import { attemptTimeoutMs } from '../dynamo/client.js';
import type { LeaseRecord } from '../lease/record.js';
import type { Reply } from '../lease/store.js';
import type { Context } from './context.js';
import type { Operation } from './events.js';

/**
 * The limiter priority and the number of tries for each operation. Operations with their own retry loop get one try.
 */
const OPERATIONS: Readonly<
  Record<Operation, { readonly kind: 'read' | 'write'; readonly priority: 'leader' | 'other'; readonly tries: 1 | 2 }>
> = {
  read: { kind: 'read', priority: 'other', tries: 2 },
  readFence: { kind: 'read', priority: 'other', tries: 2 },
  create: { kind: 'write', priority: 'other', tries: 1 },
  acquire: { kind: 'write', priority: 'other', tries: 1 },
  raise: { kind: 'write', priority: 'leader', tries: 1 },
  renew: { kind: 'write', priority: 'leader', tries: 1 },
  proclaim: { kind: 'write', priority: 'leader', tries: 1 },
  resign: { kind: 'write', priority: 'leader', tries: 1 },
  handOver: { kind: 'write', priority: 'leader', tries: 1 },
  challenge: { kind: 'write', priority: 'other', tries: 2 },
  withdraw: { kind: 'write', priority: 'other', tries: 2 },
  revoke: { kind: 'write', priority: 'other', tries: 1 },
  roster: { kind: 'write', priority: 'other', tries: 2 },
  readRoster: { kind: 'read', priority: 'other', tries: 2 },
};

/**
 * Sends one request. A try that times out is aborted and its outcome counts as unknown, even if a reply comes later.
 *
 * @param send sends one try. `sent` is the time just before, from which a lease may count
 * @param limitMs the timeout of one try. Default: half of `requestTimeoutMs`
 * @throws TenureError the failure of the last try
 */
export function sendRequest<T>(
  context: Context,
  operation: Operation,
  send: (options: CallOptions, sent: Instant) => Promise<T>,
  limitMs: number = attemptTimeoutMs(context.timings.requestTimeoutMs),
): Promise<T> {
  const { limiter, clock, emitter } = context;
  const { kind, priority, tries } = OPERATIONS[operation];
  const timeoutMs = Math.max(1, limitMs);
  return new Promise((resolve, reject) => {
    let triesLeft = tries;

    const tryOnce = () => {
      const sent = clock.now();
      const cutOff = new CutOff();
      const finish = (outcome: 'applied' | 'refused' | 'unknown') => {
        cancelTimeout();
        emitter.emit('request', { operation, kind, outcome, latencyMs: clock.now().mono - sent.mono });
        limiter.leave(priority);
      };
      const retryOrReject = (error: TenureError) => {
        finish('unknown');
        triesLeft -= 1;
        if (triesLeft > 0 && isTenureError(error, 'RequestFailed')) limiter.enter(priority, tryOnce);
        else reject(error);
      };
      const onReply = (reply: T) => {
        if (cutOff.isSet) return;
        finish(isRefused(reply) ? 'refused' : 'applied');
        resolve(reply);
      };
      const onError = (error: unknown) => {
        if (!cutOff.isSet) retryOrReject(asTenureError(error, `\`${operation}\``));
      };
      const cancelTimeout = clock.after(timeoutMs, () => {
        cutOff.set(); // before the next try is sent
        retryOrReject(timeoutError(operation, timeoutMs));
      });
      try {
        Promise.resolve(send(cutOff, sent)).then(onReply, onError);
      } catch (error) {
        // Handled later, like a rejection, so that the permit is not returned while the limiter is still granting it.
        queueMicrotask(() => onError(error));
      }
    };

    if (limiter.tryEnter(priority)) tryOnce();
    else limiter.enter(priority, tryOnce);
  });
}

const timeoutError = (operation: Operation, limitMs: number) =>
  new TenureError(
    'RequestFailed',
    `No reply to \`${operation}\` within ${Math.round(limitMs)} ms: its outcome is unknown.`,
    { details: { operation, limitMs } },
  );

/** The timeout of one try. The `AbortSignal` is created on demand, because not every store needs one. */
class CutOff extends Latch implements CallOptions {
  readonly cutOff = this;
  #signal: AbortSignal | undefined;

  get signal(): AbortSignal {
    if (this.#signal !== undefined) return this.#signal;
    const controller = new AbortController();
    this.onceSet(() => controller.abort());
    this.#signal = controller.signal;
    return this.#signal;
  }
}

const isRefused = (reply: unknown): boolean => (reply as Partial<Reply> | null | undefined)?.applied === false;

/** Reads the record with strong consistency, and updates the view. */
export async function readNow(context: Context): Promise<LeaseRecord | undefined> {
  const { store, view } = context;
  const token = view.readToken();
  const record = await sendRequest(context, 'read', (options) => store.read(options));
  view.see(record, token);
  return record;
}

/** Wraps any failure in a `TenureError`. */
export function asTenureError(cause: unknown, action: string): TenureError {
  if (isTenureError(cause)) return cause;
  if (isBug(cause)) return internalError(action, cause);
  const message = cause instanceof Error ? `${cause.name}: ${cause.message}` : show(cause);
  return new TenureError('RequestFailed', `${action} failed: ${message}`, { cause });
}
