/** One gateway of the bench for Consul and Eureka, as a process of its own. */
import { startGateway } from '../../lib/cells/gateway/gateway.js';
import { registryProtocol } from '../../lib/cells/registry/protocol.js';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';
import type { GatewayReady, GatewayTask } from '../gateway-program.js';

const { tableName } = givenTask<GatewayTask>();
const channel = new SupervisorChannel<GatewayReady, never>();
const gateway = await startGateway(registryProtocol, {
  table: { tableName },
  registry: { consul: 0, eureka: 0 },
});
const portOf = (api: string) => Number(gateway.addresses[api]!.split(':').at(-1));
channel.report({ port: portOf('consul'), eurekaPort: portOf('eureka'), peerPort: undefined });
channel.onTerminate(async () => {
  await gateway.close();
  channel.close();
});
