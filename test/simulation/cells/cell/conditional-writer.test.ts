/** An undo that has joined a served cell, in virtual time: beside clients, through pauses, and under a budget. */
import { expect, test } from 'vitest';
import { type AnyKeyspace, CONFLICT } from '../../../../lib/cells/cell/history/keyspace.js';
import { announcedBudget, lastSlot } from '../../../../lib/cells/cell/history/log-end.js';
import { planUndo } from '../../../../lib/cells/cell/history/plan.js';
import { writeSteps } from '../../../../lib/cells/cell/history/undo.js';
import { ConditionalWriter } from '../../../../lib/cells/cell/history/writer.js';
import { openCellInMemory } from '../../../../lib/cells/cell/options.js';
import { etcdKeyspace } from '../../../../lib/cells/etcd/keyspace.js';
import { registryKeyspace } from '../../../../lib/cells/registry/keyspace.js';
import { zookeeperKeyspace } from '../../../../lib/cells/zookeeper/keyspace.js';
import { OPEN } from '../../../../lib/cells/zookeeper/machine/acl.js';
import type { LogStore } from '../../../../lib/log/store.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { VirtualCell } from '../../../support/virtual-cell.js';

const create = (path: string, data = '', more = {}) => ({
  ...{ do: 'create', path, data, acl: OPEN, kind: 'persistent', sequential: false, as: [] },
  ...more,
});
const set = (path: string, data: string) => ({ do: 'set', path, data, version: -1, as: [] });
const remove = (path: string) => ({ do: 'delete', path, version: -1, as: [] });

/** Gets each put that carries a command of the undo, with its number from 1. */
type Intercept = (put: () => ReturnType<LogStore['put']>, count: number) => ReturnType<LogStore['put']>;

async function served(keyspace: AnyKeyspace, writeBudget?: number) {
  const { machine } = keyspace;
  const on = await VirtualCell.start({ gateways: 1, machine, ...(writeBudget && { writeBudget }) });
  const gateway = on.gateways[0]!;
  const { cell } = gateway;
  const host = new SimulatedHost(on.world, 1, 0);
  const stored = { ...on.table.storesOf(host), clock: host.clock, random: host.random, machine, title: 'cell' };
  async function finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    done.catch(() => {});
    while (!isDone) await on.pass(100);
    return done;
  }
  const write = (...commands: unknown[]) =>
    Promise.all(commands.map((command) => new Promise((resolve) => cell.write(0, command, resolve))));
  const items = () => [...keyspace.items(cell.state, '/', 0)];
  const remember = () => ({ items: items(), counters: new Map(items().map(({ key, counter = 0 }) => [key, counter])) });
  let outage = Promise.resolve();
  /** Holds up the undo's reads too, from which it would learn of its own write. */
  const cutOff = (ms: number) => {
    outage = new Promise((resolve) => on.world.after(ms, resolve));
    return outage;
  };
  async function undo(past: ReturnType<typeof remember>, intercept: Intercept = (put) => put()) {
    const { steps } = planUndo(past, items(), false);
    let count = 0;
    const put: LogStore['put'] = (slot) => {
      const send = () => stored.log.put(slot);
      return /"run"|"piece":"\w/.test(JSON.stringify(slot.body)) ? intercept(send, ++count) : send();
    };
    const options = { name: 'model', writeBudget: await announcedBudget(stored) };
    const effects = {
      ...stored,
      log: {
        ...stored.log,
        put,
        read: (slot: number) => outage.then(() => stored.log.read(slot)),
        readOn: (slot: number, max: number) => outage.then(() => stored.log.readOn(slot, max)),
      },
    };
    const writer = await ConditionalWriter.join(
      (bindings) => openCellInMemory(options, effects, { ...bindings, machine }),
      host.clock,
      () => {},
    );
    const refused = await writeSteps(keyspace, steps, writer, { now: () => 0 });
    await writer.close();
    await new Promise<void>((resolve) => cell.sync(resolve));
    return refused;
  }
  const dataOf = (key: string) => keyspace.itemAt(cell.state, key, 0)?.value;
  return { on, gateway, cell, stored, finish, write, remember, undo, cutOff, dataOf };
}

const LARGE = 'AAAA'.repeat(100_000);

test.each([
  ['creates a node', 'AAAA', [remove('/a')], [create('/a', 'mine')], 1],
  ['creates a node that is written in fragments', LARGE, [remove('/a')], [create('/a', 'mine')], 2],
  ['sets a node whose counter must rise', 'AAAA', [remove('/a'), create('/a')], [set('/a', 'mine')], 1],
  ['deletes a node whose counter must rise', 'AAAA', [remove('/a'), create('/a')], [remove('/a')], 1],
  [
    'replaces a node by one of the same version',
    'AAAA',
    [set('/a', '')],
    [remove('/a'), create('/a'), set('/a', 'mine')],
    1,
  ],
])('in a restored cell, the write stays if a client %s', async (_, data, mistake, race, at) => {
  const { cell, finish, write, remember, undo, dataOf } = await served(zookeeperKeyspace);
  await finish(write(create('/a', data), create('/b', 'old2')));
  await finish(new Promise((resolve) => cell.submit({ do: 'restore', skip: 1_000_000_000 }, resolve)));
  const past = remember();
  await finish(write(...mistake, remove('/b')));
  const racing: Intercept = async (put, count) => {
    if (count === at) await write(...race);
    return put();
  };
  expect(await finish(undo(past, racing))).toEqual([{ key: '/a', reason: CONFLICT }]);
  expect([dataOf('/a'), dataOf('/b')]).toEqual([race.at(-1)!.do === 'delete' ? undefined : 'mine', 'old2']);
  expect(zookeeperKeyspace.itemAt(cell.state as never, '/b', 0)!.counter).toBeGreaterThanOrEqual(1_000_000_000);
  expect(cell.gateways.size).toBe(1);
});

const PROTOCOLS = [
  { keyspace: zookeeperKeyspace as AnyKeyspace, add: create, drop: remove },
  {
    keyspace: etcdKeyspace,
    add: (key: string, value: string) => ({ do: 'put', key, value }),
    drop: (key: string) => ({ do: 'delete', key }),
  },
  {
    keyspace: registryKeyspace,
    add: (key: string, value: string) => ({ do: 'kv', operations: [{ verb: 'set', key, value }] }),
    drop: (key: string) => ({ do: 'kv', operations: [{ verb: 'delete', key }] }),
  },
];
const KEYS = Array.from({ length: 250 }, (_, n) => `/k${n}`);

test.each(PROTOCOLS)('$keyspace.machine.name: it carries on after an eviction', async ({ keyspace, add, drop }) => {
  const { finish, write, remember, undo, cutOff, dataOf } = await served(keyspace);
  await finish(write(...KEYS.map((key) => add(key, 'AAAA'))));
  const past = remember();
  await finish(write(...KEYS.map(drop)));
  // The first put is late, and the response to the third.
  const late: Intercept = async (put, count) => {
    if (count === 1) await cutOff(10_000);
    const [result] = await Promise.all([put(), count === 3 && cutOff(10_000)]);
    return result;
  };
  expect(await finish(undo(past, late))).toEqual([]);
  expect(KEYS.filter((key) => dataOf(key) !== 'AAAA')).toEqual([]);
});

test('it gives up, and says so, if the table stays out of reach', async () => {
  const { finish, write, remember, undo } = await served(zookeeperKeyspace);
  await finish(write(create('/a')));
  const past = remember();
  await finish(write(remove('/a')));
  await expect(finish(undo(past, () => new Promise(() => {})))).rejects.toThrow('cannot keep its lease');
});

test("it keeps to the gateways' write budget, and their clients keep writing", async () => {
  const { on, gateway, stored, cell, finish, write, remember, undo } = await served(zookeeperKeyspace, 25);
  await finish(write(...KEYS.map((key) => create(key, on.randomBytes(2_000).toString('base64')))));
  const past = remember();
  await finish(write(...KEYS.map(remove), create('/mine')));
  expect(await finish(lastSlot(stored))).toBe(cell.replicated.slot);
  const client = on.client(gateway, () => set('/mine', ''), 500);
  const startedAt = on.world.now;
  on.resetBill();
  expect(await finish(undo(past))).toEqual([]);
  expect(on.bill.writeUnits / ((on.world.now - startedAt) / 1_000)).toBeLessThanOrEqual(25);
  await on.pass(60_000);
  expect(client.longestMs).toBeLessThan(1_500);
  expect(gateway.hangUps).toBe(0);
});
