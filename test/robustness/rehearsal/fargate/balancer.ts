/**
 * A listener of the load balancer. Connections go to the targets in turn, and stay with a target that is deregistered.
 * Those of an unhealthy target are reset at the client's next packet, as AWS documents. Unlike a real one, it completes
 * the TCP handshake itself, so a client of a dead target waits for an answer instead of for its connection.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Transform } from 'node:stream';
import { HUB } from './namespaces.js';
import type { TargetGroup } from './template.js';

/** When Linux first repeats a SYN and data that were not acknowledged. Each further wait is twice as long. */
const SYN_RETRY_MS = 1_000;
const DATA_RETRY_MS = 200;

/** The longest that a target which has fallen silent keeps getting connections. */
export const unhealthyAfterMs = ({ check }: TargetGroup): number => check.failures * check.intervalMs + check.timeoutMs;

export interface Listener {
  readonly port: number;
  hasClientsAt(address: string): boolean;
  /** From now on, this target acknowledges no packet. */
  onSilent(address: string): void;
  onUnhealthy(address: string): void;
  close(): void;
}

interface Flow {
  readonly host: string;
  readonly client: Socket;
  readonly target: Socket;
  /** The first packet that the target did not acknowledge. */
  lost?: { readonly atMs: number; readonly retryMs: number } | undefined;
}

/**
 * @param port the port to listen on, or 0 for a free one
 * @param targets returns the addresses that are in service
 */
export async function listen(
  port: number,
  targetPort: number,
  targets: () => readonly string[],
  ownAddress = HUB,
): Promise<Listener> {
  const open = new Set<Flow>();
  const silent = new Set<string>();
  let turn = 0;
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    const host = targets()[turn++ % targets().length];
    if (host === undefined) return void client.resetAndDestroy();
    const target = connect({ host, port: targetPort, noDelay: true, allowHalfOpen: true });
    const flow: Flow = { host, client, target };
    const onPacket = (retryMs: number) => {
      if (silent.has(host)) flow.lost ??= { atMs: performance.now(), retryMs };
    };
    onPacket(SYN_RETRY_MS);
    open.add(flow);
    client.pipe(paced()).pipe(target).pipe(paced()).pipe(client);
    client.on('data', () => onPacket(DATA_RETRY_MS)).on('error', () => target.destroy());
    target.on('error', () => reset(flow)).once('close', () => open.delete(flow));
  });
  await once(server.listen({ port, host: ownAddress, backlog: 4_096 }), 'listening');
  const flowsOf = (address: string) => [...open].filter(({ host }) => host === address);
  return {
    port: (server.address() as AddressInfo).port,
    hasClientsAt: (address) => flowsOf(address).length > 0,
    onSilent: (address) => void silent.add(address),
    onUnhealthy: (address) => flowsOf(address).forEach(resetAtNextPacket),
    close() {
      server.close();
      open.forEach(reset);
    },
  };
}

/**
 * Passes one chunk in each turn of the event loop. The table's proxy runs in the same thread, and Node would otherwise copy up to
 * 2 MiB of each connection between two of its steps. A few large responses would then delay heartbeats by seconds.
 */
function paced(): Transform {
  return new Transform({
    transform(chunk, _encoding, done) {
      this.push(chunk);
      setImmediate(done);
    },
  });
}

function resetAtNextPacket(flow: Flow): void {
  flow.client.once('data', () => reset(flow));
  if (flow.lost === undefined) return;
  const { atMs, retryMs } = flow.lost;
  const elapsedMs = performance.now() - atMs;
  const retries = Math.ceil(Math.log2(elapsedMs / retryMs + 1));
  setTimeout(() => reset(flow), retryMs * (2 ** retries - 1) - elapsedMs);
}

function reset({ client, target }: Flow): void {
  // A socket that is sending its FIN cannot be reset.
  if (client.writableEnded) client.destroy();
  else if (!client.destroyed) client.resetAndDestroy();
  target.destroy();
}
