/** `tenure/postgres`: transactions that commit only until a later term raises the fence. It loads no driver. */
export type { PostgresClient, PostgresPool, RunStatement } from './database.js';
export { isFencedOff } from './errors.js';
export { createFenceTable, type FenceHolder, type PostgresFence, type RaiseOptions, raiseFence } from './fence.js';
export { FENCE_TABLE_SQL } from './statements.js';
export type { TransactionOptions } from './transaction.js';
