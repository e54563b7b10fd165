import { expect, test } from 'vitest';
import { TenureError } from '../../../../lib/base/errors.js';
import { CellHealth } from '../../../../lib/cells/gateway/cell-health.js';
import { TableMeter } from '../../../../lib/dynamo/table-meter.js';
import { NO_FAULT } from '../../../support/required-faults.js';
import { setRoot, VirtualCell } from '../../../support/virtual-cell.js';

test('snapshots that are denied show in the metrics while writes still succeed, until one is written', async () => {
  const on = await VirtualCell.start({ gateways: 1, ring: 256 });
  const { cell, host } = on.gateways[0]!;
  const health = new CellHealth(cell, new TableMeter(host.clock), host.clock);
  on.table.throttles = (of) => {
    if (of === 'snapshot') throw new TenureError('AccessDenied', 'The role may not write chunks.');
    return false;
  };
  await on.pass(210_000);
  const failing = health.figures();
  expect(failing.SnapshotFailures).toBeGreaterThan(0);
  expect(failing.SnapshotAge).toBe(210);
  expect(failing.RingUsage).toBeGreaterThan(80);
  const client = on.client(on.gateways[0]!, () => setRoot(Buffer.from('a')), 10_000);
  await on.pass(2_000);
  expect(client.writes).toBe(1);

  on.table.throttles = NO_FAULT;
  await on.pass(10_000);
  health.figures();
  expect(health.figures()).toMatchObject({ SnapshotFailures: 0, RingUsage: expect.toSatisfy((usage) => usage < 50) });
});
