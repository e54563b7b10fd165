/** How often idle gateways read the table, and how soon they still learn of a write: in virtual time. */
import { expect, test } from 'vitest';
import { untilNoticed } from '../../../../lib/cells/cell/peers/polling.js';
import { setRoot, VirtualCell, type VirtualGateway } from '../../../support/virtual-cell.js';

async function readsPerSecond(on: VirtualCell, seconds = 54): Promise<number> {
  await on.pass(25_000);
  on.resetBill();
  await on.pass(1_000 * seconds);
  return on.bill.reads / seconds;
}

/** The time from the answer to a write until all gateways have applied it. */
async function lagMs(on: VirtualCell, { cell }: VirtualGateway): Promise<number> {
  let answer = { at: 0, index: Number.POSITIVE_INFINITY };
  cell.write(0, setRoot(Buffer.from('x')), () => {
    answer = { at: on.world.now, index: cell.index };
  });
  while (on.gateways.some((other) => other.cell.index < answer.index)) await on.pass(10);
  return on.world.now - answer.at;
}

test.each([
  { gateways: 1, most: 0.3 },
  { gateways: 2, most: 1 },
  { gateways: 5, most: 3.2 },
  { gateways: 2, leaseMs: 60_000, most: 1.2 },
])('idle gateways hardly read, and never so rarely that the table is inspected: %o', async ({ most, ...options }) => {
  const on = await VirtualCell.start(options);
  expect(await readsPerSecond(on)).toBeLessThanOrEqual(most);
  expect(on.bill.inspections).toBe(0);
  for (const { cell } of on.gateways) {
    expect(cell.disruptions.reachesTable).toBe(true);
    expect(cell.disruptions.afterDelays(0, 0), 'an expiry is postponed by').toBe(0);
  }
  for (const gateway of on.gateways) expect(await lagMs(on, gateway)).toBeLessThan(20);
});

test('idle gateways try the table for as long in an outage as if they had polled', async () => {
  const on = await VirtualCell.start({ gateways: 2 });
  for (let n = 0; n < 3; n += 1) {
    await on.pass(20_000 + 600 * n);
    on.table.isDown = true;
    await on.pass(4_200);
    expect(on.gateways.map(({ cell }) => cell.disruptions.reachesTable)).toEqual([true, true]);
    await on.pass(2_200);
    expect(on.gateways.map(({ cell }) => cell.disruptions.reachesTable)).toEqual([false, false]);
    on.table.isDown = false;
  }
});

test('a writer that is busy when an outage begins tries the table no longer than an idle one', async () => {
  const on = await VirtualCell.start({ gateways: 2 });
  for (let n = 0; n < 5; n += 1) {
    await on.pass(20_000 + 230 * n);
    on.table.isDown = true;
    for (const { cell } of on.gateways) cell.write(0, setRoot(Buffer.from('y')), () => {});
    await on.pass(4_200);
    expect(on.gateways.map(({ cell }) => cell.disruptions.reachesTable)).toEqual([true, true]);
    await on.pass(2_200);
    expect(on.gateways.map(({ cell }) => cell.disruptions.reachesTable)).toEqual([false, false]);
    on.table.isDown = false;
  }
});

test('a `pollMs` that was given is kept', async () => {
  const on = await VirtualCell.start({ gateways: 2, pollMs: 250 });
  expect(await readsPerSecond(on, 9)).toBeGreaterThan(7.5);
});

test.each([3_000, 60_000])(
  'the first write of a command that reaches no gateway shows within a poll (lease: %i ms)',
  async (leaseMs) => {
    const on = await VirtualCell.start({ gateways: 2, leaseMs });
    await on.pass(leaseMs);
    for (let n = 0; n < 5; n += 1) {
      const command = await on.add({ isConnected: false });
      let isNoticed = false;
      void untilNoticed(command.cell, command.host.clock).then(() => {
        isNoticed = true;
      });
      while (!isNoticed) await on.pass(10);
      expect(await lagMs(on, command)).toBeLessThan(300);
      void command.cell.close();
      await on.pass(5_000 + 370 * n);
      on.gateways.pop();
    }
  },
);
