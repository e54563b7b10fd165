/** `tenure cell import` with a gateway as the source. test/robustness/cells/etcd/import.test.ts has a real etcd. */
import { expect, onTestFinished } from 'vitest';
import { cellInMemory } from '../../../../lib/cells/cell/options.js';
import { Import, type ImportOptions } from '../../../../lib/cells/etcd/import/import.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { freePort } from '../../../../lib/local/engine/server.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { until } from '../../../support/until.js';
import { type Cli, test } from '../../cli/cli.js';

ignoreStalls();

const target = (cli: Cli, cell: string) => ['--cell', cell, '--lease', '20s', '--table', cli.env.TENURE_TABLE!];

test('follows changes, takes leases at the cut-over, and reports a write that comes too late', async ({
  cli,
  scene,
}) => {
  const source = await serveEtcd('source');
  const lease = await source.grant(600, '-9223372036854775807');
  await source.put('lock', 'ada', lease);
  await source.put(Buffer.of(0, 0xff), Buffer.of(0xfe));
  for (const key of ['a', 'a', 'gone']) await source.put(key);
  const cell = await serveEtcd(scene.name, scene.table);

  const following = cli.start(['cell', 'import', source.url, ...target(cli, scene.name)]);
  await following.waitForOutput('3 keys, 3 copied and 0 removed: in sync', 'out');
  await source.delete('gone');
  await source.put('a', 'changed');
  const lasting = (await source.all()).filter((kv) => kv.lease === undefined);
  await until('the changes', async () => JSON.stringify(await cell.all()) === JSON.stringify(lasting));
  expect(await following.end('SIGINT')).toMatchObject({ code: 0 });

  const last = await source.put('last');
  const cutOver = cli.start(['cell', 'import', source.url, ...target(cli, scene.name), '--cut-over', '--no-block']);
  await cutOver.waitForOutput('Move the clients now');
  expect(await cell.all()).toEqual(await source.all());
  expect(await cell.ttlOf(lease)).toBe(600);
  const watch = await cell.watch(last);
  onTestFinished(watch.close);
  await until('the compaction', () => watch.responses.some((response) => response.compact_revision));
  expect(await cell.put('new')).toBeGreaterThan(last);

  await source.put('late');
  expect(await cutOver.ended).toMatchObject({
    code: 1,
    err: expect.stringMatching(/has taken writes .* such as "late"/),
  });
  const again = await cli.runInProcess(['cell', 'import', source.url, ...target(cli, scene.name)]);
  expect(again).toMatchObject({ code: 2, err: expect.stringContaining('add --overwrite') });
  const overwrite = cli.start(['cell', 'import', source.url, ...target(cli, scene.name), '--overwrite']);
  await overwrite.waitForOutput('1 copied and 2 removed', 'out');
});

test('copies nothing of a source that is too large, and refuses to cut over from one that it cannot block', async ({
  cli,
  scene,
}) => {
  const source = await serveEtcd('source');
  await source.put('a');
  await source.put('large', 'x'.repeat(400_000));
  const cell = await serveEtcd(scene.name, scene.table);
  const cutOver = () => cli.runInProcess(['cell', 'import', source.url, ...target(cli, scene.name), '--cut-over']);
  await cli.runInProcess(['cell', 'quota', '--cell', scene.name, '--mb', '1']);
  expect(await cutOver()).toMatchObject({
    code: 2,
    err: expect.stringContaining(`quota --mb 2 --cell ${scene.name} --table `),
  });
  expect(await cell.all()).toEqual([]);
  await source.delete('large');
  expect(await cutOver()).toMatchObject({
    code: 2,
    err: expect.stringMatching(/left no writes blocked.*add --no-block/s),
  });
});

test('stops cleanly between two changes', async () => {
  const source = await serveEtcd('source');
  const migration = await Import.open({ url: source.url }, { leaseMs: 20_000 });
  onTestFinished(() => migration.close());
  const stop = new AbortController();
  const seen: number[] = [];
  await migration.follow(stop.signal, ({ nodes }) => void (seen.push(nodes) === 1 ? source.put('a') : stop.abort()));
  expect(seen).toEqual([0, 1]);
});

/** Runs the first copy into a cell in memory, and returns the warnings and the commands in the log. */
async function copyOnce(url: string, options: ImportOptions, memory = cellInMemory(), user = 'root') {
  const warnings: string[] = [];
  const [from, stop] = [{ url, login: { name: user, password: 'secret' } }, new AbortController()];
  const migration = await Import.open(
    from,
    { memory, leaseMs: 20_000 },
    { ...options, warn: (text) => warnings.push(text) },
  );
  await migration.follow(stop.signal, () => stop.abort()).finally(() => migration.close());
  const log = JSON.stringify(await memory.log.readOn(1, 1_000));
  return { warnings: warnings.join('\n'), commands: log.match(/(?<="do":")(auth|import)/g) };
}

test('secures the cell before it copies a key, and keeps the passwords that were set again', async () => {
  const open = await serveEtcd('source');
  await open.put('app/a');
  await open.secure();
  const memory = cellInMemory();
  await expect(copyOnce(open.url, {}, memory, 'ada')).rejects.toThrow('Pass a user with the role root');
  const { warnings, commands } = await copyOnce(open.url, {}, memory);
  expect(commands).toEqual(['auth', 'import']);
  expect(warnings).toMatch(/authentication is on in the cell.*must be set again for "ada".*--user root user passwd/);

  const gateway = await startGateway(etcdProtocol, { memory, leaseMs: 20_000, etcd: { port: 0 } });
  onTestFinished(() => gateway.close());
  const cell = new JsonApi(`http://${gateway.address}`);
  await expect(cell.all()).rejects.toThrow('user name is empty');
  for (const password of ['secret', ''])
    await expect(cell.as('ada', password)).rejects.toThrow('authentication failed');
  const [source, root] = [await open.as('root'), await cell.as('root')];
  await root.post('auth/user/changepw', { name: 'ada', password: 'new' });
  await root.post('auth/role/add', { name: 'extra' });
  await source.post('auth/user/grant', { user: 'ada', role: 'root' });
  expect((await copyOnce(open.url, {}, memory)).warnings).toContain(
    'roles that the source lacks were deleted: "extra"',
  );
  expect(await (await cell.as('ada', 'new')).usersAndRoles()).toEqual(await source.usersAndRoles());

  expect((await copyOnce(open.url, { auth: false }, memory)).warnings).toContain('Authentication is off in the cell');
  expect(await cell.all()).toEqual(await source.all());
});

test('--no-auth leaves the cell open, and `cell passwd` sets a password through the table', async ({ cli, scene }) => {
  const source = await serveEtcd('source');
  await source.put('app/a');
  await source.secure();
  const flags = [...target(cli, scene.name), '--user', 'root:secret', '--no-auth'];
  const following = cli.start(['cell', 'import', source.url, ...flags]);
  await following.waitForOutput('in sync', 'out');
  await following.waitForOutput('Authentication is off');
  await following.end('SIGINT');
  const cell = await serveEtcd(scene.name, scene.table);
  expect(await cell.all()).toHaveLength(1);
  await cell.post('auth/enable');
  const passwd = (user: string, input: string | Buffer) =>
    cli.run(['cell', 'passwd', user, '--cell', scene.name, '--table', cli.env.TENURE_TABLE!], { input });
  expect(await passwd('eve', 'new')).toMatchObject({ code: 2, err: expect.stringContaining('no user "eve"') });
  expect(await passwd('ada', '')).toMatchObject({ code: 2, err: expect.stringContaining('one line') });
  const latin1 = Buffer.from('süß', 'latin1');
  expect(await passwd('ada', latin1)).toMatchObject({ code: 2, err: expect.stringContaining('not valid UTF-8') });
  expect(await passwd('ada', '\uFEFFnew one\r\n')).toMatchObject({ code: 0 });
  await (await cell.as('ada', 'new one')).put('app/b');
});

test('refuses a source that it cannot use', async ({ cli }) => {
  const url = `http://127.0.0.1:${await freePort('127.0.0.1')}`;
  for (const [words, message] of [
    [url, 'ECONNREFUSED'],
    [`${url}/v3`, 'Expected the URL of one member'],
    [`${url},${url}`, 'Expected the URL of one member'],
    [url.replace('//', '//root:secret@'), 'not in the URL'],
    [`${url} --user root`, 'a name, a colon and a password'],
    [`${url} --cacert ca.pem`, 'starts with https://'],
    [`${url.replace('http', 'https')} --cert cert.pem`, 'need each other'],
    [`${url.slice(7)} --cacert ca.pem`, 'Name an etcd by its URL'],
  ] as const) {
    const { code, err } = await cli.runInProcess(['cell', 'import', ...words.split(' '), ...target(cli, 'none')]);
    expect([code > 0, err]).toEqual([true, expect.stringContaining(message)]);
  }
});
