/** The cells of etcd and of the registry, filled and read through their HTTP APIs. Tests rely on these names and values, so only add to them. */
import { createHash } from 'node:crypto';
import type { Build } from '../builds.js';
import { VALUE } from './deployment.js';
import { serve } from './gateway.js';

/** Answers by name, without the fields that depend on the gateway or on the time of the read. */
export type Answers = Record<string, unknown>;
const VOLATILE = ['header', 'leaseInfo', 'lastUpdatedTimestamp', 'versions__delta'];

type Call = (method: string, path: string, body?: unknown) => Promise<ReturnType<typeof JSON.parse>>;

interface HttpCell {
  readonly flags: readonly string[];
  /** Writes one of everything under this name. @param n 1 for the first call, and 2 for the second */
  write(call: Call, name: string, n: number): Promise<unknown>;
  writeLarge(call: Call, value: string): Promise<unknown>;
  read(call: Call): Promise<Answers>;
}

const base64 = (text: string) => Buffer.from(text).toString('base64');
const PREFIX = { key: base64('/app/'), range_end: base64('/app0') };
const YEAR_SECONDS = 365 * 86_400;
export const etcdPut = (call: Call, key: string, value: string, more = {}) =>
  call('POST', '/v3/kv/put', { key: base64(key), value: base64(value), ...more });

const etcd: HttpCell = {
  flags: ['--etcd', '0'],
  async write(call, name, n) {
    for (const value of ['first', VALUE.text.de]) await etcdPut(call, `/app/${name}/plain`, value);
    await call('POST', '/v3/lease/grant', { ID: n, TTL: YEAR_SECONDS });
    await etcdPut(call, `/app/${name}/leased`, 'x', { lease: n });
    const [kept, deleted] = ['kept', 'deleted'].map((key) => base64(`/app/${name}/${key}`));
    const success = [kept, deleted].map((key) => ({ request_put: { key, value: 'AP8K' } }));
    await call('POST', '/v3/kv/txn', { success });
    await call('POST', '/v3/kv/deleterange', { key: deleted });
    if (n === 1) await call('POST', '/v3/kv/compaction', { revision: 3 });
  },
  writeLarge: (call, value) => etcdPut(call, '/app/large', value),
  async read(call) {
    const keys = await call('POST', '/v3/kv/range', PREFIX);
    const leaseOf = async (ID: number) => {
      const { grantedTTL, keys } = await call('POST', '/v3/lease/timetolive', { ID, keys: true });
      return { grantedTTL, keys };
    };
    return {
      keys,
      revision: Number(keys.header.revision),
      earlier: await call('POST', '/v3/kv/range', { ...PREFIX, revision: 5 }),
      isCompacted: await call('POST', '/v3/kv/range', { ...PREFIX, revision: 2 }).then(
        () => false,
        (error: Error) => error.message.includes('compacted'),
      ),
      leases: await Promise.all([1, 2].map(leaseOf)),
    };
  },
};

const registry: HttpCell = {
  flags: ['--consul', '0', '--eureka', '0', '--node', 'host-1', '--advertise', '127.0.0.1'],
  async write(call, name) {
    await call('PUT', `/v1/kv/app/${name}/plain?flags=42`, VALUE.text.de);
    const session = { Name: name, TTL: '86400s', NodeChecks: [], LockDelay: '3s' };
    const { ID } = await call('PUT', '/v1/session/create', session);
    await call('PUT', `/v1/kv/app/${name}/lock?acquire=${ID}`, 'held');
    const Check = { TTL: '24h', Status: 'passing' };
    await call('PUT', '/v1/agent/service/register', { Name: name, Port: 80, Tags: ['a'], Meta: { zone: 'b' }, Check });
    const instance = {
      instanceId: 'one',
      app: name,
      hostName: 'host-2',
      ipAddr: '192.0.2.7',
      status: 'UP',
      dataCenterInfo: { name: 'MyOwn' },
      metadata: { version: '1' },
      leaseInfo: { durationInSecs: 3_600 },
    };
    await call('POST', `/eureka/apps/${name}`, { instance });
    await call('PUT', `/eureka/apps/${name}/one/status?value=OUT_OF_SERVICE`);
  },
  writeLarge: (call, value) => call('PUT', '/v1/kv/app/large', value),
  async read(call) {
    const serviceOf = async (name: string) => {
      const entries: { Service: object; Checks: { ServiceID: string }[] }[] = await call(
        'GET',
        `/v1/health/service/${name}`,
      );
      // The checks of a node depend on its gateway.
      return entries.map(({ Service, Checks }) => ({ Service, Checks: Checks.filter(({ ServiceID }) => ServiceID) }));
    };
    return {
      values: await call('GET', '/v1/kv/app/?recurse'),
      sessions: await call('GET', '/v1/session/list'),
      services: await Promise.all(['before', 'after'].map(serviceOf)),
      instances: await call('GET', '/eureka/apps'),
    };
  },
};

/** By the name of the cell and of its snapshot file. */
export const HTTP_CELLS = { etcd, registry };
export type HttpCellName = keyof typeof HTTP_CELLS;

export async function startHttpGateway(build: Build, name: HttpCellName, tableName: string) {
  const cell = HTTP_CELLS[name];
  const { child, addresses } = await serve(build, ['--cell', name, '--table', tableName, ...cell.flags]);
  const call: Call = async (method, path, body) => {
    const address = addresses.etcd ?? (path.startsWith('/eureka/') ? addresses.eureka : addresses.consul);
    const response = await fetch(`http://${address}${path}`, {
      method,
      body: typeof body === 'string' ? body : JSON.stringify(body),
      headers: { accept: 'application/json', 'content-type': 'application/json' },
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  };
  const read = async (): Promise<Answers> => JSON.parse(JSON.stringify(await cell.read(call), lasting));
  return { call, read, stop: (signal: NodeJS.Signals) => child.end(signal) };
}

function lasting(key: string, value: unknown): unknown {
  if (VOLATILE.includes(key)) return undefined;
  const isLarge = typeof value === 'string' && value.length > 1_000;
  return isLarge ? `sha256:${createHash('sha256').update(value).digest('hex')}` : value;
}
