/** One gateway of the bench, as a process of its own, on a table that others may share. */
import type { Socket } from 'node:dgram';
import { subscribe } from 'node:diagnostics_channel';
import { startGateway } from '../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../lib/cells/zookeeper/protocol.js';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';

export interface GatewayTask {
  readonly tableName: string;
  /** Default: a gateway's own. */
  readonly leaseMs?: number;
  /** Where the other gateways reach it. Default: its own port. */
  readonly advertise?: string;
}

export interface GatewayReady {
  readonly port: number;
  /** For a registry, whose `port` is Consul's. */
  readonly eurekaPort?: number;
  /** Where it listens for other gateways, if it does. */
  readonly peerPort: number | undefined;
}

const { tableName, leaseMs, advertise } = givenTask<GatewayTask>();
const channel = new SupervisorChannel<GatewayReady, never>();
// A gateway tells only the address that it advertises, so Node is asked for its socket.
let udp: Socket | undefined;
subscribe('udp.socket', (made) => {
  udp = (made as { socket: Socket }).socket;
});
const gateway = await startGateway(zookeeperProtocol, {
  table: { tableName },
  ...(advertise && { peers: { advertise } }),
  leaseMs,
  zookeeper: { port: 0 },
});
channel.report({ port: gateway.port, peerPort: udp?.address().port });
channel.onTerminate(async () => {
  await gateway.close();
  channel.close();
});
