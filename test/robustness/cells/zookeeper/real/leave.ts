/** Real ZooKeeper servers start on a cell's export, by the runbook's commands, and must answer as the cell did. */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { startGateway } from '../../../../../lib/cells/gateway/gateway.js';
import { MigrationTarget } from '../../../../../lib/cells/gateway/migration.js';
import { zookeeperProtocol } from '../../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../../lib/cells/zookeeper/wire/client.js';
import { ERROR, OPERATION } from '../../../../../lib/cells/zookeeper/wire/codes.js';
import { readStat } from '../../../../../lib/cells/zookeeper/wire/records.js';
import type { Cli } from '../../../../integration/cli/cli.js';
import { commandsOf, runCommands } from '../../../../support/runbook.js';
import { freshTable } from '../../../../support/table.js';
import { until } from '../../../../support/until.js';
import { freePorts, HOST } from '../../../clients/supervised.js';
import { type AclEntry, type Request, readAnswer, writeRequest } from './requests.js';
import { startZooKeeper } from './server.js';

const MODE = { persistent: 0, ephemeral: 1, sequential: 2, container: 4, ttl: 5 } as const;
const OPEN: AclEntry[] = [[31, 'world', 'anyone']];
const ADA: AclEntry = [31, 'digest', `ada:${createHash('sha1').update('ada:secret').digest('base64')}`];
const LONG_SESSION_MS = 600_000;
const SHORT_SESSION_MS = 8_000;
/** The ensemble writes its own members there. */
const CONFIG = '/zookeeper/config';
/** Its child ends at any moment after the servers have started. */
const BRIEF = '/brief';

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));

async function must(client: WireClient, request: Request) {
  const { error, body } = await ask(client, request);
  expect(error, JSON.stringify(request).slice(0, 200)).toBe(0);
  return body;
}

const create = (client: WireClient, path: string, mode = 0, data: string | null = 'x', acl = OPEN) =>
  must(client, { ask: mode === MODE.container ? 'createContainer' : 'create', path, data, acl, mode });
const remove = (client: WireClient, path: string) => must(client, { ask: 'delete', path, version: -1 });
const exists = async (client: WireClient, path: string) =>
  (await ask(client, { ask: 'exists', path, watch: false })).error !== ERROR.NONODE;

async function connect(port: number, options: Parameters<typeof WireClient.connect>[1] = {}): Promise<WireClient> {
  const client = await WireClient.connect(port, { timeoutMs: LONG_SESSION_MS, ...options });
  onTestFinished(() => client.hangUp());
  return client;
}

async function asAda(client: WireClient): Promise<WireClient> {
  await must(client, { ask: 'auth', scheme: 'digest', proof: 'ada:secret' });
  return client;
}

/** The data, the ACL and the whole `Stat` of every node. */
async function everything(client: WireClient, path = '/', all = new Map<string, unknown>()) {
  const names = { zxid: String, owner: String };
  const [data, acl, stat, children] = await Promise.all([
    must(client, { ask: 'getData', path, watch: false }),
    must(client, { ask: 'getAcl', path }),
    must(client, { ask: 'exists', path, watch: false }),
    must(client, { ask: 'getChildren', path, watch: false }),
  ]);
  all.set(path, [readAnswer('getData', data, names), readAnswer('getAcl', acl, names), readStat(stat)]);
  const below = children.list(() => join(path, children.text())).filter((child) => child !== CONFIG && child !== BRIEF);
  await Promise.all(below.map((child) => everything(client, child, all)));
  return all;
}

async function fill(client: WireClient): Promise<void> {
  await create(client, '/null', MODE.persistent, null);
  await create(client, '/empty', MODE.persistent, '');
  await create(client, '/größe', MODE.persistent, 'é'.repeat(400_000));
  await create(client, '/private', MODE.persistent, 'x', [ADA]);
  await create(client, '/private/too', MODE.persistent, 'x', [ADA]);
  await must(client, { ask: 'setAcl', path: '/empty', acl: [ADA, [1, 'ip', '10.0.0.0/8']], version: 0 });
  for (const path of ['/', '/empty']) await must(client, { ask: 'setData', path, data: '', version: -1 });
  await create(client, '/queue');
  await Promise.all(Array.from({ length: 300 }, () => create(client, '/queue/n', MODE.sequential)));
  await remove(client, '/queue/n0000000299');
  await create(client, '/zookeeper/quota/queue');
  await create(client, '/zookeeper/quota/queue/zookeeper_limits', 0, 'count=-1,bytes=-1=;countHardLimit=301');
  await create(client, '/zookeeper/quota/queue/zookeeper_stats');
  await create(client, '/held', MODE.ephemeral);
  await create(client, BRIEF);
  await create(client, '/container', MODE.container);
  // A child keeps the first from expiring. The second would expire if its upper bits were lost.
  for (const [path, ttlMs] of [['/short', 5_000] as const, ['/long', 2 ** 39 + 1] as const]) {
    const parts: Request[] = [
      { ask: 'createTtl', path, data: 'x', acl: OPEN, mode: MODE.ttl, ttlMs },
      { ask: 'create', path: `${path}/child`, data: 'x', acl: OPEN, mode: MODE.persistent },
    ];
    await must(client, { ask: 'multi', parts });
  }
  await create(client, '/container/child');
}

/** @param servers 1 for a standalone server */
export async function leaveForZooKeeper(cli: Cli, servers: number): Promise<void> {
  const { tableName, client } = await freshTable();
  const place = { name: 'shop', table: { tableName, client }, leaseMs: SHORT_SESSION_MS };
  // As after an import, the zxids are in a later epoch than 0.
  const setUp = await MigrationTarget.join(zookeeperProtocol, place);
  await setUp.advance(1_005 * 2 ** 32);
  await setUp.close();
  const zookeeper = { port: 0, maxSessionTimeoutMs: LONG_SESSION_MS };
  const gateway = await startGateway(zookeeperProtocol, { ...place, zookeeper });
  onTestFinished(() => gateway.close());
  const old = await asAda(await connect(gateway.port));
  await fill(old);
  const expected = await everything(old);
  const brief = await connect(gateway.port, { timeoutMs: SHORT_SESSION_MS });
  await create(brief, `${BRIEF}/lock`, MODE.ephemeral);
  const lastZxid = brief.packets.at(-1)!.zxid;
  await gateway.close();

  const [exportCell, copy] = commandsOf('leave-to-zookeeper') as [string, string];
  const printed = await runCommands(cli, exportCell, { TENURE_TABLE: tableName });
  expect(printed).toContain('extendedTypesEnabled');
  const [SNAPSHOT_NAME] = /(?<=version-2\/)snapshot\.\w+/.exec(printed)!;
  const ids = Array.from({ length: servers }, (_, at) => at + 1);
  const ports = await freePorts(2 * servers);
  const members = ids.map((id) => [`server.${id}`, `${HOST}:${ports.pop()}:${ports.pop()}`]);
  const ensemble = servers > 1 && { initLimit: 30, syncLimit: 30, ...Object.fromEntries(members) };
  const start = async (id: number) => {
    const dataDir = cli.file(`data-${id}`);
    mkdirSync(dataDir);
    writeFileSync(join(dataDir, 'myid'), `${id}`);
    await runCommands(cli, copy, { DATA_DIR: dataDir, SNAPSHOT_NAME });
    const real = await startZooKeeper({
      config: { dataDir, maxSessionTimeout: LONG_SESSION_MS, ...ensemble },
      java: ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-Dznode.container.checkIntervalMs=200'],
    });
    onTestFinished(real.stop);
    return real.port;
  };
  const reals = await Promise.all(ids.map(start));
  for (const port of reals) expect(await everything(await asAda(await connect(port, { lastZxid })))).toEqual(expected);

  const real = await connect(reals[0]!, { lastZxid });
  expect((await ask(real, { ask: 'getData', path: '/private', watch: false })).error).toBe(ERROR.NOAUTH);
  expect((await create(real, '/queue/n', MODE.sequential)).text()).toBe('/queue/n0000000300');
  expect(real.packets.at(-1)!.zxid).toBeGreaterThan(lastZxid);
  const overQuota = await ask(real, { ask: 'create', path: '/queue/more', data: '', acl: OPEN, mode: 0 });
  expect(overQuota.error).toBe(ERROR.QUOTAEXCEEDED);
  for (const path of ['/long', '/short', '/container']) await remove(real, `${path}/child`);
  for (const path of ['/short', '/container', `${BRIEF}/lock`])
    await until(`${path} to end`, async () => !(await exists(real, path)));
  expect((await connect(reals[0]!, { session: old.session, lastZxid })).session.id).toBe(0n);
  expect([await exists(real, '/long'), await exists(real, '/held')]).toEqual([true, true]);
}
