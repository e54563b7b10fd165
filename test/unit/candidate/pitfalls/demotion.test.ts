/** A leader stops itself, its candidate continues, and the reason is visible. */
import { describe, expect } from 'vitest';
import type { Leadership, LostReason } from '../../../../lib/index.js';
import { HOLD_MS, LONG_TIMINGS, latch, WAIT_MS } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../../support/virtual-scene.js';

describe('the holder never stops itself', () => {
  // A leader that stepped down only on a refused renewal would lead forever while it is partitioned.
  test('a leader that cannot reach the table steps down by its own clock', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    const order: string[] = [];
    leadership.signal.addEventListener('abort', () => order.push('aborted'));
    a.election.on('lost', () => order.push('lost'));
    proxy.partition(true);
    const lastBeatAt = () => a.times('heartbeat').at(-1) ?? a.times('elected')[0]!;
    await until('the loss', () => a.seen('lost').length === 1);
    expect(order).toEqual(['aborted', 'lost']);
    expect(a.seen('lost')[0]).toMatchObject({ term: 1, reason: 'expired' });
    expect(a.times('lost')[0]! - lastBeatAt()).toBeLessThanOrEqual(HOLD_MS + WAIT_MS); // plus an allowance for a late timer
    expect(() => leadership.assertHeld()).toThrow(expect.objectContaining({ code: 'LeadershipLost' }));
    expect(leadership.remainingMs()).toBe(0);
    // After reconnecting it does not resume the term, although the record still names it.
    proxy.partition(false);
    expect(await a.office()).toMatchObject({ term: 1, holder: a.election.id });
    expect(() => leadership.assertHeld()).toThrow();
  });
});

describe('losing one term ends the campaign', () => {
  test('run() survives three lost terms and leads a fourth', async ({ scene }) => {
    const a = scene.candidate();
    const operator = scene.candidate(LONG_TIMINGS);
    const { terms, stop } = a.run();
    for (let term = 1; term <= 3; term += 1) {
      await until(`term ${term}`, () => terms.length === term);
      expect((await operator.election.revoke({ term, holder: a.election.id, dead: true })).revoked).toBe(true);
      await until(`the loss of term ${term}`, () => a.seen('lost').length === term);
    }
    await until('term 4', () => terms.length === 4);
    expect(terms).toEqual([1, 2, 3, 4]);
    await stop();
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['revoked', 'revoked', 'revoked', 'closed']);
  });
});

describe('no reason for a lost term', () => {
  const reasonOf = (leadership: Leadership): unknown => {
    try {
      leadership.assertHeld();
    } catch (error) {
      return (error as { details: { reason: LostReason } }).details.reason;
    }
    return 'held';
  };

  // Each way to lose a term has its own reason, and an outage is not reported as a takeover.
  test('superseded, revoked, resigned and yielded are distinguished', async ({ scene }) => {
    const reasons: Record<string, unknown> = {};

    const a = scene.candidate({ yieldTo: 'priority' });
    const first = await a.lead();
    await scene.table.set(scene.name, 'attempt', { S: 'of-somebody-else' });
    await until('the loss', () => a.seen('lost').length === 1);
    reasons.superseded = [a.seen('lost')[0]!.reason, reasonOf(first)];

    const b = scene.candidate();
    const second = await b.lead();
    await b.election.revoke({ term: second.term, holder: second.id, dead: true });
    await until('the loss', () => b.seen('lost').length === 1);
    reasons.revoked = [b.seen('lost')[0]!.reason, reasonOf(second)];

    const c = scene.candidate({ yieldTo: 'priority' });
    const third = await c.lead();
    const d = scene.candidate({ priority: 9 });
    const yielding = d.lead();
    await until('c has to stop', () => third.signal.aborted);
    const [fourth] = await Promise.all([yielding, third.resign()]);
    reasons.yielded = [c.seen('lost')[0]!.reason, reasonOf(third)];

    await fourth.resign();
    reasons.resigned = [d.seen('lost')[0]!.reason, reasonOf(fourth)];
    expect(reasons).toEqual({
      superseded: ['superseded', 'superseded'],
      revoked: ['revoked', 'revoked'],
      yielded: ['yielded', 'yielded'],
      resigned: ['resigned', 'resigned'],
    });
  });

  test('an outage is reported as expired, a close as closed, and a takeover after an outage by the earlier cause', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const cutOff = await a.lead();
    const b = scene.candidate();
    proxy.partition(true);
    const next = await b.lead();
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['expired']);
    proxy.partition(false);
    expect(await a.office()).toMatchObject({ term: next.term, previous: 'a', reason: 'expired' });
    expect(reasonOf(cutOff)).toBe('expired');
    expect(cutOff.signal.reason).toMatchObject({ code: 'LeadershipLost' });
    const closing = b.election.close();
    await until('b has to stop', () => next.signal.aborted);
    await next.resign();
    await closing;
    expect(b.seen('lost').map(({ reason }) => reason)).toEqual(['closed']);
    expect(reasonOf(next)).toBe('closed');
  });

  test('an outside observer sees how the last term ended', async ({ scene }) => {
    const done = latch();
    const a = scene.candidate();
    const b = scene.candidate();
    void a.election.run(() => done.release); // returns: resigns
    await until('a leads', () => a.seen('elected').length === 1);
    const observing = new AbortController();
    const reported: unknown[] = [];
    const watching = (async () => {
      for await (const { term, holder, reason, previous } of b.election.observe({ signal: observing.signal })) {
        reported.push({ term, holder, reason, previous });
      }
    })();
    await until('the leader is seen', () => reported.length === 1);
    done.open();
    await until('the release is seen', () => reported.length >= 2);
    expect(reported[1]).toEqual({ term: 1, holder: undefined, reason: 'resigned', previous: 'a' });
    observing.abort();
    await watching;
    await a.election.close();
  });
});
