/** Code that takes a lock for each order. It gets its locks from its caller, so a test can pass simulated ones. */
// #region testing-orders
import type { Lock } from 'tenure/recipes';

// In production, `lockOf` is (key) => new Mutex({ name: 'orders', key, tableName }).
export async function shipOrder(lockOf: (key: string) => Lock, order: string, ship: () => Promise<void>) {
  await using lease = await lockOf(order).tryAcquire({ waitMs: 2_000 });
  if (lease === undefined) return 'busy';
  await ship();
  return 'shipped';
}
// #endregion
