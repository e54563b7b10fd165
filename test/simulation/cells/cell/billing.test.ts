/** A cell on a table that throttles, under a budget, and a lap after large writes: in virtual time, with DynamoDB's billing. */
import { beforeEach, describe, expect, test } from 'vitest';
import { isSnapshotDue } from '../../../../lib/cells/cell/snapshot/schedule.js';
import { NO_FAULT } from '../../../support/required-faults.js';
import { setRoot, VirtualCell, type VirtualCellOptions } from '../../../support/virtual-cell.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`)));

const start = (options: VirtualCellOptions) => VirtualCell.start({ seed: SEED, ...options });
const hangUps = (on: VirtualCell) => on.gateways.reduce((sum, gateway) => sum + gateway.hangUps, 0);
const errors = (on: VirtualCell) => on.gateways.flatMap((gateway) => gateway.errors);
const newest = (on: VirtualCell) => on.gateways[0]!.cell.replicated.slot;
const small = (on: VirtualCell) => () => setRoot(on.randomBytes(100));

async function passUntil(on: VirtualCell, limitMs: number, isDone: () => boolean): Promise<void> {
  for (let ms = 0; ms < limitMs && !isDone(); ms += 100) await on.pass(100);
  expect(isDone(), `within ${limitMs} ms`).toBe(true);
}

/** Creates nodes of 100 KB each, through the last gateway. */
async function fill(on: VirtualCell, nodes: number, limitMs: number): Promise<void> {
  const acl = [{ scheme: 'world', id: 'anyone', perms: 31 }];
  let created = 0;
  for (let n = 0; n < nodes; n += 1) {
    const data = on.randomBytes(100_000).toString('base64');
    const command = { do: 'create', path: `/${n}`, data, acl, kind: 'persistent', sequential: false, as: [] };
    on.gateways.at(-1)!.cell.write(0, command, () => (created += 1), { flow: 'fill' });
  }
  await passUntil(on, limitMs, () => created === nodes);
}

describe('a lap after large writes', () => {
  async function afterLargeWrites(options: VirtualCellOptions) {
    const on = await start(options);
    const loader = on.client(on.gateways[0]!, () => setRoot(on.randomBytes(175_000)));
    await passUntil(on, 60_000, () => loader.writes >= 20);
    loader.stop();
    await on.pass(5_000);
    return { on, end: newest(on) + options.ring! };
  }

  test.each([1, 2])('small writes and reads cost as little as before, with %i gateways', async (gateways) => {
    const { on, end } = await afterLargeWrites({ gateways, ring: 1_000 });
    const client = on.client(on.gateways.at(-1)!, small(on), 40);
    await passUntil(on, 60_000, () => newest(on) >= 1_000);
    on.resetBill();
    client.longestMs = 0;
    await passUntil(on, 60_000, () => newest(on) >= end);
    const { slots, writeUnits, snapshotUnits, readUnits, throttled } = on.bill;
    expect([writeUnits - snapshotUnits, throttled, errors(on)]).toEqual([slots, 0, []]);
    expect(readUnits).toBeLessThan(2 * slots);
    expect(client.longestMs).toBeLessThan(250);
  });

  test.each([
    { gateways: 1, isConnected: true },
    { gateways: 3, isConnected: true },
  ])('writes that get there before the trimming are not throttled: %o', async (options) => {
    const { on, end } = await afterLargeWrites({ ...options, ring: 200 });
    on.client(on.gateways.at(-1)!, small(on));
    await passUntil(on, 60_000, () => newest(on) >= end);
    expect([on.bill.throttled, errors(on)]).toEqual([0, []]);
  });

  test('a cell that keeps writing large slots pays for each once', async () => {
    const on = await start({ gateways: 1, ring: 100 });
    const client = on.client(on.gateways[0]!, () => setRoot(on.randomBytes(20_000)));
    await passUntil(on, 60_000, () => client.writes > 300);
    expect((on.bill.writeUnits - on.bill.snapshotUnits) / client.writes).toBeLessThan(21);
  });

  test('a gateway that has paused until its next slot was trimmed loads the snapshot', async () => {
    const on = await start({ gateways: 2, ring: 1_000 });
    const [first, paused] = on.gateways;
    paused!.host.freeze(false);
    const next = paused!.cell.replicated.slot + 1;
    first!.cell.write(0, setRoot(on.randomBytes(20_000)), () => {});
    const client = on.client(first!, small(on), 20);
    await passUntil(on, 60_000, () => on.table.log.range(next, 2).lapped);
    client.stop();
    expect(newest(on)).toBeLessThan(1_000);
    paused!.host.thaw();
    await passUntil(on, 10_000, () => paused!.cell.isServing && paused!.cell.index === first!.cell.index);
    expect(errors(on).filter(({ code }) => code !== 'MembershipLost')).toEqual([]);
  });
});

describe('on a table that gives 200 units a second', () => {
  test.each([1, 2, 3])(
    '%i gateways keep their clients through a load, its snapshots and the next lap',
    async (gateways) => {
      const on = await start({ gateways, ring: 1_000, provisioned: 200 });
      const bystander = on.client(on.gateways[0]!, small(on), 100);
      await fill(on, 50, 90_000);
      await passUntil(on, 200_000, () => newest(on) > 1_500);
      expect(on.bill.snapshots).toBeGreaterThan(1);
      expect(hangUps(on)).toBe(0);
      expect(bystander.longestMs).toBeLessThan(2_000);
      expect(on.bill.throttled / on.bill.slots).toBeLessThan(0.05);
      expect(new Set(errors(on).map(({ code, details }) => `${code} ${details.limit}`))).toEqual(
        new Set(['LimitReached throughput']),
      );
    },
  );

  test('a bulk writer gets most of them', async () => {
    const on = await start({ gateways: 2, provisioned: 200 });
    for (let n = 0; n < 2; n += 1) on.client(on.gateways[1]!, () => setRoot(on.randomBytes(40_000)));
    await on.pass(40_000);
    expect(on.bill.writeUnits / 40).toBeGreaterThan(140);
    expect(on.bill.throttled).toBeLessThan(40);
  });
});

test('a minute after the table has throttled for a while, the cell is as fast as before', async () => {
  const on = await start({ gateways: 2 });
  const client = on.client(on.gateways[1]!, small(on));
  const writesIn = async (ms: number) => {
    const before = client.writes;
    await on.pass(ms);
    return client.writes - before;
  };
  const before = await writesIn(1_000);
  on.table.throttles = () => on.world.random.unit() < 0.5;
  await on.pass(10_000);
  on.table.throttles = NO_FAULT;
  await on.pass(45_000);
  expect((await writesIn(1_000)) / before).toBeGreaterThan(0.9);
});

describe('a write budget', () => {
  test.each([
    { gateways: 1, writeBudget: 25 },
    { gateways: 2, writeBudget: 25 },
    { gateways: 10, writeBudget: 30 },
  ])('is kept by batching 100 small writes a second: %o', async (options) => {
    const on = await start(options);
    const latencies: number[] = [];
    let sent = 0;
    for (let atMs = 0; atMs < 20_000; atMs += on.world.random.between(0, 20)) {
      sent += 1;
      const { cell } = on.world.random.pick(on.gateways);
      const sentAt = on.world.now + atMs;
      on.world.after(atMs, () => cell.write(0, small(on)(), () => latencies.push(on.world.now - sentAt)));
    }
    await on.pass(21_000);
    expect(on.bill.writeUnits / 21).toBeLessThanOrEqual(options.writeBudget);
    expect([latencies.length, errors(on)]).toEqual([sent, []]);
    expect(Math.max(...latencies)).toBeLessThan(1_100);
  });

  test.each([true, false])('includes large writes and snapshots (connected: %s)', async (isConnected) => {
    const on = await start({ gateways: 2, isConnected, writeBudget: 50 });
    const [bystander, startedAt] = [on.client(on.gateways[0]!, small(on), 100), on.world.now];
    await fill(on, 10, 120_000);
    await passUntil(on, 200_000, () => on.bill.snapshots > 0);
    expect((1_000 * on.bill.writeUnits) / (on.world.now - startedAt)).toBeLessThanOrEqual(50);
    const codes = errors(on).map(({ code }) => code);
    expect([bystander.longestMs < 1_100, codes]).toEqual([true, isConnected ? [] : ['PeersFailed']]);
  });

  test('includes clients that open sessions as fast as they can', async () => {
    const on = await start({ gateways: 2, writeBudget: 10 });
    const { cell } = on.gateways[1]!;
    let opened = 0;
    const open = () =>
      cell.openSession(60_000, on.randomBytes(16), () => {
        opened += 1;
        open();
      });
    open();
    await on.pass(30_000);
    expect(on.bill.writeUnits / 30).toBeLessThan(10.5);
    expect(opened).toBeGreaterThan(200);
  });

  test('that the heartbeats alone exceed stops no client', async () => {
    const on = await start({ gateways: 14, isConnected: false, writeBudget: 10 });
    const clients = [100, 5_000].map((bytes, n) => on.client(on.gateways[n]!, () => setRoot(on.randomBytes(bytes))));
    await on.pass(30_000);
    expect([...clients.map(({ writes }) => writes > 1), hangUps(on)]).toEqual([true, true, 0]);
  });

  /** Sends 100 small writes a second until another snapshot is done, and returns their latencies in order. */
  async function throughSnapshot(on: VirtualCell) {
    const { snapshots } = on.bill;
    const latencies: number[] = [];
    for (let second = 0; second < 600 && on.bill.snapshots === snapshots; second += 1) {
      for (let n = 0; n < 100; n += 1) {
        const { cell } = on.world.random.pick(on.gateways);
        const sentAt = on.world.now + 10 * n;
        on.world.after(10 * n, () => cell.write(0, small(on)(), () => latencies.push(on.world.now - sentAt)));
      }
      await on.pass(1_000);
    }
    expect(on.bill.snapshots).toBe(snapshots + 1);
    return latencies.sort((a, b) => a - b);
  }

  test('that carries the load also carries it during a snapshot', async () => {
    const on = await start({ gateways: 2, writeBudget: 20 });
    await fill(on, 1, 60_000);
    const latencies = await throughSnapshot(on);
    expect(latencies[Math.floor(0.99 * latencies.length)]).toBeLessThan(1_000);
  });

  test('gives a snapshot a larger share if it would otherwise be overdue', async () => {
    const on = await start({ gateways: 1, writeBudget: 20, ring: 1_000 });
    await fill(on, 1, 60_000);
    on.client(on.gateways[0]!, small(on));
    await passUntil(on, 200_000, () => on.bill.snapshots === 1);
    await passUntil(on, 200_000, () => on.bill.snapshots === 2 || on.gateways[0]!.cell.health.ringRoom <= 125);
    expect(on.bill.snapshots).toBe(2);
  });

  test('lets a snapshot that needs more units than the ring has slots finish before the ring is full', async () => {
    const on = await start({ gateways: 2, writeBudget: 20, ring: 1_000 });
    await fill(on, 10, 200_000);
    on.client(on.gateways[1]!, small(on));
    await passUntil(on, 900_000, () => newest(on) > 1_500);
    expect(errors(on)).toEqual([]);
  });
});

describe('snapshots', () => {
  test('are written once, although every sixth chunk is throttled', async () => {
    const on = await start({ gateways: 2, leaseMs: 10_000 });
    let chunks = 0;
    on.table.throttles = (of) => of === 'snapshot' && ++chunks % 6 === 0;
    await fill(on, 30, 6_000);
    await passUntil(on, 15_000, () => on.bill.snapshots > 0);
    expect(on.bill.throttled).toBeGreaterThan(3);
    expect(on.bill.snapshotUnits).toBeLessThan(3_100);
    expect(errors(on)).toEqual([]);
  });

  test('are left to a gateway that is still writing one', async () => {
    const on = await start({ gateways: 3, writeBudget: 100 });
    await fill(on, 25, 120_000);
    await on.pass(40_000);
    expect(on.bill.snapshots).toBe(1);
    expect(on.bill.snapshotUnits).toBeLessThan(1_500);
  });

  test("take a seventh of a busy cell's write units", async () => {
    const on = await start({ gateways: 1, ring: 2_000 });
    await fill(on, 1, 5_000);
    on.client(on.gateways[0]!, small(on), 5);
    await passUntil(on, 200_000, () => on.bill.snapshots === 3);
    on.resetBill();
    await passUntil(on, 200_000, () => on.bill.snapshots === 2);
    expect(on.bill.snapshotUnits / on.bill.writeUnits).toBeLessThan(0.15);
  });

  const MB = 1_000_000;
  test.each([
    ['a small state', { bytes: 10_000, storedBytes: 5_000 }, 200, 1_001],
    ['a state that costs nothing to store', { bytes: 4 * MB }, 200, 1_601],
    ['a state of 2 MB in the table', { bytes: 4 * MB, storedBytes: 2_048_000 }, 200, 24_000],
    ['a state that is too large for a lap to pay for', { bytes: 60 * MB, storedBytes: 40 * MB }, 200, 40_961],
    ['large writes', { bytes: 4 * MB, storedBytes: 3 * MB }, 100_000, 480],
    ['large writes to a large state', { bytes: 60 * MB, storedBytes: 40 * MB }, 100_000, 2_401],
  ])('of %s are due after the right number of slots', (_, sizes, slotBytes, slots) => {
    const last = { slot: 7, logBytes: 9, id: '', ...sizes };
    const isDue = (n: number, isFirst = true) =>
      isSnapshotDue(last, { slot: 7 + n, bytes: 9 + n * slotBytes }, 65_536, isFirst);
    expect([isDue(slots - 1), isDue(slots), isDue(slots, false), isDue(49_153, false)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });
});

test('writes slow down as the ring fills up, so that a late snapshot costs no gateway its lease', async () => {
  const on = await start({ gateways: 1, ring: 1_000 });
  on.table.throttles = (of) => of === 'snapshot';
  const client = on.client(on.gateways[0]!, small(on));
  await on.pass(20_000);
  expect([newest(on) > 900, hangUps(on), client.longestMs < 1_100]).toEqual([true, 0, true]);
  on.table.throttles = NO_FAULT;
  await passUntil(on, 15_000, () => newest(on) > 1_100);
  expect(hangUps(on)).toBe(0);
});
