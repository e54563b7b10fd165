/**
 * Where a table's requests go, with which headers, and who signs them. All of it is copied from a request that the SDK
 * has built, so the SDK's endpoint rules and configuration files apply without being repeated here.
 */
import type { Agent } from 'node:http';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { agentsOf } from '../agents.js';
import type { Credentials } from '../credentials.js';
import { isStockSigner } from './stock.js';

type Config = DynamoDBClient['config'];
type Signer = Awaited<ReturnType<Config['signer']>>;

/** A signed request, as the SDK passes it to its HTTP handler. */
export type SdkRequest = Awaited<ReturnType<Signer['sign']>>;

export interface Route {
  readonly protocol: string;
  readonly hostname: string;
  readonly port: number | undefined;
  readonly path: string;
  /** Those that are the same for every request. */
  readonly headers: Readonly<Record<string, string>>;
  readonly agent: Agent;
  readonly signer: Signer;
  readonly signingRegion: string;
  readonly signingService: string;
  readonly correctsClockSkew: boolean;
}

const CONSTANT_HEADERS = ['host', 'content-type', 'user-agent', 'x-amz-user-agent'];
const KNOWN_HEADERS = new Set([
  ...CONSTANT_HEADERS,
  ...['content-length', 'x-amz-target'],
  ...['authorization', 'x-amz-content-sha256', 'x-amz-date', 'x-amz-security-token'], // from the signer
  ...['amz-sdk-invocation-id', 'amz-sdk-request'], // about the SDK's retries, which are off
  ...['x-amzn-trace-id', 'traceparent', 'tracestate', 'baggage'], // see `traceHeaders`
]);

/** The Region and the service of a signature. */
const SCOPE = /^AWS4-HMAC-SHA256 Credential=[^,]*\/\d{8}\/([^/]+)\/([^/]+)\/aws4_request,/;

/**
 * @param handler has the agents to connect with
 * @returns undefined if the request has anything that a direct one would lack
 */
export async function routeOf(request: SdkRequest, config: Config, handler: object): Promise<Route | undefined> {
  const { protocol, hostname, port, path, headers, query = {}, username, password, fragment } = request;
  const [, signingRegion, signingService] = SCOPE.exec(headers.authorization ?? '') ?? [];
  if (signingRegion === undefined || signingService === undefined) return undefined;
  if (Object.keys(query).length > 0 || username || password || fragment) return undefined;
  if (!Object.keys(headers).every((name) => KNOWN_HEADERS.has(name.toLowerCase()))) return undefined;
  // A handler that does not show its agents may have TLS options or a proxy.
  if ((await agentsOf(config.requestHandler)).httpsAgent === undefined) return undefined;
  const { httpAgent, httpsAgent } = await agentsOf(handler);
  const agent = (protocol === 'https:' ? httpsAgent : httpAgent) as Agent | undefined;
  const signer = await config.signer();
  if (agent === undefined || !(await isStockSigner(signer))) return undefined;
  const { disableClockSkewCorrection } = config as { disableClockSkewCorrection?: () => Promise<boolean> };
  return {
    protocol,
    hostname,
    port,
    path,
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => CONSTANT_HEADERS.includes(name))),
    agent,
    signer,
    signingRegion,
    signingService,
    correctsClockSkew: (await disableClockSkewCorrection?.()) !== true,
  };
}

/** The settings that a route depends on. The Region, the account and the endpoint may come from functions whose results change. */
export async function routeSettings(config: Config, credentials: Credentials): Promise<unknown[]> {
  return [
    await config.region(),
    config.credentials,
    credentials.accountId,
    JSON.stringify(await config.endpoint?.()),
    config.useFipsEndpoint,
    config.useDualstackEndpoint,
    config.accountIdEndpointMode,
  ];
}

/** Lambda's runtime keeps the current invocation here. */
interface InvokeStore {
  getXRayTraceId(): string | undefined;
  getTraceparent?(): string | undefined;
}

/** The header by which Lambda traces requests and detects loops. Undefined if only the SDK can trace this request. */
export function traceHeaders(): Record<string, string> | undefined {
  const store = (globalThis as { awslambda?: { InvokeStore?: InvokeStore } }).awslambda?.InvokeStore;
  if (store?.getTraceparent?.()) return undefined;
  if (!process.env.AWS_LAMBDA_FUNCTION_NAME) return {};
  if (store === undefined) return undefined;
  const traceId = store.getXRayTraceId() ?? process.env._X_AMZN_TRACE_ID;
  return traceId ? { 'X-Amzn-Trace-Id': traceId } : {};
}
