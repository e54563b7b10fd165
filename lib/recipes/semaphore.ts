/** A semaphore: so many processes at a time. */

import { isTenureError, show } from '../base/errors.js';
import { wholeNumber } from '../base/option-checks.js';
import { type LockOptions, type RecipeContext, type RecipeEffects, recipeContext } from './context.js';
import { FencedLease } from './lease.js';
import { Lock } from './lock.js';
import { Permit, type SeenPermit, takeAny } from './permit.js';

/** The options of a {@link Semaphore}. */
export interface SemaphoreOptions extends LockOptions {
  /**
   * How many leases there are at a time: 1 to 100. If processes say different numbers, as during a deployment, the largest one holds
   * until those that said it have ended.
   */
  readonly permits: number;
}

/**
 * A lock that so many processes hold at a time. Each permit is an election, `semaphore.<name>.<n>`, with tokens of its own. Making one
 * sends nothing, and it need not be closed.
 *
 * @example
 * const semaphore = new Semaphore({ name: 'old-database', permits: 5, tableName: 'tenure' });
 * await semaphore.run(({ signal }) => query(signal));
 */
export class Semaphore extends Lock {
  /**
   * @param options see {@link SemaphoreOptions}
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: SemaphoreOptions);
  /** @internal For simulations. */
  constructor(options: SemaphoreOptions, effects: RecipeEffects);
  constructor(options: SemaphoreOptions, effects?: RecipeEffects) {
    const context = recipeContext('A Semaphore', options, ['id', 'leaseMs', 'permits'], effects);
    const { name } = context;
    const count = wholeNumber('permits', options.permits, 1, 100);
    const permits = Array.from({ length: count }, (_, n) => new Permit(context, `semaphore.${name}.${n}`));
    const look = () => readAll(context, permits);
    super(context, `semaphore ${show(name)}`, (waiting) => takeAny(context, waiting, look), FencedLease);
  }
}

/** One that cannot be read does not stand in the way of the others. */
async function readAll({ onError }: RecipeContext, permits: readonly Permit[]): Promise<SeenPermit[]> {
  const answers = await Promise.allSettled(permits.map(async (permit) => ({ permit, record: await permit.read() })));
  const seen = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const failures = answers.flatMap((answer) => (answer.status === 'rejected' ? [answer.reason] : []));
  if (seen.length === 0) throw failures[0];
  for (const failure of failures) if (isTenureError(failure)) onError(failure);
  return seen;
}
