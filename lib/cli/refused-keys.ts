/**
 * Decides when a command gives up on keys from its environment, which only a restart can replace. It then exits with 1.
 * A gateway keeps running instead, because it can relay its requests through another, and the library never exits.
 */
import { Latch } from '../base/latch.js';
import { refusesCredentials } from '../dynamo/refusals.js';
import type { CredentialObserver } from '../dynamo/send.js';
import type { Environment } from './tables.js';

const LIMIT_MS = 5 * 60_000;

const MESSAGE =
  'AWS has refused the credentials in the environment for five minutes, and a running process cannot get new ones. ' +
  'Exiting. Restart it with valid keys, or use a credentials file or a role, which Tenure reads again.';

export class RefusedKeys {
  readonly #env: Environment;
  readonly #gaveUp = new Latch();
  #refusedMs = 0;
  /** On the monotonic clock. Undefined if the latest request ended in another way. */
  #lastRefusal: number | undefined;

  constructor(env: Environment) {
    this.#env = env;
  }

  /** Calls `stop` at the refusal that completes five minutes of them. */
  onGiveUp(stop: (message: string) => void): void {
    this.#gaveUp.onceSet(() => stop(MESSAGE));
  }

  /** Counts the outcomes of a client's requests, and passes them on to `next`. */
  observer(next: CredentialObserver): CredentialObserver {
    return {
      onAccepted: () => {
        this.#lastRefusal = undefined;
        this.#refusedMs = 0;
        next.onAccepted();
      },
      onFailed: (error) => {
        if (error instanceof Error && refusesCredentials(error)) this.#onRefused();
        else this.#onOtherFailure(error);
        return next.onFailed(error);
      },
    };
  }

  #onRefused(): void {
    const now = performance.now();
    this.#refusedMs += now - (this.#lastRefusal ?? now);
    this.#lastRefusal = now;
    if (this.#refusedMs >= LIMIT_MS && usesKeysOf(this.#env)) this.#gaveUp.set();
  }

  /** Any other response restarts the count. A request without one says nothing about the keys, and only pauses it. */
  #onOtherFailure(error: unknown): void {
    const status = (error as { $metadata?: { httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode;
    this.#lastRefusal = undefined;
    if (status !== undefined) this.#refusedMs = 0;
  }
}

/** The SDK prefers a named profile to these variables, and these to every other source. */
const usesKeysOf = (env: Environment): boolean =>
  Boolean(env.AWS_ACCESS_KEY_ID && env.AWS_SECRET_ACCESS_KEY && !env.AWS_PROFILE);
