/** UDP sockets and `host:port` addresses. Delivery is best effort: sending never throws, and socket errors are ignored. */
import { createSocket, type Socket, type SocketOptions } from 'node:dgram';
import dns from 'node:dns';
import { isIP, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';

export interface UdpOptions {
  /** The UDP port to listen on. Default: a free port. */
  readonly port?: number | undefined;
  /** The address to listen on. Default: `127.0.0.1`, or all addresses if `port` is given. */
  readonly host?: string | undefined;
  /** The address that others send to, with or without `:port`. Default: `host`, or the machine's first external address. */
  readonly advertise?: string | undefined;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface UdpSocket {
  /** The advertised address, such as `10.0.0.7:7946`. */
  readonly address: string;
  send(bytes: Uint8Array, to: string): void;
  close(): void;
}

/** @param onMessage called with each datagram, unvalidated, and its sender's address */
export type OpenSocket = (options: UdpOptions, onMessage: (bytes: Buffer, from: string) => void) => Promise<UdpSocket>;

/** Opens a socket that belongs to this process alone, and does not keep it alive. Rejects if it cannot bind. */
export async function openUdp(
  options: UdpOptions,
  onMessage: (bytes: Buffer, from: string) => void,
): Promise<UdpSocket & { readonly port: number }> {
  const { host, port } = bindEndpoint(options);
  const socket = socketFor(host).unref();
  socket.on('message', (bytes, sender) => onMessage(bytes, formatAddress(sender.address, sender.port)));
  try {
    // Without `exclusive`, the workers of node:cluster share one socket, and a datagram reaches any one of them.
    await new Promise<void>((resolve, reject) =>
      socket.once('error', reject).bind({ address: host, port, exclusive: true }, resolve),
    );
    const bound = socket.address().port;
    return {
      port: bound,
      address: advertisedAddress(options.advertise ?? host, bound),
      send(bytes, to) {
        const target = parseAddress(to);
        if (target !== undefined) send(socket, bytes, target, isIPv6(host), () => {});
      },
      close: () => close(socket),
    };
  } catch (cause) {
    close(socket);
    throw cause;
  }
}

/**
 * Sends one datagram from a temporary socket, which keeps the process alive until the datagram has left. To an IP address
 * it leaves during the call, so that the caller's next steps do not delay it.
 */
export function sendDatagram(text: string, to: string): void {
  const target = parseAddress(to);
  if (target === undefined) return;
  const socket = socketFor(target.host, skipLookup);
  const done = () => close(socket);
  socket.on('error', done); // if the implicit bind fails, send() never calls back
  send(socket, text, target, isIPv6(target.host), done);
}

/** An unbound socket of the host's address family. An error on it concerns one datagram, and is ignored. */
const socketFor = (host: string, lookup?: SocketOptions['lookup']): Socket =>
  createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', lookup }).on('error', () => {});

/** For a socket that only gets IP addresses. Node's own lookup answers after all pending promises, even for those. */
const skipLookup: SocketOptions['lookup'] = (address, _, done) => done(null, address, isIP(address));

/** Never throws, and calls `done` whether or not the datagram has left. */
function send(socket: Socket, data: Uint8Array | string, to: Endpoint, overIPv6: boolean, done: () => void): void {
  const sendTo = (address: string) => {
    try {
      socket.send(data, to.port, address, done);
    } catch {
      done(); // for example, the socket has been closed
    }
  };
  if (isIP(to.host)) sendTo(to.host);
  else lookUp(to.host, overIPv6 ? 6 : 4).then(sendTo, done);
}

const lookups = new Map<string, Promise<string>>();

/** One lookup at a time for each name. With one for each datagram, a slow resolver would fill Node's thread pool. */
function lookUp(name: string, family: 4 | 6): Promise<string> {
  const key = `${name} ${family}`;
  const pending =
    lookups.get(key) ??
    new Promise<string>((resolve, reject) =>
      dns.lookup(name, family, (error, address) => (error ? reject(error) : resolve(address))),
    ).finally(() => lookups.delete(key));
  lookups.set(key, pending);
  return pending;
}

function close(socket: Socket): void {
  try {
    socket.close();
  } catch {
    // It is already closed.
  }
}

/** The endpoint to listen on, with the defaults applied. */
export function bindEndpoint({ port = 0, host = port === 0 ? '127.0.0.1' : '0.0.0.0' }: UdpOptions): Endpoint {
  return { host, port };
}

/** The host to bind for an exchange with an address: one of its family, and a loopback host if that is enough. */
export function hostToReach(address: string): string {
  const { host = '' } = parseAddress(address) ?? {};
  if (isIPv6(host)) return host === '::1' ? host : '::';
  return host === 'localhost' || (isIP(host) && host.startsWith('127.')) ? '127.0.0.1' : '0.0.0.0';
}

/** The advice for a socket that cannot be bound. @param option the name of the option that holds its address */
export const bindAdvice = (option: string): string =>
  `Set \`${option}\` to a host and port that are available on this machine. Each process needs its own port, also a worker of ` +
  'node:cluster or PM2.';

/** Parses `10.0.1.7:7655` or `[fd00::7]:7655`. Returns undefined for anything else. */
export function parseAddress(address: string): Endpoint | undefined {
  const [, six, four, port] = /^(?:\[([\da-fA-F:]+)\]|([\w.-]+)):(\d{1,5})$/.exec(address) ?? [];
  const host = six ?? four;
  const isPort = Number(port) > 0 && Number(port) <= 65_535; // sending to any other port throws
  return host !== undefined && isPort ? { host, port: Number(port) } : undefined;
}

/** The address that others use to reach a socket. A wildcard host becomes the machine's first external IPv4 address. */
export function advertisedAddress(host: string, port: number): string {
  if (parseAddress(host) !== undefined) return host; // already has a port
  const isWildcard = host === '0.0.0.0' || host === '::';
  return formatAddress(isWildcard ? externalAddress() : host, port);
}

/** Skips link-local addresses: each Fargate task has one besides its routable address. */
function externalAddress(): string {
  try {
    const external = Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .find(({ internal, family, address }) => !internal && family === 'IPv4' && !address.startsWith('169.254.'));
    return external?.address ?? '127.0.0.1';
  } catch {
    return '127.0.0.1'; // a sandbox that forbids netlink sockets, or no file descriptor left
  }
}

const formatAddress = (host: string, port: number): string => (isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`);
