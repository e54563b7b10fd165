/**
 * Cells whose gateways are of an earlier release and of the current build, under clients that keep writing.
 * `mixed-builds.test.ts` says how the release is built.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { observeCell } from '../../lib/cells/cell/options.js';
import { effectsOf, findHead, headOf } from '../../lib/cells/cell/storage/dynamodb.js';
import { deleteItem } from '../../lib/cells/cell/storage/place.js';
import { registry } from '../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../lib/cells/zookeeper/machine/machine.js';
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { keyOf } from '../../lib/dynamo/item.js';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { TRIMMED } from '../../lib/log/store.js';
import { buildRelease } from '../compat/builds.js';
import { commitOf, liveReleasesFrom } from '../compat/release-table.js';
import { built } from '../support/built.js';
import { freshTable } from '../support/table.js';
import { sleep, until } from '../support/until.js';
import { type AclEntry, type Request, writeRequest } from './cells/zookeeper/real/requests.js';

const CLIENTS = 3;
const TIMEOUT_MS = 40_000;
const OPEN: AclEntry[] = [[31, 'world', 'anyone']];
const [PERSISTENT, EPHEMERAL] = [0, 1];
/** Fills the log, so that a snapshot is due every few seconds. */
const FILLER = 'x'.repeat(10_000);

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));
const create = (path: string, mode: number, acl = OPEN): Request => ({ ask: 'create', path, data: '', acl, mode });

/** Holds an ephemeral node and keeps writing. Like a stock client, it resumes its session at another gateway. */
class Writer {
  readonly acknowledged: string[] = [];
  readonly problems: string[] = [];
  #isStopped = false;
  #running = Promise.resolve();

  /** @param pickPort returns the port of a running gateway */
  constructor(
    readonly root: string,
    private readonly pickPort: () => number,
  ) {}

  async start(): Promise<void> {
    const client = await WireClient.connect(this.pickPort(), { timeoutMs: TIMEOUT_MS });
    for (const request of [create(this.root, PERSISTENT), create(`${this.root}/holder`, EPHEMERAL)])
      expect((await ask(client, request)).error).toBe(0);
    this.#running = this.#write(client);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #write(client: WireClient): Promise<void> {
    const { session } = client;
    for (let n = 0, lastZxid = 0; !this.#isStopped; n += 1) {
      await sleep(30);
      const path = `${this.root}/${n}`;
      const parts: Request[] = [
        create(path, PERSISTENT),
        { ask: 'setData', path: this.root, data: FILLER, version: -1 },
      ];
      const replies = await Promise.all(parts.map((part) => ask(client, part))).catch(() => undefined);
      client.packets.length = 0;
      if (replies === undefined) {
        client = await WireClient.connect(this.pickPort(), { session, lastZxid, timeoutMs: TIMEOUT_MS }).catch(
          () => client,
        );
        if (client.session.id === 0n) return void this.problems.push(`the session of ${this.root} expired`);
        continue;
      }
      for (const { error, zxid } of replies) {
        if (error !== 0 || zxid <= lastZxid)
          this.problems.push(`${path}: error ${error}, zxid ${zxid} after ${lastZxid}`);
        lastZxid = zxid;
      }
      this.acknowledged.push(path);
    }
    await client.hangUp();
  }
}

test('gateways of 0.2 are replaced one by one, and the cell is upgraded, while clients keep their sessions', async () => {
  const [old, current] = [(await buildRelease(commitOf('0.2'))).cli, built('bin/tenure.ts')];
  const { tableName, endpoint, client } = await freshTable();
  const place = { client, tableName, name: 'shop' };
  const tenure = (cli: string, ...args: string[]) => {
    const env = { ...process.env, ...engineEnv(endpoint) };
    const child = new Subprocess(process.execPath, [cli, ...args, '--cell', 'shop', '--table', tableName], { env });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const serve = (cli: string) => tenure(cli, 'serve', '--zookeeper', '0', '--lease', '8s', '--json');
  const started: Subprocess[] = [];
  const gateways = new Map<number, Subprocess>();
  const start = async (cli: string) => {
    const gateway = serve(cli);
    started.push(gateway);
    const port = Number((await gateway.waitFor(/"zookeeper":"[\d.]+:(\d+)"/, 'out'))[1]);
    gateways.set(port, gateway);
    return port;
  };
  const stop = async (port: number, signal: NodeJS.Signals = 'SIGTERM') => {
    const gateway = gateways.get(port)!;
    gateways.delete(port);
    await gateway.end(signal);
  };
  const upgrade = async () => {
    const command = tenure(current, 'cell', 'upgrade');
    return { code: (await command.closed).code, output: command.output };
  };

  const [first, second, third] = [await start(old), await start(old), await start(old)];
  const { snapshots } = effectsOf(place, (await findHead(place))!, zookeeper);
  const { observer, close } = (await observeCell(place, zookeeper))!;
  onTestFinished(close);
  const nextSnapshot = async () => {
    const { slot } = await observer.read();
    await until('a snapshot', async () => ((await snapshots.pointer())?.slot ?? 0) > slot);
  };
  let turn = 0;
  const pickPort = () => [...gateways.keys()][turn++ % gateways.size]!;
  const writers = Array.from({ length: CLIENTS }, (_, n) => new Writer(`/writer-${n}`, pickPort));
  onTestFinished(() => void writers.map((writer) => writer.stop()));
  for (const writer of writers) await writer.start();
  const sessions = [...(await observer.read()).sessions.keys()];
  const allWrite = async () => {
    const counts = writers.map(({ acknowledged }) => acknowledged.length);
    const hasWritten = ({ acknowledged, problems }: Writer, at: number) =>
      problems.length > 0 || acknowledged.length > counts[at]! + 20;
    await until('all clients to write', () => writers.every(hasWritten));
    expect(writers.flatMap(({ problems }) => problems)).toEqual([]);
  };
  /** Writes at a gateway, and lists there what has been acknowledged anywhere. */
  const check = async (port: number) => {
    const expected = writers.map(({ root, acknowledged }) => [`${root}/holder`, ...acknowledged]);
    const reader = await WireClient.connect(port);
    for (const [at, { root }] of writers.entries()) {
      expect((await ask(reader, { ask: 'setData', path: root, data: '', version: -1 })).error).toBe(0);
      const { body } = await ask(reader, { ask: 'getChildren', path: root, watch: false });
      const found = new Set(body.list(() => `${root}/${body.text()}`));
      expect(expected[at]!.filter((path) => !found.has(path))).toEqual([]);
    }
    await ask(reader, { ask: 'closeSession' });
  };
  const replace = async (port: number, cli: string, signal?: NodeJS.Signals) => {
    await stop(port, signal);
    const next = await start(cli);
    await allWrite();
    for (const running of gateways.keys()) await check(running);
    return next;
  };

  // New gateways start from a snapshot of the old release. One old gateway shuts down, and one crashes.
  await nextSnapshot();
  await replace(first, current);
  await replace(second, current, 'SIGKILL');
  await nextSnapshot();

  // A rollback: an old gateway starts from a snapshot that only new ones can have taken.
  await stop(third);
  await nextSnapshot();
  const last = await start(old);
  await check(last);
  expect(await upgrade()).toEqual({ code: 2, output: expect.stringContaining('Update them first') });
  expect((await observer.read()).version).toBe(2);

  await replace(last, current);
  expect(await upgrade()).toEqual({ code: 0, output: `The cell is at version ${zookeeper.version}.\n` });
  await allWrite();

  // The new rules apply at every gateway, also at one that starts from a snapshot of the upgraded cell.
  await nextSnapshot();
  await replace([...gateways.keys()][0]!, current);
  for (const port of gateways.keys()) {
    const user = await WireClient.connect(port);
    expect((await ask(user, create(`/sasl-${port}`, PERSISTENT, [[31, 'sasl', 'kafka']]))).error).toBe(0);
    await ask(user, { ask: 'closeSession' });
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  await check(pickPort());
  expect(writers.flatMap(({ problems }) => problems)).toEqual([]);
  expect([...(await observer.read()).sessions.keys()]).toEqual(sessions);

  for (const port of [...gateways.keys()]) await stop(port);
  // The messages of `StateDiverged`, `MalformedRecord` and `NewerFormat`.
  for (const { err } of started) expect(err).not.toMatch(/state than this one|does not know|newer one/);
  const { slot } = await observer.read();
  // The old release stops at the pointer to a delta, before it can read the cell's version.
  const isDelta = (await snapshots.pointer())!.sources !== undefined;
  const refusal = isDelta ? 'has format 2, but this version knows format 1' : 'up to version 2';
  const late = serve(old);
  expect([(await late.closed).code, late.err]).toEqual([1, expect.stringContaining(refusal)]);
  expect((await observer.read()).slot).toBe(slot);
}, 600_000);

test.each(liveReleasesFrom('0.3'))(
  'gateways of %s follow, overwrite and start from a log that a current one trims',
  async (release) => {
    const RING = 200;
    const [old, current] = [(await buildRelease(commitOf(release))).cli, built('bin/tenure.ts')];
    const { tableName, endpoint, client } = await freshTable();
    const place = { client, tableName, name: 'shop' };
    const { log } = effectsOf(
      place,
      await headOf(place, { machine: registry.name, incarnation: 'a', ring: RING }),
      registry,
    );
    const serve = async (cli: string) => {
      const args = [cli, 'serve', '--consul', '0', '--lease', '8s', '--json', '--cell', 'shop', '--table', tableName];
      const child = new Subprocess(process.execPath, args, { env: { ...process.env, ...engineEnv(endpoint) } });
      onTestFinished(() => child.kill('SIGKILL'));
      const keys = `http://${(await child.waitFor(/"consul":"([\d.:]+)"/, 'out'))[1]}/v1/kv`;
      const put = async (key: string, body: string) =>
        expect(await (await fetch(`${keys}/${key}`, { method: 'PUT', body })).json()).toBe(true);
      return { child, put, get: async (key: string) => (await fetch(`${keys}/${key}?raw`)).text() };
    };
    // The first gateway chooses the cell's version, and the oldest one trims.
    await (await serve(old)).child.end('SIGTERM');
    const [trimming, following] = [await serve(current), await serve(old)];
    const large = randomBytes(60_000).toString('base64');
    await following.put('large', large);
    const { slot } = (await log.readOn(1, RING)).slots.find(({ bytes }) => bytes! > 20_000)!;
    const writeUntil = async (newest: number) => {
      while ((await log.read(newest))?.slot !== newest) await following.put('small', `${newest}`);
    };
    await writeUntil(slot + RING - 30);
    await until('the large slot to be trimmed', async () => (await log.read(slot))?.body === TRIMMED);

    await trimming.child.end('SIGTERM');
    const starting = await serve(old);
    await writeUntil(slot + RING + 1);
    expect([await starting.get('large'), await starting.get('small')]).toEqual([large, `${slot + RING + 1}`]);
    for (const { child } of [trimming, following, starting])
      expect(child.err).not.toMatch(/state than this one|does not know|newer one/);
  },
  600_000,
);

test('a gateway of 0.4 shares limited tokens, a budget and an interruption with a current one, and reads its export', async () => {
  const [old, current] = [(await buildRelease(commitOf('0.4'))).cli, built('bin/tenure.ts')];
  const { tableName, endpoint } = await freshTable();
  const folder = mkdtempSync(join(tmpdir(), 'tenure-mixed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const token = 'the-token-of-the-shop';
  const tokens = `#tenure:begin\n${token} write:key:shop/ write:service:shop\n#tenure:end\n`;
  const env = { ...process.env, ...engineEnv(endpoint), TENURE_REGISTRY_TOKEN: tokens };
  const start = (cli: string, line: string) => {
    const child = new Subprocess(process.execPath, [cli, ...line.split(' '), '--table', tableName], { env });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const serve = async (cli: string, cell: string) => {
    const child = start(cli, `serve --consul 0 --lease 8s --write-budget 50 --json --cell ${cell}`);
    const api = `http://${(await child.waitFor(/"consul":"([\d.:]+)"/, 'out'))[1]}/v1`;
    const call = async (method: string, path: string, body?: object) => {
      const headers = { 'x-consul-token': token };
      return (await fetch(`${api}/${path}`, { method, headers, body: JSON.stringify(body) })).json();
    };
    return { child, call };
  };
  const [before, after] = [await serve(old, 'shop'), await serve(current, 'shop')];
  const { ID } = await after.call('PUT', 'session/create', { TTL: '600s' });
  expect(await after.call('PUT', `kv/shop/lock?acquire=${ID}`)).toBe(true);
  const instance = { Node: 'own', Address: '10.0.0.1', SkipNodeUpdate: true, Service: { Service: 'shop' } };
  expect(await after.call('PUT', 'catalog/register', instance)).toBe(true);
  after.child.kill('SIGSTOP');
  await sleep(8_000); // its lease
  after.child.kill('SIGCONT');
  await until('it serves again', () => after.call('PUT', 'kv/shop/after'));

  expect(await before.call('PUT', `session/renew/${ID}`)).toMatchObject([{ ID }]);
  expect(await before.call('PUT', 'kv/shop/before')).toBe(true);
  for (const { call, child } of [before, after]) {
    expect(await call('GET', 'kv/shop/lock?consistent')).toMatchObject([{ Session: ID }]);
    expect(await call('GET', 'catalog/service/shop')).toMatchObject([{ Address: '10.0.0.1' }]);
    expect(child.err).not.toMatch(/state than this one|does not know|newer one/);
  }
  const file = join(folder, 'shop.tenure');
  expect(await start(current, `cell export ${file} --cell shop`).closed).toMatchObject({ code: 0 });
  expect(await start(old, `cell import ${file} --cell copy`).closed).toMatchObject({ code: 0 });
  expect(await (await serve(old, 'copy')).call('GET', 'kv/shop/after')).toHaveLength(1);
}, 600_000);

test('gateways of 0.5 take turns with current ones, and start from the fallback that those leave', async () => {
  const RING = 64;
  const [old, current] = [(await buildRelease(commitOf('0.5'))).cli, built('bin/tenure.ts')];
  const { tableName, endpoint, client } = await freshTable();
  const place = { client, tableName, name: 'shop' };
  const head = await headOf(place, { machine: registry.name, incarnation: 'a', ring: RING });
  const { snapshots } = effectsOf(place, head, registry);
  const start = (cli: string, line: string) => {
    const args = [cli, ...line.split(' '), '--cell', 'shop', '--table', tableName];
    const child = new Subprocess(process.execPath, args, { env: { ...process.env, ...engineEnv(endpoint) } });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const cold = randomBytes(30_000).toString('base64');
  const serveLaps = async (cli: string, laps: number) => {
    const child = start(cli, 'serve --consul 0 --lease 8s --json');
    const keys = `http://${(await child.waitFor(/"consul":"([\d.:]+)"/, 'out'))[1]}/v1/kv`;
    const put = async (key: string, body: string) => (await fetch(`${keys}/${key}`, { method: 'PUT', body })).json();
    if ((await snapshots.pointer()) === undefined) await put('cold', cold);
    for (let n = 0; n < laps * (RING + 1); n += 1) await put('hot', `${n}`);
    expect(await (await fetch(`${keys}/cold?raw`)).text()).toBe(cold);
    await child.end('SIGTERM');
    expect(child.err).not.toMatch(/state than this one|differs from|is damaged|is missing/);
  };
  for (const cli of [old, current, old, current]) {
    await serveLaps(cli, 3);
    expect((await snapshots.pointer())!.fallback !== undefined).toBe(cli === current);
  }
  const [base] = (await snapshots.pointer())!.sources!;
  await deleteItem(place, keyOf({ pk: `snap#shop#${base!.id}#0` }, 'chunk'));
  expect(await start(old, 'cell restore --accept-loss').closed).toMatchObject({ code: 0 });
  await serveLaps(old, 0);
}, 600_000);

test('a cell can be rolled back to 0.4 until its upgrade, and only then gets deltas, at which that release stops', async () => {
  const RING = 64;
  const [old, current] = [(await buildRelease(commitOf('0.4'))).cli, built('bin/tenure.ts')];
  const { tableName, endpoint, client } = await freshTable();
  const place = { client, tableName, name: 'shop' };
  const head = await headOf(place, { machine: registry.name, incarnation: 'a', ring: RING });
  const { snapshots, log } = effectsOf(place, head, registry);
  const start = (cli: string, line: string) => {
    const args = [cli, ...line.split(' '), '--cell', 'shop', '--table', tableName];
    const child = new Subprocess(process.execPath, args, { env: { ...process.env, ...engineEnv(endpoint) } });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const cold = randomBytes(30_000).toString('base64');
  /** Serves the cell until it has two more snapshots, and returns the number of sources of the last. */
  const sourcesAfterServing = async (cli: string) => {
    const child = start(cli, 'serve --consul 0 --lease 8s --json');
    const keys = `http://${(await child.waitFor(/"consul":"([\d.:]+)"/, 'out'))[1]}/v1/kv`;
    const put = async (key: string, body: string) => (await fetch(`${keys}/${key}`, { method: 'PUT', body })).json();
    if ((await snapshots.pointer()) === undefined) await put('cold', cold);
    for (let n = 0; n < 2 * RING + 2; n += 1) await put('hot', `${n}`);
    expect(await (await fetch(`${keys}/cold?raw`)).text()).toBe(cold);
    await child.end('SIGTERM');
    expect(child.err).not.toMatch(/state than this one|differs from|is damaged/);
    return (await snapshots.pointer())!.sources?.length ?? 0;
  };
  for (const cli of [old, current, old, current]) expect(await sourcesAfterServing(cli)).toBe(0);
  expect(await start(current, 'cell upgrade').closed).toMatchObject({ code: 0 });
  for (let n = 0; n < 2; n += 1) expect(await sourcesAfterServing(current)).toBe(1);

  const lastSlot = async () => (await log.readOn((await snapshots.pointer())!.slot, RING)).slots.at(-1)!.slot;
  const before = [await snapshots.pointer(), await lastSlot()];
  for (const line of ['serve --consul 0', 'cell repair', 'cell restore --accept-loss', 'cell get cold']) {
    const late = start(old, line);
    expect([(await late.closed).code, late.err], line).toEqual([
      1,
      expect.stringMatching(/or a newer one|Run a newer one/),
    ]);
  }
  expect([await snapshots.pointer(), await lastSlot()]).toEqual(before);
}, 600_000);
