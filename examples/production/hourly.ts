/** A job that completes once an hour, on any host of the service. */
import { Election, type JobHandler } from 'tenure';
import { database } from './database.js';

const writeReport: JobHandler = (_leadership, { firing }) =>
  database.query(
    'INSERT INTO reports SELECT $1, coalesce(sum(amount), 0) FROM payments ON CONFLICT (period) DO NOTHING',
    [firing], // the key that makes a second try harmless
  );

export async function reportHourly(signal: AbortSignal): Promise<void> {
  const election = Election.fromEnvironment({ name: 'billing-report', guardian: true }); // a job has its own election
  election.on('error', (error) => console.error(error));
  await election.schedule(writeReport, { cron: '@hourly', maxTries: 3, timeoutMs: 600_000, signal });
  await election.close();
}
