/** All commands find a cell in the same table, and none creates an empty cell beside one that is in the elections table. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { findHead } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { type Cli, test } from '../../cli/cli.js';

ignoreStalls();

const LEASE = ['--lease', '20s'];

/** Creates a private elections table and a ZooKeeper to import from, and points the CLI at the table. */
async function setUp(cli: Cli) {
  const { client, tableName, endpoint } = await freshTable();
  const source = await startGateway(zookeeperProtocol, { leaseMs: 20_000, zookeeper: { port: 0 } });
  onTestFinished(() => source.close());
  const env = { ...engineEnv(endpoint), TENURE_TABLE: tableName };
  const run = (...args: string[]) => cli.run(args, { env });
  const cutOver = (...args: string[]) =>
    run('cell', 'import', source.address, '--cell', 'shop', '--cut-over', ...LEASE, ...args);
  const hasCell = async (table: string) => (await findHead({ client, tableName: table, name: 'shop' })) !== undefined;
  return { elections: tableName, cells: `${tableName}-cells`, endpoint, env, source, run, cutOver, hasCell };
}

test('--overwrite lets an import from ZooKeeper replace what clients have written', async ({ cli }) => {
  const { cutOver } = await setUp(cli);
  const { client, tableName } = await freshTable();
  const options = { name: 'shop', table: { client, tableName }, leaseMs: 20_000, zookeeper: { port: 0 } };
  const gateway = await startGateway(zookeeperProtocol, options);
  onTestFinished(() => gateway.close());
  await (await WireClient.connect(gateway.port)).request(OPERATION.create, (body) =>
    body.text('/order').bytes(Buffer.from('paid')).int(1).int(31).text('world').text('anyone').int(0),
  );
  expect(await cutOver('--table', tableName)).toMatchObject({
    code: 2,
    err: expect.stringContaining('add --overwrite'),
  });
  const replaced = await cutOver('--table', tableName, '--overwrite');
  expect(replaced).toMatchObject({ code: 0, out: expect.stringContaining('1 removed') });
});

test('without --table, serve and console open the cell that was imported', async ({ cli }) => {
  const { elections, env, source, run, cutOver, hasCell } = await setUp(cli);
  const writer = await WireClient.connect(source.port);
  await writer.request(OPERATION.create, (body) =>
    body.text('/a\u2028b').bytes(Buffer.from('kept')).int(1).int(31).text('world').text('anyone').int(0),
  );
  expect(await cutOver()).toMatchObject({ code: 1, err: expect.stringContaining('tenure table create --cells') });
  await run('table', 'create', '--cells');
  const undo = await run('cell', 'import', source.address, '--cell', 'shop', '--undo');
  expect(undo).toMatchObject({ code: 2, err: expect.stringContaining('There is no cell "shop"') });
  expect(await cutOver()).toMatchObject({ code: 0, err: expect.stringMatching(/^Blocking writes .*\n$/) });
  expect(await hasCell(elections)).toBe(false);

  const gateway = cli.start(['serve', '--cell', 'shop', '--zookeeper', '0', '--json', ...LEASE], { env });
  const page = cli.start(['console', '--cell', 'shop', '--port', '0', '--json'], { env });
  await Promise.all([gateway.waitForOutput('\n', 'out'), page.waitForOutput('\n', 'out')]);
  const reader = await WireClient.connect(Number(JSON.parse(gateway.out).zookeeper.split(':')[1]));
  const { body } = await reader.request(OPERATION.getData, (request) => request.text('/a\u2028b').boolean(false));
  expect(body.text()).toBe('kept');
  const view = await fetch(JSON.parse(page.out).url.replace('cell.html', 'cell'));
  expect(await view.text()).toContain('a\u2028b');
  expect(gateway.err + page.err).toBe('');
});

test('a cell in the elections table is reported, with the flag that opens it', async ({ cli }) => {
  const { elections, cells, source, run, cutOver, hasCell } = await setUp(cli);
  expect(await cutOver('--table', elections)).toMatchObject({ code: 0 });
  const refusal = { code: 2, err: expect.stringContaining(`Open it with --table ${elections}.`) };
  expect(await run('serve', '--cell', 'shop')).toMatchObject(refusal); // the cells table does not exist yet
  await run('table', 'create', '--cells');
  for (const command of [['serve'], ['console'], ['cell', 'quota'], ['cell', 'import', source.address]]) {
    expect(await run(...command, '--cell', 'shop')).toMatchObject(refusal);
  }
  expect(await hasCell(cells)).toBe(false);
  expect(await run('cell', 'quota', '--cell', 'shop', '--table', elections)).toMatchObject({ code: 0, err: '' });
});

test('a cell in both tables gets a warning, and an import must name the table', async ({ cli }) => {
  const { elections, cells, env, run, cutOver } = await setUp(cli);
  await run('table', 'create', '--cells');
  await cutOver('--table', elections);
  await cli
    .start(['serve', '--cell', 'shop', '--zookeeper', '0', '--table', cells, ...LEASE], { env })
    .waitForOutput('\n', 'out');
  expect(await run('cell', 'quota', '--cell', 'shop')).toMatchObject({
    code: 0,
    err: expect.stringContaining(`Using "${cells}"; open the other with --table ${elections}.`),
  });
  expect(await cutOver()).toMatchObject({ code: 2, err: expect.stringContaining('Choose one') });
});

test('the elections table may be missing, or forbidden to the caller', async ({ cli }) => {
  const { elections, endpoint, env, source, run, cutOver } = await setUp(cli);
  const missing = { ...env, TENURE_TABLE: `${elections}-missing` };
  await cli.run(['table', 'create', '--cells'], { env: missing });
  const gateway = cli.start(['serve', '--cell', 'shop', '--zookeeper', '0', ...LEASE], { env: missing });
  await gateway.waitForOutput('\n', 'out');
  expect(gateway.err).toBe('');

  await run('table', 'create', '--cells');
  const denying = await denyingProxy(endpoint, elections);
  const first = await cutOver('--endpoint', denying);
  expect(first).toMatchObject({ code: 0, err: expect.stringMatching(`--table ${elections}.*Access was denied`) });
  const later = await run(
    'cell',
    'import',
    source.address,
    '--cell',
    'shop',
    '--undo',
    ...LEASE,
    '--endpoint',
    denying,
  );
  expect(later).toMatchObject({ code: 0, err: '' });
});

/** Denies requests for one table as IAM would, and forwards the others to the engine. */
async function denyingProxy(endpoint: string, tableName: string): Promise<string> {
  const server = createServer(async (request, response) => {
    const body = await text(request);
    if (JSON.parse(body).TableName === tableName) {
      response.writeHead(400).end(JSON.stringify({ __type: 'AccessDeniedException', message: 'Not authorized.' }));
      return;
    }
    const reply = await fetch(endpoint, { method: 'POST', headers: request.headers as Record<string, string>, body });
    response.writeHead(reply.status).end(await reply.text());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
