/** A listener of the load balancer. Connections go to the targets in turn, and stay with a target that is deregistered. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { HUB } from './namespaces.js';

export interface Listener {
  readonly port: number;
  hasClientsAt(address: string): boolean;
}

/**
 * @param port the port to listen on, or 0 for a free one
 * @param targets returns the addresses that are in service
 */
export async function listen(port: number, targetPort: number, targets: () => readonly string[]): Promise<Listener> {
  const open = new Set<{ readonly host: string }>();
  let turn = 0;
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    const host = targets()[turn++ % targets().length];
    if (host === undefined) return void client.resetAndDestroy();
    const connection = { host };
    const target = connect({ host, port: targetPort, noDelay: true, allowHalfOpen: true });
    open.add(connection);
    client.pipe(target).pipe(client);
    client.on('error', () => target.destroy());
    target.on('error', () => client.destroy()).once('close', () => open.delete(connection));
  });
  await once(server.listen({ port, host: HUB, backlog: 4_096 }), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    hasClientsAt: (address) => [...open].some(({ host }) => host === address),
  };
}
