/** The gap that a default shutdown leaves, and what the leader's notice costs, on a table that is 10 ms away. */
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../lib/base/clock.js';
import { anySet } from '../../../lib/base/latch.js';
import type { RequestKind } from '../../../lib/simulation/kernel/network.js';
import { optional, required } from '../../support/required-faults.js';
import { CALM, DirectedWorld, LEASE_MS } from '../../support/simulation/election/directed.js';

const ROUND_TRIP_MS = 10;
const RENEW_MS = 3_000;
const DISTANT = { landsAfterMs: ROUND_TRIP_MS / 2, answers: true, answersAfterMs: ROUND_TRIP_MS / 2 };

function host(on: DirectedWorld, id: string, stopMs = 0, options = {}) {
  const node = on.node(id, undefined, options);
  node.store.script = optional(() => DISTANT);
  const seen = { startedAt: Number.NaN, stoppedAt: Number.NaN, requests: [] as string[], challenges: 0 };
  node.election.on('request', ({ operation }) => seen.requests.push(operation));
  node.election.on('challenged', () => {
    seen.challenges += 1;
  });
  const run = () =>
    void node.election.run(async ({ signal }) => {
      seen.startedAt = on.world.now;
      await anySet(signal);
      if (stopMs > 0) await sleep(node.machine.clock, stopMs);
      seen.stoppedAt = on.world.now;
    });
  return { ...node, node, seen, run };
}

/** A leader, and a standby that has learned its heartbeats. Their requests count from now. */
async function pair(stopMs: number, afterMs = 0, options: { old?: object; next?: object } = {}) {
  const on = new DirectedWorld();
  const [old, next] = [host(on, 'old', stopMs, options.old), host(on, 'next', 0, options.next)];
  old.run();
  await on.until('the first leader', on.leads(old.node));
  next.run();
  await on.pass(3 * LEASE_MS + afterMs);
  for (const { seen } of [old, next]) seen.requests.length = 0;
  const gapMs = async () => {
    await on.until('the next leader', () => next.seen.startedAt > 0);
    expect(on.end()).toEqual([]);
    return next.seen.startedAt - old.seen.stoppedAt;
  };
  return { on, old, next, gapMs };
}

describe.each([100, 1_000, 2_300])('%i ms after a heartbeat', (afterMs) => {
  // The release, the read, the acquisition and the fence, and at worst a read that the release has just missed.
  test.each([0, 500, 2_000, 8_000])(
    'a close leaves five round trips and an eighth of a stop of %i ms',
    async (stopMs) => {
      const { old, gapMs } = await pair(stopMs, afterMs);
      void old.election.close();
      expect(await gapMs()).toSatisfy((ms) => ms > 0 && ms <= 5 * ROUND_TRIP_MS + stopMs / 8);
    },
  );

  test('a close after a refused challenge leaves as little', async () => {
    const { old, gapMs } = await pair(2_000, afterMs, {
      old: { yieldTo: 'operator', priorities: [0] },
      next: { priorities: [5] },
    });
    expect(old.seen.challenges).toBeGreaterThan(0);
    void old.election.close();
    expect(await gapMs()).toBeLessThanOrEqual(6 * ROUND_TRIP_MS + 2_000 / 7);
  });

  test.each([
    [4_000, true],
    [0, false],
  ])('after a failed health check, a stop of %i ms is announced: %s', async (stopMs, isAnnounced) => {
    const { on, old, gapMs } = await pair(stopMs, afterMs, {
      old: { faults: { ...CALM.faults, 'failing health': 1 } },
    });
    old.node.unhealthySince = on.world.now;
    expect(await gapMs()).toBeLessThanOrEqual(isAnnounced ? 5 * ROUND_TRIP_MS + stopMs / 7 : RENEW_MS + 300);
    expect(old.seen.requests.includes('notice')).toBe(isAnnounced);
  });

  test("an operator's challenge leaves as little", async () => {
    const { on, gapMs } = await pair(500, afterMs);
    void on.node('operator').election.challenge();
    expect(await gapMs()).toBeLessThanOrEqual(5 * ROUND_TRIP_MS + 500 / 8);
  });
});

test('a standby takes a free lease with three requests', async () => {
  const { on, old, next } = await pair(0);
  await Promise.all([next.election.close(), old.election.close(), on.pass(LEASE_MS)]);
  const [late, startedAt] = [host(on, 'late'), on.world.now];
  late.run();
  await on.pass(100);
  expect(late.seen.requests).toEqual(['read', 'acquire', 'raise']);
  expect(late.seen.startedAt - startedAt).toBeCloseTo(3 * ROUND_TRIP_MS);
});

test('the notice is no challenger, for the leader or for anyone else', async () => {
  const { on, old, next, gapMs } = await pair(8_000, 100);
  void old.election.close();
  await on.pass(2 * RENEW_MS);
  const status = next.election.leader();
  await on.pass(100);
  expect(on.table.record?.challenger).toMatchObject({ id: 'old' });
  expect(await status).toMatchObject({ holder: 'old', challenger: undefined });
  await gapMs();
  expect(old.seen.challenges).toBe(0);
  expect(new Set(old.seen.requests)).toEqual(new Set(['notice', 'renew', 'resign']));
  expect(on.table.record).toMatchObject({ holder: 'next', reason: 'resigned' });
  expect(on.table.record?.challenger).toBeUndefined();
});

test.each([100, 2_300])('a notice that is lost does not delay a close %i ms after a heartbeat', async (afterMs) => {
  const { on, old, gapMs } = await pair(0, afterMs);
  const closedAt = on.world.now;
  const loseNotice = required((kind: RequestKind) => (kind === 'other' ? { answers: false } : undefined));
  old.store.script = (kind) => loseNotice(kind) ?? DISTANT;
  void old.election.close();
  expect(await gapMs()).toBeLessThan(100);
  expect(old.seen.stoppedAt - closedAt, 'the work stops at the next heartbeat').toBeLessThan(RENEW_MS - afterMs + 100);
});

test('a leader that dies after its notice keeps its lease, and costs a standby a bounded number of reads', async () => {
  const { on, old, next } = await pair(0, 100);
  const renewedAt = on.world.now - 100;
  void old.election.close();
  await on.pass(100);
  old.machine.alive = false;
  await on.until('the next leader', on.leads(next.node));
  expect(next.seen.startedAt - renewedAt).toBeGreaterThan(LEASE_MS - 100);
  expect(next.seen.requests.length).toSatisfy((count) => count > 30 && count <= 82);
});

test('an observer does not poll for the release, but sees the next leader within a heartbeat', async () => {
  const { on, old, next, gapMs } = await pair(2_000, 100);
  const observer = host(on, 'observer');
  let seenAt = Number.NaN;
  void (async () => {
    for await (const { holder } of observer.election.observe()) if (holder === 'next') seenAt = on.world.now;
  })();
  await on.pass(3 * LEASE_MS);
  observer.seen.requests.length = 0;
  void old.election.close();
  await gapMs();
  expect(observer.seen.requests.length).toBeLessThanOrEqual(10);
  await on.pass(RENEW_MS + 100);
  expect(seenAt - next.seen.startedAt).toBeLessThanOrEqual(RENEW_MS);
});
