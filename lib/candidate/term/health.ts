/**
 * Runs the user's health check: periodically while leading, and before challenging a leader. User code may hang, so the
 * check runs in the background and the candidate's loop only reads its latest result.
 */

import { bindContext, ContextAbortController } from '../../base/async-context.js';
import { sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { messageOf } from '../../base/thrown.js';
import type { Context } from '../context.js';

export class Health {
  #latest: { readonly healthy: boolean; readonly at: number } | undefined;
  #running = false;
  /** The check is an option of the constructor, so it runs in that async context. */
  readonly #check = bindContext(() => this.#checkOnce());

  constructor(private readonly context: Context) {}

  /**
   * Returns the result of a recent check. Without one, starts a check in the background and returns false.
   * @param onHealthy called if that check passes
   */
  isHealthy(onHealthy: () => void): boolean {
    const { healthCheck, clock, timings } = this.context;
    if (healthCheck === undefined) return true;
    // A result must stay fresh during the read between `onHealthy` and the next call.
    const freshMs = Math.max(healthCheck.periodMs, timings.requestTimeoutMs);
    const isFresh = this.#latest !== undefined && clock.now().mono - this.#latest.at < freshMs;
    if (isFresh) return this.#latest!.healthy;
    if (!this.#running) {
      this.#running = true;
      void this.#check().then((error) => {
        this.#running = false;
        this.#latest = { healthy: error === undefined, at: clock.now().mono };
        if (error === undefined) onHealthy();
      });
    }
    return false;
  }

  /** Checks periodically until `until` is set. The first failure emits `error` and ends the loop. */
  async watch(until: ReadonlyLatch, onFailure: () => void): Promise<void> {
    const { healthCheck, clock, emitter } = this.context;
    if (healthCheck === undefined) return;
    while (!until.isSet) {
      await sleep(clock, healthCheck.periodMs, until);
      if (until.isSet) return;
      const error = await this.#check();
      this.#latest = { healthy: error === undefined, at: clock.now().mono };
      if (error === undefined || until.isSet) continue;
      emitter.emit('error', error);
      onFailure();
      return;
    }
  }

  /** Runs the check once. Resolves with the failure, or with undefined if it passed. */
  async #checkOnce(): Promise<TenureError | undefined> {
    const { clock, place } = this.context;
    const { check, timeoutMs } = this.context.healthCheck!;
    const timeout = new ContextAbortController();
    const failed = (what: string, cause?: unknown) =>
      new TenureError('HealthCheckFailed', `The health check of ${place.title} ${what}.`, { cause });
    const { promise: late, resolve } = Promise.withResolvers<'late'>();
    const cancel = clock.after(timeoutMs, () => {
      timeout.abort();
      resolve('late');
    });
    try {
      const result = await Promise.race([(async () => check(timeout.signal))(), late]);
      if (result === 'late') return failed(`took longer than its ${timeoutMs} ms`);
      return result === false ? failed('returned false') : undefined;
    } catch (cause) {
      return failed(`threw: ${messageOf(cause)}`, cause);
    } finally {
      cancel();
    }
  }
}
