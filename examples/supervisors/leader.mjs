/** A leader that hands over under any supervisor. */
import { setTimeout as wait } from 'node:timers/promises';
import { Election } from 'tenure';

const election = new Election({ name: 'billing', tableName: process.env.TENURE_TABLE });
election.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => election.close()); // systemd, ECS and Kubernetes
process.once('SIGINT', () => election.close()); // PM2 and Ctrl-C

await election.run(async ({ term, signal }) => {
  console.log(`leading term ${term}`);
  while (!signal.aborted) await wait(1_000); // one step of your work
  console.log(`finished term ${term}`);
});
await election.close();
process.exit(); // PM2's channel to this process would keep it alive
