/**
 * The rule for blame.
 *
 * 1. A start is a loss if its worker vanishes, is blocked until its lease ends, or abandons it at a Lambda time limit.
 * 2. Only that worker can clear it, by surviving and reporting an outage, a shutdown or a neighbour that it saw block.
 * 3. A task is `dead` after twice `maxDeaths` losses, or from `maxDeaths` on if it was seen to cause one, or was marked
 *    as running alone in one. Running alone in its last two starts is no evidence, because rule 5 brings that about.
 * 4. After `maxDeaths` losses, it first backs off for up to four leases, so that tasks that were lost together restart
 *    apart.
 * 5. A task with two losses is a suspect, and in its last two starts it shares its process with no other suspect, until
 *    the one that started first has awaited an open task or run for 240 leases.
 * 6. Guardians leave an operator as much time to roll a deployment back. Before a start that may be its last, a task waits
 *    for the time that they have saved in its takeovers. It also waits, for up to 20 leases, until the pool's crashes have
 *    stopped, as `takeovers.ts` counts them.
 *
 * How the rule is carried out:
 *
 * - A takeover lists the lost claim in `losses`, from which a surviving worker can remove it later.
 * - A worker that must wait before a takeover stores `lostAt`, and leaves the claim in place. After its own requests
 *   have failed, it waits for two polls, so that a surviving worker can record its result first.
 * - A worker finds a blocked event loop by a late timer. It times each handler's code up to the first `await`, and
 *   beyond that while a task that has had a loss is running.
 * - A crashed worker cannot say what it was running. So a start that may be the last stores `alone` before it starts. Any other handler
 *   of the process first waits until that attribute is replaced, for at most a lease.
 */

import { isCrashing } from '../lanes/takeovers.js';
import type { Takeover } from '../store/plan.js';
import { bucketOf, type TaskRecord } from '../store/task-record.js';

const MAX_BACKOFF_LEASES = 4;
const BACKOFF_STEPS = 1_000;
/** For how long a lost worker may still report, before its task is given up. */
const VERDICT_LEASES = 3;
/** For how long a start that may be a task's last waits for the pool's crashes to stop. */
const MAX_CRASHES_LEASES = 20;
/** A task lists this many of its latest lost claims. */
const MAX_LISTED = 5;

/** Whether the claim that has brought the count to `claims` may be the task's last start. */
export const mayBeLastStart = ({ claims, maxDeaths }: Pick<TaskRecord, 'claims' | 'maxDeaths'>): boolean =>
  claims >= maxDeaths;

/** Whether a task that was just claimed runs after two losses or more. */
export const isSuspect = (task: TaskRecord): boolean => task.claims > 2 && verdictOn(task) === undefined;

/** Whether a task that was just claimed is in one of its last two starts. */
export const runsApart = ({ claims, maxDeaths }: TaskRecord): boolean => claims >= 2 * maxDeaths - 1;

/** Why a task that was just claimed is dead. Undefined if it may run. */
export function verdictOn(task: TaskRecord): string | undefined {
  const losses = task.claims - 1;
  const summary = `Its worker crashed, stopped responding or ran out of time ${losses} times`;
  if (losses >= task.maxDeaths && isCounted(task, task.alone))
    return `${summary}. At least once, the task ran alone or was seen to be the cause.`;
  if (losses >= 2 * task.maxDeaths) return `${summary}, twice its \`maxDeaths\`. Another task may have been the cause.`;
  return undefined;
}

/** How a lost claim is taken over. */
interface TakeoverDelay {
  /** For how long the claim stays in place once its worker is found to be gone. */
  readonly delayMs: number;
  /** The task's `savedMs` afterwards; undefined if it has none. */
  readonly savedMs: number | undefined;
}

/** @param last the pool's last takeover, in which this loss was found */
export function takeoverDelay(task: TaskRecord, leaseMs: number, now: number, last: Takeover = {}): TakeoverDelay {
  const next = { ...task, claims: task.claims + 1, losses: withLoss(task) };
  const mayRun = verdictOn(next) === undefined;
  const delayMs = mayRun ? backoffMs(task, leaseMs) : VERDICT_LEASES * leaseMs;
  const savedMs = (task.savedMs ?? 0) + (last.savedMs ?? 0);
  if (!mayBeLastStart(next)) return { delayMs, savedMs: savedMs || undefined };
  const crashesMs = mayRun && isCrashing(last, now, { leaseMs }) ? MAX_CRASHES_LEASES * leaseMs : 0;
  return { delayMs: Math.max(delayMs + savedMs, crashesMs), savedMs: task.savedMs && 0 };
}

/**
 * The delay after the loss of a task's current claim. Every second delay mirrors the one before, so two tasks start in both
 * orders, and the healthy one misses a crash of the other.
 */
export function backoffMs({ key, by, claims, maxDeaths }: TaskRecord, leaseMs: number): number {
  const round = claims - maxDeaths;
  if (round < 0 || round >= maxDeaths) return 0;
  const share = bucketOf(`${key} ${by} ${Math.floor(round / 2)}`, BACKOFF_STEPS) / BACKOFF_STEPS;
  return Math.round((round % 2 === 0 ? share : 1 - share) * MAX_BACKOFF_LEASES * leaseMs);
}

/** Whether this lost claim still counts against the task. */
export const isCounted = (task: TaskRecord, attempt: string | undefined): boolean =>
  attempt !== undefined && lossesOf(task).includes(attempt);

/** The task's `losses` once its current claim is among them. */
export const withLoss = (task: TaskRecord): string => [...lossesOf(task), task.attempt].slice(-MAX_LISTED).join(' ');

/** The task's `losses` once this claim is excused. Undefined if none is left. */
export const withoutLoss = (task: TaskRecord, attempt: string): string | undefined =>
  lossesOf(task)
    .filter((other) => other !== attempt)
    .join(' ') || undefined;

const lossesOf = ({ losses }: TaskRecord): string[] => losses?.split(' ') ?? [];
