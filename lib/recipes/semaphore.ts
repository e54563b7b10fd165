/** A semaphore, implemented as a fixed set of permits. */

import { isTenureError } from '../base/errors.js';
import { checkInteger } from '../base/option-checks.js';
import { LOCK_OPTIONS, type LockOptions, type RecipeContext, type RecipeEffects, recipeContext } from './context.js';
import { FencedLease } from './lease.js';
import { Lock } from './lock.js';
import { lockTitle, MAX_PERMITS, permitKeys } from './lock-keys.js';
import { Permit, type SeenPermit, takeAny } from './permit.js';
import { permitParts } from './status.js';

/** Options of a {@link Semaphore}. */
export interface SemaphoreOptions extends LockOptions {
  /**
   * The maximum number of concurrent holders: 1 to 100. If processes disagree, as during a deployment, the largest
   * number applies while its processes run.
   */
  readonly permits: number;
}

/**
 * A lock held by up to `permits` processes at a time. Each permit has its own tokens. With `key`, each key has its own
 * permits. The constructor sends no request, and there is nothing to close.
 *
 * @example
 * const semaphore = new Semaphore({ name: 'old-database', permits: 5, tableName: 'tenure' });
 * await semaphore.run(({ signal }) => query(signal));
 */
export class Semaphore extends Lock {
  /**
   * @param options see {@link SemaphoreOptions}
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: SemaphoreOptions);
  /** @internal For simulations. */
  constructor(options: SemaphoreOptions, effects: RecipeEffects);
  constructor(options: SemaphoreOptions, effects?: RecipeEffects) {
    const context = recipeContext('A Semaphore', options, [...LOCK_OPTIONS, 'permits'], effects);
    const count = checkInteger('permits', options.permits, 1, MAX_PERMITS);
    const permits = Array.from({ length: count }, (_, n) => new Permit(context, permitKeys(context, n)));
    const poll = () => readAll(context, permits);
    super(context, lockTitle('semaphore', context), (waiting) => takeAny(context, waiting, poll), FencedLease, {
      permits: count,
      parts: () => permitParts(context, count),
    });
  }
}

/** Skips unreadable permits, so that they do not block the others. */
async function readAll({ onError }: RecipeContext, permits: readonly Permit[]): Promise<SeenPermit[]> {
  const answers = await Promise.allSettled(permits.map((permit) => permit.read()));
  const seen = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const failures = answers.flatMap((answer) => (answer.status === 'rejected' ? [answer.reason] : []));
  if (seen.length === 0) throw failures[0];
  for (const failure of failures) if (isTenureError(failure)) onError(failure);
  return seen;
}
