/**
 * Deletes, corrupts and rolls back each kind of item in turn, for each protocol, with a gateway running and with none. The
 * outcome is either full service with every acknowledged write, or a refusal that names the item and the next step. The items
 * of snapshots are damaged in both formats.
 */
import { BatchWriteItemCommand, DeleteItemCommand, PutItemCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import { openCell } from '../../../../lib/cells/cell/options.js';
import { DynamoSnapshots } from '../../../../lib/cells/cell/snapshot/dynamodb.js';
import type { SnapshotPointer } from '../../../../lib/cells/cell/snapshot/store.js';
import { headOf, logOf } from '../../../../lib/cells/cell/storage/dynamodb.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { registry } from '../../../../lib/cells/registry/machine/machine.js';
import { zookeeper } from '../../../../lib/cells/zookeeper/machine/machine.js';
import type { Item } from '../../../../lib/dynamo/item.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { FORMATS, machineOf, takeSnapshot } from '../../../support/snapshot-formats.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

/** Replacing a damaged slot takes seven requests within one lease, while other tests keep the engine busy. */
const LEASE_MS = 4_000;
/** A gateway looks for repair requests every three leases, and nothing competes with the one that fills the cell. */
const FILLING_LEASE_MS = 1_500;
const HEAD = { incarnation: 'first', ring: 128 };
const world = { scheme: 'world', id: 'anyone' };
const node = { acl: [{ ...world, perms: 31 }], kind: 'persistent', sequential: false, as: [world], data: 'eA==' };
const PROTOCOLS = {
  zookeeper: { machine: zookeeper, put: (key: string) => ({ do: 'create', path: `/${key}`, ...node }) },
  etcd: { machine: etcd, put: (key: string) => ({ do: 'put', key, value: 'x' }) },
  registry: {
    machine: registry,
    put: (key: string) => ({ do: 'kv', operations: [{ verb: 'set', key, value: 'eA==' }] }),
  },
};

type Fault = 'delete' | 'corrupt' | 'roll back';
interface Position {
  readonly snapshot: SnapshotPointer;
  /** The last slot of the log. */
  readonly end: number;
}

const slotKey = (slot: number) => ['log#shop#first', `slot#${String((slot - 1) % HEAD.ring).padStart(5, '0')}`];
const baseOf = ({ id, sources }: SnapshotPointer) => sources?.[0]?.id ?? id;
const flipped = ({ body }: Item) => ({ body: { B: body!.B!.map((byte, at) => (at === 20 ? byte ^ 1 : byte)) } });

/** Each kind of item: its key, an edit that leaves it plausible, and the words of a refusal if there is no gateway. */
const ITEMS: Record<
  string,
  { key(at: Position): string[]; edit(item: Item): Item; refusal?: RegExp; hasNoPast?: true }
> = {
  head: {
    key: () => ['cell#shop', 'head'],
    edit: () => ({ incarnation: { S: 'other' } }),
    refusal: /head item.*tenure cell repair/,
    hasNoPast: true,
  },
  identity: { key: () => ['cell#shop', 'identity'], edit: () => ({ identity: { S: '{}' } }), hasNoPast: true },
  pointer: { key: () => ['cell#shop', 'snapshot'], edit: () => ({ slot: { N: '1000000' } }) },
  chunk: { key: ({ snapshot }) => [`snap#shop#${snapshot.id}#0`, 'chunk'], edit: flipped, hasNoPast: true },
  attempt: {
    key: ({ snapshot }) => ['cell#shop', `attempt#${snapshot.id}`],
    edit: () => ({ slot: { S: 'x' } }),
    hasNoPast: true,
  },
  'chunk of the base': {
    key: ({ snapshot }) => [`snap#shop#${baseOf(snapshot)}#0`, 'chunk'],
    edit: flipped,
    hasNoPast: true,
  },
  'attempt of the base': {
    key: ({ snapshot }) => ['cell#shop', `attempt#${baseOf(snapshot)}`],
    edit: () => ({ slot: { S: 'x' } }),
    hasNoPast: true,
  },
  'covered slot': { key: ({ snapshot }) => slotKey(snapshot.slot), edit: flipped },
  'needed slot': { key: ({ end }) => slotKey(end - 2), edit: flipped, refusal: /Slot \d+ .*tenure cell restore/ },
  'slot of the previous lap': {
    key: ({ end }) => slotKey(end + 1),
    edit: () => ({ slot: { N: '99999' } }),
    refusal: /Slot \d+ .*tenure cell restore/,
  },
};
const CASES = Object.entries(ITEMS).flatMap(([kind, { hasNoPast }]) =>
  (['delete', 'corrupt', ...(hasNoPast ? [] : ['roll back'])] as Fault[]).map((fault) => ({ kind, fault })),
);

const CELLS = Object.keys(PROTOCOLS).flatMap((protocol) => FORMATS.map((format) => ({ protocol, format })));

describe.each(CELLS)('$protocol, $format', ({ protocol, format }) => {
  const { put } = PROTOCOLS[protocol];
  const machine = machineOf(PROTOCOLS[protocol].machine, format);
  const cases = CASES.filter(({ kind }) => format === 'delta' || ['pointer', 'chunk', 'attempt'].includes(kind));
  const keys = Array.from({ length: 2 * HEAD.ring + 60 }, (_, n) => `key-${n}-`);
  /** The items of a stopped cell that has gone round its ring twice, and its first snapshot pointer. */
  let items: Item[];
  let earlier: Item[];
  // It creates a table much faster than DynamoDB Local, on which the commands are tested.
  const newTable = () => freshTable(inject('engines').dynoxide.endpoint);

  async function open({ client, tableName }: TestTable, leaseMs = LEASE_MS) {
    let hangUps = 0;
    const listener = { events() {}, sessionLost() {}, hangUp: () => void hangUps++ };
    const options = { name: 'shop', client, tableName, leaseMs, pollMs: 1_000 };
    const { cell, close } = await openCell(options, { machine: machine as never, listener, report() {} });
    const write = async (key: string) => {
      const isWritten = () => JSON.stringify([...machine.save(cell.state as never)]).includes(key);
      await new Promise((resolve) => cell.write(0, put(key), resolve));
      if (!keys.includes(key)) expect(isWritten()).toBe(true);
    };
    const missing = (wanted: readonly string[]) => {
      const text = JSON.stringify([...machine.save(cell.state as never)]);
      return wanted.filter((key) => !text.includes(key));
    };
    return { cell, close, write, missing, hangUps: () => hangUps };
  }

  const scan = async ({ client, tableName }: TestTable) =>
    (await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))).Items!;

  beforeAll(async () => {
    const table = await newTable();
    await headOf({ ...table, name: 'shop' }, { ...HEAD, machine: machine.name });
    let gateway = await open(table, FILLING_LEASE_MS);
    const snapshots = new DynamoSnapshots({ ...table, name: 'shop' }, HEAD.ring, () => 'unused');
    for (const [n, key] of keys.entries()) {
      await gateway.write(key);
      if (n === HEAD.ring) earlier = await scan(table);
      if (n === keys.length - 10) {
        await gateway.close();
        await takeSnapshot({ ...table, name: 'shop' }, machine, format);
        gateway = await open(table);
      }
      // The last three snapshots are then close together, and all within the ring.
      if (n !== keys.length - 50 && n !== keys.length - 30) continue;
      await snapshots.requestRepair();
      await until('a full snapshot', async () => !(await scan(table)).some(({ sk }) => sk!.S === 'repair'));
    }
    await gateway.close();
    items = (await scan(table)).filter(({ sk }) => !['identity', 'repair'].includes(sk!.S!));
  });

  /** A copy of the cell, with a gateway that has written one more key. */
  async function scene() {
    const table = await newTable();
    const { client, tableName } = table;
    for (let from = 0; from < items.length; from += 25) {
      const puts = items.slice(from, from + 25).map((Item) => ({ PutRequest: { Item } }));
      await client.send(new BatchWriteItemCommand({ RequestItems: { [tableName]: puts } }));
    }
    const gateway = await open(table);
    await gateway.write('last-key');
    const place = { client, tableName, name: 'shop' };
    const damage = async (kind: string, fault: Fault) => {
      const snapshot = (await new DynamoSnapshots(place, HEAD.ring, () => 'unused').pointer())!;
      const { slots } = await logOf(place, { ...HEAD, machine: '' }).readOn(gateway.cell.replicated.slot, 9);
      const end = slots.at(-1)!.slot + (gateway.cell.isServing && kind.includes('previous') ? 2 : 0); // not in a race
      const [pk, sk] = ITEMS[kind]!.key({ snapshot, end });
      const isIt = (item: Item) => item.pk!.S === pk && item.sk!.S === sk;
      const item = (await scan(table)).find(isIt)!;
      const lapBefore = item.slot && { ...item, slot: { N: `${Number(item.slot.N) - HEAD.ring}` } };
      const old = kind === 'pointer' ? earlier.find(isIt) : lapBefore;
      if (fault === 'delete')
        await client.send(new DeleteItemCommand({ TableName: tableName, Key: { pk: item.pk!, sk: item.sk! } }));
      else
        await client.send(
          new PutItemCommand({
            TableName: tableName,
            Item: fault === 'corrupt' ? { ...item, ...ITEMS[kind]!.edit(item) } : old,
          }),
        );
      return end;
    };
    return { table, gateway, damage };
  }

  test.concurrent.for(cases)('with a gateway running: $fault the $kind', async ({ kind, fault }, { expect }) => {
    const { table, gateway, damage } = await scene();
    const end = await damage(kind, fault);
    await gateway.write('after-0');
    for (let n = 1; gateway.cell.replicated.slot < end + 2; n += 1) await gateway.write(`after-${n}`);
    const refusals: string[] = [];
    const start = () => open(table).catch((error: Error) => void refusals.push(error.message));
    // Each try loads the whole cell.
    const second = await until('another gateway to start', start, { everyMs: 500 });
    for (const message of refusals) expect(message).toMatch(/tenure cell repair/);
    expect([second.missing([...keys, 'last-key', 'after-0']), gateway.hangUps()]).toEqual([[], 0]);
    await Promise.all([gateway.close(), second.close()]);
    const third = await open(table);
    expect(third.missing([...keys, 'last-key', 'after-0'])).toEqual([]);
    await third.close();
  });

  test.concurrent.for(cases)('with no gateway: $fault the $kind', async ({ kind, fault }, { expect }) => {
    const { table, gateway, damage } = await scene();
    await gateway.close();
    await damage(kind, fault);
    const { refusal } = ITEMS[kind]!;
    if (refusal !== undefined) return expect(open(table)).rejects.toThrow(refusal);
    const next = await open(table);
    await next.write('after');
    expect(next.missing([...keys, 'last-key'])).toEqual([]);
    await next.close();
  });
});
