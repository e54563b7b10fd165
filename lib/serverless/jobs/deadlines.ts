/** Limits how long one invocation of a scheduled job waits for the lease, and how long it runs the job. */
import { realClock } from '../../base/clock.js';
import { formatSeconds } from '../../base/durations.js';
import { TenureError } from '../../base/errors.js';
import type { Election } from '../../election/election.js';
import { deadHolder } from '../../election/try-run/try-run.js';
import type { JobHandler } from '../../jobs/job-options.js';
import { END_MARGIN_MS, shutdownMarginMs } from '../../names/limits.js';

/** The drift only refines a message here. */
const DEFAULT_DRIFT = 0.01;

export class JobDeadlines {
  readonly #stop = new AbortController();
  /** Aborts when the job must stop, or when waiting for the lease no longer pays. */
  readonly signal: AbortSignal = this.#stop.signal;
  /** Resolves half-way through the shutdown margin. The other half is for recording the failure. */
  readonly #abandoned: Promise<void>;
  readonly #timers: (() => void)[] = [];
  /** Identifies the current wait for the lease. Undefined while the job runs. */
  #wait: symbol | undefined;

  /** @param maxWaitMs how long to wait for a live holder, before each try */
  constructor(
    private readonly election: Election,
    private readonly leftMs: number,
    private readonly maxWaitMs: number,
  ) {
    const marginMs = shutdownMarginMs(leftMs);
    this.#after(leftMs - marginMs, () => this.#stop.abort());
    this.#abandoned = new Promise((resolve) => this.#after(leftMs - marginMs / 2, resolve));
    this.#startWaiting();
  }

  /** Returns a job that fails with `RunTimedOut` before Lambda's timeout, even if `job` ignores its signal. */
  limit(job: JobHandler): JobHandler {
    return async (...given) => {
      this.#wait = undefined;
      try {
        await Promise.race([job(...given), this.#abandoned]);
      } catch (cause) {
        throw this.signal.aborted ? this.#timedOut(cause) : cause;
      } finally {
        this.#startWaiting();
      }
      if (this.signal.aborted) throw this.#timedOut();
    };
  }

  /** Throws if the lease is held by a dead candidate, which this invocation was too short to replace. */
  async checkTakeover(): Promise<void> {
    const dead = await this.#deadHolder();
    if (dead === undefined || dead.takeoverMs < this.leftMs / 2) return;
    const timeoutS = Math.ceil((2 * dead.takeoverMs + END_MARGIN_MS) / 1000);
    throw new TenureError(
      'BadOption',
      `The job of election "${this.election.name}" cannot start: ${dead.why}. This invocation had ` +
        `${formatSeconds(this.leftMs)}. Raise the function's timeout to at least ${timeoutS} s.`,
    );
  }

  /** Ends the invocation between tries. */
  giveUp(): void {
    this.#stop.abort();
  }

  cancel(): void {
    this.#wait = undefined;
    for (const cancel of this.#timers.splice(0)) cancel();
  }

  /** A live holder is left to the next invocation, which has all of its time for the job. A dead one is waited out. */
  #startWaiting(): void {
    const wait = Symbol();
    this.#wait = wait;
    this.#after(this.maxWaitMs, async () => {
      if (this.#wait !== wait) return;
      const dead = await this.#deadHolder();
      if (dead === undefined && this.#wait === wait) this.#stop.abort();
    });
  }

  /** The campaign reports requests that fail. */
  async #deadHolder(): Promise<ReturnType<typeof deadHolder>> {
    const status = await this.election.leader().catch(() => undefined);
    return status && deadHolder(status, Date.now(), DEFAULT_DRIFT);
  }

  #after(ms: number, run: () => void): void {
    this.#timers.push(realClock.after(ms, run));
  }

  #timedOut(cause?: unknown): TenureError {
    return new TenureError(
      'RunTimedOut',
      `The job of election "${this.election.name}" was stopped, because its invocation of ${formatSeconds(this.leftMs)} ` +
        "was about to time out. Find out what it was waiting for, or raise the function's timeout.",
      { cause },
    );
  }
}
