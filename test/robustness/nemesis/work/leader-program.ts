/** A leader with a guardian, whose child process does the work. SIGUSR2 makes it throw, and SIGTERM closes it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Election } from '../../../../lib/election/election.js';
import { givenTask } from '../../../../lib/local/process/supervisor-channel.js';

export interface LeaderTask {
  readonly tableName: string;
  readonly leaseMs: number;
  readonly renewMs: number;
  /** The file to which each step of the work appends its term. */
  readonly stepsFile: string;
}

const WORK = 'while :; do echo "$1" >> "$2"; sleep 0.02; done';

const { stepsFile, ...options } = givenTask<LeaderTask>();
const election = new Election({ name: 'orders', ...options, guardian: true, wake: { host: '127.0.0.1', port: 0 } });
process.on('SIGTERM', () => void election.close());
process.on('SIGUSR2', () => {
  throw new Error('a bug');
});
console.log('campaigning');
await election.run(async ({ term, signal }) => {
  const child = spawn('sh', ['-c', WORK, 'work', String(term), stepsFile], { stdio: 'ignore' });
  signal.addEventListener('abort', () => child.kill());
  console.log(`leading term ${term}.`);
  await once(child, 'exit');
});
