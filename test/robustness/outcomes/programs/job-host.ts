/** One host of an hourly job. Its parent process is the scheduler and the operator, and gets one reply to each command. */
import { Election, type JobHandler } from 'tenure';
import { aborted, nameOf, tableName } from './stage.js';

/** A job that `lingers` runs until `finish`. */
export type HostCommand =
  | { readonly fireAt: number; readonly lingers?: boolean }
  | { readonly rerunAt: number }
  | 'finish'
  | 'removeJob'
  | 'pauseJob'
  | 'resumeJob'
  | 'jobStatus';

export type HostReport = { readonly started: number } | { readonly reply: unknown } | { readonly error: string };

const report = (message: HostReport) => process.send!(message);
// No lease has to expire, and each host has its own clock, so the lease is long.
const election = new Election({ name: 'invoices', id: process.env.HOST, tableName, leaseMs: 120_000, renewMs: 3_000 });
election.on('error', (error) => report({ error: nameOf(error) }));
const finished = new AbortController();

async function fire(at: Date, lingers: boolean): Promise<string> {
  const job: JobHandler = async (_, { period }) => {
    report({ started: period.getTime() });
    if (lingers) await aborted(finished.signal);
  };
  const result = await election.runOnce(job, { periodMs: 3_600_000, at });
  return result.ran ? 'ran' : result.why;
}

function perform(command: Exclude<HostCommand, 'finish'>): Promise<unknown> {
  if (typeof command === 'string') return election[command]();
  if ('rerunAt' in command) return election.rerunJob(new Date(command.rerunAt));
  return fire(new Date(command.fireAt), !!command.lingers);
}

process.on('message', async (command: HostCommand) => {
  if (command === 'finish') return finished.abort();
  report({ reply: await perform(command).catch(nameOf) });
});
report({ reply: 'ready' });
