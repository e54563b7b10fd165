/**
 * Cells whose gateways are of the last release and of the current build, under clients that keep writing.
 * `mixed-builds.test.ts` says how the release is built.
 */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { observeCell } from '../../lib/cells/cell/options.js';
import { effectsOf, findHead, headOf } from '../../lib/cells/cell/storage/dynamodb.js';
import { registry } from '../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../lib/cells/zookeeper/machine/machine.js';
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { TRIMMED } from '../../lib/log/store.js';
import { buildLastRelease } from '../compat/release-table.js';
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
const create = (path: string, mode: number): Request => ({ ask: 'create', path, data: '', acl: OPEN, mode });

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

test('gateways of the last release are replaced one by one, and rolled back, while clients keep their sessions', async () => {
  const [old, current] = [(await buildLastRelease()).cli, built('bin/tenure.ts')];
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
  for (const port of [...gateways.keys()].filter((other) => other !== last)) await replace(port, old);
  await nextSnapshot();

  await Promise.all(writers.map((writer) => writer.stop()));
  await check(pickPort());
  expect(writers.flatMap(({ problems }) => problems)).toEqual([]);
  expect([...(await observer.read()).sessions.keys()]).toEqual(sessions);

  for (const port of [...gateways.keys()]) await stop(port);
  // The messages of `StateDiverged`, `MalformedRecord` and `NewerFormat`.
  for (const { err } of started) expect(err).not.toMatch(/state than this one|does not know|newer one/);
}, 600_000);

test('gateways of the last release follow, overwrite and start from a log that a current one trims', async () => {
  const RING = 200;
  const [old, current] = [(await buildLastRelease()).cli, built('bin/tenure.ts')];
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
}, 600_000);
