/** Undoing a mistake in a running cell, as its operator and its clients experience it. */
import { promisify } from 'node:util';
import zk from 'node-zookeeper-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stateAt } from '../../../../lib/cells/cell/history/state-at.js';
import { storedCell } from '../../../../lib/cells/cell/history/stored.js';
import { findHead } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { deleteItem } from '../../../../lib/cells/cell/storage/place.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { keyOf } from '../../../../lib/dynamo/item.js';
import { DynamoLogStore } from '../../../../lib/log/dynamodb.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { RegistryApis } from '../../../support/cells/registry/registry-apis.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { sectionOf } from '../../../support/markers.mjs';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const run = (line: string, { tableName, endpoint }: TestTable) =>
  tenure(...line.split(' '), '--table', tableName, '--endpoint', endpoint);
const cell = (words: string, table: TestTable) => run(`cell ${words} --cell shop`, table);
const jsonOf = async (words: string, table: TestTable) => JSON.parse((await cell(`${words} --json`, table)).out);
const firstDeletion = async (table: TestTable): Promise<number> =>
  (await jsonOf('changes', table)).changes.find(({ action }: { action: string }) => action === 'deleted').index;

test("the runbook's commands bring back a ZooKeeper subtree, and its watchers see that", async () => {
  const table = await freshTable();
  const { tableName, client: dynamo } = table;
  const options = { name: 'shop', leaseMs: 20_000, table: { tableName, client: dynamo }, zookeeper: { port: 0 } };
  const gateway = await startGateway(zookeeperProtocol, options);
  const client = zk.createClient(gateway.address, { sessionTimeout: 40_000 });
  onTestFinished(() => {
    client.close();
    return gateway.close();
  });
  client.addAuthInfo('digest', Buffer.from('ada:secret'));
  client.connect();
  const call = (method: keyof zk.Client, ...args: unknown[]) =>
    promisify(client[method] as (...all: unknown[]) => void).call(client, ...(args as []));
  await call('create', '/app');
  await call('create', '/app/config', Buffer.from('red\u001b[31m'), zk.ACL.CREATOR_ALL_ACL);
  await call('create', '/app/lock', zk.CreateMode.EPHEMERAL);
  await call('create', '/alive', zk.CreateMode.EPHEMERAL);
  const acl = await call('getACL', '/app/config');
  for (const path of ['/app/config', '/app/lock', '/app']) await call('remove', path, -1);
  const events: string[] = [];
  await call('exists', '/app/config', (event: zk.Event) => events.push(event.name));

  const lines = sectionOf('cell-undo').match(/(?<=^tenure ).*?(?= *(#|$))/gm)!;
  const [changes, get, compare, write, history] = lines as [string, string, string, string, string];
  const listed = (await run(changes, table)).out;
  const [, index] = /^(\d+) .*Z {2}session 0x\w+, 127\.0\.0\.1, ada +deleted /m.exec(listed)!;
  const at = (line: string) => run(line.replace('4711', index!), table);
  expect((await at(get)).out).toBe('/app  null\n/app/config  "red\\u001b[31m"\n/app/lock  null  (ephemeral)\n');
  expect((await at(compare)).out).toBe(
    'create   /app\ncreate   /app/config\nskip     /app/lock  (it was ephemeral)\n2 nodes to create, 1 node to skip.\n',
  );
  await call('setData', '/alive', Buffer.from('reads the log'));
  expect(events).toEqual([]);
  expect(await at(write)).toMatchObject({ code: 0, out: expect.stringContaining('2 nodes created, 1 node skipped.') });
  await until('the watch', () => events.includes('NODE_CREATED'));
  expect(String(await call('getData', '/app/config'))).toBe('red\u001b[31m');
  expect(await call('getACL', '/app/config')).toEqual(acl);
  expect(await call('getChildren', '/app')).toEqual(['config']);
  expect(await call('exists', '/alive')).toBeTruthy();
  expect((await run(history, table)).out).toMatch(/Z +1 to \d+ +every moment\n$/);
  expect((await run(changes, table)).out).toMatch(/tenure cell undo +created .*\n$/);
  expect((await cell(`get /app --before ${index} --json`, table)).out).toContain('digest:ada:x:rwcda');

  for (const [words, code, message] of [
    ['undo /app', 2, 'Say which moment'],
    ['undo app --at 0s', 2, 'must be absolute'],
    ['undo /typo --at 0s', 3, 'There was no node under "/typo"'],
    ['undo /app --at 1d --write', 2, 'how far back'],
    ['undo /app --before 999999', 2, 'has no change 999999'],
  ] as const)
    expect(await cell(words, table)).toMatchObject({ code, err: expect.stringContaining(message) });
});

test("etcd's keys come back at new revisions, if the quota has room", async () => {
  const table = await freshTable();
  const api = await serveEtcd('shop', table);
  const [large, binary] = ['x'.repeat(700_000), Buffer.from('é/\xff', 'latin1')];
  const lease = await api.grant(600);
  await api.put('é/large', large);
  await api.put(Buffer.concat([Buffer.from('é/'), binary]), binary);
  await api.put('é/leased', 'ada', lease);
  await api.put('é/taken', 'old');
  const before = await api.all();
  await api.post('kv/deleterange', { key: 'AA==', range_end: 'AA==' });
  await api.put('é/taken', 'ben', lease);
  const revision = await api.put('é/new');
  const undo = `undo é/ --before ${await firstDeletion(table)} --write`;
  expect((await cell('changes é/', table)).out).toMatch(/a client of gateway \d+ +deleted 4 keys under é\/\n/);

  await cell('quota --mb 1', table);
  expect(await cell(undo, table)).toMatchObject({ code: 1, err: expect.stringContaining('Nothing was written') });
  await cell('quota --mb 8', table);
  const watch = await api.watch(revision + 1);
  onTestFinished(watch.close);
  expect(await jsonOf(undo, table)).toMatchObject({
    create: ['é/large', expect.stringContaining('\\xff')],
    kept: ['é/new'],
    skipped: [{ reason: 'it was leased' }, { reason: 'it is leased' }],
  });
  await until('the events', () => watch.responses.flatMap(({ events = [] }) => events).length === 2);
  expect(await jsonOf(`${undo} --delete-new`, table)).toMatchObject({ create: [], delete: ['é/new'] });
  const after = await api.all();
  expect(after.map(({ value }) => value)).toEqual([before[0]!.value, btoa('ben'), before[3]!.value]);
  expect(Math.min(...after.map(({ mod_revision }) => Number(mod_revision)))).toBe(revision - 1);
});

test("Consul's keys come back with their flags, and locks are left alone", async () => {
  const table = await freshTable();
  const apis = await RegistryApis.start(table);
  onTestFinished(() => apis.close());
  await apis.put('kv/app/a?flags=7', 'old');
  await apis.put('kv/app/b', 'old');
  await apis.put('kv/app/c', 'old');
  await apis.lock('app/leader', { TTL: '1h' });
  await apis.fetch('kv/app/?recurse', { method: 'DELETE' });
  await apis.put('kv/app/b?flags=1', 'bad');
  const holder = await apis.lock('app/c', { TTL: '1h' }, 'mine');
  const seen = (await apis.fetch('kv/app/?recurse')).headers.get('x-consul-index');
  const blocked = apis.get(`kv/app/?recurse&index=${seen}`);
  const { out } = await cell(`undo app/ --before ${await firstDeletion(table)} --write`, table);
  expect(out).toContain('updated  app/b  "bad" -> "old", flags 1 -> flags 0\n');
  expect(await blocked).toMatchObject([
    { Key: 'app/a', Value: btoa('old'), Flags: 7, ModifyIndex: Number(seen) + 1 },
    { Key: 'app/b', Value: btoa('old'), Flags: 0 },
    { Key: 'app/c', Value: btoa('mine'), Session: holder },
  ]);
});

test('across a gap in the log, the commands say which state they have, and undo asks before it writes that', async () => {
  const table = await freshTable();
  const place = { client: table.client, tableName: table.tableName, name: 'shop' };
  const api = await serveEtcd('shop', table);
  const stored = await storedCell(place, etcd);
  const snapshot = async () => {
    const { replicated, at } = await stateAt(stored);
    async function* parts() {
      yield* replicated.save();
    }
    await stored.snapshots.save({ slot: replicated.slot, logBytes: replicated.bytes, at }, parts());
    return replicated;
  };
  await api.put('a', 'first');
  const { slot, index } = await snapshot();
  await api.put('a', 'second');
  await api.delete('a');
  const before = await firstDeletion(table);
  await snapshot();
  await api.put('b');
  await snapshot();
  const newestWithCopy = (await stored.snapshots.retained!()).slice(0, 2);
  const log = { pk: `log#shop#${(await findHead(place))!.incarnation}` };
  await deleteItem(place, keyOf(log, `slot#${String(slot).padStart(5, '0')}`));

  const warning = `The last complete state before it is that of .* \\(--before ${index + 1}\\)`;
  expect(await cell(`get a --before ${before}`, table)).toMatchObject({
    out: 'a  "first"\n',
    err: expect.stringMatching(warning),
  });
  expect(await cell(`undo a --before ${before} --write`, table)).toMatchObject({
    code: 2,
    err: expect.stringMatching(warning),
  });
  expect((await cell('changes', table)).err).toContain('The log lacks the changes after');
  expect((await cell(`undo a --before ${index + 1} --write`, table)).code).toBe(0);
  expect((await api.all())[0]).toMatchObject({ value: btoa('first') });

  for (const { id } of newestWithCopy) await deleteItem(place, keyOf({ pk: `snap#shop#${id}#0` }, 'chunk'));
  expect((await cell('get a --before 1000', table)).err).toContain('has no change 1000');
  expect(await jsonOf('get b', table)).toMatchObject({ isExact: true, entries: [{ key: 'b' }] });
});

test('a write that is acknowledged while the undo still reads the past stays', async () => {
  const table = await freshTable();
  const api = await serveEtcd('shop', table);
  await api.put('a', 'old');
  await api.delete('a');
  const before = await firstDeletion(table);
  const { readOn } = DynamoLogStore.prototype;
  let written: Promise<unknown> | undefined;
  const spy = vi.spyOn(DynamoLogStore.prototype, 'readOn').mockImplementation(async function (
    this: DynamoLogStore,
    ...args
  ) {
    // Only a replay starts at the first slot.
    if (args[0] === 1) written ??= api.put('a', 'mine');
    if (args[0] === 1) await written;
    return readOn.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
  expect(await cell(`undo a --before ${before} --write`, table)).toMatchObject({
    code: 1,
    out: expect.stringContaining('a client has changed it meanwhile'),
  });
  expect(await api.all()).toMatchObject([{ value: btoa('mine') }]);
});
