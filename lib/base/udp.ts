/** UDP sockets and `host:port` addresses. Delivery is best effort: send errors are ignored. */
import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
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

/** Opens a socket that does not keep the process alive. Rejects if it cannot bind. */
export const openUdp: OpenSocket = async (options, onMessage) => {
  const { host, port } = bindEndpoint(options);
  const socket = socketFor(host);
  socket.on('message', (bytes, sender) => onMessage(bytes, formatAddress(sender.address, sender.port)));
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject);
    socket.bind(port, host, resolve);
  }).catch((cause) => {
    socket.close();
    throw cause;
  });
  socket.on('error', () => {}); // concerns one datagram; the caller detects unresponsive peers
  socket.unref();
  let isOpen = true;
  return {
    address: advertisedAddress(options.advertise ?? host, socket.address().port),
    send(bytes, to) {
      const target = parseAddress(to);
      if (isOpen && target !== undefined) socket.send(bytes, target.port, target.host, () => {});
    },
    close() {
      if (isOpen) socket.close();
      isOpen = false;
    },
  };
};

/** Sends one datagram from a temporary socket, which keeps the process alive until the datagram has left. */
export function sendDatagram(text: string, to: string): void {
  const target = parseAddress(to);
  if (target === undefined) return;
  const socket = socketFor(target.host);
  socket.send(text, target.port, target.host, () => socket.close());
}

/** An unbound socket of the host's address family. */
export const socketFor = (host: string): Socket => createSocket(isIPv6(host) ? 'udp6' : 'udp4');

/** The endpoint to listen on, with the defaults applied. */
export function bindEndpoint({ port = 0, host = port === 0 ? '127.0.0.1' : '0.0.0.0' }: UdpOptions): Endpoint {
  return { host, port };
}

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
  const external = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find(({ internal, family, address }) => !internal && family === 'IPv4' && !address.startsWith('169.254.'));
  return external?.address ?? '127.0.0.1';
}

const formatAddress = (host: string, port: number): string => (isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`);
