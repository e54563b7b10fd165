/** An operator's way through a damaged cell, with the commands of the runbook, on DynamoDB Local. */
import { DeleteItemCommand, DeleteTableCommand, PutItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { expect, inject, onTestFinished, test } from 'vitest';
import { openCell } from '../../../../lib/cells/cell/options.js';
import { headOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import type { Item } from '../../../../lib/dynamo/item.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { sectionOf } from '../../../support/markers.mjs';
import { freshTable, type TestTable } from '../../../support/table.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const RING = 64;
const procedure = sectionOf('cell-repair');
const [LS, REPAIR, RESTORE] = [...procedure.matchAll(/^ *(tenure cell .+)$/gm)].map(([, line]) => line!);

const run = ({ tableName, endpoint }: TestTable, line: string) =>
  tenure(...line.split(' ').slice(1), '--table', tableName, '--endpoint', endpoint);
const scan = async ({ client, tableName }: TestTable) =>
  (await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))).Items!;

async function remove(table: TestTable, isIt: (item: Item) => boolean): Promise<void> {
  for (const { pk, sk } of (await scan(table)).filter(isIt))
    await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key: { pk, sk } }));
}

async function open({ client, tableName }: TestTable) {
  const listener = { events() {}, sessionLost() {}, hangUp() {} };
  const options = { name: 'shop', client, tableName, leaseMs: 3_000 };
  const { cell, close } = await openCell(options, { machine: etcd, listener, report() {} });
  onTestFinished(close);
  const put = async (...keys: string[]) => {
    for (const key of keys) await new Promise((resolve) => cell.write(0, { do: 'put', key, value: '' }, resolve));
    return cell.replicated.slot;
  };
  const has = (key: string) => JSON.stringify([...etcd.save(cell.state)]).includes(`"${key}"`);
  return { cell, close, put, has };
}

/** A cell whose log lacks the slot that created the key `lost`. */
async function withGap() {
  const table = await freshTable();
  await headOf({ ...table, name: 'shop' }, { machine: etcd.name, incarnation: 'first', ring: RING });
  const gateway = await open(table);
  const slot = await gateway.put('kept', 'lost');
  await gateway.put('later', 'last');
  await remove(table, (item) => item.sk!.S!.startsWith('slot#') && item.slot!.N === `${slot}`);
  return { table, gateway, slot };
}

test('a running gateway covers a gap, and nothing is lost', async () => {
  const { table, gateway, slot } = await withGap();
  expect(await run(table, LS!)).toMatchObject({ code: 1, err: expect.stringContaining(`Slot ${slot} `) });
  expect(await run(table, REPAIR!)).toMatchObject({ code: 0, out: expect.stringContaining('has lost nothing') });
  await gateway.close();
  expect(['kept', 'lost', 'last'].filter((await open(table)).has)).toHaveLength(3);
  expect((await run(table, REPAIR!)).out).toBe('Nothing that the cell needs is damaged.\n');
});

test('without a gateway, every command names the gap, and restore continues only if the operator agrees', async () => {
  const { table, gateway, slot } = await withGap();
  const { revision } = gateway.cell.state;
  await gateway.close();
  const named = { code: 1, err: expect.stringContaining(`Slot ${slot} `) };
  expect((await run(table, 'tenure cell repair --cell shop --dry-run')).out).toMatch(
    /The log has a gap(?!.*Ends: nothing)/s,
  );
  for (const words of ['serve --cell shop --etcd 0', 'cell ls', 'cell quota --cell shop', 'cell upgrade --cell shop'])
    expect(await run(table, `tenure ${words}`), words).toMatchObject(named);
  const loss = /Slot \d+ .*Slots that cannot be read: 1\. Commands of clients in the others: 2\..*--accept-loss/;
  const refusals = await Promise.all([REPAIR!, 'tenure cell restore --cell shop'].map((line) => run(table, line)));
  expect(refusals).toMatchObject(Array(2).fill({ code: 1, err: expect.stringMatching(loss) }));

  const restored = await run(table, `${RESTORE} --json`);
  expect(JSON.parse(restored.out)).toMatchObject({ lost: { keptSlot: slot - 1, commands: 2, unreadableSlots: 1 } });
  const next = await open(table);
  expect(['kept', 'lost', 'later', 'last'].filter(next.has)).toEqual(['kept']);
  expect(next.cell.state.revision).toBeGreaterThan(revision);
  await next.put(...Array.from({ length: RING + 5 }, (_, n) => `next lap ${n}`));
  await next.close();
  expect((await open(table)).has(`next lap ${RING + 4}`)).toBe(true);
});

test('the loss of a chunk is given as a time, although the log does not reach the older snapshot', async () => {
  const table = await freshTable();
  await headOf({ ...table, name: 'shop' }, { machine: etcd.name, incarnation: 'first', ring: RING });
  const gateway = await open(table);
  await gateway.put(...Array.from({ length: 3 * RING }, (_, n) => `key ${n}`));
  await gateway.close();
  const attempts = (await scan(table)).filter(({ sk, chunks }) => sk!.S!.startsWith('attempt#') && chunks);
  const [oldest] = attempts.sort((a, b) => Number(a.slot!.N) - Number(b.slot!.N));
  const isOfLater = ({ pk }: Item) => pk!.S!.startsWith('snap#') && !pk!.S!.includes(oldest!.id!.S!);
  const isNextSlot = ({ sk, slot }: Item) =>
    sk!.S!.startsWith('slot#') && Number(slot!.N) === Number(oldest!.slot!.N) + 1;
  await remove(table, (item) => isOfLater(item) || isNextSlot(item));
  const loss = /that of slot \d+, written at \S+ Everything .*written at \S+ the writes of \d/;
  expect(await run(table, REPAIR!)).toMatchObject({ code: 1, err: expect.stringMatching(loss) });
});

test.each([
  ['from its copy', ['head'], ''],
  ['of a cell of release 0.3, from the key of its log', ['head', 'identity'], ' --protocol etcd'],
])('a deleted head is put back %s', async (_, deleted, flags) => {
  const table = await freshTable();
  const gateway = await open(table);
  await gateway.put('kept');
  await gateway.close();
  await remove(table, ({ sk }) => deleted.includes(sk!.S!));
  if (flags === '')
    expect(await run(table, 'tenure cell ls')).toMatchObject({ code: 1, err: expect.stringContaining('head item') });
  const refusal = flags === '' ? await run(table, 'tenure serve --cell shop --etcd 0') : await run(table, REPAIR!);
  expect(refusal.err).toMatch(flags === '' ? /head item .* is missing.*tenure cell repair/ : /again with --protocol/);
  expect(await run(table, `${REPAIR}${flags}`)).toMatchObject({ code: 0 });
  expect((await open(table)).has('kept')).toBe(true);
});

test.each(['another name', 'the same name'])('a table restored under %s is served only after restore', async (how) => {
  // DynamoDB Local gives its tables no id.
  const table = await freshTable(inject('engines').dynoxide.endpoint);
  const gateway = await open(table);
  await gateway.put('kept');
  await gateway.close();
  const items = await scan(table);
  const copy = how === 'another name' ? await freshTable() : table;
  if (copy === table) {
    await table.client.send(new DeleteTableCommand({ TableName: table.tableName }));
    await createTable({ client: table.client, tableName: table.tableName });
  }
  for (const Item of items) await copy.client.send(new PutItemCommand({ TableName: copy.tableName, Item }));
  const refused = await run(copy, 'tenure serve --cell shop --etcd 0');
  expect(refused).toMatchObject({ code: 2, err: expect.stringMatching(/is a copy or a backup .*tenure cell restore/) });
  expect(await run(copy, LS!)).toMatchObject({ code: 0 });
  expect(await run(copy, 'tenure cell restore --cell shop')).toMatchObject({ code: 0 });
  expect((await open(copy)).has('kept')).toBe(true);
});
