/** The simulated failover time of Lambda candidates. No standby is running, so the watchdog detects the crash. */
import { expect, test } from 'vitest';
import { invoke } from '../../../lib/simulation/election/candidates.js';
import { queueOf } from '../../../lib/simulation/election/timer-queue.js';
import { DirectedWorld, LEASE_MS } from '../../support/simulation/election/directed.js';

/** The documented bound: a failover takes at most this much longer than the lease, counted from the last heartbeat. */
const BEYOND_LEASE_MS = 2_000;
/** From the vacancy to the start of the function that its event invokes. The simulated queue adds up to 600 ms of its own. */
const EVENT_MS = 300;
const TIMEOUT_MS = 9 * LEASE_MS;

/** From the election to past the second heartbeat. */
const CRASH_TIMES = Array.from({ length: 29 }, (_, n) => n * 250);

test.each(CRASH_TIMES)('a leader that crashes %i ms after its election is replaced within lease + 2 s', async (ms) => {
  const on = new DirectedWorld();
  const post = queueOf(on.simulation);
  const [a, b] = [on.node('a', post), on.node('b', post)];
  let lastHeartbeatAt = Number.NaN;
  a.election.on('request', ({ operation, latencyMs }) => {
    if (operation === 'create' || operation === 'renew') lastHeartbeatAt = on.world.now - latencyMs;
  });
  void invoke(on.simulation, a, TIMEOUT_MS);
  await on.until('a leads', on.leads(a));
  await on.pass(ms);
  a.machine.alive = false;

  await on.until('the watchdog expires the lease', () => on.table.record?.holder === undefined);
  await on.pass(EVENT_MS);
  void invoke(on.simulation, b, TIMEOUT_MS);
  await on.until('b leads', on.leads(b));

  expect(on.end()).toEqual([]);
  expect(on.table.record).toMatchObject({ term: 2, holder: 'b', reason: 'expired' });
  expect(on.world.now - lastHeartbeatAt).toBeGreaterThan(LEASE_MS);
  expect(on.world.now - lastHeartbeatAt).toBeLessThanOrEqual(LEASE_MS + BEYOND_LEASE_MS);
});
