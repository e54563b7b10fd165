/** An operator's function, which makes its event the checkpoint of a lane. */
import { Cluster } from 'tenure/cluster';
import { Workforce } from 'tenure/workforce';

const cluster = Cluster.fromEnvironment();
const pool = new Workforce({ cluster, name: 'feed', tableName: process.env.TENURE_WORK_TABLE! });

export const handler = (value: unknown) => pool.lane(1).setCheckpoint(value);
