/** The counters of the lock workload in PostgreSQL. They are read outside any transaction, so only the fence protects them. */
import type pg from 'pg';
import { raiseFence } from '../../../../lib/postgres/index.js';
import type { FencedLease } from '../../../../lib/recipes/index.js';

export const COUNTER_TABLE_SQL = 'CREATE TABLE counters (key text PRIMARY KEY, count int NOT NULL)';
const STORE = 'INSERT INTO counters VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET count = $2';

/** An update that has read its counter. `write` calls `pause` at the moment at which a holder may be delayed. */
export interface PendingUpdate {
  readonly count: number;
  write(pause: () => Promise<void>): Promise<unknown>;
}

export async function readCounter(pool: pg.Pool, key: string): Promise<number> {
  return (await pool.query('SELECT count FROM counters WHERE key = $1', [key])).rows[0]?.count ?? 0;
}

/** @param pausesInside whether the pause comes after the fence's check, or before the transaction */
export async function prepareInPostgres(
  pool: pg.Pool,
  key: string,
  lease: FencedLease,
  pausesInside: boolean,
): Promise<PendingUpdate> {
  const fence = await raiseFence(pool, lease);
  const count = (await readCounter(pool, key)) + 1;
  return {
    count,
    async write(pause) {
      if (!pausesInside) await pause();
      await fence.transaction(async (sql) => {
        if (pausesInside) await pause();
        await sql.query(STORE, [key, count]);
      });
    },
  };
}
