/** The pace of a long job outside a serving gateway, such as an operator's command. */
import { type Clock, sleep } from '../../../base/clock.js';
import { isTransient } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { retry } from '../../../base/retry.js';
import { MAX_STEP_UNITS, type Pace } from './pace.js';

/** A request that fails or is throttled is repeated for about a minute. */
const MAX_FAILURES = 20;
const MAX_DELAY_MS = 5_000;

/** @param writeBudget the write units a second to keep to, also with concurrent requests. Default: no limit */
export function commandPace(clock: Clock, writeBudget = Number.POSITIVE_INFINITY): Pace {
  let freeAt = Number.NEGATIVE_INFINITY;
  return {
    stepUnits: Math.min(MAX_STEP_UNITS, Math.ceil(writeBudget)),
    async run(request, writeUnits = 0) {
      const now = clock.now().mono;
      const startAt = Math.max(now, freeAt);
      freeAt = startAt + (1_000 * writeUnits) / writeBudget;
      if (writeUnits > 0 && startAt > now) await sleep(clock, startAt - now);
      const result = await retry({ clock, random: systemRandom }, request, {
        maxDelayMs: MAX_DELAY_MS,
        shouldRetry(error, failures) {
          if (isTransient(error) && failures < MAX_FAILURES) return true;
          throw error;
        },
      });
      return result!;
    },
  };
}
