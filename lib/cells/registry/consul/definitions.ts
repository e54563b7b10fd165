/** Turns the bodies of registrations into the definitions of services and checks. */
import { isIP } from 'node:net';
import * as z from 'zod';
import { refuseCheck } from '../checks/guard.js';
import { SERF_HEALTH } from '../machine/catalog.js';
import { type CheckDefinition, GRPC_SINCE, type ServiceDefinition } from '../machine/types.js';
import { duration, fields, isEmpty, mapOf, name, refuse, text, toMs } from './input.js';
import type { ConsulRequest } from './request.js';

const MAX_OUTPUT_BYTES = 4_096;
const MIN_INTERVAL_MS = 1_000;
const DEFAULT_TIMEOUT_MS = 10_000;
const MIN_DEREGISTER_AFTER_MS = 60_000;

const port = z.int().min(0).max(65_535).default(0);
const threshold = z.int().min(0).optional();
const token = z.string().regex(/^[\w!#$%&'*+.^`|~-]*$/, 'expected an HTTP token');
const headers = mapOf(z.array(z.string().regex(/^[\t -~\x80-\xff]*$/, 'expected a header value')), token.min(1));

export const metadata = mapOf(
  z.string().max(512),
  z.string().regex(/^[\w-]{1,128}$/, 'expected a key of 1 to 128 letters, digits, "-" or "_"'),
).refine((map) => Object.keys(map ?? {}).length <= 64, 'expected at most 64 keys');

export const health = z.enum(['passing', 'warning', 'critical']);
const firstHealth = z.preprocess((given) => given || 'critical', health).default('critical');

const SERVICE = {
  ID: name,
  Address: name,
  Port: port,
  Tags: z.array(z.string()).default([]),
  Meta: metadata.refine(
    (map) => !Object.keys(map ?? {}).some((key) => key.startsWith('consul-')),
    'the prefix consul- is reserved',
  ),
  TaggedAddresses: mapOf(fields({ Address: name, Port: port })),
  Weights: fields({ Passing: port, Warning: port }).optional(),
  EnableTagOverride: z.boolean().optional(),
  Locality: fields({ Region: name, Zone: name }).optional(),
};
const NOT_IN_SERVICE = {
  'Kind Connect Proxy ProxyDestination AI': 'there is no service mesh',
  'Ports SocketPath': 'a service has one TCP port',
};

export const AGENT_CHECK = fields(
  {
    ID: name,
    CheckID: name,
    Name: name,
    ServiceID: name,
    Status: firstHealth,
    Notes: text,
    TTL: duration.default(0),
    HTTP: text,
    TCP: text,
    GRPC: text,
    GRPCUseTLS: z.boolean().optional(),
    DisableRedirects: z.boolean().optional(),
    Interval: duration.default(0),
    Timeout: duration.default(0),
    Method: token.optional(),
    Header: headers,
    Body: z.string().optional(),
    TLSSkipVerify: z.boolean().optional(),
    TLSServerName: name,
    SuccessBeforePassing: threshold,
    FailuresBeforeWarning: threshold,
    FailuresBeforeCritical: threshold,
    DeregisterCriticalServiceAfter: duration.default(0),
  },
  {
    'Args ScriptArgs Script DockerContainerID UDP H2PING OSService AliasNode AliasService':
      'use a TTL, HTTP, TCP or gRPC check',
    TCPUseTLS: 'a TCP check only connects',
    OutputMaxSize: `the output has at most ${MAX_OUTPUT_BYTES} bytes`,
  },
  'Token Shell H2PingUseTLS ProxyHTTP ProxyGRPC',
);

export const AGENT_SERVICE = fields(
  {
    ...SERVICE,
    Name: name,
    Check: z.preprocess((given) => (isEmpty(given) ? undefined : given), AGENT_CHECK.optional()).optional(),
    Checks: z.array(AGENT_CHECK).default([]),
  },
  NOT_IN_SERVICE,
  'Token ContentHash',
);

/** Clients send back what they have read. */
export const INDEXES = 'CreateIndex ModifyIndex';

export const CATALOG_SERVICE = fields(
  { ...SERVICE, Service: name },
  NOT_IN_SERVICE,
  `${INDEXES} ContentHash Datacenter LocallyRegisteredAsSidecar`,
);

/** Nobody runs such a check. Its definition is kept for external monitors. */
export const CATALOG_CHECK = fields(
  {
    Node: name,
    CheckID: name,
    Name: name,
    ServiceID: name,
    Status: firstHealth,
    Notes: text,
    Output: text,
    Definition: mapOf(z.union([z.string(), z.number(), z.boolean(), z.null(), headers])),
  },
  {},
  `${INDEXES} ServiceName ServiceTags Type Interval Timeout ExposedPort`,
);

/** @param implied the tagged addresses that it has unless it names its own */
export function serviceOf(
  given: z.output<z.ZodObject<typeof SERVICE>>,
  name: string,
  implied?: object,
): ServiceDefinition {
  const { ID, Address: address, Port: port, Tags: tags, Meta: meta, Locality } = given;
  const Weights = given.Weights?.Passing ? given.Weights : undefined; // Go's client sends zeros for none
  if (name === '') refuse(400, 'Missing service name');
  if (['0.0.0.0', '::', '[::]'].includes(address)) refuse(400, 'Invalid service address');
  const TaggedAddresses = (implied ?? given.TaggedAddresses) && { ...implied, ...given.TaggedAddresses };
  const fields = { TaggedAddresses, Weights, EnableTagOverride: given.EnableTagOverride || undefined, Locality };
  return { id: ID || name, name, address, port, tags, meta, fields };
}

export function agentServiceOf(given: z.output<typeof AGENT_SERVICE>): ServiceDefinition {
  const { Address, Port, Name, Weights } = given;
  if (Weights?.Passing === 0) refuse(400, 'Invalid Weights: Passing must be greater than 0');
  const family = isIP(Address);
  const implied = { [`lan_ipv${family}`]: { Address, Port }, [`wan_ipv${family}`]: { Address, Port } };
  return serviceOf(given, Name, family ? implied : undefined);
}

export function agentCheckOf(
  request: ConsulRequest,
  given: z.output<typeof AGENT_CHECK>,
  identity: Pick<CheckDefinition, 'id' | 'name' | 'service'>,
): CheckDefinition {
  const { TTL, HTTP, TCP, GRPC, Interval, DeregisterCriticalServiceAfter: after } = given;
  const invalid = (why: string) => refuse(400, `Invalid check: ${why}`);
  if (identity.id === SERF_HEALTH) invalid(`the id ${SERF_HEALTH} is reserved`);
  if (Interval > 0 && TTL > 0) invalid('Interval and TTL cannot both be specified');
  const kinds = (['HTTP', 'TCP', 'GRPC'] as const).filter((kind) => given[kind]);
  if (kinds.length > 1) invalid(`${kinds[0]} and ${kinds[1]} cannot both be specified`);
  const { version } = request.context.cell;
  if (GRPC && version < GRPC_SINCE)
    invalid(
      `a gRPC check needs version ${GRPC_SINCE} of the cell, but it is at version ${version}. Upgrade all gateways, and run \`tenure cell upgrade\`.`,
    );
  const deregisterAfterMs = after > 0 && identity.service ? Math.max(toMs(after), MIN_DEREGISTER_AFTER_MS) : undefined;
  const check = { ...identity, status: given.Status, output: '', notes: given.Notes || undefined, deregisterAfterMs };
  if (kinds.length === 0)
    return TTL > 0 ? { ...check, type: 'ttl', ttlMs: toMs(TTL) } : invalid('TTL must be > 0 for TTL checks');
  if (Interval <= 0) invalid('Interval must be > 0 for Script, HTTP, or TCP checks');
  const type = HTTP ? 'http' : TCP ? 'tcp' : 'grpc';
  const target = HTTP || TCP || GRPC;
  const from = request.call.caller;
  const refusal = refuseCheck({ kind: type, target, from }, request.context.settings.checkPolicy);
  if (refusal !== undefined) invalid(refusal);
  const intervalMs = Math.max(toMs(Interval), MIN_INTERVAL_MS);
  const timeoutMs = given.Timeout > 0 ? toMs(given.Timeout) : DEFAULT_TIMEOUT_MS;
  const http = {
    method: given.Method || undefined,
    headers: given.Header,
    body: given.Body || undefined,
    disablesRedirects: given.DisableRedirects || undefined,
  };
  const tls = {
    usesTls: (type === 'grpc' && given.GRPCUseTLS) || undefined,
    skipsTlsVerify: given.TLSSkipVerify,
    tlsServerName: given.TLSServerName || undefined,
  };
  const thresholds = {
    successBeforePassing: given.SuccessBeforePassing,
    failuresBeforeWarning: given.FailuresBeforeWarning,
    failuresBeforeCritical: given.FailuresBeforeCritical,
  };
  return { ...check, type, probe: { from, target, intervalMs, timeoutMs, ...http, ...tls, ...thresholds } };
}

export function catalogCheckOf(given: z.output<typeof CATALOG_CHECK>): CheckDefinition {
  const { CheckID, Name: name, Status: status, Notes, ServiceID } = given;
  const id = CheckID || name || refuse(400, 'Missing check name');
  const used = Object.entries(given.Definition ?? {}).filter(([, value]) => !isEmpty(value) && value !== '0s');
  const fields = used.length > 0 ? { Definition: Object.fromEntries(used) } : undefined;
  const output = truncated(given.Output);
  const notes = Notes || undefined;
  const service = ServiceID || undefined;
  return { id, name, type: '', status, output, notes, service, fields };
}

export function truncated(output: string): string {
  const bytes = Buffer.from(output);
  if (bytes.length <= MAX_OUTPUT_BYTES) return output;
  return `${bytes.subarray(0, MAX_OUTPUT_BYTES)} ... (captured ${MAX_OUTPUT_BYTES} of ${bytes.length} bytes)`;
}
