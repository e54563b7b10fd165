/** Sends an election's requests, with a concurrency limit, hedging, a deadline and a `request` event for each try. */

import type { CallOptions } from '../base/call-options.js';
import type { Instant } from '../base/clock.js';

import { internalError, isBug, isTenureError, show, TenureError } from '../base/errors.js';
import { type HedgedCall, hedge, hedgePolicy } from '../base/hedge.js';
import { wasOccupied } from '../dynamo/occupied.js';
import type { LeaseRecord } from '../lease/record.js';
import type { Reply } from '../lease/store.js';
import type { Context } from './context.js';
import type { Operation } from './events.js';

/**
 * The limiter priority of each operation, and whether a failed try is repeated. Operations with their own retry loop
 * are not.
 */
const OPERATIONS: Readonly<
  Record<
    Operation,
    { readonly kind: 'read' | 'write'; readonly priority: 'leader' | 'other'; readonly retries: boolean }
  >
> = {
  read: { kind: 'read', priority: 'other', retries: true },
  readFence: { kind: 'read', priority: 'other', retries: true },
  create: { kind: 'write', priority: 'other', retries: false },
  acquire: { kind: 'write', priority: 'other', retries: false },
  raise: { kind: 'write', priority: 'leader', retries: false },
  saveCheckpoint: { kind: 'write', priority: 'other', retries: false },
  renew: { kind: 'write', priority: 'leader', retries: false },
  proclaim: { kind: 'write', priority: 'leader', retries: false },
  resign: { kind: 'write', priority: 'leader', retries: false },
  handOver: { kind: 'write', priority: 'leader', retries: false },
  challenge: { kind: 'write', priority: 'other', retries: true },
  withdraw: { kind: 'write', priority: 'other', retries: true },
  notice: { kind: 'write', priority: 'other', retries: true },
  revoke: { kind: 'write', priority: 'other', retries: false },
  resume: { kind: 'write', priority: 'other', retries: true },
  roster: { kind: 'write', priority: 'other', retries: true },
  readRoster: { kind: 'read', priority: 'other', retries: true },
  readRun: { kind: 'read', priority: 'other', retries: false },
  recordRun: { kind: 'write', priority: 'leader', retries: false },
};

/** How long a request is worth waiting for. */
export interface RequestLimits extends Pick<HedgedCall<unknown>, 'until' | 'isWanted' | 'onOverdue'> {
  /** Shortens the deadline, for example to the rest of the lease. */
  readonly limitMs?: number | undefined;
}

/**
 * Sends one request, and hedges it if it is slow. A write is never sent under an id that the candidate has given up
 * since the call, because it belongs to the process that this one was cloned from.
 *
 * @param send sends one try. `sent` is the time just before, from which a lease may count
 * @throws TenureError the failure of the last try
 */
export function sendRequest<T>(
  context: Context,
  operation: Operation,
  send: (options: CallOptions, sent: Instant) => Promise<T>,
  { limitMs = Number.POSITIVE_INFINITY, until, isWanted, onOverdue }: RequestLimits = {},
): Promise<T> {
  const { limiter, clock, emitter, id } = context;
  const { kind, priority, retries } = OPERATIONS[operation];
  const { hedgeAfterMs, deadlineMs } = hedgePolicy(context.timings.requestTimeoutMs);
  return hedge<T>({
    clock,
    operation,
    limiter,
    priority,
    retries,
    hedgeAfterMs,
    deadlineMs: Math.max(1, Math.min(deadlineMs, limitMs)),
    until,
    onOverdue,
    send,
    toError: (cause) => asTenureError(cause, `\`${operation}\``),
    isWanted: () => (kind === 'read' || context.id === id) && isWanted?.() !== false,
    onTry(sent, result, error) {
      const failed = wasOccupied(error) ? 'refused' : 'unknown';
      const outcome = result === undefined ? failed : isRefused(result.reply) ? 'refused' : 'applied';
      emitter.emit('request', { operation, kind, outcome, latencyMs: clock.now().mono - sent.mono });
    },
  });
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
