/** The README's first program. Start any number of it, and only the leader works. */
// #region worker
import { setTimeout as wait } from 'node:timers/promises';
import { Election } from 'tenure';

const election = new Election({ name: 'billing', tableName: 'tenure' });
election.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => election.close()); // a deploy: hand over to a standby, then exit

await election.run(async (leadership) => {
  console.log(`leading term ${leadership.term}`);
  while (!leadership.signal.aborted) {
    console.log('working'); // one step of your work
    await wait(1_000);
  }
});
// #endregion
