/** `tenure cell export`, and `tenure cell import` of its file. */
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DeleteItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished } from 'vitest';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { writePrivateFile } from '../../../../lib/cli/output/private-file.js';
import { type Request, writeRequest } from '../../../robustness/cells/zookeeper/real/requests.js';
import { stallFreeEnv } from '../../../support/built.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { RegistryApis } from '../../../support/cells/registry/registry-apis.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { ROOT } from '../../../support/markdown.js';
import { codeAt } from '../../../support/markers.mjs';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { PROGRAM, test } from '../../cli/cli.js';
import { tenure } from '../../cli/in-process.js';
import { DONE } from './cell-done.js';

ignoreStalls();

const [EPHEMERAL, SEQUENTIAL] = [1, 2];
const SAMPLE = join(ROOT, 'test/compat/exports/etcd-1.tenure');

const cell = (words: string, { tableName, endpoint }: TestTable) =>
  tenure('cell', ...words.split(' '), '--table', tableName, '--endpoint', endpoint);
const failure = (code: number, words: string) => ({ code, err: expect.stringContaining(words) });
const itemsIn = async ({ client, tableName }: TestTable) =>
  (await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))).Items!;
const modeOf = (path: string) => statSync(path).mode & 0o777;

async function serveZooKeeper({ tableName, client }: TestTable): Promise<number> {
  const zookeeper = { port: 0, minSessionTimeoutMs: 600_000 }; // the clients send no pings while commands run
  const options = { name: 'shop', leaseMs: 20_000, table: { tableName, client }, zookeeper };
  const gateway = await startGateway(zookeeperProtocol, options);
  onTestFinished(() => gateway.close());
  return gateway.port;
}

const ask = (client: WireClient, request: Request) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request));
const create = (client: WireClient, path: string, mode = 0) =>
  ask(client, { ask: 'create', path, data: '', acl: [[31, 'world', 'anyone']], mode });

test('ZooKeeper: the nodes return, but no session, zxid or sequence number does', async ({ cli }) => {
  const [lost, fresh, file] = [await freshTable(), await freshTable(), cli.file('shop.tenure')];
  const holder = await WireClient.connect(await serveZooKeeper(lost));
  await create(holder, '/kept');
  await create(holder, '/lock', EPHEMERAL);
  expect(await cell(`export ${file} --cell shop`, lost)).toMatchObject(DONE);
  expect([modeOf(file), readdirSync(cli.file(''))]).toEqual([0o600, ['shop.tenure']]);
  const { zxid: lastZxid } = await create(holder, '/n-', SEQUENTIAL);

  expect(await cell(`import ${file} --cell shop --skip 2147483647`, fresh)).toMatchObject(failure(2, 'smaller --skip'));
  expect(await itemsIn(fresh)).toEqual([]);
  expect(await cell(`import ${file} --cell shop`, fresh)).toMatchObject(DONE);
  const port = await serveZooKeeper(fresh);
  expect((await WireClient.connect(port, { session: holder.session })).session.id).toBe(0n);
  const client = await WireClient.connect(port, { lastZxid });
  const next = await create(client, '/n-', SEQUENTIAL);
  expect([next.body.text(), next.zxid > 1_000_000_000]).toEqual(['/n-1000000002', true]);
  expect([(await create(client, '/lock')).error, (await create(client, '/kept')).error]).toEqual([0, -110]);
});

test('etcd: an earlier moment returns with its revisions, without leases, under another name', async ({ cli }) => {
  const [table, file] = [await freshTable(), cli.file('shop.tenure')];
  const before = await serveEtcd('shop', table);
  await before.put(Buffer.from([0, 255, 10]), Buffer.from([254, 0]));
  const kept = await before.all();
  const lease = await before.grant(600);
  await before.put('lock', 'ada', lease);
  const at = Date.now();
  await until('a later moment', () => Date.now() > at + 1);
  const seen = await before.put('late');
  const { out } = await cell(`export ${file} --cell shop --json --at ${new Date(at + 1).toISOString()}`, table);
  expect(JSON.parse(out)).toMatchObject({ protocol: 'etcd', at: at + 1, bytes: statSync(file).size });

  expect(await cell(`import ${file} --cell shop`, table)).toMatchObject(failure(2, 'has cell "shop" already'));
  expect(await cell(`import ${file} --cell copy`, table)).toMatchObject(DONE);
  const after = await serveEtcd('copy', table);
  expect([await after.all(), await after.ttlOf(lease)]).toEqual([kept, undefined]);
  expect(await after.put('next')).toBeGreaterThan(seen + 900_000_000);
  expect(await before.all()).toHaveLength(3);
});

test('the runbook recovers a registry from a lost table', async ({ cli }) => {
  const lost = await freshTable();
  const { tableName, client } = lost;
  const run = (commands: string) =>
    promisify(execFile)(
      'sh',
      [
        '-ec',
        `tenure() { "${process.execPath}" "${PROGRAM}" "$@"; }\n${commands.replaceAll('shop-recovered', `${tableName}-2`)}`,
      ],
      { cwd: cli.file(''), env: { ...cli.env, ...stallFreeEnv(lost.endpoint), TENURE_TABLE: tableName } },
    );
  await run('tenure table create --cells');
  const before = await RegistryApis.start({ client, tableName: `${tableName}-cells` });
  onTestFinished(() => before.close());
  await before.put('kv/kept?flags=7', 'value');
  await before.lock('lock', { TTL: '1h' });
  await before.register('web', 'ada');
  const kept = await before.get('kv/kept');
  await run(codeAt('cell-backup'));
  await before.close();

  await run(codeAt('cell-import-backup'));
  const after = await RegistryApis.start({ client, tableName: `${tableName}-2` });
  onTestFinished(() => after.close());
  expect([await after.get('kv/kept'), await after.get('session/list')]).toEqual([kept, []]);
  expect((await after.get('kv/lock'))[0].Session).toBeUndefined();
  expect((await after.apps('/WEB/ada')).instance.status).toBe('UP');
});

test('a file goes into a local database, and out again', async ({ cli }) => {
  const [database, file, table] = [cli.file('shop.db'), cli.file('shop.tenure'), await freshTable()];
  expect(await tenure('cell', 'export', file, '--file', database)).toMatchObject(failure(2, 'There is no file'));
  expect(await tenure('cell', 'import', SAMPLE, '--file', database)).toMatchObject({ code: 0 });
  expect(modeOf(database) & 0o077).toBe(0);
  expect(await tenure('cell', 'export', file, '--file', database)).toMatchObject({ code: 0 });
  expect(await cell(`import ${file} --cell shop`, table)).toMatchObject(DONE);
  expect(await (await serveEtcd('shop', table)).all()).toMatchObject([{ key: btoa('kept'), value: btoa('value') }]);
});

test('an import that was interrupted before its last write can be repeated', async () => {
  const table = await freshTable();
  await cell(`import ${SAMPLE} --cell shop`, table);
  const Key = { pk: { S: 'cell#shop' }, sk: { S: 'head' } };
  await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key }));
  expect(await cell(`import ${SAMPLE} --cell shop`, table)).toMatchObject(DONE);
  expect(await (await serveEtcd('shop', table)).all()).toHaveLength(1);
});

test('bad input is refused, and nothing is written or replaced', async ({ cli }) => {
  const [table, file, database] = [await freshTable(), cli.file('shop.tenure'), cli.file('shop.db')];
  writeFileSync(file, readFileSync(SAMPLE).subarray(0, -1));
  expect(await cell(`import ${file} --cell shop`, table)).toMatchObject(failure(1, 'truncated or altered'));
  expect(await tenure('cell', 'import', file, '--file', database)).toMatchObject(failure(1, 'truncated or altered'));
  expect(await cell(`import ${file}x --cell shop`, table)).toMatchObject(failure(2, 'there is no such file'));
  expect(await cell(`import ${cli.file('')} --cell shop`, table)).toMatchObject(failure(2, 'a regular file'));
  expect(await cell(`import ${SAMPLE} --cell a#b`, table)).toMatchObject(failure(2, '1 to 64 letters'));
  expect([await itemsIn(table), existsSync(database)]).toEqual([[], false]);

  copyFileSync(SAMPLE, file);
  expect(await cell(`export ${file} --cell shop`, table)).toMatchObject(failure(2, '--overwrite'));
  expect(await cell(`export ${file} --cell shop --overwrite`, table)).toMatchObject(failure(2, 'no cell "shop"'));
  expect(await cell(`export ${cli.file('a/b')} --cell shop`, table)).toMatchObject(failure(2, 'no folder'));
  async function* failing() {
    yield Buffer.from('half');
    throw new Error('cut off');
  }
  await expect(writePrivateFile(file, failing())).rejects.toThrow('cut off');
  expect([readFileSync(file), readdirSync(cli.file(''))]).toEqual([readFileSync(SAMPLE), ['shop.tenure']]);
});
