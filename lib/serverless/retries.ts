/** Retries within an invocation. A connection may have died during a freeze, and the next tick is a minute away. */
import { realClock } from '../base/clock.js';
import { isTransient } from '../base/errors.js';
import { systemRandom } from '../base/random.js';
import { retry } from '../base/retry.js';

const MAX_TRIES = 3;
const MAX_DELAY_MS = 200;

/**
 * Runs an operation that may be repeated, and repeats it after a transient failure.
 * @throws the error of the last try
 */
export async function withRetries<T>(
  operation: () => Promise<T>,
  isRetried: (error: unknown) => boolean = isTransient,
): Promise<T> {
  const shouldRetry = (error: unknown, failures: number): true => {
    if (failures === MAX_TRIES || !isRetried(error)) throw error;
    return true;
  };
  const effects = { clock: realClock, random: systemRandom };
  return (await retry(effects, operation, { maxDelayMs: MAX_DELAY_MS, shouldRetry })) as T; // it never gives up quietly
}
