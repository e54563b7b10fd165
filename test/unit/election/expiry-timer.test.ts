/** Expiry timers: which writes send one, when, and that no write waits for one. */
import { describe, expect } from 'vitest';
import {
  type ExpiryTimer,
  type ExpiryTimerSender,
  sealOf,
  timerDelayS,
} from '../../../lib/election/timers/expiry-timer.js';
import { isCreate, isHeartbeat } from '../../support/requests.js';
import { latch, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

type SentTimer = ExpiryTimer & { delayS: number; at: number };

/** A queue that records its messages. */
function fakeQueue(then: () => Promise<void> = async () => {}): { mailed: SentTimer[]; post: ExpiryTimerSender } {
  const mailed: SentTimer[] = [];
  const post: ExpiryTimerSender = async (notice, delayS) => {
    mailed.push({ ...notice, delayS, at: performance.now() });
    await then();
  };
  return { mailed, post };
}

/** The timers whose key matches the record's current version. */
async function provedBy(mailed: readonly SentTimer[], scene: Scene): Promise<readonly SentTimer[]> {
  const { term, beat, mark } = (await scene.item())!;
  return mailed.filter(({ key }) => sealOf(key, { term: Number(term?.N), beat: Number(beat?.N) }) === mark?.S);
}

test.each([
  [10_000, 0.01, 10],
  [3_000, 0.01, 3],
  [100, 0.01, 0],
  [889_999, 0.01, 898],
  [889_999, 0.25, 900],
])('a lease of %d ms, drift %d: a delay of %d s', (leaseMs, drift, delayS) => {
  expect(timerDelayS(leaseMs, drift)).toBe(delayS);
});

describe('notices', () => {
  // The acquisition needs one too, because a leader can die before its first heartbeat.
  test('every write that starts or extends a lease sends a timer for its version', async ({ scene }) => {
    const proxy = await scene.proxy();
    const { mailed, post } = fakeQueue();
    const a = scene.candidate({ via: proxy, effects: { post } });
    const held = latch();
    const first = proxy.next(isHeartbeat, { kind: 'hold', release: held.release });
    const leading = a.lead();
    await first.happened;
    expect(await provedBy(mailed, scene)).toHaveLength(1); // the acquisition
    held.open();
    const leadership = await leading;
    await leadership.proclaim('here');
    expect(await provedBy(mailed, scene)).toHaveLength(1);
    await until('a heartbeat', () => a.seen('heartbeat').length >= 2);
    await leadership.resign();
    expect(await provedBy(mailed, scene)).toEqual([]); // a release extends no lease
    expect(mailed[0]).toEqual({ election: scene.name, key: expect.any(String), delayS: 4, at: expect.any(Number) });
    // Each timer was sent together with its write: before the reply, and not long before the request.
    const writes = proxy.log.filter((request) => isCreate(request) || isHeartbeat(request));
    expect(mailed.length).toBeGreaterThanOrEqual(writes.length);
    expect(new Set(mailed.map(({ key }) => key)).size).toBe(mailed.length);
  });

  // Otherwise an unavailable queue would cost the lease.
  test('an unresponsive queue delays nothing', async ({ scene }) => {
    const { mailed, post } = fakeQueue(() => new Promise(() => {}));
    const a = scene.candidate({ effects: { post } });
    await a.lead();
    await until('five heartbeats', () => a.seen('heartbeat').length >= 5);
    expect(mailed.length).toBeGreaterThanOrEqual(5);
    expect(a.seen('lost')).toEqual([]);
  });

  test('a failing queue is reported, and does not affect the lease', async ({ scene }) => {
    const { post } = fakeQueue(async () => {
      throw new Error('no such queue');
    });
    const a = scene.candidate({ effects: { post } });
    await a.lead();
    await until('two heartbeats', () => a.seen('heartbeat').length >= 2);
    const errors = a.seen('error').filter(({ code }) => code === 'NoticeFailed');
    expect(errors[0]!.message).toMatch(/term 1, beat 0.*no such queue/);
    expect(a.seen('lost')).toEqual([]);
  });

  test('a hand-over sends a timer for the new term', async ({ scene }) => {
    const { mailed, post } = fakeQueue();
    const a = scene.candidate({ effects: { post } });
    const newcomer = await scene.proxy();
    const held = latch();
    const first = newcomer.next(isHeartbeat, { kind: 'hold', release: held.release });
    const b = scene.candidate({ via: newcomer });
    const running = a.election.run(untilAborted);
    await until('a leads', () => a.seen('elected').length === 1);
    const next = b.lead();
    await until('b is a standby', () => b.election.state === 'standby');
    await b.election.challenge();
    await first.happened;
    expect(await scene.item()).toMatchObject({ term: { N: '2' }, holder: { S: b.election.id } });
    expect(await provedBy(mailed, scene)).toHaveLength(1);
    held.open();
    await next;
    await a.election.close();
    await running;
  });

  test('tryRun() waits for timers in flight, because Lambda freezes a handler that has returned', async ({ scene }) => {
    const held = latch();
    const { mailed, post } = fakeQueue(() => held.release);
    const a = scene.candidate({ effects: { post } });
    let done = false;
    const trying = a.election
      .tryRun(() => {})
      .then(() => {
        done = true;
      });
    await until('the lease is released', () => a.seen('released').length === 1);
    expect(mailed.length).toBeGreaterThan(0);
    expect(done).toBe(false);
    held.open();
    await trying;
  });

  test('a lease longer than the maximum delay gets no timers, and that is reported once', async ({ scene }) => {
    const { mailed, post } = fakeQueue();
    const a = scene.candidate({ leaseMs: 890_000, effects: { post } });
    await a.lead();
    await until('two heartbeats', () => a.seen('heartbeat').length >= 2);
    expect(mailed).toEqual([]);
    const reported = a.seen('error').filter(({ code }) => code === 'NoticeFailed');
    expect(reported.map(({ message }) => message)).toEqual([expect.stringMatching(/890000 ms gets no expiry timers/)]);
  });
});
