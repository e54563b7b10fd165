/** The cells of etcd and of the registry, filled and read through their HTTP APIs. Tests rely on these names and values, so only add to them. */
import { createHash, randomUUID } from 'node:crypto';
import type { Build } from '../builds.js';
import { VALUE } from './deployment.js';
import { serve } from './gateway.js';

/** Answers by name, without the fields that depend on the gateway or on the time of the read. */
export type Answers = Record<string, unknown>;
const VOLATILE = ['header', 'leaseInfo', 'lastUpdatedTimestamp', 'versions__delta'];

type Call = (method: string, path: string, body?: unknown, token?: string) => Promise<ReturnType<typeof JSON.parse>>;

interface HttpCell {
  flags(): string[];
  /**
   * Writes one of everything under this name.
   * @param n 1 for the first call, and 2 for the second
   * @param address the gateway's own
   */
  write(call: Call, name: string, n: number, address: string): Promise<unknown>;
  writeLarge(call: Call, value: string): Promise<unknown>;
  read(call: Call): Promise<Answers>;
}

const base64 = (text: string) => Buffer.from(text).toString('base64');
const PREFIX = { key: base64('/app/'), range_end: base64('/app0') };
const YEAR_SECONDS = 365 * 86_400;
export const etcdPut = (call: Call, key: string, value: string, more = {}) =>
  call('POST', '/v3/kv/put', { key: base64(key), value: base64(value), ...more });

const etcd: HttpCell = {
  flags: () => ['--etcd', '0'],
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
  flags: () => ['--consul', '0', '--eureka', '0', '--node', 'host-1', '--advertise', '127.0.0.1'],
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

/** Version 2 of etcd's rules: users and roles. */
const etcdWithUsers: HttpCell = {
  ...etcd,
  async write(call, name, n) {
    const perm = { permType: 'READWRITE', key: base64(`/app/${name}/`), range_end: base64(`/app/${name}0`) };
    await etcdPut(call, `/app/${name}/plain`, name);
    await call('POST', '/v3/auth/role/add', { name });
    await call('POST', '/v3/auth/role/grant', { name, perm });
    for (const user of n === 1 ? [name] : [name, 'root']) {
      await call('POST', '/v3/auth/user/add', { name: user, password: 'secret' });
      await call('POST', '/v3/auth/user/grant', { user, role: user });
    }
    if (n === 2) await call('POST', '/v3/auth/enable', {});
  },
  async read(call) {
    const readAs = async (name: string) => {
      const { token } = await call('POST', '/v3/auth/authenticate', { name, password: 'secret' });
      const get = (key: string) =>
        call('POST', '/v3/kv/range', { key: base64(`/app/${key}/plain`) }, token).catch((error: Error) =>
          error.message.includes('permission denied') ? 'denied' : Promise.reject(error),
        );
      return {
        user: await call('POST', '/v3/auth/user/get', { name }, token),
        values: await Promise.all(['before', 'after'].map(get)),
      };
    };
    return { users: await Promise.all(['root', 'before', 'after'].map(readAs)) };
  },
};

/** Version 2 of the registry's rules: gRPC checks. Each gateway is a new node, so that later ones do not run the checks. */
const registryWithGrpc: HttpCell = {
  ...registry,
  flags: () => ['--consul', '0', '--node', randomUUID(), '--advertise', '127.0.0.1'],
  write: (call, name, _n, address) =>
    call('PUT', '/v1/agent/service/register', { Name: name, Check: { GRPC: `${address}/${name}`, Interval: '1h' } }),
  async read(call) {
    const checks: Record<string, unknown>[] = await call('GET', '/v1/health/state/any');
    return {
      checks: checks
        .filter(({ ServiceID }) => ServiceID)
        .map(({ CheckID, Type, Interval, Definition }) => ({ CheckID, Type, Interval, Definition })),
    };
  },
};

/** By the name of the cell and of its snapshot file. */
export const HTTP_CELLS = {
  etcd,
  registry,
  'etcd-2': etcdWithUsers,
  'registry-2': registryWithGrpc,
  delta: registry,
  fallback: registry,
  rescued: etcd,
};
export type HttpCellName = keyof typeof HTTP_CELLS;

export async function startHttpGateway(build: Build, name: HttpCellName, tableName: string) {
  const cell = HTTP_CELLS[name];
  const { end, addresses } = await serve(build, ['--cell', name, '--table', tableName, ...cell.flags()]);
  const call: Call = async (method, path, body, token) => {
    const address = addresses.etcd ?? (path.startsWith('/eureka/') ? addresses.eureka : addresses.consul);
    const response = await fetch(`http://${address}${path}`, {
      method,
      body: typeof body === 'string' ? body : JSON.stringify(body),
      headers: {
        accept: 'application/json',
        'content-type': 'application/json',
        ...(token && { authorization: token }),
      },
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  };
  const read = async (): Promise<Answers> => JSON.parse(JSON.stringify(await cell.read(call), lasting));
  const write = (label: string, n: number) => cell.write(call, label, n, (addresses.etcd ?? addresses.consul)!);
  return { call, write, read, stop: end };
}

function lasting(key: string, value: unknown): unknown {
  if (VOLATILE.includes(key)) return undefined;
  const isLarge = typeof value === 'string' && value.length > 1_000;
  return isLarge ? `sha256:${createHash('sha256').update(value).digest('hex')}` : value;
}
