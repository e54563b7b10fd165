/** A member of a cluster that prints which members join and leave. Start several: `npx tsx member.ts` */
// #region cluster-member
import { Cluster } from 'tenure/cluster';

const tableName = process.env.TENURE_TABLE ?? 'tenure';
const cluster = new Cluster({ name: 'shop', tableName, leaseMs: 10_000 }); // a lost host is detected after 10 s
cluster.on('error', (error) => console.error(error.message));
process.once('SIGTERM', () => cluster.close()); // leaves at once, and ends the loop below

const wake = { port: Number(process.env.TENURE_CLUSTER_WAKE_PORT ?? 0) }; // 0: a free port, on one machine
const me = await cluster.join({ address: '10.0.0.7:8080', metadata: { version: '3' }, guardian: true, wake });
for await (const { what, member, why } of cluster.watch()) {
  console.log(what, member.id === me.id ? 'myself' : member.id, member.address, why ?? '');
}
// #endregion
