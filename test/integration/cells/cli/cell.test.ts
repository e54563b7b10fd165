/** The cell maintenance commands, as ZooKeeper clients experience them. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PutItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { type CellBindings, openCell } from '../../../../lib/cells/cell/options.js';
import { headOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeper } from '../../../../lib/cells/zookeeper/machine/machine.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { type Request, writeRequest } from '../../../robustness/cells/zookeeper/real/requests.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const SYSTEM_ERROR = -1;
const [EPHEMERAL, SEQUENTIAL] = [1, 2];
const leaseMs = 20_000;

let table: TestTable;
beforeAll(async () => {
  table = await freshTable();
});

const cell = (words: string, { tableName, endpoint } = table) =>
  tenure('cell', ...words.split(' '), '--table', tableName, '--endpoint', endpoint);
const failure = (words: string) => ({ code: 2, err: expect.stringContaining(words) });

async function serve(name: string, { tableName, client } = table): Promise<number> {
  const gateway = await startGateway(zookeeperProtocol, {
    name,
    leaseMs,
    table: { tableName, client },
    zookeeper: { port: 0, minSessionTimeoutMs: 600_000 }, // the clients send no pings while commands run
  });
  onTestFinished(() => gateway.close());
  return gateway.port;
}

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));
const create = (client: WireClient, path: string, mode = 0, data = '') =>
  ask(client, { ask: 'create', path, data, acl: [[31, 'world', 'anyone']], mode });

test('upgrade is refused while an older gateway runs, and locks older gateways out afterwards', async () => {
  expect(await cell('upgrade --cell old')).toMatchObject(failure('There is no cell "old"'));
  const listener = { events() {}, sessionLost() {}, hangUp() {} };
  const use: CellBindings = {
    machine: { ...zookeeper, version: 1 },
    listener,
    report() {},
    notifier: { address: 'old:1', send() {} },
  };
  const open = () => openCell({ name: 'old', leaseMs, tableName: table.tableName, client: table.client }, use);
  const old = await open();
  onTestFinished(old.close);
  expect(await cell('upgrade --cell old')).toMatchObject(failure(`do not know version ${zookeeper.version}: old:1`));
  expect(await cell('quota --cell old --mb 1')).toMatchObject(failure('tenure cell upgrade'));
  await old.close();
  expect(await cell('upgrade --cell old')).toMatchObject({
    code: 0,
    out: `The cell is at version ${zookeeper.version}.\n`,
  });
  await expect(open()).rejects.toMatchObject({ code: 'NewerFormat' });
});

test('a client that exceeds the quota gets a code that all clients know, and can free space', async () => {
  const client = await WireClient.connect(await serve('full'));
  const data = 'x'.repeat(400_000);
  await create(client, '/a', 0, data);
  expect((await cell('quota --cell full --mb 1')).out).toBe('The tree takes 0.5 of 1 MB.\n');
  expect((await create(client, '/b', 0, data)).error).toBe(SYSTEM_ERROR);
  expect((await ask(client, { ask: 'delete', path: '/a', version: -1 })).error).toBe(0);
  expect((await create(client, '/b', 0, data)).error).toBe(0);
});

test('restore ends all sessions, and no zxid, session id or sequence number repeats', async () => {
  const [lost, backup] = await Promise.all([freshTable(), freshTable()]);
  const before = await serve('shop', lost);
  const holder = await WireClient.connect(before);
  await create(holder, '/lock', EPHEMERAL);
  const { Items = [] } = await lost.client.send(new ScanCommand({ TableName: lost.tableName, ConsistentRead: true }));
  for (const Item of Items) await backup.client.send(new PutItemCommand({ TableName: backup.tableName, Item }));
  const late = await WireClient.connect(before);
  const { zxid: lastZxid, body } = await create(late, '/n-', SEQUENTIAL);
  expect(body.text()).toBe('/n-0000000001');

  expect(await cell('restore --cell shop --skip 2147483647', backup)).toMatchObject(failure('smaller --skip'));
  expect(await cell('restore --cell shop', backup)).toMatchObject({ code: 0, err: '' });
  const after = await serve('shop', backup);
  expect((await WireClient.connect(after, { session: holder.session })).session.id).toBe(0n);
  const client = await WireClient.connect(after, { lastZxid });
  expect(client.session.id).toBeGreaterThan(1_000_000_000n);
  const next = await create(client, '/n-', SEQUENTIAL);
  expect(next.zxid).toBeGreaterThan(1_000_000_000);
  expect(next.body.text()).toBe('/n-1000000001');
  expect((await create(client, '/lock', EPHEMERAL)).error).toBe(0);
});

test('ls lists each cell with its usage, and one of an unknown protocol does not hide the others', async () => {
  const own = await freshTable();
  expect(await cell('ls', own)).toMatchObject({ code: 0, out: '', err: expect.stringContaining('no cells') });
  await create(await WireClient.connect(await serve('shop', own)), '/a', 0, 'x'.repeat(400_000));
  await cell('quota --cell shop --mb 2', own);
  const { version } = zookeeper;
  expect(JSON.parse((await cell('ls --json', own)).out)).toEqual([
    {
      ...{ cell: 'shop', protocol: 'zookeeper', version, latestVersion: version, gateways: 1, sessions: 1, nodes: 5 },
      ...{ usedBytes: expect.closeTo(540_000, -5), quotaBytes: 2_000_000 },
      ...{
        isServed: true,
        heartbeats: [{ gateway: expect.any(Number), heartbeatAgeMs: expect.any(Number), status: 'live' }],
      },
    },
  ]);

  await headOf({ ...own, name: 'later' }, { machine: 'later/1', incarnation: 'a', ring: 16 });
  const unknown = expect.stringContaining('runs "later/1", which this release does not know');
  const { code, out, err } = await cell('ls', own);
  expect([code, err]).toEqual([1, unknown]);
  const listing = /^CELL +PROTOCOL .*\nshop +zookeeper +\d+ +1 +1 +5 +0\.5 of 2 MB \(2\d%\) +[\d.]+ m?s ago\n$/;
  expect(out).toMatch(listing);
  expect(await cell('upgrade --cell later', own)).toMatchObject({ code: 1, err: unknown });
  expect(await cell('upgrade --cell later --protocol zookeeper', own)).toMatchObject(failure('but this gateway runs'));
  expect(await cell('ls shop', own)).toMatchObject({ code: 0, out: expect.stringMatching(listing) });
  expect(await cell('ls none', own)).toMatchObject({ code: 1, err: expect.stringContaining('no such cell') });
});

test('ls uses the table for cells, and names the missing permission', async () => {
  const denier = createServer((_, response) => {
    response.writeHead(400, { 'content-type': 'application/x-amz-json-1.0' });
    response.end(JSON.stringify({ __type: 'com.amazon.coral.service#AccessDeniedException', Message: 'Denied.' }));
  });
  await once(denier.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void denier.close());
  const endpoint = `http://127.0.0.1:${(denier.address() as AddressInfo).port}`;
  expect(await tenure('cell', 'ls', '--endpoint', endpoint)).toMatchObject({
    code: 1,
    err: expect.stringMatching(
      /needs dynamodb:Scan on table "tenure-cells".*`tenure cell ls NAME --table tenure-cells .*--endpoint \S+`/,
    ),
  });
});
