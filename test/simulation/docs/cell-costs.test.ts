/** The costs of a cell in the docs match its requests, counted in virtual time, and the resources that the construct creates. */
import { App, Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { CfnCluster, ContainerImage } from 'aws-cdk-lib/aws-ecs';
import { beforeEach, expect, test } from 'vitest';
import { LeaseKeeper } from '../../../lib/cells/cell/leases/keeper.js';
import { etcd } from '../../../lib/cells/etcd/machine/machine.js';
import type { EtcdCell } from '../../../lib/cells/etcd/server/context.js';
import { registry } from '../../../lib/cells/registry/machine/machine.js';
import type { Command } from '../../../lib/cells/registry/machine/types.js';
import type { RegistryCell } from '../../../lib/cells/registry/server/context.js';
import { Cell } from '../../../lib/cloud/cell/cell.js';
import { ALL_CELL_METRICS, CELL_METRICS } from '../../../lib/names/cell-metrics.js';
import type { Units } from '../../support/capacity-units.js';
import { expectRow, expectTable } from '../../support/cost-page.js';
import { cellFixedCosts, cellFixedTable, dollars, ENSEMBLE, GATEWAY_FORMS, monthly, sum } from '../../support/costs.js';
import { countState, withAnyKey, withFullSnapshots, withHotKeys } from '../../support/snapshot-costs.js';
import { setRoot, VirtualCell } from '../../support/virtual-cell.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
/** Rates depend a little on when the writes arrive. */
const TOLERANCE = 0.1;
const WRITES_PER_SECOND = [0, 1, 10, 100];
/** The state of all totals. */
const STATE = await countState(3_000_000);

beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`)));

function fixedCosts(
  gateways: number,
  isStandalone: boolean,
  { isRegistry = false, hasLoadBalancer = isStandalone, containerInsights = undefined as boolean | undefined } = {},
) {
  const stack = new Stack(new App(), 'Stack');
  const vpc = isStandalone ? new Vpc(stack, 'Vpc') : undefined;
  const own = isRegistry && ({ protocol: 'registry', registry: { token: false } } as const);
  const { monitoring } = new Cell(stack, 'Cell', {
    cell: 'shop',
    vpc,
    ...(vpc && { loadBalancer: hasLoadBalancer, containerInsights }),
    image: ContainerImage.fromRegistry('tenure'),
    ...own,
  });
  const cluster = stack.node.findAll().find((node) => node instanceof CfnCluster);
  return cellFixedCosts({
    gateways,
    isStandalone,
    hasLoadBalancer,
    hasContainerInsights: stack.resolve(cluster?.clusterSettings)?.[0].value === 'enabled',
    metrics: Object.keys(isRegistry ? ALL_CELL_METRICS : CELL_METRICS).length,
    alarms: monitoring!.alarms.length,
  });
}

/** The units per second of the log so far, and those of the snapshots that such a log causes in the long run. */
function unitsOf({ bill }: VirtualCell, seconds: number) {
  const log = { writes: (bill.writeUnits - bill.snapshotUnits) / seconds, reads: bill.readUnits / seconds };
  const rate = { slots: bill.slots / seconds, bytes: bill.bytes / seconds, storedBytes: bill.storedBytes / seconds };
  const { writes, reads } = withHotKeys(STATE, rate);
  return { writes: log.writes + writes, reads: log.reads + reads, log, rate };
}

/** The units per second while writes of 100 random bytes arrive at random times and gateways. */
async function count(gateways: number, isConnected: boolean, writesPerSecond: number) {
  const on = await VirtualCell.start({ gateways, isConnected, seed: SEED });
  const { random } = on.world;
  const seconds = writesPerSecond < 100 ? 30 : 5;
  let unanswered = seconds * writesPerSecond;
  for (let n = unanswered; n > 0; n -= 1) {
    const { cell } = on.gateways[Math.floor(random.unit() * gateways)]!;
    const data = Buffer.from(Array.from({ length: 100 }, () => random.unit() * 256));
    on.world.after(random.between(0, seconds * 1_000), () => cell.write(0, setRoot(data), () => (unanswered -= 1)));
  }
  await on.pass(seconds * 1_000);
  const units = unitsOf(on, seconds);
  await on.pass(2_000);
  expect(unanswered).toBe(0);
  return units;
}

test('the fixed costs', () => {
  const columns = {
    'two gateways': fixedCosts(2, true),
    'with `containerInsights: false`': fixedCosts(2, true, { containerInsights: false }),
    'with `loadBalancer: false`': fixedCosts(2, true, { hasLoadBalancer: false }),
    'ten sidecars': fixedCosts(10, false),
  };
  expectTable('cell-fixed-costs', cellFixedTable(columns));
});

test.each([
  ['two gateways, load balancer', 2, { isStandalone: true }],
  ['one sidecar', 1, {}],
  ['ten sidecars', 10, {}],
  ['ten sidecars that cannot reach each other', 10, { isConnected: false }],
])('%s', async (label, gateways, { isStandalone = false, isConnected = true }) => {
  const fixed = sum(fixedCosts(gateways, isStandalone));
  const cells = [];
  for (const rate of WRITES_PER_SECOND) {
    const units = await count(gateways, isConnected, rate);
    cells.push(`${dollars(fixed + monthly(units))} (${units.writes.toFixed(1)})`);
  }
  expectRow(label, cells, TOLERANCE);
});

let busy: ReturnType<typeof count> | undefined;

test.each([
  ['100 KB', 100_000],
  ['3 MB', 3_000_000],
  ['12 MB', 12_000_000],
  ['48 MB', 48_000_000],
])('snapshots of %s', async (label, bytes) => {
  busy ??= count(2, true, 100);
  const { log, rate } = await busy;
  const state = await countState(bytes);
  const columns = [withHotKeys(state, rate), await withAnyKey(state, rate, 100), withFullSnapshots(state, rate)];
  const share = ({ writes }: Units) => ((100 * writes) / (writes + log.writes)).toFixed(1);
  expectRow(
    label,
    columns.map((added) => `${dollars(monthly(added))} (${share(added)}%)`),
    TOLERANCE,
  );
});

/** Sends 100 small writes a second for 10 s. The units are the most that the budget allows. */
async function countWithin(writeBudget: number) {
  const on = await VirtualCell.start({ gateways: 2, writeBudget, seed: SEED });
  const { random } = on.world;
  const latencies: number[] = [];
  for (let n = 0; n < 1_000; n += 1) {
    const [{ cell }, afterMs] = [random.pick(on.gateways), random.between(0, 10_000)];
    const sentAt = on.world.now + afterMs;
    on.world.after(afterMs, () =>
      cell.write(0, setRoot(on.randomBytes(100)), () => latencies.push(on.world.now - sentAt)),
    );
  }
  await on.pass(11_000);
  expect(latencies).toHaveLength(1_000);
  const meanMs = latencies.reduce((total, ms) => total + ms) / latencies.length;
  return { meanMs, units: { writes: writeBudget, reads: unitsOf(on, 11).reads } };
}

test.each([20, 25, 50])('a budget of %i units', async (writeBudget) => {
  const { meanMs, units } = await countWithin(writeBudget);
  const most = sum(fixedCosts(2, true)) + monthly(units);
  expectRow(`${writeBudget} units a second`, [`${meanMs.toFixed(0)} ms`, dollars(most)], 2 * TOLERANCE);
});

test('each form of two gateways against three small servers', async () => {
  const requests = [await count(2, true, 0), (await countWithin(20)).units].map(monthly);
  for (const [label, fixed] of Object.entries(GATEWAY_FORMS)) {
    const cells = requests.map((amount) => `${dollars(fixed + amount)} (${((fixed + amount) / ENSEMBLE).toFixed(2)})`);
    expectRow(label, cells, TOLERANCE / 4);
  }
});

test.each([
  ['no clients', {}],
  ['3 leases of 10 s', { leases: 3 }],
  ['100 leases of 10 s', { leases: 100 }],
  ['1,000 leases of 10 s', { leases: 1_000 }],
  ['10 puts a second, of 100 bytes', { puts: 10 }],
  ['1 put a second, of 10 KB', { puts: 1, bytes: 10_000 }],
  ['10 linearizable reads a second', { reads: 10 }],
])('etcd with %s', async (label, { leases = 0, puts = 0, bytes = 100, reads = 0 }) => {
  const [seconds, ttl] = [30, 10];
  const on = await VirtualCell.start({ gateways: 2, seed: SEED, machine: etcd });
  const { random } = on.world;
  const cells = on.gateways.map(({ cell }) => cell as unknown as EtcdCell);
  const keepers = cells.map(
    (cell, n) => new LeaseKeeper(cell, (store) => store.leases, on.gateways[n]!.host.clock, 3_000),
  );
  for (let n = leases; n > 0; n -= 1) cells[0]!.write(0, { do: 'grant', ttl }, () => {});
  await on.pass(1_000);
  on.resetBill();
  let unanswered = 0;
  const send = (atMs: number, request: (answered: () => void) => void) => {
    unanswered += 1;
    on.world.after(atMs, () => request(() => (unanswered -= 1)));
  };
  const periodMs = (ttl * 1_000) / 3;
  for (const [n, [id]] of [...cells[0]!.state.leases.entries()].entries()) {
    for (let atMs = random.between(0, periodMs); atMs < seconds * 1_000; atMs += periodMs)
      send(atMs, (answered) => keepers[n % 2]!.renew(id, answered));
  }
  for (let n = puts * seconds; n > 0; n -= 1) {
    const value = Buffer.from(Array.from({ length: bytes }, () => random.unit() * 256)).toString('base64');
    send(random.between(0, seconds * 1_000), (answered) =>
      cells[n % 2]!.write(0, { do: 'put', key: 'a', value }, answered),
    );
  }
  for (let n = reads * seconds; n > 0; n -= 1)
    send(random.between(0, seconds * 1_000), (answered) => cells[n % 2]!.sync(answered));
  await on.pass(seconds * 1_000);
  const units = unitsOf(on, seconds);
  await on.pass(2_000);
  expect([unanswered, cells[0]!.state.leases.size]).toEqual([0, leases]);
  const total = dollars(sum(fixedCosts(2, true)) + monthly(units));
  expectRow(label, [units.writes.toFixed(1), units.reads.toFixed(1), total], TOLERANCE);
});

const instance = (n: number): Command => {
  const place = { address: `10.0.${n >> 8}.${n & 255}`, port: 8080, metadata: {}, fields: {} };
  return {
    do: 'registerInstance',
    instance: { app: 'SHOP', id: `shop-${n}`, status: 'UP', dirtyAt: 1, leaseMs: 90_000, ...place },
  };
};

const session = (id: string): Command => ({
  do: 'createSession',
  node: { name: 'node', kind: 'caller', address: '10.0.0.1' },
  session: { id, node: 'node', name: '', behavior: 'release', lockDelayMs: 0, ttlMs: 15_000, checks: [] },
});

test.each([
  ['an idle registry', {}],
  ['100 Eureka instances', { instances: 100 }],
  ['1,000 Eureka instances', { instances: 1_000 }],
  ['100 Consul sessions of 15 s, and 10 reads a second', { sessions: 100, reads: 10 }],
])('%s', async (label, { instances = 0, sessions = 0, reads = 0 }) => {
  const seconds = 30;
  const on = await VirtualCell.start({ gateways: 2, seed: SEED, machine: registry });
  const { random } = on.world;
  const cells = on.gateways.map(({ cell }) => cell as unknown as RegistryCell);
  const keepers = cells.map(
    (cell, n) => new LeaseKeeper(cell, (state) => state.timers, on.gateways[n]!.host.clock, 3_000),
  );
  for (let n = instances; n > 0; n -= 1) cells[0]!.write(0, instance(n), () => {});
  for (let n = sessions; n > 0; n -= 1) cells[0]!.write(0, session(on.randomBytes(18).toString('hex') + n), () => {});
  await on.pass(1_000);
  on.resetBill();
  const { state } = cells[0]!;
  const periodMs = sessions > 0 ? 7_500 : 30_000;
  const renewed = [...state.timers.entries()].map(([id]) => id).filter((id) => !id.includes('delta'));
  for (const [n, id] of renewed.entries()) {
    // Evenly spread, which costs the most: fewer renewals share a write.
    for (let atMs = (n / renewed.length) * periodMs; atMs < seconds * 1_000; atMs += periodMs)
      on.world.after(atMs, () => keepers[n % 2]!.renew(id, () => {}));
  }
  for (let n = reads * seconds; n > 0; n -= 1)
    on.world.after(random.between(0, seconds * 1_000), () => cells[n % 2]!.sync(() => {}));
  await on.pass(seconds * 1_000);
  expect([state.instances.size, state.sessions.size, renewed.length]).toEqual([
    instances,
    sessions,
    instances + sessions,
  ]);
  const units = unitsOf(on, seconds);
  const total = dollars(sum(fixedCosts(2, true, { isRegistry: true })) + monthly(units));
  expectRow(label, [units.writes.toFixed(1), units.reads.toFixed(1), total], TOLERANCE);
});
