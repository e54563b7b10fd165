/** A member of a cluster that owns a pool's shards. A lane's checkpoint says whether its work fails. */
import { once } from 'node:events';
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';

const cluster = Cluster.fromEnvironment();
const pool = new Workforce({ cluster, name: 'feed', tableName: process.env.TENURE_WORK_TABLE!, lanes: 2 });
cluster.on('error', (error) => console.error(error));

pool.own(await cluster.join(), async ({ checkpoint, signal }) => {
  if (checkpoint.value === 'before the bad message') throw new Error('The message is invalid.');
  console.log('work done');
  await once(signal, 'abort');
});
