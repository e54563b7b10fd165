/** Submits tasks to the workers of worker.ts, and prints their results. */
// #region workforce-submit
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';

const cluster = new Cluster({ name: 'shop', tableName: process.env.TENURE_TABLE ?? 'tenure' });
const pool = new Workforce({ cluster, name: 'sums', tableName: process.env.TENURE_WORK_TABLE ?? 'tenure-work' });
cluster.on('error', (error) => console.error(error.message));

const { conflict } = await pool.submit([1, 2, 3], { key: 'order-17' });
if (conflict) throw new Error('The key order-17 already has a task with another payload.');
const { state, value } = await pool.result('order-17', { signal: AbortSignal.timeout(60_000) });
console.log(`order-17 is ${state}: ${value}`);

const keys = await pool.scatter([1, 2, 3].map((n) => ({ payload: [n, n] })));
for await (const result of pool.gather(keys)) console.log(`${result.state}: ${result.value}`);

await pool.close();
await cluster.close();
// #endregion
