/** The cell maintenance commands, as ZooKeeper clients experience them. */
import { PutItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { type CellBindings, openCell } from '../../../lib/cell/options.js';
import { startGateway } from '../../../lib/gateway/gateway.js';
import { zookeeper } from '../../../lib/zookeeper/machine/machine.js';
import { zookeeperProtocol } from '../../../lib/zookeeper/protocol.js';
import { WireClient } from '../../../lib/zookeeper/wire/client.js';
import { OPERATION } from '../../../lib/zookeeper/wire/codes.js';
import { type Request, writeRequest } from '../../robustness/zookeeper/real/requests.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { tenure } from './in-process.js';

ignoreStalls();

const QUOTA_EXCEEDED = -125;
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
    zookeeper: { port: 0 },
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
  const use: CellBindings<unknown, unknown, unknown, unknown> = {
    machine: { ...zookeeper, version: 1 },
    listener,
    report() {},
    notifier: { address: 'old:1', send() {} },
  };
  const open = () => openCell({ name: 'old', leaseMs, tableName: table.tableName, client: table.client }, use);
  const old = await open();
  onTestFinished(old.close);
  expect(await cell('upgrade --cell old')).toMatchObject(failure('do not know version 2: old:1'));
  expect(await cell('quota --cell old --mb 1')).toMatchObject(failure('tenure cell upgrade'));
  await old.close();
  expect(await cell('upgrade --cell old')).toMatchObject({ code: 0, out: 'The cell is at version 2.\n' });
  await expect(open()).rejects.toMatchObject({ code: 'NewerFormat' });
});

test("a client that exceeds the quota gets ZooKeeper's error code, and can free space", async () => {
  const client = await WireClient.connect(await serve('full'));
  const data = 'x'.repeat(400_000);
  await create(client, '/a', 0, data);
  expect((await cell('quota --cell full --mb 1')).out).toBe('The tree takes 0.5 of 1 MB.\n');
  expect((await create(client, '/b', 0, data)).error).toBe(QUOTA_EXCEEDED);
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
