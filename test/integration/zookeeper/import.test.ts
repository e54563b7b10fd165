/** Imports a tree from a real ZooKeeper while its clients write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cellInMemory } from '../../../lib/cell/options.js';
import { type Gateway, startGateway } from '../../../lib/gateway/gateway.js';
import { Import } from '../../../lib/zookeeper/import/import.js';
import { zookeeperProtocol } from '../../../lib/zookeeper/protocol.js';
import { WireClient } from '../../../lib/zookeeper/wire/client.js';
import { ERROR, OPERATION } from '../../../lib/zookeeper/wire/codes.js';
import { type Names, type Request, readAnswer, writeRequest } from '../../robustness/zookeeper/real/requests.js';
import { missingHere, type RealZooKeeper, startZooKeeper } from '../../robustness/zookeeper/real/server.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { until } from '../../support/until.js';

ignoreStalls();

const missing = await missingHere();
if (missing !== undefined) console.log(`[import] skipped, because no real ZooKeeper is available: ${missing}`);

const OPEN: [number, string, string][] = [[31, 'world', 'anyone']];
const ACL_OF_THREE = /^1:ip:10\.0\.0\.0\/8,31:world:anyone .* av=1 /;
const EPHEMERAL = 1;
const SEQUENTIAL = 2;
/** Zxids and session ids differ in the cell. */
const NAMES: Names = { zxid: () => '', owner: (id) => (id === 0n ? 'none' : 'some') };

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));
const create = (client: WireClient, path: string, mode = 0, data = 'x') =>
  ask(client, { ask: 'create', path, data, acl: OPEN, mode });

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
    real = await startZooKeeper({ config: { tickTime: 500, maxSessionTimeout: 10_000 } });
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

test('an unreachable source is named in the error', async () => {
  const opened = Import.open({ host: '127.0.0.1', port: 1 }, { memory: cellInMemory() });
  await expect(opened).rejects.toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining('127.0.0.1:1 did not answer'),
  });
});
