/** Sends an election's requests, with a concurrency limit, a timeout, retries and a `request` event for each try. */

import type { CallOptions } from '../base/call-options.js';
import type { Instant } from '../base/clock.js';
import { isTenureError, show, TenureError } from '../base/errors.js';
import { Latch } from '../base/latch.js';
import { tryLimitMs } from '../dynamo/client.js';
import type { LeaseRecord } from '../lease/record.js';
import type { Reply } from '../lease/store.js';
import type { Context } from './context.js';
import type { Operation } from './events.js';

/**
 * The limiter priority and the number of tries for each operation. Operations with their own retry loop get one try.
 */
const OPERATIONS: Readonly<
  Record<Operation, { readonly kind: 'read' | 'write'; readonly turn: 'leader' | 'other'; readonly tries: 1 | 2 }>
> = {
  read: { kind: 'read', turn: 'other', tries: 2 },
  readFence: { kind: 'read', turn: 'other', tries: 2 },
  create: { kind: 'write', turn: 'other', tries: 1 },
  acquire: { kind: 'write', turn: 'other', tries: 1 },
  raise: { kind: 'write', turn: 'leader', tries: 1 },
  renew: { kind: 'write', turn: 'leader', tries: 1 },
  proclaim: { kind: 'write', turn: 'leader', tries: 1 },
  resign: { kind: 'write', turn: 'leader', tries: 1 },
  handOver: { kind: 'write', turn: 'leader', tries: 1 },
  challenge: { kind: 'write', turn: 'other', tries: 2 },
  withdraw: { kind: 'write', turn: 'other', tries: 2 },
  revoke: { kind: 'write', turn: 'other', tries: 1 },
  roster: { kind: 'write', turn: 'other', tries: 2 },
  readRoster: { kind: 'read', turn: 'other', tries: 2 },
};

/**
 * Sends one request. A try that times out is aborted and its outcome counts as unknown, even if a reply comes later.
 *
 * @param send sends one try. `sent` is the time just before, from which a lease may count
 * @param limitMs the timeout of one try. Default: half of `requestTimeoutMs`
 * @throws TenureError the failure of the last try
 */
export function call<T>(
  context: Context,
  operation: Operation,
  send: (options: CallOptions, sent: Instant) => Promise<T>,
  limitMs: number = tryLimitMs(context.timings.requestTimeoutMs),
): Promise<T> {
  const { gate, clock, emitter } = context;
  const { kind, turn, tries } = OPERATIONS[operation];
  const timeoutMs = Math.max(1, limitMs);
  return new Promise((resolve, reject) => {
    let triesLeft = tries;

    const tryOnce = () => {
      const sent = clock.now();
      const cutOff = new CutOff();
      const finish = (outcome: 'applied' | 'refused' | 'unknown') => {
        cancelTimeout();
        emitter.emit('request', { operation, kind, outcome, latencyMs: clock.now().mono - sent.mono });
        gate.leave(turn);
      };
      const retryOrReject = (error: TenureError) => {
        finish('unknown');
        triesLeft -= 1;
        if (triesLeft > 0 && isTenureError(error, 'RequestFailed')) gate.enter(turn, tryOnce);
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
        retryOrReject(unanswered(operation, timeoutMs));
      });
      try {
        Promise.resolve(send(cutOff, sent)).then(onReply, onError);
      } catch (error) {
        // Handled later, like a rejection, so that the permit is not returned while the limiter is still granting it.
        queueMicrotask(() => onError(error));
      }
    };

    if (gate.tryEnter(turn)) tryOnce();
    else gate.enter(turn, tryOnce);
  });
}

const unanswered = (operation: Operation, limitMs: number) =>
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

const isRefused = (answer: unknown): boolean => (answer as Partial<Reply> | null | undefined)?.applied === false;

/** Reads the record with strong consistency, and updates the view. */
export async function readNow(context: Context): Promise<LeaseRecord | undefined> {
  const { store, view } = context;
  const mark = view.mark();
  const record = await call(context, 'read', (options) => store.read(options));
  view.see(record, mark);
  return record;
}

/** Wraps any failure in a `TenureError`. */
export function asTenureError(cause: unknown, doing: string): TenureError {
  if (isTenureError(cause)) return cause;
  const message = cause instanceof Error ? `${cause.name}: ${cause.message}` : show(cause);
  return new TenureError('RequestFailed', `${doing} failed: ${message}`, { cause });
}
