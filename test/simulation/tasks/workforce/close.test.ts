/** In an outage, `close()` waits for one lease after the last handler: no longer, and no shorter if it has a result. */
import { expect, test } from 'vitest';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';
import type { TaskScript } from '../../../support/simulation/tasks/workforce/simulation.js';

/** The time for the last requests. */
const SLACK_MS = 0.05 * LEASE_MS;

async function running(script: TaskScript | undefined) {
  const [sim, node] = await workforceOf(1);
  const { pool, cluster } = node!;
  cluster.on('error', () => {});
  if (script !== undefined) {
    await sim.answer(sim.submit(node!, 'x', { isPlain: true, ...script }));
    await sim.until('it has started', () => sim.runs.has('x'));
  }
  /** Resolves with the time at which all is closed. */
  const close = async () => {
    await pool.close();
    await cluster.close();
    return sim.world.now;
  };
  return { sim, close };
}

const WORKERS: [string, TaskScript | undefined][] = [
  ['is idle', undefined],
  ['finishes a task', { takesMs: 0.3 * LEASE_MS, isUnaware: true }],
  ['must abort a task', { takesMs: 100 * LEASE_MS }],
];

test.each(WORKERS.flatMap((worker) => [0, 0.5, 2].map((leases) => [...worker, leases] as const)))(
  'a worker that %s closes within a lease of that (%j, %d leases into the outage)',
  async (_, script, leases) => {
    const { sim, close } = await running(script);
    sim.outage = true;
    await sim.pass(leases * LEASE_MS);
    const closed = close();
    await sim.until('no handler runs', () => sim.runningHandlers === 0, LEASE_MS);
    const idleAt = sim.world.now;
    expect((await sim.answer(closed)) - idleAt).toBeLessThan(LEASE_MS + SLACK_MS);
  },
);

test.each([0, 3])('a result is recorded after almost a lease of an outage that starts %d leases late', async (late) => {
  const { sim, close } = await running({ takesMs: (late + 0.1) * LEASE_MS, isUnaware: true });
  const closed = close();
  await sim.pass(late * LEASE_MS);
  sim.outage = true;
  await sim.pass(0.98 * LEASE_MS);
  sim.outage = false;
  await sim.answer(closed);
  expect(sim.task('x').state).toBe('done');
});

test('a handler that finishes late in an outage has a whole lease to record its result', async () => {
  const { sim, close } = await running({ takesMs: 0.8 * LEASE_MS, isUnaware: true });
  const closed = close();
  sim.outage = true;
  await sim.pass(1.5 * LEASE_MS);
  sim.outage = false;
  await sim.answer(closed);
  expect(sim.task('x').state).toBe('done');
});

test('an outage that has passed shortens no later wait', async () => {
  const { sim, close } = await running({ takesMs: 3 * LEASE_MS, isUnaware: true });
  const closed = close();
  for (const [leases, isDown] of [
    [1.5, true],
    [1.3, false],
    [0.8, true],
  ] as const) {
    sim.outage = isDown;
    await sim.pass(leases * LEASE_MS);
  }
  sim.outage = false;
  await sim.answer(closed);
  expect(sim.task('x').state).toBe('done');
});
