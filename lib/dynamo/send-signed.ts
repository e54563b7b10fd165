/**
 * Sends a `SignedRequest` with Node's modules alone, for the programs that `scripts/build/programs.mjs` turns into strings.
 * Those are CommonJS, and load a module with `require()` only when they need it.
 */
import type * as Http from 'node:http';
import type { Socket } from 'node:net';
import type * as Tls from 'node:tls';
import { THROTTLED_NAMES } from './refusals.js';
import type { SignedRequest } from './signed-request.js';

export interface RawResponse {
  readonly status: number;
  readonly text: string;
}

const TRANSIENT_ERRORS: readonly unknown[] = [
  ...THROTTLED_NAMES,
  'TransactionConflictException',
  'ReplicatedWriteConflictException',
];

/** The name in an error response, without its namespace. */
export function errorName(body: string): string | undefined {
  try {
    return (JSON.parse(body) as { __type: string }).__type.split('#').pop();
  } catch {
    return undefined;
  }
}

export const transportOf = (protocol: string): typeof Http =>
  protocol === 'https:' ? require('node:https') : require('node:http');

export const loadTls = (): typeof Tls => require('node:tls');

/** Resolves with the response, or with undefined after a transient error response. Rejects if the connection fails. */
export async function send(request: SignedRequest): Promise<RawResponse | undefined> {
  const { protocol, hostname, port, path, headers, body, tls, proxy, proxyEnv } = request;
  const secure = protocol === 'https:';
  const socket = proxy && (await tunnel(new URL(proxy), `${hostname}:${port || (secure ? 443 : 80)}`));
  const connected = socket && (secure ? loadTls().connect({ servername: hostname, ...tls, socket }) : socket);
  const options = { method: 'POST', protocol, hostname, port, path, headers, ...tls };
  const transport = transportOf(protocol);
  // Any agent would ignore the tunnel, and the global one may have a proxy that the client does not use.
  const route = connected
    ? { createConnection: () => connected }
    : { agent: new transport.Agent({ proxyEnv } as Http.AgentOptions) };
  return exchange(transport, { ...options, ...route }, body);
}

export function exchange(
  { request }: typeof Http,
  options: Http.RequestOptions,
  body: string,
): Promise<RawResponse | undefined> {
  return new Promise((resolve, reject) => {
    const sent = request(options, (response) => {
      const status = response.statusCode!;
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('error', reject);
      response.on('end', () => {
        const isTransient = status >= 500 || TRANSIENT_ERRORS.includes(errorName(text));
        resolve(isTransient ? undefined : { status, text });
      });
    });
    sent.on('error', reject).end(body);
  });
}

/** A connection through the client's proxy. */
function tunnel({ protocol, hostname, port, username, password }: URL, target: string): Promise<Socket> {
  const { request } = transportOf(protocol);
  const login = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
  const headers = { host: target, ...(username && { 'proxy-authorization': `Basic ${login}` }) };
  const agent = false; // the global one may have another proxy
  return new Promise((resolve, reject) => {
    request({ method: 'CONNECT', protocol, hostname, port, path: target, headers, agent })
      .on('connect', ({ statusCode }, socket) => (statusCode === 200 ? resolve(socket) : reject(new Error('refused'))))
      .on('error', reject)
      .end();
  });
}
