/** The README's program for a lock. Start it several times at once, and the imports run one after another. */
// #region lock
import { setTimeout as wait } from 'node:timers/promises';
import { Mutex } from 'tenure/recipes';

const mutex = new Mutex({ name: 'import', tableName: 'tenure', onError: console.error });

await mutex.run(async ({ token, signal }) => {
  console.log(`importing with token ${token}`);
  await wait(2_000, undefined, { signal }); // your work; the signal aborts if the lock is lost
  console.log('done');
});
// #endregion
