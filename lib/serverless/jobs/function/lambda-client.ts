/** Requests to Lambda. They borrow the signer of a DynamoDB client, so that the package needs no client for Lambda. */
import type { IncomingHttpHeaders, RequestOptions } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { http } from '../../../base/node-http.js';
import { nodeProxyAgent } from '../../../base/node-proxy.js';
import type { FunctionTarget } from '../../../names/job-function.js';

/** A request that has no connection by then is never sent. */
export const CONNECT_MS = 5_000;
/** The connection is silent while the function runs, and a NAT gateway drops one that is idle for 350 s. */
const KEEP_ALIVE_MS = 60_000;

export interface LambdaResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Empty if the connection broke before its end. */
  readonly body: string;
}

export type LambdaReply = LambdaResponse | { readonly error: unknown; readonly mayHaveArrived: boolean };

/** The requests for one function. Each is sent once, and never repeated. */
export interface Lambda {
  getConfiguration(signal: AbortSignal): Promise<LambdaReply>;
  invoke(eventJson: string, signal: AbortSignal): Promise<LambdaReply>;
}

/** @param endpoint default: Lambda in the function's Region */
export function lambdaClient(
  { config }: DynamoDBClient,
  { arn, urlSuffix }: FunctionTarget,
  endpoint?: string,
): Lambda {
  const call = async (method: string, resource: string, body: string, signal: AbortSignal): Promise<LambdaReply> => {
    try {
      const region = arn.split(':')[3] ?? (await config.region());
      const { protocol, hostname, host, origin, pathname } = new URL(
        endpoint ?? `https://lambda.${region}.${urlSuffix}`,
      );
      const path = `${pathname.replace(/\/$/, '')}/2015-03-31/functions/${encodeURIComponent(arn)}/${resource}`;
      const { headers } = await (await config.signer()).sign(
        { protocol, hostname, path, method, headers: { host, 'content-type': 'application/json' }, body },
        { signingService: 'lambda', signingRegion: region },
      );
      return await send(new URL(origin + path), { method, headers, signal }, body);
    } catch (error) {
      return { error, mayHaveArrived: false };
    }
  };
  return {
    getConfiguration: (signal) => call('GET', 'configuration', '', signal),
    invoke: (eventJson, signal) => call('POST', 'invocations', eventJson, signal),
  };
}

/** Uses a new connection, because a stale one fails in a way that leaves the outcome unknown. */
function send(url: URL, options: RequestOptions, body: string): Promise<LambdaReply> {
  return new Promise((resolve) => {
    const isSecure = url.protocol === 'https:';
    const request = (isSecure ? https : http).request(url, {
      ...options,
      agent: nodeProxyAgent(url.protocol) ?? false,
    });
    let mayHaveArrived = false;
    const fail = (error: Error): void => {
      clearTimeout(timer);
      request.destroy();
      resolve({ error, mayHaveArrived });
    };
    const timer = setTimeout(() => fail(new Error(`No connection to ${url.host} in ${CONNECT_MS} ms`)), CONNECT_MS);
    request.on('socket', (socket) => {
      const onConnected = (): void => {
        mayHaveArrived = true;
        clearTimeout(timer);
        socket.setKeepAlive(true, KEEP_ALIVE_MS);
      };
      if (socket.connecting) socket.once(isSecure ? 'secureConnect' : 'connect', onConnected);
      else onConnected();
    });
    request.on('error', fail);
    request.on('response', (response) => {
      const withBody = (body: string) => ({ status: response.statusCode!, headers: response.headers, body });
      resolve(text(response).then(withBody, () => withBody('')));
    });
    request.end(body);
  });
}
