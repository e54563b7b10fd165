/** A mutex, implemented as a single permit. */
import { show } from '../base/errors.js';
import { type LockOptions, type RecipeEffects, recipeContext } from './context.js';
import { FencedLease } from './lease.js';
import { Lock } from './lock.js';
import { Permit, takeAny } from './permit.js';

/**
 * A lock held by one process at a time. It is the election `mutex.<name>`, so `tenure status` shows its holder. The
 * constructor sends no request, and there is nothing to close.
 *
 * @example
 * const mutex = new Mutex({ name: 'invoices', tableName: 'tenure' });
 * await using lease = await mutex.acquire();
 * await documents.send(new UpdateCommand(lease.fence.stamp(input)));
 */
export class Mutex extends Lock {
  /**
   * @param options see {@link LockOptions}
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: LockOptions);
  /** @internal For simulations. */
  constructor(options: LockOptions, effects: RecipeEffects);
  constructor(options: LockOptions, effects?: RecipeEffects) {
    const context = recipeContext('A Mutex', options, ['id', 'leaseMs'], effects);
    const permit = new Permit(context, `mutex.${context.name}`);
    const poll = async () => [{ permit, record: await permit.read() }];
    super(context, `mutex ${show(context.name)}`, (waiting) => takeAny(context, waiting, poll), FencedLease);
  }
}
