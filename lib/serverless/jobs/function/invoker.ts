/** The tries that one invocation of a job makes by invoking the user's function. */
import { realClock, sleep } from '../../../base/clock.js';
import { TenureError } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { backoffMs } from '../../../base/retry.js';
import { describeThrown } from '../../../base/thrown.js';
import type { JobHandler } from '../../../jobs/job-options.js';
import type { Hold, Remote } from '../../../jobs/remote.js';
import { TIMEOUT_ADVICE } from '../../../names/job-function.js';
import { shutdownMarginMs } from '../../../names/limits.js';
import type { LambdaContext } from '../../lambda.js';
import { loggerOf } from '../../telemetry.js';
import { MIN_START_MS } from '../tries.js';
import { CONNECT_MS, type Lambda, type LambdaReply } from './lambda-client.js';
import { type Failure, type Outcome, outcomeOf, timeoutOf } from './replies.js';

/** For how long an `Invoke` that has started nothing is repeated. */
const REPEAT_MS = 60_000;
/** The same once Lambda has said that the function is waking up, whatever the later refusals are. */
const WAKE_MS = 300_000;
const MAX_DELAY_MS = 10_000;
/** A hold that took longer to store no longer covers the function's timeout. */
const MAX_STORE_MS = 5_000;
/** A cold start may take this long before the function's timeout begins to count. */
const INIT_MS = 10_000;
/** The time to record a try and its hold. */
const RECORD_MS = 1_000;
const READ_MS = 10_000;
const MAX_READS = 4;

export interface InvokedWork {
  readonly lambda: Lambda;
  readonly payload: unknown;
  /** JSON that is sent in place of the envelope with the payload. */
  readonly event?: string | undefined;
}

export class Invoker implements Remote {
  readonly #marginMs: number;
  readonly #maxTimeoutMs: number;
  #timeoutMs = 0;
  /** Why the function cannot be invoked. The try fails with it, so that the status and the alarm show it. */
  #refusal: Error | undefined;

  constructor(
    private readonly job: string,
    private readonly target: InvokedWork,
    private readonly context: LambdaContext,
  ) {
    this.#marginMs = shutdownMarginMs(context.getRemainingTimeInMillis());
    this.#maxTimeoutMs = this.#leftMs() - MIN_START_MS;
  }

  /** Reads the timeout before each try, because the function may be deployed separately. */
  async admit(): Promise<boolean> {
    const timeout = await this.#readTimeout();
    this.#timeoutMs = typeof timeout === 'number' ? timeout : 0;
    this.#refusal = typeof timeout === 'number' ? this.#tooLongError() : timeout;
    if (this.#refusal !== undefined || this.#spareMs() >= RECORD_MS) return true;
    const message = "Less than the function's timeout is left, so the try waits for the next tick";
    loggerOf('job').warn(message, { election: this.job, timeoutMs: this.#timeoutMs });
    return false;
  }

  /** It ignores a lost lease: the function cannot be stopped, and its outcome is still worth recording. */
  readonly work: JobHandler = async ({ term }, run) => {
    if (this.#refusal !== undefined) throw this.#refusal;
    const { firing, tries, hold } = run as typeof run & { hold: Hold };
    const { payload } = this.target;
    const event = this.target.event ?? JSON.stringify({ job: this.job, firing, tries, term, payload });
    const started = realClock.now().mono;
    let repeatUntil = started + REPEAT_MS;
    for (let failures = 1; ; failures += 1) {
      const outcome = await this.#invoke(event, hold);
      if (outcome.is === 'unknown') throw requestError('The outcome is unknown, and the function may run on', outcome);
      hold.lift();
      if (outcome.is === 'done') return;
      if (outcome.is === 'waking') repeatUntil = started + WAKE_MS;
      const leftMs = Math.min(repeatUntil - realClock.now().mono, this.#spareMs() - RECORD_MS);
      if (outcome.is === 'failed' || leftMs <= 0) throw outcome.error;
      loggerOf('job').warn('The function has not started yet', { election: this.job, error: outcome.error });
      await sleep(realClock, Math.ceil(Math.min(leftMs, backoffMs(failures, MAX_DELAY_MS, systemRandom.unit()))));
    }
  };

  async #invoke(event: string, hold: Hold): Promise<Outcome> {
    const waitMs = CONNECT_MS + INIT_MS + this.#timeoutMs;
    const sendBy = realClock.now().wall + MAX_STORE_MS;
    if (!(await hold.place(MAX_STORE_MS + waitMs))) return notInvoked('failed', 'its hold could not be stored');
    if (realClock.now().wall > sendBy || this.#spareMs() < 0) return notInvoked('unstarted', 'the table was too slow');
    return outcomeOf(await this.#within(waitMs, (signal) => this.target.lambda.invoke(event, signal)));
  }

  /**
   * Resolves with Lambda's error if it refuses for good.
   * @throws TenureError `RequestFailed` after passing failures, which leaves the try to the next tick
   */
  async #readTimeout(): Promise<number | Error> {
    for (let reads = 1; ; reads += 1) {
      const timeout = timeoutOf(await this.#within(READ_MS, (signal) => this.target.lambda.getConfiguration(signal)));
      if (typeof timeout === 'number') return timeout;
      if (timeout.is === 'failed') return timeout.error;
      if (reads === MAX_READS) throw requestError("No try starts until the function's timeout can be read", timeout);
      await sleep(realClock, backoffMs(reads, MAX_DELAY_MS, systemRandom.unit()));
    }
  }

  #tooLongError(): Error | undefined {
    if (this.#timeoutMs <= this.#maxTimeoutMs) return undefined;
    return new TenureError(
      'BadOption',
      `The function was not invoked: its timeout is ${this.#timeoutMs / 1000} s, but the job can wait only ` +
        `${Math.floor(this.#maxTimeoutMs / 1000)} s. ${TIMEOUT_ADVICE}`,
    );
  }

  #within(ms: number, send: (signal: AbortSignal) => Promise<LambdaReply>): Promise<LambdaReply> {
    const stop = new AbortController();
    const cancel = realClock.after(Math.max(0, Math.min(ms, this.#leftMs())), () => stop.abort());
    return send(stop.signal).finally(cancel);
  }

  #leftMs(): number {
    return this.context.getRemainingTimeInMillis() - this.#marginMs;
  }

  /** For how much longer the function's whole timeout fits into this invocation. */
  #spareMs(): number {
    return this.#leftMs() - this.#timeoutMs;
  }
}

const requestError = (what: string, { error }: Failure): TenureError =>
  new TenureError('RequestFailed', `${what}. ${describeThrown(error)}`, { cause: error });

const notInvoked = (is: Failure['is'], why: string): Failure => ({
  is,
  error: new TenureError('RequestFailed', `The function was not invoked, because ${why}.`),
});
