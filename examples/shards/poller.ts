/** Polls 32 partitions, each in one process at a time. Start several: `npx tsx poller.ts`. */
// #region shards-poller
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';
import { nextPayment } from './feed.js';
import { poll } from './poll.js';

const { TENURE_TABLE = 'tenure', TENURE_WORK_TABLE = 'tenure-work' } = process.env;

const cluster = new Cluster({ name: 'shop', tableName: TENURE_TABLE, leaseMs: 10_000 });
const pool = new Workforce({ cluster, name: 'feed', tableName: TENURE_WORK_TABLE, lanes: 32 });
cluster.on('error', (error) => console.error(error.message));
pool.own(await cluster.join(), (lane) => poll(lane, nextPayment));
process.once('SIGTERM', () => pool.close().then(() => cluster.close()));
// #endregion
