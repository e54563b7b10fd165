/** A task's backoff and retention. Both are stored with the task, so that every worker applies the same. */
import { TenureError } from '../../../base/errors.js';
import { badOption, checkKeys, checkMs } from '../../../base/option-checks.js';

export const DAY_MS = 86_400_000;
export const YEAR_MS = 366 * DAY_MS;

/** The delays between the tries of a task. Each gets up to a quarter more, at random. */
export interface BackoffOptions {
  /** The first delay, in ms, up to a year. Default 1,000. */
  readonly initialMs?: number | undefined;
  /** By how much each further delay is multiplied: 1 to 100. Default 2. */
  readonly factor?: number | undefined;
  /** The longest delay, in ms, from `initialMs` to a year. Default 300,000, or `initialMs` if that is more. */
  readonly maxMs?: number | undefined;
}

/** The stored form. An absent attribute has the default, as in release 0.2. */
export interface Policy {
  readonly backoffMs?: number | undefined;
  /** The factor, in percent, because stored numbers are whole. */
  readonly backoffPercent?: number | undefined;
  readonly backoffMaxMs?: number | undefined;
  readonly retentionMs?: number | undefined;
}

const INITIAL_MS = 1_000;
const MAX_MS = 300_000;

/** @throws TenureError `BadOption` */
export function checkBackoff(options: BackoffOptions): Policy {
  checkKeys('`backoff`', options, ['initialMs', 'factor', 'maxMs']);
  const { initialMs, factor, maxMs } = options;
  if (initialMs !== undefined) checkMs('backoff.initialMs', initialMs, 0, YEAR_MS);
  if (maxMs !== undefined) checkMs('backoff.maxMs', maxMs, initialMs ?? 0, YEAR_MS);
  if (factor !== undefined && !(typeof factor === 'number' && factor >= 1 && factor <= 100))
    throw badOption('`backoff.factor`', 'a number from 1 to 100', factor);
  return { backoffMs: initialMs, backoffPercent: factor && Math.round(100 * factor), backoffMaxMs: maxMs };
}

/** A delay that is computed from a time can be negative or fractional, so the error then says what to write. */
export function checkDelayMs(delayMs: number): number {
  try {
    return checkMs('delayMs', delayMs, 0, YEAR_MS);
  } catch (error) {
    if (!Number.isFinite(delayMs) || delayMs > YEAR_MS) throw error;
    const { code, message, details } = error as TenureError;
    throw new TenureError(code, `${message} For a computed delay, write \`Math.max(0, Math.ceil(ms))\`.`, { details });
  }
}

/** A key must outlast the retries of its own submission, hence the minimum. */
export const checkRetention = (retentionMs: number | undefined): number | undefined =>
  retentionMs === undefined ? undefined : checkMs('retentionMs', retentionMs, 60_000, YEAR_MS);

/**
 * The delay after a failed try.
 * @param before the number of earlier failures
 * @param jitter a random number in [0, 1)
 */
export function retryDelayMs(policy: Policy, before: number, jitter: number): number {
  const { backoffMs = INITIAL_MS, backoffPercent = 200, backoffMaxMs = Math.max(MAX_MS, backoffMs) } = policy;
  return Math.min(backoffMaxMs, backoffMs * (backoffPercent / 100) ** before) * (1.25 - jitter / 4);
}

/** The TTL of an item that ends now, in epoch seconds. */
export const expiresAt = (now: number, retentionMs = 7 * DAY_MS): number => Math.floor((now + retentionMs) / 1000);
