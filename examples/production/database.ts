/** The service's pool. The connection is configured by PGHOST, PGUSER and the other variables of libpq. */
// #region database
import pg from 'pg';

export const database = new pg.Pool({
  // Neither has a default. Without them, an unresponsive connection stops the work while the leader keeps its lease.
  query_timeout: 30_000, // longer than your slowest statement
  connectionTimeoutMillis: 10_000,
  allowExitOnIdle: true,
});
// Without a listener, an idle connection that the server has closed would end the process.
database.on('error', (error) => console.error(error.message));
// #endregion
