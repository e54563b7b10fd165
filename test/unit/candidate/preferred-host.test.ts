/** When a host of higher priority takes the lease, and when it leaves the leader alone. */
import { describe, expect, test } from 'vitest';
import { isRecentFailover } from '../../../lib/candidate/challenge-rules.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import { type TestCandidate, type TestOptions, TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

const [SECOND, MINUTE] = [1_000, 60_000];

test.each([
  ['expired', 0, true],
  ['crashed', 99_999, true],
  ['revoked', 99_999, true],
  ['expired', 100_000, false],
  ['expired', -60 * MINUTE, false], // the leader's clock was set back
  ['resigned', 0, false],
  ['yielded', 0, false],
  [undefined, 0, false],
])('a term after the reason %s that has lasted %i ms is a recent failover: %s', (reason, ledMs, isRecent) => {
  const record = { term: 5, holder: 'b', reason, acquiredAt: 1e9, renewedAt: 1e9 + ledMs };
  expect(isRecentFailover(record as LeaseRecord)).toBe(isRecent);
});

test.each([
  [4, true],
  [3, false],
])('term 5 is a recent failover if the work of term %i has failed: %s', (failedTerm, isRecent) => {
  const record = { term: 5, holder: 'b', reason: 'resigned', failedTerm, acquiredAt: 1e9, renewedAt: 1e9 };
  expect(isRecentFailover(record as LeaseRecord)).toBe(isRecent);
});

function start(world: TestWorld, id: string, options: TestOptions = {}): TestCandidate {
  const host = world.candidate(id, { yieldTo: 'priority', ...options });
  void host.election.run(untilAborted);
  return host;
}

async function msUntilLeading(world: TestWorld, host: TestCandidate): Promise<number> {
  const from = world.nowMs;
  await world.until(() => host.election.state === 'leading', 60 * MINUTE);
  return world.nowMs - from;
}

describe('a preferred host', () => {
  test('takes the lease at once from a fallback that has followed a shutdown', async () => {
    const world = new TestWorld();
    const first = start(world, 'first', { priority: 1 });
    await msUntilLeading(world, first);
    const fallback = start(world, 'fallback');
    await world.settle(first.election.close());
    await msUntilLeading(world, fallback);
    expect(await msUntilLeading(world, start(world, 'second', { priority: 1 }))).toBeLessThan(5 * SECOND);
  });

  test.each([
    [10 * SECOND, 110 * SECOND],
    [5 * MINUTE, 5 * MINUTE],
  ])('leaves the fallback 100 s after a crash; with a lease of %i ms, at most %i ms', async (leaseMs, maxMs) => {
    const world = new TestWorld();
    const first = start(world, 'first', { priority: 1, leaseMs });
    await msUntilLeading(world, first);
    const fallback = start(world, 'fallback', { leaseMs });
    first.kill();
    await msUntilLeading(world, fallback);
    const waitedMs = await msUntilLeading(world, start(world, 'second', { priority: 1, leaseMs }));
    expect(waitedMs).toBeGreaterThan(100 * SECOND);
    expect(waitedMs).toBeLessThan(maxMs);
  });

  test('replaces a fallback that crashes during those 100 s', async () => {
    const world = new TestWorld();
    const first = start(world, 'first');
    await msUntilLeading(world, first);
    const fallback = start(world, 'fallback');
    first.kill();
    await msUntilLeading(world, fallback);
    const preferred = start(world, 'preferred', { priority: 1 });
    fallback.kill();
    expect(await msUntilLeading(world, preferred)).toBeLessThan(15 * SECOND);
  });

  test('in a crash loop leaves the work running for 85 % of the time', async () => {
    const world = new TestWorld();
    const fallback = start(world, 'fallback');
    await msUntilLeading(world, fallback);
    const [restarts, periodS, aliveS] = [50, 18, 8];
    let workedS = 0;
    for (let restart = 0; restart < restarts; restart += 1) {
      const preferred = start(world, `preferred-${restart}`, { priority: 1 });
      for (let second = 0; second < periodS; second += 1) {
        if (second === aliveS) preferred.kill();
        await world.pass(SECOND);
        const alive = second < aliveS ? [fallback, preferred] : [fallback];
        if (alive.some(({ election }) => election.state === 'leading')) workedS += 1;
      }
    }
    expect(workedS / (restarts * periodS)).toBeGreaterThan(0.85);
  });

  test("of a job lets another host's try finish, and runs the next firing if that host has gone", async () => {
    const world = new TestWorld();
    const events: string[] = [];
    const schedule = (id: string, priority: number): TestCandidate => {
      const host = world.candidate(id, { priority, yieldTo: 'priority' });
      const job = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
        events.push(`${id} starts`);
        await host.wait(7 * MINUTE);
        events.push(signal.aborted ? `${id} was interrupted` : `${id} finishes`);
      };
      host.election.on('error', () => {}); // each try overruns its period
      void host.election.schedule(job, { periodMs: 5 * MINUTE });
      return host;
    };
    const low = schedule('low', 0);
    await world.until(() => events.length === 1);
    schedule('high', 1);
    await world.until(() => events.length >= 2);
    expect(events.slice(0, 2)).toEqual(['low starts', 'low finishes']);
    low.kill();
    await world.until(() => events.includes('high finishes'), 30 * MINUTE);
  });
});
