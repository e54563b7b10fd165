/** The URL at which a server's peers reach it. Each candidate has its own in the election's `value.address`. */
import { isIP } from 'node:net';
import { urlToHttpOptions } from 'node:url';
import { badOption, checkInteger } from '../base/option-checks.js';
import { advertisedAddress } from '../base/udp.js';

/** The options of `http.request()` that select a server. */
export interface Peer {
  readonly protocol: string;
  readonly hostname: string;
  readonly port: number | string | undefined;
  /** Without it, Node would check the certificate against the client's `Host` header. */
  readonly servername: string;
}

/**
 * Returns this server's `http:` URL, with the machine's first IPv4 address that is neither internal nor link-local. That
 * suits a pod and an ECS task with `awsvpc`. With mapped ports, write the URL yourself.
 *
 * @param port the port on which the server listens
 * @throws TenureError `BadOption`
 * @example const value = { address: ownAddress(8080) };
 */
export function ownAddress(port: number | string): string {
  const number = typeof port === 'string' && /^\d+$/.test(port) ? Number(port) : port;
  return `http://${advertisedAddress('0.0.0.0', checkInteger('port', number, 1, 65_535))}`;
}

export const addressIn = (value: unknown): unknown => (value as { address?: unknown } | undefined)?.address;

/** Undefined unless the address is the URL of a server. A wildcard would lead each peer to itself. */
export function peerAt(address: unknown): Peer | undefined {
  if (typeof address !== 'string' || !/^https?:\/\//i.test(address) || !URL.canParse(address)) return undefined;
  const url = new URL(address);
  if (url.href !== `${url.origin}/` || url.port === '0' || ['0.0.0.0', '[::]'].includes(url.hostname)) return undefined;
  const { hostname, port } = urlToHttpOptions(url) as Pick<Peer, 'hostname' | 'port'>;
  return { protocol: url.protocol, hostname, port, servername: isIP(hostname) ? '' : hostname };
}

/** @throws TenureError `BadOption` */
export function checkOwnAddress(election: string, value: unknown): void {
  const address = addressIn(value);
  if (peerAt(address) !== undefined) return;
  const expected =
    'the http: or https: URL at which the peers reach this server, without a path, such as ownAddress(8080)';
  throw badOption(`\`value.address\` of election "${election}"`, expected, address);
}
