/** The tries of one invocation of a scheduled job: whether one may still start, and what runs beside it. */

import { realClock, sleep } from '../../base/clock.js';
import { formatSeconds } from '../../base/durations.js';
import { TenureError } from '../../base/errors.js';
import type { Election } from '../../election/election.js';
import type { JobHandler, JobSettings, RunOnceResult } from '../../jobs/job-options.js';
import { MAX_TICK_DELAY_MS } from '../../names/job-metrics.js';
import { shutdownMarginMs } from '../../names/limits.js';
import type { LambdaContext } from '../lambda.js';
import { loggerOf } from '../telemetry.js';
import { TryBackup } from '../try-backup.js';
import { isFailure, reportsOfTry } from './metrics.js';

/** The part of an invocation in which a try may start, if the next tick can make it instead. Of 15 minutes, that outlasts the default lease. */
const START_FRACTION = 0.05;
export const MIN_START_MS = 2_000;
/** If no later invocation is certain, a retry needs this part of the invocation, however quickly the others failed. */
const MIN_RETRY_FRACTION = 1 / 3;
/** An invocation that catches up starts a further firing only while it has this part of its time left. */
const CATCH_UP_FRACTION = 0.9;
const TICK_MS = 60_000;

export class JobTries {
  /** How many have started. */
  count = 0;
  readonly #leftMs: number;
  readonly #off: (() => void)[];
  #backup: TryBackup | undefined;
  #followsMissed = false;
  /** The time of the requests before the first try. Another invocation would need it too. */
  #requestsMs = 0;
  #longestTryMs = 0;
  /** The value of `count` when the invocation last went on to a further firing. */
  #countBeforeFiring: number | undefined;
  #cancelDeadline = (): void => {};

  constructor(
    private readonly election: Election,
    private readonly job: JobSettings,
    private readonly context: LambdaContext,
    private readonly isTicked: boolean,
    private readonly minTryMs: number | undefined,
  ) {
    this.#leftMs = context.getRemainingTimeInMillis();
    this.#off = [
      election.on('run', ({ outcome }) => {
        this.#followsMissed ||= outcome === 'missed';
      }),
      election.on('request', ({ latencyMs }) => {
        if (this.count === 0) this.#requestsMs += latencyMs;
      }),
    ];
  }

  /** @throws TenureError `BadOption` if even the whole invocation is too short for `minTryMs` */
  checkFits(): void {
    const { minTryMs, election } = this;
    const maxMs = Math.max(0, Math.floor(this.#timeForTry() - MIN_START_MS));
    if (minTryMs === undefined || minTryMs <= maxMs) return;
    throw new TenureError(
      'BadOption',
      `The job of election "${election.name}" cannot start: \`minTryMs\` is ${minTryMs}, but an invocation of ` +
        `${formatSeconds(this.#leftMs)} leaves a try at most ${maxMs} ms, after acquiring the lease and before its ` +
        "shutdown. Lower it, raise the function's timeout, or run longer work in a container.",
    );
  }

  /**
   * Calls `giveUp` before a try that would get only the rest of the invocation. The lease of a dead holder is still taken
   * over and released, so that the next invocation need not wait for it again.
   * @param at the invocation's scheduled time
   */
  onTooLate(at: number, giveUp: () => void): void {
    const { minTryMs } = this;
    const check =
      minTryMs === undefined ? () => this.#isTooLate(at) && giveUp() : () => this.#requireTime(minTryMs, giveUp);
    this.#off.push(
      this.election.on('elected', check),
      this.election.on('run', (run) => this.count > 0 && run.outcome !== 'crashed' && isFailure(run) && check()),
    );
  }

  /** Makes each call of `work` a try of this invocation. */
  of(work: JobHandler): JobHandler {
    return (...given) => this.#make(work, ...given);
  }

  async #make(work: JobHandler, ...[leadership, run]: Parameters<JobHandler>): Promise<void> {
    const { calendar, timeoutMs = Number.POSITIVE_INFINITY } = this.job;
    this.count += 1;
    this.#cancelDeadline();
    const startedAt = realClock.now();
    const limitMs = Math.min(timeoutMs, this.context.getRemainingTimeInMillis());
    const report = { limitMs, nextAt: calendar.nextAfter(startedAt.wall), followsMissed: this.#followsMissed };
    const backup = new TryBackup(limitMs, this.isTicked ? reportsOfTry(this.election.name, report) : []);
    this.#backup = backup;
    try {
      await backup.start(leadership);
      await work(leadership, run);
    } finally {
      backup.stop();
      this.#longestTryMs = Math.max(this.#longestTryMs, realClock.now().mono - startedAt.mono);
    }
    // Blocking has kept the timer of `timeoutMs` from firing.
    if (realClock.now().mono - startedAt.mono > timeoutMs) await sleep(realClock, 1);
  }

  /**
   * Runs the rest of a backlog while there is time. With one firing for each tick, a job that fires every minute would
   * never catch up. A container makes no try in this process, so its next firing is left to a later tick.
   * @param first the result of the invocation's first firing
   * @param at the invocation's scheduled time
   * @returns the result of the last firing that had a try
   */
  async catchUp(first: RunOnceResult, at: number, runNext: () => Promise<RunOnceResult>): Promise<RunOnceResult> {
    if (this.job.catchUpMs === undefined || this.count === 0) return first;
    const latestAt = this.job.calendar.latestAt(at) ?? 0;
    let result = first;
    while (result.ran && result.period.getTime() < latestAt && this.#hasTimeToCatchUp()) {
      this.#countBeforeFiring = this.count;
      const next = await runNext();
      if (this.count === this.#countBeforeFiring) break;
      result = next;
    }
    return result;
  }

  /** Work that ignores its signal may still be running. */
  close(): void {
    this.#backup?.stop();
    this.#cancelDeadline();
    for (const off of this.#off) off();
  }

  /** The time until the signal of a try aborts. */
  #timeForTry(): number {
    return this.context.getRemainingTimeInMillis() - shutdownMarginMs(this.#leftMs);
  }

  /** Gives up as soon as the next try would have too little time. A backoff or slow requests may still precede it. */
  #requireTime(minTryMs: number, giveUp: () => void): void {
    const leave = (): void => {
      const message = 'Less than `minTryMs` is left, so this invocation starts no further try';
      loggerOf('job').warn(message, { election: this.election.name, minTryMs });
      giveUp();
    };
    const spareMs = this.#timeForTry() - minTryMs;
    this.#cancelDeadline();
    if (spareMs < 0) leave();
    else this.#cancelDeadline = realClock.after(spareMs, leave);
  }

  #hasTimeToCatchUp(): boolean {
    return this.context.getRemainingTimeInMillis() > CATCH_UP_FRACTION * this.#leftMs;
  }

  #isTooLate(at: number): boolean {
    if (this.count === this.#countBeforeFiring) return !this.#hasTimeToCatchUp();
    const totalMs = this.#leftMs - shutdownMarginMs(this.#leftMs);
    const leftMs = this.#timeForTry();
    const { timeoutMs = Number.POSITIVE_INFINITY } = this.job;
    if (leftMs >= timeoutMs) return false;
    const usedMs = totalMs - leftMs - this.#requestsMs;
    if (this.#hasNextTick(at, totalMs - leftMs)) return usedMs > Math.max(MIN_START_MS, this.#leftMs * START_FRACTION);
    // The next tick is for a later firing, so a short try is better than none.
    if (this.isTicked && usedMs <= TICK_MS) return false;
    return this.count > 0 && leftMs < Math.max(this.#longestTryMs, totalMs * MIN_RETRY_FRACTION);
  }

  /**
   * Whether another tick comes in time for this firing. Lambda's retries are never certain: they may be off, or used up.
   * @param elapsedMs since the start of the invocation. The next tick may be as late as this one was
   */
  #hasNextTick(at: number, elapsedMs: number): boolean {
    if (!this.isTicked) return false;
    const { calendar, startingDeadlineMs = Number.POSITIVE_INFINITY } = this.job;
    const lastTickAt = at + Math.floor(elapsedMs / TICK_MS) * TICK_MS;
    const deadlineAt = (calendar.latestAt(at) ?? at) + startingDeadlineMs;
    if (this.count === 0 && deadlineAt <= lastTickAt + MAX_TICK_DELAY_MS) return false;
    return (calendar.nextAfter(at) ?? Number.POSITIVE_INFINITY) > lastTickAt + TICK_MS;
  }
}
