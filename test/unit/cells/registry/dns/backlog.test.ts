import { expect, test } from 'vitest';
import { Scheduler } from '../../../../../lib/cells/gateway/scheduler.js';
import { Backlog, MAX_WAITING_DATAGRAMS } from '../../../../../lib/cells/registry/dns/backlog.js';
import { until } from '../../../../support/until.js';
import { workPerTurn } from '../../../../support/work-per-turn.js';

test('a flood of datagrams is answered over many time slices, and what exceeds the limit is dropped', async () => {
  const work = workPerTurn(10);
  const backlog = new Backlog(new Scheduler(work.clock, () => expect.fail()));
  const { most, total } = await work.measure(async () => {
    for (let n = 0; n < 3 * MAX_WAITING_DATAGRAMS; n++) backlog.add(() => work.count());
    await until('the last answer', () => !backlog.isReady);
  });
  expect(most).toBeLessThan(200);
  expect(total).toBeGreaterThanOrEqual(MAX_WAITING_DATAGRAMS);
  expect(total).toBeLessThan(MAX_WAITING_DATAGRAMS + 200);
});
