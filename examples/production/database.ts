/** Fenced transactions in PostgreSQL. The connection is configured by PGHOST, PGUSER and the other variables of libpq. */
// #region database
import pg from 'pg';

export const database = new pg.Pool({ allowExitOnIdle: true });
// Without listeners, a connection that the server has closed would end the process.
database.on('connect', (client) => client.on('error', (error) => console.error(error.message)));
database.on('error', () => {});

/** Runs `write` in a transaction that commits only if no later term of the election has written. */
export async function fenced(election: string, term: number, write: (sql: pg.PoolClient) => Promise<unknown>) {
  const sql = await database.connect();
  try {
    // A leader that is paused in here holds the fence's row lock. The timeout frees it for the successor.
    await sql.query("BEGIN; SET LOCAL idle_in_transaction_session_timeout = '5s'");
    const { rowCount } = await sql.query(
      'INSERT INTO fences VALUES ($1, $2) ON CONFLICT (election) DO UPDATE SET term = $2 WHERE fences.term <= $2',
      [election, term],
    );
    if (rowCount === 0) throw new Error(`Term ${term} is fenced off: a later leader has written.`);
    await write(sql);
    await sql.query('COMMIT');
    sql.release();
  } catch (error) {
    sql.release(true); // closes the connection, which rolls back
    throw error;
  }
}
// #endregion
