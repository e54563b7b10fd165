/** An owner of shards with a guardian, which kills itself while it works on a lane. */
import { once } from 'node:events';
import { programInput } from '../builds.js';
import { deploymentOf, LEASE_MS } from '../stored/deployment.js';

const { build, input: release } = programInput<string>();
const make = await deploymentOf(build, release);
const cluster = make.cluster();
const member = await cluster.join({ id: 'ben', guardian: true });
make.pool(cluster, 'feed').own(member, ({ signal }) => {
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), LEASE_MS); // the guardian has started by then
  return once(signal, 'abort');
});
