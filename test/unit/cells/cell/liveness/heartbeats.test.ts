/** What an observer concludes from a gateway's heartbeats, however wrong that gateway's clock is. */
import { expect, test } from 'vitest';
import { HeartbeatWatch } from '../../../../../lib/cells/cell/liveness/heartbeats.js';
import { CellObserver } from '../../../../../lib/cells/cell/state/observer.js';
import { zookeeper } from '../../../../../lib/cells/zookeeper/machine/machine.js';
import { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import { VirtualCell } from '../../../../support/virtual-cell.js';

const HOUR_MS = 3_600_000;

async function observed(skewMs: number, gateways = 1) {
  const on = await VirtualCell.start({ gateways });
  const host = new SimulatedHost(on.world, 1, 0);
  const { clock, random } = host;
  host.stepWall(skewMs);
  const timings = { leaseMs: 3_000, drift: 0.01, pollMs: 250 };
  const context = { ...on.table.storesOf(host), clock, random, timings, title: 'the cell', machine: zookeeper };
  const watch = new HeartbeatWatch(new CellObserver({ ...context, report() {} }), clock);
  async function run<T>(call: Promise<T>): Promise<T> {
    let isDone = false;
    const result = call.finally(() => {
      isDone = true;
    });
    while (!isDone) await on.pass(10);
    return result;
  }
  /** Reads once a second, as the page does. */
  async function poll(seconds: number) {
    const reads = [];
    for (; seconds > 0; seconds -= 1, await on.pass(1_000)) reads.push(await run(watch.read()));
    return reads;
  }
  return { on, poll, settle: () => run(watch.settle()) };
}

test.each([0, HOUR_MS, -HOUR_MS])('with clocks %i ms apart, a gateway is live until it stops', async (skewMs) => {
  const { on, poll } = await observed(skewMs);
  const running = (await poll(10)).map(({ isServed }) => isServed);
  expect(running[0]).toBe(skewMs === 0 ? true : undefined);
  expect([running.includes(false), running.slice(2)]).toEqual([false, Array(8).fill(true)]);
  on.gateways[0]!.host.freeze(false);
  const { isServed, heartbeats } = (await poll(6)).at(-1)!;
  expect([isServed, ...heartbeats.values()]).toEqual([
    false,
    { status: 'silent', heartbeatAgeMs: expect.toSatisfy((ms) => ms > 3_000 && ms < 7_000) },
  ]);
});

test.each([0, HOUR_MS, -HOUR_MS])(
  'with clocks %i ms apart, one look tells whether a cell is served',
  async (skewMs) => {
    expect((await (await observed(skewMs)).settle()).isServed).toBe(true);
    const { on, settle } = await observed(skewMs);
    on.gateways[0]!.host.freeze(false);
    await on.pass(180_000);
    expect((await settle()).isServed).toBe(false);
  },
);

test('a heartbeat that was written while nobody looked has its own age', async () => {
  const { on, poll } = await observed(0);
  await poll(2);
  await on.pass(60_000);
  on.gateways[0]!.host.freeze(false);
  await on.pass(180_000);
  const { isServed, heartbeats } = (await poll(1))[0]!;
  expect([isServed, ...heartbeats.values()]).toEqual([
    undefined,
    { status: 'unknown', heartbeatAgeMs: expect.closeTo(180_500, -3.3) },
  ]);
});

test('a gateway whose heartbeats are forwarded is live', async () => {
  const { heartbeats } = (await (await observed(0, 3)).poll(10)).at(-1)!;
  expect([...heartbeats.values()].map(({ status }) => status)).toEqual(['live', 'live', 'live']);
});
