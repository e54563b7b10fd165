/** Stepping down only by timer. These tests have their own file because they block the event loop. */
import { describe, expect } from 'vitest';
import { type Clock, realClock } from '../../../../lib/base/clock.js';
import type { Leadership } from '../../../../lib/index.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { isHeartbeat } from '../../../support/requests.js';
import { HOLD_MS, test } from '../../../support/scene.js';
import { until } from '../../../support/until.js';

const { block } = ignoreStalls();

const isOver = (leadership: Leadership): boolean => {
  try {
    leadership.assertHeld();
    return false;
  } catch {
    return true;
  }
};

// No timer can fire while the loop is blocked. A late timer must still report the loss, and no heartbeat may revive the
// lease.
test('after a block past the lease, assertHeld throws at once, and `lost` precedes any heartbeat', async ({
  scene,
}) => {
  const asked = scene.candidate();
  const unasked = scene.candidate({ name: `${scene.name}-unasked` });
  const [leadership, { signal }] = await Promise.all([asked.lead(), unasked.lead()]); // the signal was obtained earlier
  expect(isOver(leadership)).toBe(false);
  expect([leadership.signal.aborted, signal.aborted]).toEqual([false, false]);
  const seen = () => [unasked.requests.length, unasked.seen('heartbeat').length];
  const before = seen();
  await new Promise<void>((resolve) => {
    setImmediate(() => {
      block(HOLD_MS + 50);
      resolve();
    });
  });
  // Still in the same tick.
  expect(() => leadership.assertHeld()).toThrow(
    expect.objectContaining({ code: 'LeadershipLost', details: expect.objectContaining({ reason: 'expired' }) }),
  );
  expect(leadership.signal.aborted).toBe(true);
  expect(leadership.remainingMs()).toBe(0);
  await new Promise((resolve) => setTimeout(resolve, 0));
  await new Promise((resolve) => setImmediate(resolve));
  expect(signal.aborted).toBe(true); // it aborts when timers next run
  expect(unasked.seen('lost').map(({ reason }) => reason)).toEqual(['expired']);
  expect(seen()).toEqual(before);
  await until('the loss is emitted', () => asked.seen('lost').length === 1, { everyMs: 1 });
  expect(asked.seen('lost')).toEqual([{ term: 1, id: 'a', reason: 'expired' }]);
});

// `signal` must check the clock itself, as `assertHeld` does.
test('the signal is aborted on first use after a block, before the lease ends', async ({ scene }) => {
  const a = scene.candidate({ leaseMs: 6_000, stepDownMs: 2_500 });
  const leadership = await a.lead();
  const between = leadership.remainingMs() - 2_400; // after the step-down time, before the end of the lease
  block(between);
  const aborted = leadership.signal.aborted; // before anything else checks the clock
  const held = !isOver(leadership);
  expect(aborted).toBe(true);
  expect(held).toBe(true); // the work may use the remainder to stop
});

describe.concurrent('a frozen process', () => {
  test('a heartbeat reply that arrives after the deadline does not restore the lease', async ({ scene }) => {
    const proxy = await scene.proxy();
    let frozenMs = 0;
    const clock: Clock = {
      now: () => ({ mono: realClock.now().mono, wall: realClock.now().wall + frozenMs }),
      after: (ms, run) => realClock.after(ms, run),
    };
    // With this timeout, the next heartbeat gets its reply long before any timer could signal the end.
    const slow = { leaseMs: 10_000, renewMs: 2_000, stepDownMs: 500, requestTimeoutMs: 2_000 };
    const a = scene.candidate({ client: scene.client(proxy, 8_000), effects: { clock }, ...slow });
    const leadership = await a.lead();
    const inFlight = proxy.next(isHeartbeat, { kind: 'delay', afterMs: 300 });
    await inFlight.happened;
    const answered = a.requests.length;
    frozenMs = leadership.remainingMs() + 100; // the lease is over, although it would not be if counted from this heartbeat
    await until('the reply', () => a.requests.length > answered, { everyMs: 2 });
    expect(isOver(leadership)).toBe(true);
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['expired']);
    expect(a.seen('heartbeat')).toEqual([]);
  });

  // The monotonic clock is not enough, because it stops while a virtual machine is suspended.
  test('a process that resumes after its lease stops leading, although its monotonic clock did not advance', async ({
    scene,
  }) => {
    let frozenMs = 0;
    const clock: Clock = {
      now: () => ({ mono: realClock.now().mono, wall: realClock.now().wall + frozenMs }),
      after: (ms, run) => realClock.after(ms, run),
    };
    const a = scene.candidate({ effects: { clock } });
    const leadership = await a.lead();
    frozenMs = 60_000;
    expect(isOver(leadership)).toBe(true);
    expect(leadership.signal.aborted).toBe(true);
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['expired']);
  });
});

test('run() stops the work of the blocked term, and leads another', async ({ scene }) => {
  const a = scene.candidate();
  const { terms, stop } = a.run((begun) => {
    if (begun.length === 1) block(HOLD_MS + 50);
  });
  await until('the second term', () => terms.length === 2);
  expect(terms).toEqual([1, 2]);
  expect(a.seen('lost')[0]).toMatchObject({ term: 1, reason: 'expired' });
  await stop();
});
