/** A pool's background requests. */
import { expect, test, vi } from 'vitest';
import { TenureError } from '../../../../../lib/base/errors.js';
import { Latch } from '../../../../../lib/base/latch.js';
import type { PoolContext } from '../../../../../lib/tasks/workforce/pool/context.js';
import { untilAnswered } from '../../../../../lib/tasks/workforce/pool/requests.js';
import { manualClock } from '../../../../support/manual-clock.js';

test('a request is reported once it has failed for 5 s, and is repeated until it is answered', async () => {
  const { clock, pass } = manualClock();
  const cluster = { clock, random: { unit: () => 1 }, emitter: { emit: vi.fn() } };
  const send = vi.fn().mockRejectedValue(new TenureError('RequestFailed', 'The table is down.'));
  const answer = untilAnswered({ cluster } as unknown as PoolContext, new Latch(), send, 100);
  const isReportedAfter = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) await pass(100);
    return cluster.emitter.emit.mock.calls.length > 0;
  };

  expect([await isReportedAfter(4_000), await isReportedAfter(2_000)]).toEqual([false, true]);
  send.mockResolvedValue('answered');
  cluster.emitter.emit.mockClear();
  expect([await isReportedAfter(200), await answer]).toEqual([false, 'answered']);
});
