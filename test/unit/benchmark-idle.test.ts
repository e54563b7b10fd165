/** The benchmark saves times and rates only if it measures them on an idle machine. */
import { expect, test, vi } from 'vitest';
import { needsIdleMachine, untilIdle } from '../../bench/idle.js';
import { PARTS } from '../../bench/parts.js';

/** Its load moves to the next value with each sleep, and stays at the last. */
function machineWith(...loads: number[]) {
  const sleep = vi.fn(async () => {});
  return { cores: 2, sleep, load: () => loads[sleep.mock.calls.length] ?? loads.at(-1)! };
}

test.each([[[0.5]], [[5.5, 0.6, 0.4]]])('with the loads %j, it starts at the last', async (loads) => {
  const machine = machineWith(...loads);
  await untilIdle(() => {}, machine);
  expect(machine.sleep).toHaveBeenCalledTimes(loads.length - 1);
});

test('it gives up on a machine that stays busy', async () => {
  await expect(untilIdle(() => {}, machineWith(5.5))).rejects.toThrow(
    'at most 0.5, but it is 5.50. Stop the other work',
  );
});

test('only the ratios of CPU times and the counts may be saved on a busy machine', () => {
  expect(PARTS.filter((part) => !needsIdleMachine(part))).toEqual(['cpu', 'import', 'once-requests', 'round-trips']);
});
