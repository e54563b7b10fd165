/** For schedulers that fire on every host, such as node-cron, node-schedule or croner: one host runs the job. */
import { Election, type PeriodicJob } from 'tenure';

const tableName = process.env.TENURE_TABLE ?? 'tenure';

/**
 * Runs `job` at most once for each time `at`, and never while its previous run is in progress.
 *
 * @param name the job's election, in which this host is a candidate
 * @param at the scheduled time, which is the same on all hosts
 * @returns whether it ran on this host
 */
export async function onOneHost(name: string, at: Date, job: PeriodicJob): Promise<boolean> {
  await using election = new Election({ name, tableName });
  election.on('error', (error) => console.error(error.message));
  const { ran } = await election.runOnce(job, { at, periodMs: 1_000 }); // no cron schedule fires twice in a second
  return ran;
}
