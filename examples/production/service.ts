/** The service of the production guide. Its leader charges orders, and one host writes a report each hour. */
// #region service
import { Election, type Leadership, wait } from 'tenure';
import { createFenceTable, raiseFence } from 'tenure/postgres';
import { report } from '../metrics.js';
import { database } from './database.js';
import { reportHourly } from './hourly.js';

const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());

const election = Election.fromEnvironment({ guardian: true }); // TENURE_ELECTION, TENURE_TABLE and TENURE_WAKE_PORT
election.on('elected', ({ term }) => console.log(`leading term ${term}`));
election.on('lost', ({ term, reason }) => console.log(`term ${term} is over: ${reason}`));
election.on('error', (error) => console.error(error.message));
const stopMetrics = report(election);

async function chargeOrders(leadership: Leadership): Promise<void> {
  const { term, signal } = leadership;
  await createFenceTable(database);
  const fence = await raiseFence(database, leadership); // from here on, no earlier leader can commit
  while (!signal.aborted) {
    await fence.transaction(async (sql) => {
      const { rows } = await sql.query('UPDATE orders SET charged = true WHERE NOT charged RETURNING id, amount');
      for (const { id, amount } of rows)
        await sql.query('INSERT INTO payments VALUES ($1, $2, $3)', [id, amount, term]);
    });
    await wait(1_000, undefined, { signal });
  }
}

await Promise.all([election.run(chargeOrders, { signal: stopping.signal }), reportHourly(stopping.signal)]);
await election.close();
stopMetrics();
// #endregion
