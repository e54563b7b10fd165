/** A cell's table is deleted, or replaced under its name, while gateways serve it. */
import { Readable } from 'node:stream';
import {
  DeleteItemCommand,
  DeleteTableCommand,
  PutItemCommand,
  ScanCommand,
  waitUntilTableNotExists,
} from '@aws-sdk/client-dynamodb';
import { expect, inject, onTestFinished, test, vi } from 'vitest';
import { realClock, sleep } from '../../../../lib/base/clock.js';
import { pendingRescues } from '../../../../lib/cells/cell/recovery/rescue.js';
import { snapshotsOf } from '../../../../lib/cells/cell/snapshot/dynamodb.js';
import { headOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { tableOf } from '../../../../lib/cells/cell/storage/identity.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { joinCell } from '../../../../lib/cells/gateway/join.js';
import type { Item } from '../../../../lib/dynamo/item.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { freePort } from '../../../../lib/local/engine/server.js';
import { type FaultProxy, startProxy } from '../../../support/fault-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

/** While the ring is full, the lease must outlast the dozen requests of a snapshot. */
const LEASE_MS = 3_000;
const RING = 32;
const KEEP = /Keep this gateway running: it may have the only current copy/;

const run = ({ tableName, endpoint }: TestTable, line: string) =>
  tenure('cell', ...line.split(' '), '--cell', 'shop', '--table', tableName, '--endpoint', endpoint);
const scan = async ({ client, tableName }: TestTable) =>
  (await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))).Items!;
const saved = (table: TestTable, count = 1) =>
  until('the saved states', async () => {
    return (await pendingRescues({ ...table, name: 'shop' })).filter(({ chunks }) => chunks).length === count;
  });

async function drop({ client, tableName: TableName }: TestTable): Promise<void> {
  await client.send(new DeleteTableCommand({ TableName }));
  await waitUntilTableNotExists({ client, maxWaitTime: 30, minDelay: 1 }, { TableName });
}

async function create({ client, tableName }: TestTable, items: readonly Item[] = []): Promise<void> {
  await createTable({ client, tableName, stream: false });
  for (const Item of items) await client.send(new PutItemCommand({ TableName: tableName, Item }));
}

/** Ends a gateway's partition once it has met a request. */
async function reconnect({ proxy }: { readonly proxy: FaultProxy }): Promise<void> {
  await until('a request in the partition', () => proxy.log.some(({ fault }) => fault?.kind === 'partition'));
  proxy.partition(false);
}

/** A gateway behind its own proxy. */
async function open(table: TestTable, options: { leaseMs?: number; peers?: { port: number } } = {}) {
  const proxy = await startProxy({ target: table.endpoint });
  const reports: string[] = [];
  const acknowledged: string[] = [];
  const joined = await joinCell(
    { machine: etcd, snapshotProgram: undefined as never },
    {
      name: 'shop',
      leaseMs: LEASE_MS,
      ...options,
      table: { tableName: table.tableName, client: table.clientAt(proxy.endpoint) },
      report: ({ message }) => void reports.push(message),
    },
    { events() {}, sessionLost() {}, hangUp() {} },
  );
  onTestFinished(() => joined.close().finally(proxy.stop));
  const { cell } = joined;
  const put = (key: string) =>
    new Promise((resolve) => cell.write(0, { do: 'put', key, value: '' }, () => resolve(acknowledged.push(key))));
  const has = (key: string) => JSON.stringify([...etcd.save(cell.state)]).includes(`"${key}"`);
  const stopped = () => until('it to stop', () => reports.some((text) => text.includes('has stopped serving')));
  return { ...joined, proxy, reports, acknowledged, put, has, stopped };
}

// First, because the clock's lag grows with each stall.
test.each([
  ['its head', ['head'], 'repair'],
  ['its head and the copy', ['head', 'identity'], 'repair --protocol etcd'],
])('the saved state of a deleted cell does not replace one that has lost %s', async (_, lost, repair) => {
  const table = await freshTable();
  const remove = async (isIt: (sk: string) => boolean) => {
    for (const { pk, sk } of (await scan(table)).filter((item) => isIt(item.sk!.S!)))
      await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key: { pk, sk } }));
  };
  const { tableCreatedAt } = await tableOf({ ...table, name: 'shop' });
  await until("this file's clock, which lags, to pass the table's creation", () => Date.now() > tableCreatedAt!);
  const forgotten = await open(table);
  await forgotten.put('trial');
  forgotten.proxy.partition(true);
  await until('the lease to lapse', () => !forgotten.cell.isServing);
  await remove(() => true);
  const current = await open(table);
  await current.put('real');
  forgotten.proxy.partition(false);
  await saved(table);
  await Promise.all([forgotten.close(), current.close()]);
  await remove((sk) => lost.includes(sk));

  expect(await run(table, repair)).toMatchObject({
    code: 0,
    err: expect.stringContaining('does not use these states'),
  });
  expect(await run(table, 'restore')).toMatchObject({ code: 0 });
  expect(['trial', 'real'].filter((await open(table)).has)).toEqual(['real']);
  const list = async () => JSON.parse((await run(table, 'repair --list --json')).out).saved;
  const [{ id }] = await list();
  expect(await run(table, 'repair --discard other')).toMatchObject({ code: 1, err: expect.stringContaining(id) });
  expect(await run(table, `repair --discard ${id} --accept-loss`)).toMatchObject({ code: 0 });
  expect([await list(), (await scan(table)).filter(({ pk }) => pk!.S!.includes(id))]).toEqual([[], []]);
});

test.each([
  ['the first lap', 3],
  ['a later lap', RING + 5],
])('a repair saves every key after the table was lost in %s of the log', async (_, count) => {
  const table = await freshTable();
  await headOf({ ...table, name: 'shop' }, { machine: etcd.name, incarnation: 'first', ring: RING });
  const [behind, ahead] = [await open(table), await open(table)];
  const keys = Array.from({ length: count }, (_, n) => `key ${n}`);
  for (const key of keys.slice(0, -1)) await ahead.put(key);
  behind.proxy.partition(true);
  await ahead.put(keys.at(-1)!);
  await drop(table);
  await reconnect(behind);
  for (const { reports } of [behind, ahead]) await until('the advice', () => reports.some((text) => KEEP.test(text)));
  void ahead.put('never');
  await create(table);
  await saved(table, 2);
  expect([ahead.cell.isServing, behind.cell.isServing, ahead.acknowledged]).toEqual([false, false, keys]);
  await expect(open(table)).rejects.toThrow(/Keep every gateway running, and run `tenure cell repair/);
  for (const line of ['restore', 'delete --yes', 'quota --mb 9'])
    expect(await run(table, line), line).toMatchObject({ code: 1, err: expect.stringMatching(/Keep .*running/) });

  const listed = (await run(table, 'repair --list')).out.trimEnd().split('\n');
  expect(listed).toEqual(Array(2).fill(expect.stringMatching(/^\S+ {2}\d+ keys, .*written at .*gateway \S+$/)));
  const isLogged = (line: string) => [...behind.reports, ...ahead.reports].join().includes(line.split(' ')[0]!);
  await until('both ids in the logs', () => listed.every(isLogged));
  const before = await scan(table);
  const plan = new RegExp(`${count} keys.*Keeps: state .*Ends: nothing`, 's');
  expect(await run(table, 'repair --dry-run')).toMatchObject({ code: 0, out: expect.stringMatching(plan) });
  expect(await scan(table)).toEqual(before);

  expect(await run(table, 'repair')).toMatchObject({
    code: 0,
    err: expect.stringMatching(plan),
    out: expect.stringContaining('It has every write of its gateways.'),
  });
  await until('both to serve', () => ahead.cell.isServing && behind.cell.isServing);
  await behind.put('after');
  expect([...keys, 'after', 'never'].filter((await open(table)).has)).toEqual([...keys, 'after']);
  expect(await pendingRescues({ ...table, name: 'shop' })).toEqual([]);
});

test('a gateway does not serve beside a new cell, is not replaced for it, and can take its place', async () => {
  const table = await freshTable();
  // The system may give an ephemeral port to another program between its two gateways.
  const peers = { port: await freePort('127.0.0.1') };
  const gone = await open(table, { peers });
  const old = await open(table);
  await old.put('old');
  for (const { proxy } of [old, gone]) proxy.partition(true);
  await until('the lease to lapse', () => !gone.cell.isServing);
  await gone.close();
  await drop(table);
  await create(table);
  // It takes a former member's address, and so tells the old gateway that it is no member.
  const fresh = await open(table, { peers });
  await fresh.put('new');
  await fresh.put('newer');
  await until('the answer', old.isCutOffAlone);
  old.proxy.partition(false);
  void old.put('never');
  await saved(table);
  expect([old.cell.isServing, old.acknowledged, old.isCutOffAlone()]).toEqual([false, ['old'], false]);

  const { code, err } = await run(table, 'repair');
  expect([code, fresh.cell.isServing]).toEqual([1, true]);
  expect(err).toMatch(/Cell in the table: 2 keys.*Saved state: \S+ {2}1 keys.*may have newer data/s);
  expect(err).toContain(
    `  tenure cell repair --accept-loss --cell shop --table ${table.tableName} --endpoint ${table.endpoint}\n`,
  );
  expect(await run(table, 'repair --accept-loss')).toMatchObject({ code: 0, err: expect.stringContaining('not use') });
  const repair = `repair ${/--from \S+/.exec(err)![0]}`;
  expect(await run(table, repair)).toMatchObject({ code: 2, err: expect.stringContaining('A gateway is serving') });
  await fresh.close();
  expect(await run(table, repair)).toMatchObject({ code: 0, out: expect.stringContaining('1 of its 2 gateways') });
  await until('it to serve', () => old.cell.isServing);
  expect(['old', 'new', 'never'].filter((await open(table)).has)).toEqual(['old']);
});

/** Runs a command at a terminal, where the operator gives this answer. */
async function answering(answer: string, table: TestTable, line: string, meanwhile?: () => Promise<unknown>) {
  async function* typed() {
    await meanwhile?.();
    yield `${answer}\n`;
  }
  const stdin = Object.assign(Readable.from(typed()), { isTTY: true });
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as never);
  return run(table, line).finally(() => spy.mockRestore());
}

test('a restore, and the deletion of the only copy, wait for consent', async () => {
  const table = await freshTable();
  const [kept, stopped] = [await open(table), await open(table)];
  await kept.put('key');
  await until('it to know both members', () => kept.cell.replicated.gateways.size === 2);
  await drop(table);
  await stopped.close();
  await create(table);
  await saved(table);
  const [{ id }] = JSON.parse((await run(table, 'repair --list --json')).out).saved;
  const before = await scan(table);
  const refusal = /Ends: all sessions and leases.*--accept-loss .* --skip 5000\n/s;
  expect(await run(table, 'repair --skip 5000')).toMatchObject({ code: 1, err: expect.stringMatching(refusal) });
  const onlyCopy = { code: 1, err: expect.stringContaining(`--discard ${id} --accept-loss`) };
  expect(await run(table, `repair --discard ${id}`)).toMatchObject(onlyCopy);
  expect(await answering('n', table, `repair --discard ${id}`)).toMatchObject(onlyCopy);
  expect(await scan(table)).toEqual(before);

  expect(await answering('y', table, 'repair')).toMatchObject({ code: 0, out: expect.stringContaining('a restore') });
  expect((await open(table)).has('key')).toBe(true);
});

/** The table is lost, and only the gateway that lacks the last write has saved its state. Returns a function that wakes the other. */
async function withLateGateway(table: TestTable, meanwhile: () => Promise<unknown> = async () => {}) {
  const [stale, late] = [await open(table), await open(table)];
  await until('both members', () => stale.cell.replicated.gateways.size === 2);
  stale.proxy.partition(true);
  await late.put('last');
  late.proxy.partition(true);
  await drop(table);
  await create(table);
  await meanwhile();
  await reconnect(stale);
  await saved(table);
  return async () => {
    await reconnect(late);
    return saved(table, 2);
  };
}

test('an answer does not apply to a plan that a later state has outdated', async () => {
  const table = await freshTable();
  const wake = await withLateGateway(table);
  const outdated = { code: 1, err: expect.stringContaining('since this plan was made') };
  expect(await answering('y', table, 'repair', wake)).toMatchObject(outdated);
  expect(await run(table, 'repair --accept-loss')).toMatchObject({ code: 0 });
  expect((await open(table)).has('last')).toBe(true);
});

test('beside an unused cell with a snapshot, the advice waits for the latest state, and ends no lease', async () => {
  const table = await freshTable();
  const place = { ...table, name: 'shop' };
  const wake = await withLateGateway(table, async () => {
    const head = await headOf(place, { machine: etcd.name, incarnation: 'idle', ring: RING });
    const idle = await open(table);
    await snapshotsOf(place, head.ring).requestRepair();
    await until('a snapshot', () => snapshotsOf(place, head.ring).pointer());
    await idle.close();
  });
  const via = await startProxy({ target: table.endpoint });
  onTestFinished(via.stop);
  const repairing = run({ ...table, endpoint: via.endpoint }, 'repair --dry-run --json');
  await until('a first reading of the log', () => via.requests.DescribeTable);
  await wake();
  const { saved: states } = JSON.parse((await repairing).out);
  expect(states).toHaveLength(2);
  expect((await run(table, `repair --dry-run --from ${states[0].id}`)).out).not.toContain('clients have used');
});

test('a state that its gateway never finished does not hold up the repair of the cell in the table', async () => {
  const table = await freshTable();
  await withLateGateway(table, async () => (await open(table)).put('new'));
  const { chunks: _, ...Item } = (await scan(table)).find(({ sk }) => sk!.S!.startsWith('rescue#'))!;
  const unfinished = { ...Item, sk: { S: 'rescue#dead' }, id: { S: 'dead' }, slot: { N: '1000' } };
  await table.client.send(new PutItemCommand({ TableName: table.tableName, Item: unfinished }));
  expect(await run(table, 'repair --accept-loss')).toMatchObject({
    code: 0,
    err: expect.stringContaining('unfinished'),
  });
});

// DynamoDB Local gives its tables no id.
test.each([
  ['its last slot', 'main', 'after the backup'],
  ['its id', 'dynoxide', undefined],
] as const)('a gateway that missed the change tells a restored copy by %s', async (_, engine, later) => {
  const table = await freshTable(inject('engines')[engine].endpoint);
  const gateway = await open(table);
  await gateway.put('in the backup');
  const backup = later && (await scan(table));
  if (later) await gateway.put(later);
  gateway.proxy.partition(true);
  const items = backup ?? (await until('the lease to lapse', () => !gateway.cell.isServing).then(() => scan(table)));
  await drop(table);
  await create(table, items);
  await sleep(realClock, 2_000); // as long as DynamoDB takes at least
  await reconnect(gateway);
  await saved(table);
  await gateway.stopped();
  const slots = (all: readonly Item[]) => all.filter(({ sk }) => sk!.S!.startsWith('slot#')).length;
  expect([gateway.cell.isServing, slots(await scan(table))]).toEqual([false, slots(items)]);
  expect(await run(table, 'restore')).toMatchObject({ code: 1, err: expect.stringContaining('later than the backup') });

  // The saved state outlives its gateway.
  await gateway.close();
  const from = /--from \S+/.exec((await run(table, 'repair')).err)![0];
  expect(await run(table, `repair ${from}`)).toMatchObject({ code: 0 });
  expect(gateway.acknowledged.filter((await open(table)).has)).toEqual(gateway.acknowledged);
});

test('a write is not acknowledged after the cell was removed, although no request has failed', async () => {
  const table = await freshTable();
  const gateway = await open(table, { leaseMs: 20_000 });
  await gateway.put('old');
  for (const { pk, sk } of await scan(table))
    await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key: { pk, sk } }));
  await open(table);
  await sleep(realClock, 500); // for so long a confirmation counts
  await Promise.race([gateway.put('never'), gateway.stopped()]);
  expect([gateway.acknowledged, gateway.cell.isServing]).toEqual([['old'], false]);
});

test.each([1, 2])('no check that ends a gateway fails after a lost table, with %i of them', async (count) => {
  const table = await freshTable();
  const options = { name: 'shop', leaseMs: LEASE_MS, table, etcd: { port: 0 }, admin: { port: 0 } };
  const gateways = await Promise.all(Array.from({ length: count }, () => startGateway(etcdProtocol, options)));
  for (const { close } of gateways) onTestFinished(close);
  const statuses = (path: string) =>
    Promise.all(gateways.map(async (one) => (await fetch(one.adminUrl + path)).status));
  const expectKept = async () => {
    await until('them to stop serving', async () => (await statuses('/health')).every((status) => status === 503));
    for (const path of ['/started', '/in-service', '/live'])
      expect(await statuses(path), path).toEqual(Array(count).fill(200));
  };
  await drop(table);
  await expectKept();
  await create(table);
  await saved(table, count);
  await expectKept();
});
