/** The README's program for a job. Start any number of it, and one of them runs each firing. */
// #region job
import { Election } from 'tenure';

const election = new Election({ name: 'invoices', tableName: 'tenure' });
election.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => election.close());

await election.schedule(
  async ({ term }, { firing }) => console.log(`sending the invoices of ${firing} in term ${term}`),
  { cron: '*/5 * * * * *' }, // every five seconds; '0 3 * * *' is each night
);
// #endregion
