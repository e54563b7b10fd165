/** A worker that sums up the numbers of each task. Start several: `npx tsx worker.ts`, and submit tasks with submitter.ts. */
// #region workforce-worker
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';

const cluster = new Cluster({ name: 'shop', tableName: process.env.TENURE_TABLE ?? 'tenure', leaseMs: 10_000 });
const pool = new Workforce({ cluster, name: 'sums', tableName: process.env.TENURE_WORK_TABLE ?? 'tenure-work' });
cluster.on('error', (error) => console.error(error.message));

const wake = { port: Number(process.env.TENURE_CLUSTER_WAKE_PORT ?? 0) }; // 0: a free port, on one machine
const me = await cluster.join({ guardian: true, wake }); // after a crash, its tasks move at once
pool.work(me, ({ key, payload }) => {
  console.log('begins', key);
  return (payload as number[]).reduce((sum, number) => sum + number, 0);
});

process.once('SIGTERM', async () => {
  await pool.close(); // waits for running tasks
  await cluster.close();
});
// #endregion
