/**
 * A TCP proxy between one process and the engine, which simulates a network partition. While it is cut, nothing passes
 * in either direction and neither side is notified. When it is restored, the buffered data arrives late, as with TCP
 * retransmission, unless the sender has closed the connection.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface TcpProxy {
  /** The URL to use instead of the engine's. */
  readonly endpoint: string;
  readonly isCut: boolean;
  cut(): void;
  restore(): void;
  /** Closes all connections. */
  close(): void;
}

/** One direction of a connection. */
interface Direction {
  readonly from: Socket;
  readonly to: Socket;
}

/** Whether an engine can be proxied. With TLS it cannot, because the certificate would not match. */
export function canProxy(endpoint: string): boolean {
  return new URL(endpoint).protocol === 'http:';
}

/** Opens a proxy to the engine at `endpoint`, on a free loopback port. */
export async function openTcpProxy(endpoint: string): Promise<TcpProxy> {
  const { hostname, port } = new URL(endpoint);
  const target = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) };
  const directions = new Set<Direction>();
  let isCut = false;

  const open = (from: Socket, to: Socket) => {
    const direction = { from, to };
    directions.add(direction);
    if (!isCut) from.pipe(to);
    // An error is followed by `close`, which cleans up.
    from.on('error', () => {});
    from.once('close', () => {
      directions.delete(direction);
      to.destroy();
    });
  };
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) => {
    const engine = connect({ ...target, allowHalfOpen: true, noDelay: true });
    open(client, engine);
    open(engine, client);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  // A proxy must not keep this process alive.
  server.unref();

  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    get isCut() {
      return isCut;
    },
    cut() {
      isCut = true;
      for (const { from, to } of directions) from.unpipe(to).pause();
    },
    restore() {
      if (!isCut) return;
      isCut = false;
      for (const { from, to } of directions) from.pipe(to);
    },
    close() {
      server.close();
      for (const { from } of directions) from.destroy();
    },
  };
}
