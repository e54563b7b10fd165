/** After a voluntary stop, the leader keeps its lease until its work has returned. */
import { describe, expect } from 'vitest';
import { realClock, sleep } from '../../../lib/base/clock.js';
import { type CandidateOptions, type Scene, TIMINGS, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** A leader `a` whose work takes `finishMs` to stop, and a standby `b`. */
async function deployment(scene: Scene, finishMs: number, options: CandidateOptions = {}) {
  const [a, b] = [scene.candidate(options), scene.candidate()];
  const work: { stoppedAt?: number; endedAt?: number } = {};
  void a.election.run(async (leadership) => {
    await untilAborted(leadership);
    work.stoppedAt ??= performance.now();
    await sleep(realClock, finishMs);
    work.endedAt ??= performance.now();
  });
  await until('a leads', () => a.election.state === 'leading');
  b.run();
  await sleep(realClock, 10 * TIMINGS.renewMs); // b learns the heartbeat schedule
  const successorAt = () => until('b leads', () => b.times('elected')[0]);
  return { a, b, work, successorAt };
}

const SLOW_MS = 4 * TIMINGS.leaseMs;

describe('work that takes several leases to stop', () => {
  test('keeps the lease on a close', async ({ scene }) => {
    const { a, work, successorAt } = await deployment(scene, SLOW_MS);
    await a.election.close();
    expect(await successorAt()).toBeGreaterThanOrEqual(work.endedAt);
    expect([a.seen('lost')[0].reason, a.seen('released'), a.errorCodes()]).toEqual([
      'closed',
      [{ term: 1, released: true }],
      [],
    ]);
  });

  test('keeps the lease on a hand-over', async ({ scene }) => {
    const { a, b, work, successorAt } = await deployment(scene, SLOW_MS);
    await b.election.challenge();
    expect(await successorAt()).toBeGreaterThanOrEqual(work.endedAt);
    expect(a.seen('lost')[0].reason).toBe('yielded');
  });

  test('keeps the lease after a failed health check', async ({ scene }) => {
    let isHealthy = true;
    const { a, work, successorAt } = await deployment(scene, SLOW_MS, { healthCheck: () => isHealthy });
    isHealthy = false;
    expect(await successorAt()).toBeGreaterThanOrEqual(work.endedAt);
    expect(a.seen('lost')[0].reason).toBe('resigned');
  });

  test('is renewed for no longer than `drainMs`', async ({ scene }) => {
    const { a, work, successorAt } = await deployment(scene, SLOW_MS, { drainMs: TIMINGS.leaseMs });
    await a.election.close();
    await successorAt();
    const lastMs = a.times('heartbeat').at(-1) - work.stoppedAt;
    expect([lastMs > TIMINGS.leaseMs - TIMINGS.renewMs, lastMs < TIMINGS.leaseMs]).toEqual([true, true]);
    expect([work.endedAt, a.seen('lost')[0].reason]).toEqual([undefined, 'expired']);
  });

  test('loses the lease at the next heartbeat if it is revoked meanwhile', async ({ scene }) => {
    const { a, b, work } = await deployment(scene, SLOW_MS);
    void a.election.close();
    await until('the stop', () => work.stoppedAt);
    await b.election.revoke({ term: 1, holder: 'a' });
    const heartbeats = a.seen('heartbeat').length;
    await until('the end of the term', () => a.seen('lost').length > 0);
    expect([a.seen('lost')[0].reason, a.seen('heartbeat').length, work.endedAt]).toEqual([
      'revoked',
      heartbeats,
      undefined,
    ]);
  });
});

// A heartbeat on schedule would send the standby to sleep for a whole period, just before the release.
test('work that is slightly late for a timed close is followed as promptly', async ({ scene }) => {
  const { a, work, successorAt } = await deployment(scene, 350);
  await a.election.close();
  expect((await successorAt()) - work.endedAt).toBeLessThan(TIMINGS.renewMs / 4);
});
