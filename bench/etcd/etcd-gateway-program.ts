/** One etcd gateway of the bench, as a process of its own. */
import { etcdProtocol } from '../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../lib/cells/gateway/gateway.js';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';
import type { GatewayReady, GatewayTask } from '../gateway-program.js';

const { tableName } = givenTask<GatewayTask>();
const channel = new SupervisorChannel<GatewayReady, never>();
const gateway = await startGateway(etcdProtocol, { table: { tableName }, etcd: { port: 0 } });
channel.report({ port: gateway.port, peerPort: undefined });
channel.onTerminate(async () => {
  await gateway.close();
  channel.close();
});
