/** The first program of docs/elections/postgres.md. Its table is in ../production/schema.sql. */
// #region postgres-charge
import pg from 'pg';
import { Election, wait } from 'tenure';
import { createFenceTable, raiseFence } from 'tenure/postgres';

const pool = new pg.Pool({ query_timeout: 30_000, connectionTimeoutMillis: 10_000 });
pool.on('error', (error) => console.error(error.message));
await createFenceTable(pool);

const election = new Election({ name: 'billing', tableName: process.env.TENURE_TABLE ?? 'tenure' });
election.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => election.close()); // a deploy: hand over to a standby, then exit

await election.run(async (leadership) => {
  const fence = await raiseFence(pool, leadership); // from here on, no earlier leader can commit
  while (!leadership.signal.aborted) {
    await fence.transaction((sql) => sql.query('UPDATE orders SET charged = true WHERE NOT charged'));
    await wait(1_000, leadership.signal); // Tenure's wait() returns as soon as the signal aborts
  }
});
await pool.end();
// #endregion
