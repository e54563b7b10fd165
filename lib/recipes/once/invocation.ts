/**
 * Fits a try to the invocation of a function. A redelivery has as little time as the try that died, and must both watch
 * that try's lease run out and do the work.
 */
import type { Clock } from '../../base/clock.js';
import { formatDuration } from '../../base/durations.js';
import { TenureError } from '../../base/errors.js';
import { badOption } from '../../base/option-checks.js';
import { warnOnce } from '../../base/warnings.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { LeaseStore, TermSettings } from '../../lease/store.js';
import { MIN_LEASE_MS } from '../../lease/timing.js';

/** The part of Lambda's context that tells the time until the timeout. */
export interface InvocationContext {
  /** The ms until the timeout. */
  getRemainingTimeInMillis(): number;
}

/** A function that has waited this long says why. Lambda's default timeout is 3 s. */
const EXPLAIN_AFTER_MS = 1_000;

const SHORT_INVOCATION_MS = 60_000;

/** A shorter lease would be lost to one slow heartbeat. */
const MIN_FITTED_MS = 500;

/** For how much of its remaining time a call waits. It exceeds the lease of repeatable work, and leaves time for the work. */
export const WAIT_FRACTION = 0.75;

/**
 * The lease of a start. Repeatable work gets half of the remaining time, so that a redelivery after a crash has the other
 * half. Other work gets all of it, because no redelivery would run it, and a lost lease could block its key.
 */
export const fittedLeaseMs = (leaseMs: number, isRepeatable: boolean, remainingMs = Number.POSITIVE_INFINITY): number =>
  Math.floor(Math.min(leaseMs, Math.max(MIN_FITTED_MS, isRepeatable ? remainingMs / 2 : remainingMs)));

/** The lease of a heartbeat: it ends with the invocation, so that a redelivery after a timeout hardly waits. */
export const lastingLeaseMs = (leaseMs: number, remainingMs = Number.POSITIVE_INFINITY): number =>
  Math.ceil(Math.min(leaseMs, Math.max(MIN_LEASE_MS, remainingMs)));

/** A view of `leases` whose heartbeats declare {@link lastingLeaseMs}. The holder must end its term at the deadline. */
export function endingInTime(leases: LeaseStore, settings: TermSettings, remainingMs: () => number): LeaseStore {
  const renew: LeaseStore['renew'] = (write, options) => {
    const declare = { ...settings, leaseMs: lastingLeaseMs(settings.leaseMs, remainingMs()) };
    return leases.renew({ ...write, declare }, options);
  };
  return new Proxy(leases, {
    get(target, name) {
      const member: unknown = name === 'renew' ? renew : Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

/**
 * Returns the ms until the timeout. The context's own count follows the wall clock, so it is read only once.
 * @throws TenureError `BadOption`
 */
export function countdownOf(clock: Clock, invocation: InvocationContext): () => number {
  const leftMs = invocation?.getRemainingTimeInMillis?.();
  if (!Number.isFinite(leftMs)) throw badOption('`context`', 'the context of a Lambda invocation', typeof invocation);
  const endsAt = clock.now().mono + leftMs;
  return () => Math.max(0, endsAt - clock.now().mono);
}

const isInLambda = (): boolean => process.env.AWS_LAMBDA_FUNCTION_NAME !== undefined;

/** @param remainingMs undefined for a call without a context, whose function may have any timeout */
export const mayEndSoon = (remainingMs: (() => number) | undefined): boolean =>
  remainingMs === undefined ? isInLambda() : remainingMs() < SHORT_INVOCATION_MS;

export const outOfTimeError = (title: string): TenureError =>
  new TenureError(
    'Busy',
    `This invocation has too little time left to wait for ${title}. Another try may still run or have crashed, or ` +
      'the table is slow. This call has not run its work.',
  );

/** For a call without a context. In a function with a short timeout, every redelivery could otherwise die in silence. */
export function warnOfUnknownTimeout(title: string, { leaseMs }: LeaseRecord, waitedMs: number): void {
  if (waitedMs < EXPLAIN_AFTER_MS || !isInLambda()) return;
  const message =
    `This function waits for another try of ${title}. If that try has crashed, the wait lasts for its lease of ` +
    `${formatDuration(leaseMs)}, and begins again after each timeout. Pass Lambda's \`context\` to \`run()\`, so that ` +
    'leases and waits fit the timeout.';
  warnOnce(message, 'NoContext', 'NoContext');
}
