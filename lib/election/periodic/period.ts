/** The options and results of `Election.runOnce`, and its decision whether a period's job is due. */
import { badOption, checkInteger, checkKeys, checkMs } from '../../base/option-checks.js';
import type { Leadership } from '../term/leadership.js';
import type { RunRecord } from './run-store.js';

const MAX_PERIOD_MS = 366 * 86_400_000;
const MAX_TRIES = 100;
/** The clock skew between hosts that is not reported. */
const TOLERATED_SKEW_MS = 300_000;

/** The options of `Election.runOnce`. */
export interface RunOnceOptions {
  /**
   * The length of a period, up to 366 days. Periods start at its multiples since the epoch, so a day starts at 00:00 UTC.
   * For an irregular schedule, use any length up to the shortest gap between two runs.
   */
  readonly periodMs: number;
  /** A time in the period to run. Pass the scheduled time if your scheduler provides it. Default: now. */
  readonly at?: Date | undefined;
  /**
   * How often a period's job may start, across all hosts, until one try completes: 1 to 100. Default 1, at most once.
   * With more, the job must be idempotent.
   */
  readonly maxTries?: number | undefined;
  /** Ends the wait, or tells a running job to stop. Default: only `Election.close` does. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The job of `Election.runOnce`. It must stop when `leadership.signal` aborts. `period` is the start of its period, which
 * is the same in every try and so makes a good idempotency key. `tries` counts the earlier tries.
 */
export type PeriodicJob = (leadership: Leadership, run: { readonly period: Date; readonly tries: number }) => unknown;

/**
 * The result of `Election.runOnce`. `ran` is true if this call completed the job. Otherwise `why` is:
 *
 * - `done`: another call has completed it.
 * - `started`: another call has started the last try, and is still running or has crashed.
 * - `failed`: the last try has failed in another call.
 * - `superseded`: a later period has started, or is waiting in this `Election`.
 * - `stopped`: the signal aborted, or the election was closed.
 */
export type RunOnceResult =
  | { readonly ran: true; readonly period: Date; readonly term: number }
  | {
      readonly ran: false;
      readonly period: Date;
      readonly why: 'done' | 'started' | 'failed' | 'superseded' | 'stopped';
    };

export type SkipReason = Extract<RunOnceResult, { ran: false }>['why'];

/** The period that a call is for. */
export interface Period {
  readonly periodAt: number;
  readonly maxTries: number;
}

/** Validates the options of `runOnce`. */
export function resolvePeriod(options: RunOnceOptions, wall: number): Period {
  checkKeys('runOnce()', options, ['periodMs', 'at', 'maxTries', 'signal']);
  const { at = new Date(wall), maxTries = 1 } = options;
  const periodMs = checkMs('periodMs', options.periodMs, 1, MAX_PERIOD_MS);
  if (!(at instanceof Date) || !(at.getTime() >= 0)) throw badOption('`at`', 'a valid Date from 1970 on', at);
  return {
    periodAt: at.getTime() - (at.getTime() % periodMs),
    maxTries: checkInteger('maxTries', maxTries, 1, MAX_TRIES),
  };
}

/** How often the period's job has started. */
export const triesOf = (last: RunRecord | undefined, { periodAt }: Period): number =>
  last?.periodAt === periodAt ? last.tries : 0;

/** Why the period's job must not start, or undefined if it is due once the lease is free. */
export function reasonToSkip(last: RunRecord | undefined, period: Period): SkipReason | undefined {
  if (last === undefined || last.periodAt < period.periodAt) return undefined;
  if (last.periodAt > period.periodAt) return 'superseded';
  if (last.state === 'done') return 'done';
  if (last.tries < period.maxTries) return undefined;
  return last.state === 'failed' ? 'failed' : 'started';
}

/** Whether the last run's period is too far in this host's future for ordinary clock skew. */
export const isAhead = (last: RunRecord, { periodAt }: Period, wall: number): boolean =>
  last.periodAt > Math.max(periodAt, wall + TOLERATED_SKEW_MS);
