/** The lock routes beside the library's mutex, and the fence of each grant. */
import { randomUUID } from 'node:crypto';
import { DeleteItemCommand, type TransactWriteItem, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { lambdaHandler } from '../../../lib/http/api/lambda-handler.js';
import { leaseApi } from '../../../lib/http/index.js';
import { Mutex } from '../../../lib/recipes/index.js';
import { HTTP_LOCK } from '../../support/costs.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test as staged } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type ApiReply, agentHost, Client, type Host } from './hosts.js';

ignoreStalls();

const test = staged.extend<{ host: Host }>({
  host: async ({ scene }, use) => use(await agentHost(scene, { locks: [scene.name] })),
});

class Holder extends Client {
  constructor(
    private readonly api: Host,
    private readonly scene: Scene,
    private readonly key: unknown,
  ) {
    super(api, scene.name, 'python');
  }

  override post(what: string, body: object): Promise<ApiReply> {
    return this.api.ask('POST', `/locks/${this.scene.name}/${what}`, { key: this.key, ...body });
  }
}

const mutex = ({ name, table: { tableName, client } }: Scene, key?: string): Mutex =>
  new Mutex({ name, tableName, client, id: 'node', ...(key && { key }) });
const transact = ({ table }: Scene, fence: TransactWriteItem): Promise<unknown> =>
  table.client.send(new TransactWriteItemsCommand({ TransactItems: [fence] }));
const itemsOf = (scene: Scene, key: string) =>
  Promise.all(['mutex', 'fence#mutex'].map((sk) => scene.table.item(`lock#${scene.name}#${key}`, sk)));

async function campaign(host: Host, election: string): Promise<ApiReply> {
  const program = randomUUID();
  await host.ask('POST', `/elections/${election}/campaign`, { program });
  const grant = await host.ask('GET', `/elections/${election}/leadership?program=${program}&waitMs=20000`);
  await host.ask('POST', `/elections/${election}/leadership/resign`, { program });
  return grant;
}

test.for([undefined, '../a?b#c Zoë'])('HTTP and the library share the key %s', async (key, { scene, host }) => {
  const holder = new Holder(host, scene, key);
  const before = await mutex(scene, key).acquire();
  expect((await holder.acquire({ waitMs: 50 })).body).toMatchObject({ code: 'Held', office: { holder: 'node' } });
  const waiting = holder.acquire({ waitMs: 20_000 });
  expect((await new Holder(host, scene, 'another').acquire()).status).toBe(200);
  await before.release();
  const { body } = await waiting;
  expect(body.term).toBe(before.token + 1);
  expect((await holder.acquire()).body).toEqual(body);
  expect((await holder.send('heartbeat')).status).toBe(200);
  expect(await mutex(scene, key).tryAcquire()).toBeUndefined();
  await transact(scene, body.fence);
  await holder.send('resign');
  expect((await holder.acquire()).body.code).toBe('AttemptUsed');
  expect(await mutex(scene, key).run(({ token }) => token)).toBe(body.term + 1);
  await expect(transact(scene, body.fence)).rejects.toThrow(/ConditionalCheckFailed/);
  expect((await holder.send('heartbeat')).body.code).toBe('LeadershipLost');
});

test('a caller keeps its place in the queue between requests, and gives it up with its last try', async ({
  scene,
  host,
}) => {
  const body = { key: 'k', id: 'go', attempt: randomUUID() };
  const ask = (headers = {}) => host.ask('POST', `/locks/${scene.name}/acquire`, body, headers);
  const hint = async () => (await itemsOf(scene, 'k'))[0]!.waiter?.S;
  const lease = await mutex(scene, 'k').acquire();
  await ask({ 'tenure-waited-ms': '0' });
  expect(await hint()).toBeUndefined();
  const waited = { 'tenure-waited-ms': '2000', 'tenure-first-term': `${lease.token}` };
  expect((await ask(waited)).body.retryAfterMs).toBeLessThanOrEqual(500);
  expect(await hint()).toMatch(`${lease.token} `);
  expect(await hint()).not.toContain(body.attempt);
  expect((await ask()).body.code).toBe('Held');
  expect(await hint()).toBeUndefined();
  await ask(waited);
  await lease.release();
  expect((await ask(waited)).status).toBe(200);
  expect(await hint()).toBeUndefined();
  expect((await ask({ 'tenure-waited-ms': '2s' })).body.detail).toMatch(/Tenure-Waited-Ms.*whole number.*2s/);
});

test('short waits add up to the lease of a silent holder, but not of one that renews', async ({ scene, host }) => {
  const holder = new Holder(host, scene, 'k');
  const rival = (waitMs: number) => new Holder(host, scene, 'k').acquire({ waitMs });
  await holder.acquire({ leaseMs: 2_000, renewMs: 600 });
  for (let n = 0; n < 12; n += 1) {
    await holder.send('heartbeat');
    expect((await rival(200)).body.code).toBe('Held');
  }
  await until('the takeover', async () => (await rival(0)).status === 200);
});

test("`seen` counts only for the holder's current version", async ({ scene, host }) => {
  const [holder, rival] = [new Holder(host, scene, 'k'), new Holder(host, scene, 'k')];
  await holder.acquire({ leaseMs: 60_000 });
  const after = ({ body }: ApiReply) => rival.acquire({ seen: { version: body.office.version, unchangedMs: 61_000 } });
  const first = await rival.acquire();
  await holder.send('heartbeat');
  const second = await after(first);
  expect([second.status, (await after(second)).status]).toEqual([409, 200]);
});

test("only the holder's release sets the TTL", async ({ scene, host }) => {
  const holder = new Holder(host, scene, 'k');
  await holder.acquire();
  const held = await itemsOf(scene, 'k');
  await holder.send('resign', { attempt: randomUUID() });
  await holder.send('resign', { term: holder.term + 1 });
  expect(await itemsOf(scene, 'k')).toEqual(held);
  await holder.send('resign');
  for (const item of await itemsOf(scene, 'k')) expect(item).toHaveProperty('expiresAt');
});

test('a use sends the requests that the cost page prices', async ({ scene }) => {
  const proxy = await scene.proxy();
  const host = await agentHost(scene, { locks: [scene.name], client: scene.client(proxy, 10_000) });
  const holder = new Holder(host, scene, 'k');
  await holder.acquire();
  await holder.send('heartbeat');
  await holder.send('resign');
  const reads = proxy.log.filter(({ op }) => op === 'GetItem').length;
  expect({ reads, writes: proxy.log.length - reads }).toEqual(HTTP_LOCK);
});

describe('the first token', () => {
  const acquire = (host: Host, election: string) => new Client(host, election, 'a').acquire();

  test.for(['lock', 'acquire', 'campaign'] as const)('after the TTL is higher, by %s', async (route, { scene }) => {
    const election = `mutex.${scene.name}`;
    const host = await agentHost(scene, { locks: [scene.name], elections: [election] });
    const before = await mutex(scene).run(({ token }) => token);
    for (const sk of ['leader', 'fence']) {
      const Key = { pk: { S: `election#${election}` }, sk: { S: sk } };
      await scene.table.client.send(new DeleteItemCommand({ TableName: scene.table.tableName, Key }));
    }
    const routes = { acquire, campaign, lock: () => new Holder(host, scene, undefined).acquire() };
    const { body } = await routes[route](host, election);
    expect(body.term).toBeGreaterThan(before);
    await transact(scene, body.fence);
  });

  test.for([
    ['lock.*', true],
    ['semaphore.*.12', true],
    ['semaphore.*', false],
    ['mutex-*', false],
  ] as const)('of the election %s is a time: %s', async ([pattern, isLock], { scene }) => {
    const { body } = await acquire(await agentHost(scene), pattern.replace('*', scene.name));
    expect(body.term > 1).toBe(isLock);
  });

  test('is above a fence that is ahead of the clock', async ({ scene, host }) => {
    await scene.table.put(`mutex.${scene.name}`, { term: { N: `${9e12}` }, attempt: { S: 'earlier' } }, 'fence');
    expect((await new Holder(host, scene, undefined).acquire()).body.term).toBe(9e12 + 1);
  });
});

test('an agent on a table without transactions grants terms without a fence', async ({ scene }) => {
  const { body } = await campaign(await agentHost(scene, { multiRegion: true }), scene.name);
  expect([body.term, body.fence]).toEqual([1, undefined]);
});

test('only the named locks are served, by any route', async ({ scene, host }) => {
  const body = { id: 'a', attempt: randomUUID() };
  expect((await host.ask('POST', '/locks/payroll/acquire', body)).status).toBe(404);
  expect((await host.ask('POST', '/elections/mutex.payroll/acquire', body)).status).toBe(404);
  expect((await host.ask('GET', '/clusters/shop/members')).status).toBe(404);
  expect((await new Holder(await agentHost(scene), scene, 'k').acquire()).status).toBe(404);
  for (const locks of [[], ['a#b']]) await expect(agentHost(scene, { locks })).rejects.toThrow('`locks` must be');
});

test('bad input gets a 400 that names the field, and sends nothing to the table', async ({ scene }) => {
  const proxy = await scene.proxy();
  const host = await agentHost(scene, { locks: [scene.name], client: scene.client(proxy) });
  const naming = (field: string) => ({ status: 400, body: { detail: expect.stringContaining(field) } });
  for (const key of [null, '', 17, 'é'.repeat(513), '\ud800']) {
    const holder = new Holder(host, scene, key);
    expect(await holder.acquire()).toMatchObject(naming('`key`'));
    expect(await holder.send('heartbeat', { term: 1 })).toMatchObject(naming('`key`'));
    expect(await holder.send('resign', { term: 1 })).toMatchObject(naming('`key`'));
  }
  const holder = new Holder(host, scene, undefined);
  expect(await holder.post('acquire?key=17', { id: 'a', attempt: holder.attempt })).toMatchObject(naming('`key`'));
  expect(await holder.acquire({ renewMs: 60_000 })).toMatchObject(naming('renewMs'));
  expect(await host.ask('POST', '/locks/a%23b/acquire', {})).toMatchObject(naming("The lock's name"));
  expect(proxy.log).toEqual([]);
});

test("the function answers a plain Invoke and a REST API's event, and refuses a malformed one", async ({ scene }) => {
  const api = leaseApi({ tableName: scene.table.tableName, client: scene.client(), locks: [scene.name] });
  scene.afterwards(() => api.close());
  const invoke = lambdaHandler(api.app);
  const path = `/locks/${scene.name}/acquire`;
  const content = {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ key: 'Zoë', id: 'a', attempt: randomUUID() }),
  };
  const event = { version: '2.0', rawPath: path, requestContext: { http: { method: 'POST' } }, ...content };
  expect((await invoke(event)).statusCode).toBe(200);
  expect((await invoke({ path, httpMethod: 'POST', ...content })).statusCode).toBe(200);
  for (const [field, malformed] of Object.entries({
    'The event': null,
    rawPath: {},
    body: { ...event, body: {} },
    'requestContext.http': { ...event, requestContext: {} },
  })) {
    expect(await invoke(malformed)).toMatchObject({ statusCode: 400, body: expect.stringContaining(field) });
  }
});
