/** Imports a tree from a real ZooKeeper while its clients write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { cellInMemory } from '../../../../lib/cells/cell/options.js';
import { type Gateway, startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { MigrationTarget } from '../../../../lib/cells/gateway/migration.js';
import { Import } from '../../../../lib/cells/zookeeper/import/import.js';
import { unblockAt } from '../../../../lib/cells/zookeeper/import/unblock.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { ERROR, OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { readAcl, readStat } from '../../../../lib/cells/zookeeper/wire/records.js';
import {
  type AclEntry,
  type Names,
  type Request,
  readAnswer,
  writeRequest,
} from '../../../robustness/cells/zookeeper/real/requests.js';
import { missingHere, type RealZooKeeper, startZooKeeper } from '../../../robustness/cells/zookeeper/real/server.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { until } from '../../../support/until.js';

ignoreStalls();

const missing = await missingHere();
if (missing !== undefined) console.log(`[import] skipped, because no real ZooKeeper is available: ${missing}`);

const OPEN: [number, string, string][] = [[31, 'world', 'anyone']];
const ACL_OF_THREE = /^1:ip:10\.0\.0\.0\/8,31:world:anyone .* av=1 /;
const EPHEMERAL = 1;
const SEQUENTIAL = 2;
/** Session ids differ in the cell. */
const NAMES: Names = { zxid: String, owner: (id) => (id === 0n ? 'none' : 'some') };

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));
const create = (client: WireClient, path: string, mode = 0, data = 'x') =>
  ask(client, { ask: 'create', path, data, acl: OPEN, mode });
const stat = async (client: WireClient, path: string) =>
  readStat((await ask(client, { ask: 'exists', path, watch: false })).body);
const aclOf = async (client: WireClient, path: string) => readAcl((await ask(client, { ask: 'getAcl', path })).body);

/**
 * A client's view of a tree: data, versions and child names. ACLs are left out, because the cut-over changes them at
 * the source.
 */
async function seen(client: WireClient, path: string): Promise<Map<string, string>> {
  const [data, children] = await Promise.all([
    ask(client, { ask: 'getData', path, watch: false }),
    ask(client, { ask: 'getChildren', path, watch: false }),
  ]);
  const all = new Map([[path, readAnswer('getData', data.body, NAMES).replace(/ av=\d+/, '')]]);
  const names = children.body.list(() => children.body.text()).sort();
  for (const name of names) for (const [at, one] of await seen(client, `${path}/${name}`)) all.set(at, one);
  return all;
}

/**
 * Writes until it is rejected, and records what was acknowledged. It writes hundreds of times during one copy. Without
 * its pauses the tree would grow by thousands of nodes, which the cut-over would all read again.
 */
async function writeOn(port: number, root: string): Promise<Map<string, string>> {
  const client = await WireClient.connect(port);
  const acknowledged = new Map<string, string>();
  for (let n = 0; ; n += 1) {
    const path = `${root}/${n % 7}`;
    const data = `value ${n}`;
    const made =
      n < 7 ? await create(client, path, 0, data) : await ask(client, { ask: 'setData', path, data, version: -1 });
    const counted = made.error === 0 ? await create(client, `${root}/n-`, SEQUENTIAL) : made;
    if (made.error === 0) acknowledged.set(path, data);
    if (counted.error === 0) acknowledged.set(counted.body.text(), 'x');
    const refused = [made, counted].find(({ error }) => error !== 0);
    if (refused === undefined) {
      await sleep(5);
      continue;
    }
    expect(refused.error).toBe(ERROR.NOAUTH);
    await client.hangUp();
    return acknowledged;
  }
}

describe.skipIf(missing !== undefined)('an import from a real ZooKeeper', () => {
  const memory = cellInMemory();
  let real: RealZooKeeper;
  let gateway: Gateway;
  let [old, now]: WireClient[] = [];
  let pinging: NodeJS.Timeout;

  beforeAll(async () => {
    const properties = {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'authProvider.2': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
    };
    const jaas = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="se:cret"; };';
    real = await startZooKeeper({ config: { tickTime: 500, maxSessionTimeout: 10_000 }, properties, jaas });
    gateway = await startGateway(zookeeperProtocol, { memory, zookeeper: { port: 0 } });
    [old, now] = [await WireClient.connect(real.port), await WireClient.connect(gateway.port)];
    pinging = setInterval(() => [old, now].map((client) => client!.request(OPERATION.ping).catch(() => {})), 500);
  });
  afterAll(async () => {
    clearInterval(pinging);
    await gateway?.close();
    await real?.stop();
  });

  test('no acknowledged write is lost; versions, counters and ACLs are kept; ephemeral nodes expire', async () => {
    const roots = ['/one', '/two', '/three'];
    for (const root of roots) await create(old!, root);
    await ask(old!, { ask: 'setAcl', path: '/three', acl: [...OPEN, [1, 'ip', '10.0.0.0/8']], version: -1 });
    await create(old!, '/lock', EPHEMERAL);
    const writing = roots.map((root) => writeOn(real.port, root));

    const moving = await Import.open({ host: '127.0.0.1', port: real.port }, { memory });
    const stop = new AbortController();
    let looks = 0;
    const following = moving.follow(stop.signal, () => {
      looks += 1;
    });
    await until('changes to be followed', () => looks > 5);
    stop.abort();
    await following;
    await moving.cutOver();
    const acknowledged = await Promise.all(writing);
    const { copied } = await moving.copy();
    expect((await moving.copy()).copied, 'nothing differs any more').toBe(copied);
    expect((await create(now!, '/lock', EPHEMERAL)).error).toBe(ERROR.NODEEXISTS);
    await moving.close();

    for (const [at, root] of roots.entries()) {
      const [there, here] = [await seen(old!, root), await seen(now!, root)];
      for (const [path, data] of acknowledged[at]!) expect(here.get(path)).toContain(`"${data}"`);
      expect(here).toEqual(there);
    }
    const { body } = await ask(now!, { ask: 'getAcl', path: '/three' });
    expect(readAnswer('getAcl', body, NAMES)).toMatch(ACL_OF_THREE);
    const next = (await create(now!, '/one/n-', SEQUENTIAL)).body.text();
    const numbers = [...acknowledged[0]!.keys()]
      .filter((path) => path.includes('n-'))
      .map((path) => Number(path.slice(-10)));
    expect(Number(next.slice(-10))).toBe(Math.max(...numbers) + 1);
    await until('the lock to be free', async () => (await create(now!, '/lock', EPHEMERAL)).error === 0);
    const { zxid: lastZxid } = await create(old!, '/refused');
    expect((await stat(now!, '/lock')).czxid).toBeGreaterThan(lastZxid);
    await (await WireClient.connect(gateway.port, { lastZxid })).hangUp();
  });

  test('an undo restores the source', async () => {
    expect((await create(old!, '/again')).error).toBe(ERROR.NOAUTH);
    const moving = await Import.open({ host: '127.0.0.1', port: real.port }, { memory });
    expect(await moving.undo()).toBeGreaterThan(3);
    await moving.close();
    expect((await create(old!, '/again')).error).toBe(0);
    const { body } = await ask(old!, { ask: 'getAcl', path: '/three' });
    expect(readAnswer('getAcl', body, NAMES)).toContain('1:ip:10.0.0.0/8,31:world:anyone ');
  });

  /** An import into a new cell, and a view of that cell. */
  async function freshImport(quota?: number) {
    const memory = cellInMemory();
    const cell = await MigrationTarget.join(zookeeperProtocol, { memory });
    if (quota !== undefined) await cell.write({ do: 'quota', bytes: quota });
    const moving = await Import.open({ host: '127.0.0.1', port: real.port }, { memory });
    onTestFinished(async () => void (await Promise.all([moving.close(), cell.close()])));
    const tree = async () => {
      await cell.write({ do: 'copy', nodes: [], gone: [] });
      return cell.state;
    };
    return { moving, tree };
  }

  /** Deletes nodes, the last one first. */
  const remove = (paths: string[]) =>
    Promise.all(paths.toReversed().map((path) => ask(old!, { ask: 'delete', path, version: -1 })));

  test('a tree of any shape is copied, and an undo needs only the source', async () => {
    const deep = Array.from({ length: 100 }, (_, depth) => '/d'.repeat(depth + 1));
    // Their list exceeds `jute.maxbuffer`.
    const wide = ['/wide', ...Array.from({ length: 3 }, (_, n) => `/wide/${n}${'語'.repeat(130_000)}`)];
    const odd = ['/ a b', '/é\u2028"\\', '/__proto__', '/...', '/\ufeff', '/limited', '/limited/a'];
    const quota = ['/zookeeper/quota/limited', '/zookeeper/quota/limited/zookeeper_limits'];
    const usage = '/zookeeper/quota/limited/zookeeper_stats';
    const plain = [...deep, ...wide, ...odd, ...quota, usage];
    const made = plain.map((path) =>
      create(old!, path, 0, [quota[1], usage].includes(path) ? 'count=5,bytes=-1' : 'x'),
    );
    const twice: AclEntry[] = [...OPEN, [17, 'world', 'anyone'], [2, 'sasl', 'kafka']];
    made.push(
      create(old!, '/large', 0, 'y'.repeat(1_048_000)),
      ask(old!, { ask: 'create', path: '/null', data: null, acl: twice, mode: 0 }),
      ask(old!, { ask: 'create', path: '/fixed', data: '', acl: [[1, 'world', 'anyone']], mode: 0 }),
      ask(old!, { ask: 'createContainer', path: '/container', data: '', acl: OPEN, mode: 4 }),
      ask(old!, { ask: 'createTtl', path: '/ttl', data: '', acl: OPEN, mode: 5, ttlMs: 1e9 }),
    );
    expect((await Promise.all(made)).filter(({ error }) => error !== 0)).toEqual([]);
    const all = [...plain, '/large', '/null', '/fixed', '/container', '/ttl'];
    const acls = await Promise.all(all.map((path) => aclOf(old!, path)));

    const { moving, tree } = await freshImport();
    await moving.cutOver();
    const copy = await tree();
    expect(all.map((path) => copy.at(path)?.acl)).toEqual(acls);
    const text = (path: string) => Buffer.from(copy.at(path)!.data!, 'base64').toString();
    expect([text('/large').length, copy.at('/null')!.data, text(usage)]).toEqual([1_048_000, null, 'count=2,bytes=2']);
    for (const path of ['/lock', '/ttl', quota[1]!])
      expect((await ask(old!, { ask: 'setData', path, data: '', version: -1 })).error).toBe(ERROR.NOAUTH);

    await expect(unblockAt({ host: '127.0.0.1', port: real.port }, 'other')).rejects.toThrow('the cell "main"');
    await unblockAt({ host: '127.0.0.1', port: real.port }, 'main');
    expect(await Promise.all(all.map((path) => aclOf(old!, path)))).toEqual(acls);
    await remove(all);
    await moving.copy();
    const emptied = await tree();
    expect(all.filter((path) => emptied.at(path))).toEqual([]);
  });

  test.for<[string, AclEntry[], RegExp]>([
    ['an unsupported scheme', [...OPEN, [1, 'x509', 'CN=ada']], /scheme "x509".*"\/odd"/],
    ['an ACL that it may not replace', [[15, 'world', 'anyone']], /denies access to "\/odd"/],
    [
      'a password hash that it may not read',
      [
        [1, 'world', 'anyone'],
        [1, 'digest', 'ada:hash'],
      ],
      /denies access to "\/odd"/,
    ],
    ['a tree above the quota', OPEN, /tenure cell quota --mb \d+ --cell main`/],
  ])('a cut-over refuses %s before it changes anything', async ([, acl, message]) => {
    expect((await ask(old!, { ask: 'create', path: '/odd', data: '', acl, mode: 0 })).error).toBe(0);
    onTestFinished(async () => void (await remove(['/odd'])));
    const before = await stat(old!, '/');
    const { moving, tree } = await freshImport(acl === OPEN ? 5_000 : undefined);
    const { size } = await tree();
    await expect(moving.cutOver()).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringMatching(message),
    });
    expect([await stat(old!, '/'), (await tree()).size]).toEqual([before, size]);
  });

  test('a node that changes its kind at the source does so in the cell', async () => {
    const { moving, tree } = await freshImport();
    await Promise.all([create(old!, '/kind'), create(old!, '/kind/child')]);
    await moving.copy();
    await remove(['/kind', '/kind/child']);
    await create(old!, '/kind', EPHEMERAL);
    await moving.cutOver();
    expect([(await tree()).at('/kind')!.kind, (await tree()).at('/kind/child')]).toEqual(['ephemeral', undefined]);
    await moving.undo();
    await remove(['/kind']);
    await create(old!, '/kind');
    await moving.copy();
    expect((await tree()).at('/kind')!.kind).toBe('persistent');
  });

  test('an undo restores from the cell what an earlier release has blocked', async () => {
    const { moving } = await freshImport();
    await moving.copy();
    const acl: AclEntry[] = [
      [17, 'world', 'anyone'],
      [0, 'digest', 'moved:by-tenure'],
    ];
    await ask(old!, { ask: 'setAcl', path: '/one', acl, version: -1 });
    expect(await unblockAt({ host: '127.0.0.1', port: real.port }, 'main')).toEqual({ restored: 0, left: 1 });
    expect(await moving.undo()).toBe(1);
    expect(await aclOf(old!, '/one')).toEqual([{ perms: 31, scheme: 'world', id: 'anyone' }]);
  });

  test('a SASL user can import the nodes that only it may read', async () => {
    await ask(old!, { ask: 'create', path: '/kafka', data: '', acl: [[31, 'sasl', 'kafka']], mode: 0 });
    onTestFinished(async () => void (await remove(['/kafka'])));
    const open = (user: string) =>
      Import.open({ host: '127.0.0.1', port: real.port, user, sasl: true }, { memory: cellInMemory() });
    await expect(open('kafka:wrong')).rejects.toThrow('refused the SASL login of "kafka"');
    const moving = await open('kafka:se:cret');
    onTestFinished(() => moving.close());
    const { nodes } = await moving.cutOver();
    expect(await moving.undo()).toBe(nodes);
  });

  test('protected nodes need a user who may read them', async () => {
    const address = { host: '127.0.0.1', port: real.port };
    await ask(old!, { ask: 'auth', scheme: 'digest', proof: 'ada:secret' });
    await ask(old!, { ask: 'create', path: '/private', data: 'hers', acl: [[31, 'auth', '']], mode: 0 });
    const stranger = await Import.open(address, { memory: cellInMemory() });
    await expect(stranger.copy()).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringContaining('/private'),
    });
    await stranger.close();
    const ada = await Import.open({ ...address, user: 'ada:secret' }, { memory: cellInMemory() });
    expect((await ada.copy()).copied).toBeGreaterThan(3);
    await ada.close();
  });
});

/** A gateway as the source, because a standalone ZooKeeper stays in epoch 0. */
async function sourceInEpoch(epoch: number) {
  const memory = cellInMemory();
  const setUp = await MigrationTarget.join(zookeeperProtocol, { memory });
  await setUp.advance(epoch * 2 ** 32);
  const counter = { path: '/queue', data: null, ctime: 1, mtime: 1, version: 0, aversion: 0, isEphemeral: false };
  const acl = [{ perms: 31, scheme: 'world', id: 'anyone' }];
  await setUp.write({ do: 'copy', nodes: [{ ...counter, acl, created: 2_000_000_000 }], gone: [] });
  await setUp.close();
  const [from, cell] = [await startGateway(zookeeperProtocol, { memory, zookeeper: { port: 0 } }), cellInMemory()];
  const to = await startGateway(zookeeperProtocol, { memory: cell, zookeeper: { port: 0 } });
  const address = { host: '127.0.0.1', port: from.port };
  const moving = await Import.open(address, { memory: cell });
  onTestFinished(async () => void (await Promise.all([moving.close(), from.close(), to.close()])));
  return { moving, address, cell, old: await WireClient.connect(from.port), port: to.port };
}

test('zxids of a late epoch keep rising, and so does a sequence number whose cversion has wrapped', async () => {
  const { moving, old, port } = await sourceInEpoch(2_000_000);
  await moving.cutOver();
  const lastZxid = 2_000_100 * 2 ** 32; // the source holds more elections before it is shut down
  const now = await WireClient.connect(port, { lastZxid });
  expect((await stat(now, '/queue')).czxid).toBe((await stat(old, '/queue')).czxid);
  const path = (await create(now, '/queue/n-', EPHEMERAL + SEQUENTIAL)).body.text();
  expect(path).toBe('/queue/n-2000000000');
  expect((await stat(now, path)).czxid).toBeGreaterThan(lastZxid);
  expect((await WireClient.connect(port, { session: now.session })).session.id).toBe(now.session.id);
});

test('a failed cut-over does not unblock what an earlier one has blocked', async () => {
  const { moving, old, address } = await sourceInEpoch(1);
  await moving.cutOver();
  const again = await Import.open(address, { memory: cellInMemory() });
  onTestFinished(() => again.close());
  const interrupt = new AbortController();
  const cutOver = again.cutOver({ signal: interrupt.signal, onBlocking: () => interrupt.abort(new Error('stop')) });
  await expect(cutOver).rejects.toThrow('stop');
  expect([await again.rollBack(), (await create(old, '/late')).error]).toEqual([false, ERROR.NOAUTH]);
});

describe('a cell that clients have written to', () => {
  const REFUSAL = /Clients have written to cell "main", for example to "\/order".*--overwrite/;

  test('is refused at the first import', async () => {
    const { moving, old, port } = await sourceInEpoch(1);
    await create(await WireClient.connect(port), '/order');
    await expect(moving.copy()).rejects.toThrow(REFUSAL);
    await expect(moving.cutOver()).rejects.toThrow(REFUSAL);
    expect((await create(old, '/still')).error).toBe(0);
  });

  test('is refused at a later one, unlike a cell that they have only read, and `overwrite` replaces it', async () => {
    const { moving, address, cell, port } = await sourceInEpoch(1);
    await moving.cutOver();
    const now = await WireClient.connect(port);
    await stat(now, '/queue');
    await moving.cutOver();
    await create(now, '/order');
    await expect(moving.cutOver()).rejects.toThrow(REFUSAL);
    const overwriting = await Import.open(address, { memory: cell }, { overwrite: true });
    onTestFinished(() => overwriting.close());
    expect(await overwriting.copy()).toMatchObject({ removed: 1 });
  });

  test.each([
    ['deleted a node', { ask: 'delete', path: '/queue/job', version: -1 }],
    ['closed an ACL', { ask: 'setAcl', path: '/queue/job', acl: [[17, 'world', 'anyone']], version: -1 }],
  ] as const)('is refused by another import after a client has %s', async (_, change) => {
    const { moving, old, address, cell, port } = await sourceInEpoch(1);
    await create(old, '/queue/job');
    await moving.cutOver();
    const again = await Import.open(address, { memory: cell });
    onTestFinished(() => again.close());
    await again.copy();
    expect((await ask(await WireClient.connect(port), change)).error).toBe(0);
    await expect(again.cutOver()).rejects.toThrow(/since the last import.*--overwrite/);
  });

  test('is refused after a client has used up a sequence number', async () => {
    const { moving, port } = await sourceInEpoch(1);
    await moving.cutOver();
    const now = await WireClient.connect(port);
    await create(now, '/queue/n');
    await ask(now, { ask: 'delete', path: '/queue/n', version: -1 });
    await expect(moving.cutOver()).rejects.toThrow('--overwrite');
  });

  test.each(['/order', '/queue'])('stops an import that follows changes, and would replace %s', async (path) => {
    const { moving, old, port } = await sourceInEpoch(1);
    let isCopied = false;
    const following = moving.follow(new AbortController().signal, () => {
      isCopied = true;
    });
    const stopped = expect(following).rejects.toThrow(`for example to "${path}"`);
    await until('the copy', () => isCopied);
    const now = await WireClient.connect(port);
    await (path === '/order' ? create(now, path) : ask(now, { ask: 'setData', path, data: 'x', version: -1 }));
    await create(old, path === '/order' ? '/other' : '/queue/other');
    await stopped;
  });
});

test('an epoch that a cell cannot continue is refused before writes are blocked', async () => {
  const { moving, old } = await sourceInEpoch(2 ** 21 - 100);
  await expect(moving.cutOver()).rejects.toThrow('is in epoch 2097052');
  expect((await create(old, '/still')).error).toBe(0);
});

test('an unreachable source is named in the error', async () => {
  const opened = Import.open({ host: '127.0.0.1', port: 1 }, { memory: cellInMemory() });
  await expect(opened).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining('127.0.0.1:1 did not answer'),
  });
});
