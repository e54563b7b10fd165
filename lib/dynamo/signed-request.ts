/**
 * A request that another process can send: addressed and signed by this process's client, and kept back. The receiver can do
 * what it says and nothing else, and AWS takes it for five minutes: no credentials need to be passed on.
 */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { TenureError } from '../base/errors.js';
import { agentsOf, isForeign, type Sender } from './client.js';

/** An HTTP request, and the way to its server. All of it can be written as JSON. */
export interface SignedRequest {
  readonly protocol: string;
  readonly hostname: string;
  readonly port: number | undefined;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** The TLS settings of the client's agent: certificates, as text. */
  readonly tls: Readonly<Record<string, unknown>>;
  /** The URL of the client's proxy. */
  readonly proxy: string | undefined;
}

/** What is passed on of an agent's options, where it is given. */
const TLS_OPTIONS = ['ca', 'cert', 'key', 'passphrase', 'rejectUnauthorized', 'servername', 'minVersion', 'family'];

/**
 * The request that `send` would send, once the client has signed it. It is not sent.
 * @param send given a client, sends one command
 * @throws TenureError `BadOption` if the client goes by an agent whose way to the table cannot be passed on; what the client
 *   throws, e.g. where it finds no credentials
 * @example await signedRequest(client, (by) => by.send(new UpdateItemCommand(input)))
 */
export async function signedRequest(
  client: DynamoDBClient,
  send: (by: Sender) => Promise<unknown>,
): Promise<SignedRequest> {
  let signed: Omit<SignedRequest, 'tls' | 'proxy'>;
  // The last step before the connection. It belongs to this command alone, and answers in the server's place.
  const keepBack = () => async (args: { request: unknown }) => {
    const request = args.request as Omit<typeof signed, 'body'> & { body: string | Uint8Array };
    const { protocol, hostname, port, path, headers } = request;
    const body = typeof request.body === 'string' ? request.body : new TextDecoder().decode(request.body);
    signed = { protocol, hostname, port, path, headers, body };
    return { response: undefined, output: { $metadata: {} } };
  };
  const by = {
    send: (command: Parameters<DynamoDBClient['send']>[0]) => {
      command.middlewareStack.add(keepBack, { name: 'keepBack', step: 'finalizeRequest', priority: 'low' });
      return client.send(command);
    },
  };
  await send(by as Sender);
  return { ...signed!, ...(await routeOf(client, signed!.protocol === 'https:')) };
}

async function routeOf(client: DynamoDBClient, secure: boolean): Promise<Pick<SignedRequest, 'tls' | 'proxy'>> {
  const { httpAgent, httpsAgent } = await agentsOf(client.config.requestHandler);
  const agent = (secure ? httpsAgent : httpAgent) as { options?: Record<string, unknown>; proxy?: unknown } | undefined;
  const options = agent?.options ?? {};
  const tls = Object.fromEntries(
    TLS_OPTIONS.filter((name) => options[name] !== undefined).map((name) => [name, asText(options[name])]),
  );
  if (!isForeign(agent, secure ? HttpsAgent : HttpAgent)) return { tls, proxy: undefined };
  // The agents for proxies that are in use (https-proxy-agent, hpagent) say where theirs is.
  const proxy = String(agent!.proxy);
  if (URL.canParse(proxy)) return { tls, proxy };
  throw new TenureError(
    'BadOption',
    '`client` reaches the table by an agent of its own make, without a `proxy` that is a URL: no other process can go its way.',
  );
}

/** Certificates may be buffers, or lists of them. */
function asText(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(asText);
  return Buffer.isBuffer(value) ? value.toString() : value;
}
