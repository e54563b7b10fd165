/** A pool's background requests. */
import { expect, test, vi } from 'vitest';
import { TenureError } from '../../../../lib/base/errors.js';
import { Latch } from '../../../../lib/base/latch.js';
import type { PoolContext } from '../../../../lib/tasks/workforce/context.js';
import { untilAnswered } from '../../../../lib/tasks/workforce/tasks/requests.js';
import { manualClock } from '../../../support/manual-clock.js';

test('the deprecated `failing` has a request from when it has failed for 5 s until it is answered', async () => {
  const { clock, pass } = manualClock();
  const failing = new Set();
  const cluster = { clock, random: { unit: () => 1 }, emitter: { emit: vi.fn() } };
  const send = vi.fn().mockRejectedValue(new TenureError('RequestFailed', 'The table is down.'));
  const answer = untilAnswered({ cluster, failing } as unknown as PoolContext, new Latch(), send, 100);
  const sizeAfter = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) await pass(100);
    return failing.size;
  };

  expect([await sizeAfter(4_000), await sizeAfter(2_000)]).toEqual([0, 1]);
  send.mockResolvedValue('answered');
  expect([await sizeAfter(200), await answer]).toEqual([0, 'answered']);
});
