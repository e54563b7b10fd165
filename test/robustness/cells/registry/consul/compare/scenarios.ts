/** The situations that random requests do not reach: edge cases, waiting, and whatever takes time. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hashOf, indexOf, NO_SESSION, type Pair, type Request } from './pair.js';

export async function callAll(pair: Pair, requests: readonly Request[]): Promise<void> {
  for (const request of requests) await pair.call(...request);
}

async function createSession(pair: Pair, body?: object): Promise<string> {
  await pair.call('PUT', 'session/create', body);
  return pair.lastSession;
}

const gets = (...paths: string[]): Request[] => paths.map((path) => ['GET', path]);
const puts = (...paths: string[]): Request[] => paths.map((path) => ['PUT', path]);
const kv = (Verb: string, Key: string, more = {}) => ({ KV: { Verb, Key, ...more } });

export async function keyEdges(pair: Pair): Promise<void> {
  await callAll(pair, [
    ...gets('kv/p/a', 'kv/p/?recurse', 'kv/p/?keys', 'kv/', 'kv/?keys', 'kv/?recurse'),
    ['PUT', 'kv/', 'x'],
    ['PUT', 'kv/p/a?flags=18446744073709551615', 'v'],
    ['GET', 'kv/p/a'],
    ['PUT', 'kv/p/a?flags=18446744073709551615', 'v'],
    ...gets('kv/p/a', 'kv/p/?recurse'),
    ['PUT', 'kv/other', 'v'],
    ...gets('kv/p/a', 'kv/p/?recurse'),
    ...puts('kv/p/e', 'kv/p/d/x'),
    ...gets('kv/p/e', 'kv/p/?keys&separator=/', 'kv/p/?keys&seperator=/', 'kv/p/a?raw', 'kv/p/?recurse'),
    ['DELETE', 'kv/p/e'],
    ['GET', 'kv/p/?recurse'],
    ...['e', 'e?cas=5', 'a?cas=1', 'a?cas=0', 'a?cas=1&recurse'].map((rest): Request => ['DELETE', `kv/p/${rest}`]),
    ...puts('kv/p/a?cas=0', 'kv/p/new?cas=7', 'kv/p/a?cas=x', 'kv/p%2Fq%20r', 'kv/p/%2541', 'kv/p/a+b'),
    ['PUT', 'kv/p/big', 'x'.repeat(524_289)],
    ['PUT', 'kv/p/big', 'x'.repeat(524_288)],
    ['DELETE', 'kv/p/big'],
    ...gets('kv/p/q%20r', 'kv/p/?keys', 'kv//p/a', 'kv/p/./a?raw', 'kv/p/x/../a', 'kv/p/%zz'),
    ...gets('kv/p/a?dc=far', 'kv/p/a?stale&consistent', 'kv/p/a?cached&consistent', 'kv/p/a?index=1&wait=5'),
    ['POST', 'kv/p/a', 'v'],
    ['PUT', 'txn', [kv('set', 't', { Value: 'dg==' }), kv('get', 't')]],
    ['PUT', 'txn', [kv('set', 'u'), kv('check-session', 't', { Session: NO_SESSION })]],
    ['GET', 'kv/u'],
    ['PUT', 'txn', Array.from({ length: 65 }, () => kv('get', 't'))],
    ['PUT', 'txn', [kv('set', 'u', { Value: 'not base64' })]],
    ['PUT', 'txn', '{'],
    ['DELETE', 'kv/?recurse'],
  ]);
}

export async function sessionEdges(pair: Pair): Promise<void> {
  const a = await createSession(pair, { ttl: '1h', lockdelay: '60s' });
  const b = await createSession(pair);
  const c = await createSession(pair, { Behavior: 'delete', LockDelay: 60, Checks: [], Unknown: 1 });
  const read: Request = ['GET', 'kv/l'];
  await callAll(pair, [
    ...gets(...[a, b, c, NO_SESSION, ''].map((id) => `session/info/${id}`), 'session/node/'),
    ...puts(...[a, b, NO_SESSION, ''].map((id) => `session/renew/${id}`), `session/destroy/${NO_SESSION}`),
    ...[{ TTL: '5s' }, { TTL: 'soon' }, { Checks: ['nope'] }, { Node: 'nope' }, { Behavior: 'x' }, { Name: 1 }].map(
      (body): Request => ['PUT', 'session/create', body],
    ),
    ...[
      `acquire=${NO_SESSION}`,
      `acquire=${a}`,
      `acquire=${a}`,
      `acquire=${b}`,
      'flags=1',
      `release=${b}`,
      `acquire=${a}&cas=1`,
      `release=${a}`,
      `acquire=${b}`,
    ].flatMap((query): Request[] => [['PUT', `kv/l?${query}`, 'v'], read]),
    ['DELETE', 'kv/l'],
    ...puts(`kv/l?acquire=${a}`, `session/destroy/${a}`, `kv/l?acquire=${b}`, `kv/l?acquire=${NO_SESSION}`),
    read,
    ['DELETE', 'kv/l'],
    ...puts(`kv/l?acquire=${b}`, `kv/m?acquire=${c}`, `session/destroy/${c}`, `kv/m?acquire=${b}`),
    ['PUT', 'txn', [kv('get', 'none'), kv('lock', 'l', { Session: b })]],
    ['GET', 'kv/m'],
    ['PUT', `session/destroy/${b}`],
  ]);
}

export async function serviceEdges(pair: Pair): Promise<void> {
  const web = { name: 'web', id: 'w1', port: 80, check: { ttl: '1h', deregister_critical_service_after: '2h' } };
  const reads = gets('health/service/web', 'health/service/web?passing', 'catalog/services', 'catalog/service/web');
  const steps: Request[] = [
    ['PUT', 'agent/service/register', {}],
    ['PUT', 'agent/service/register', '{"Name":'],
    ['PUT', 'agent/service/register', web],
    ...puts('agent/check/pass/service:w1', 'agent/check/pass/service%3Aw1'),
    ['PUT', 'agent/service/register', { name: 'db', id: 'd1', check: {} }],
    ['PUT', 'agent/service/register', web],
    ['PUT', 'agent/check/update/service:w1', { Status: 'warning', Output: 'x'.repeat(5_000) }],
  ];
  await callAll(pair, [...reads, ...steps.flatMap((step) => [step, ...reads])]);
  const bound = await createSession(pair, { Checks: ['service:w1'] });
  await callAll(pair, [
    ['GET', `session/info/${bound}`],
    ['PUT', 'agent/check/fail/service:w1'],
    ['GET', `session/info/${bound}`],
    ['PUT', 'session/create', { Checks: ['service:w1'] }],
    ['PUT', 'agent/service/maintenance/d1?enable=true&reason=why'],
    ...gets('health/checks/db', 'agent/services', 'agent/checks', 'catalog/nodes', 'catalog/datacenters'),
    ...puts('agent/check/pass/nope', 'agent/service/deregister/nope', 'agent/service/deregister/w1'),
    ...puts('agent/service/deregister/d1', 'agent/services'),
    ...gets('health/service/', 'health/state/', 'catalog/node/', 'status/leader', 'status/peers?dc=far', 'nope'),
    ...reads,
  ]);
}

/** A new output shows at once in the agent's routes, and in the catalog with the next change of status. */
export async function deferredOutputs(pair: Pair): Promise<void> {
  const reads = gets('agent/checks', 'agent/health/service/id/noted', 'health/service/noted', 'health/state/any');
  const beats = ['pass?note=1', 'pass?note=2', 'pass?note=3', 'pass', 'warn?note=4', 'warn?note=5', 'warn?note=4'];
  pair.isSidecar = true;
  await pair.call('PUT', 'agent/service/register', { Name: 'noted', Check: { TTL: '1h' } });
  for (const beat of beats)
    await callAll(pair, [['PUT', `agent/check/${beat.replace(/^\w+/, '$&/service:noted')}`], ...reads]);
  await pair.call('PUT', 'agent/service/deregister/noted');
  pair.isSidecar = false;
}

/** A query waits while nothing changes, and returns a change that is made meanwhile. */
export async function blockingQuery(pair: Pair): Promise<void> {
  const value = `${pair.compared}`;
  await pair.call('PUT', 'kv/watched', 'before');
  await pair.call('GET', 'kv/watched');
  const index = indexOf('watched');
  await pair.call('GET', `kv/watched?index=${index}&wait=20ms`);
  await Promise.all([pair.call('GET', `kv/watched?index=${index}&wait=60s`), pair.call('PUT', 'kv/watched', value)]);
}

/** The agent's description of itself, and blocking on the hash of one of its services. */
export async function agentReads(pair: Pair): Promise<void> {
  await pair.call('GET', 'agent/self');
  const register = (Meta: object) => pair.call('PUT', 'agent/service/register', { Name: 'hashed', Meta });
  const read = (wait: string) => pair.call('GET', `agent/service/hashed?hash=${hashOf('hashed')}&wait=${wait}`);
  await register({ a: '1', b: '2' });
  await read('60s');
  await register({ b: '2', a: '1' });
  await read('20ms');
  await read('soon');
  await Promise.all([read('60s'), register({ a: '2' })]);
  await Promise.all([read('60s'), pair.call('PUT', 'agent/service/deregister/hashed')]);
}

/** A TTL check, a session and its lock delay run out. */
export async function expiry(pair: Pair): Promise<void> {
  await pair.call('PUT', 'agent/maintenance?enable=false');
  const lasting = await createSession(pair, { Checks: [] });
  const brief = await createSession(pair, { TTL: '10s', LockDelay: '1s', Checks: [] });
  await pair.call('PUT', `kv/expiring?acquire=${brief}`, 'v');
  await pair.call('PUT', 'agent/service/register', { Name: 'brief', Check: { TTL: '10s' } });
  await pair.call('PUT', 'agent/check/pass/service:brief?note=fine');
  await pair.untilBoth(['GET', 'health/checks/brief'], /critical/);
  await pair.untilBoth(['GET', `session/info/${brief}`], /^\[\]/);
  await callAll(pair, [...gets('health/checks/brief', 'kv/expiring'), ...puts(`session/renew/${brief}`)]);
  await pair.untilBoth(['PUT', `kv/expiring?acquire=${lasting}`], /true/);
  await pair.call('GET', 'kv/expiring');
}

/** HTTP and TCP checks of a server on loopback. */
export async function activeChecks(pair: Pair): Promise<void> {
  const server = createServer((request, response) => response.writeHead(Number(request.url!.slice(1))).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const targets = [{ TCP: address }, ...[204, 429, 503].map((status) => ({ HTTP: `http://${address}/${status}` }))];
  try {
    // Each first result changes the status, or Consul would defer its output.
    const Checks = targets.map((target) => ({
      ...target,
      Interval: '1s',
      Status: target === targets.at(-1) ? 'passing' : 'critical',
    }));
    await pair.call('PUT', 'agent/service/register', { Name: 'probed', Checks });
    await pair.untilBoth(['GET', 'health/checks/probed'], /passing.*passing.*warning.*critical.*Output": ?"[^"]*503/s);
    await callAll(pair, [
      ['GET', 'health/checks/probed'],
      ['PUT', 'agent/check/register', { Name: 'no interval', TCP: address }],
      ...puts('agent/check/pass/service:probed:1', 'agent/service/deregister/probed'),
    ]);
  } finally {
    server.close().closeAllConnections();
  }
}
