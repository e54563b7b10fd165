/** A job that completes once an hour, on any host of the service. */
import { Election, type JobHandler } from 'tenure';
import { database } from './database.js';

export const writeReport: JobHandler = (_leadership, { firing }) =>
  database.query(
    `INSERT INTO reports SELECT $1::timestamptz, coalesce(sum(amount), 0) FROM payments WHERE paid_at < $1
     ON CONFLICT (period) DO NOTHING`,
    [firing], // as the key, it makes a second try harmless; as the limit, it keeps later payments out of a late run
  );

export async function reportHourly(signal: AbortSignal): Promise<void> {
  const election = Election.fromEnvironment({ name: 'billing-report', guardian: true }); // a job has its own election
  election.on('error', (error) => console.error(error));
  await election.schedule(writeReport, { cron: '@hourly', maxTries: 3, timeoutMs: 600_000, signal });
  await election.close();
}
