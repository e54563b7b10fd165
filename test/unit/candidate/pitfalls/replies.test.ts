/** Lost, late, slow or duplicated replies must not affect a leader. */
import { describe, expect } from 'vitest';
import type { LeaderStatus } from '../../../../lib/index.js';
import type { FaultProxy, SeenRequest } from '../../../support/fault-proxy.js';
import {
  isAcquire,
  isCreate,
  isHandOver,
  isHeartbeat,
  isRaise,
  isResign,
  isRevoke,
  isWrite,
} from '../../../support/requests.js';
import { type Candidate, HOLD_MS, LONG_TIMINGS, latch, longer, untilAborted } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../../support/virtual-scene.js';

/** Waits until this many more heartbeats have landed. */
async function heartbeats(candidate: Candidate, more: number): Promise<void> {
  const from = candidate.seen('heartbeat').length;
  await until(`${more} more heartbeats`, () => candidate.seen('heartbeat').length >= from + more);
}

const statusesOf = async (proxy: FaultProxy, matches: (request: SeenRequest) => boolean) =>
  (await Promise.all(proxy.log.filter(matches).map(({ landed }) => landed))).flat();

describe('lost acknowledgement', () => {
  // Regression: retries drew on the client's retry quota, and the 37th lost reply ended the term.
  test('the leader keeps its term when the reply to every second heartbeat is lost, sixty times', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, leaseMs: 60_000, renewMs: 100, requestTimeoutMs: 100 });
    const leadership = await a.lead();
    let lost = 0;
    let count = 0;
    proxy.on((request) => {
      if (!isHeartbeat(request) || lost === 60) return undefined;
      count += 1;
      if (count % 2 === 0) return undefined;
      lost += 1;
      return { kind: 'lose-reply', by: 'reset' };
    });
    await until('sixty lost replies', () => lost === 60 || a.seen('lost').length > 0);
    await heartbeats(a, 2);
    leadership.assertHeld();
    // The candidate recognises its own applied write, so the next one succeeds at once.
    expect(a.requests.filter(({ operation, outcome }) => operation === 'renew' && outcome === 'refused')).toEqual([]);
    expect(a.seen('lost')).toEqual([]);
    expect(await a.office()).toMatchObject({ term: 1, holder: a.election.id });
  });

  // An unknown outcome is not a loss, and a counter that may have landed must not be reused.
  test('after a heartbeat without any reply, the next one has a higher counter', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, leaseMs: 20_000 });
    const leadership = await a.lead();
    const lost = proxy.next(isHeartbeat, { kind: 'lose-reply', by: 'hang' }, { times: 2 });
    await lost.happened;
    await heartbeats(a, 2);
    leadership.assertHeld();
    expect(a.seen('lost')).toEqual([]);
    expect(a.requests.filter(({ outcome }) => outcome === 'unknown')).toHaveLength(2);
    const beats = a.seen('heartbeat').map(({ beat }) => beat);
    expect(beats).toEqual([...new Set(beats)].sort((x, y) => x - y));
  });

  // Otherwise the candidate would think that another has won, and wait out its own lease.
  test('an applied acquisition that is reported as refused is recognised at once', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const created = proxy.next(isCreate, { kind: 'lose-reply', by: 'reset' });
    const first = await a.lead();
    await created.happened;
    expect(first.term).toBe(1);
    await first.resign();

    const b = scene.candidate({ via: proxy });
    const acquired = proxy.next(isAcquire, { kind: 'lose-reply', by: 'reset' });
    const second = await b.lead();
    await acquired.happened;
    expect(second.term).toBe(2); // waiting out its own lease would have cost a term
    expect(b.requests.filter(({ operation }) => operation === 'acquire')).toHaveLength(1);
  });

  // The owner token must not change, and the lease must not count from the read that found the win.
  test('an acquisition whose replies are all lost is read back with the same term and owner token, and renewed before use', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const lost = proxy.next(isCreate, { kind: 'lose-reply', by: 'hang' });
    const leadership = await a.lead();
    await lost.happened;
    expect(leadership.term).toBe(1);
    const creates = a.requests.filter(({ operation }) => operation === 'create');
    expect(creates.map(({ outcome }) => outcome)).toEqual(['refused', 'unknown']); // the hedge returns the record
    expect(a.seen('heartbeat').length).toBeGreaterThan(0);
    expect(await a.office()).toMatchObject({ term: 1, holder: a.election.id });
    expect(a.seen('lost')).toEqual([]);
  });

  test('a fence that was raised with a lost reply is recognised', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, ...LONG_TIMINGS });
    const lost = proxy.next(isRaise, { kind: 'lose-reply', by: 'reset' });
    const leadership = await a.lead();
    await lost.happened;
    expect(leadership.term).toBe(1);
    expect(await statusesOf(proxy, isRaise)).toEqual([200, 400]);
  });

  test('a resignation whose reply is lost reports `released`', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, ...LONG_TIMINGS });
    const leadership = await a.lead();
    const lost = proxy.next(isResign, { kind: 'lose-reply', by: 'reset' });
    expect(await leadership.resign()).toEqual({ released: true });
    await lost.happened;
    expect(await statusesOf(proxy, isResign)).toEqual([200, 400]);
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['resigned']);
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned' });
  });

  test('a resignation without any reply is retried and confirmed', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, leaseMs: 20_000 });
    const leadership = await a.lead();
    proxy.next(isResign, { kind: 'lose-reply', by: 'hang' }, { times: 2 });
    expect(await leadership.resign()).toEqual({ released: true });
  });

  // The old leader's retry must not release the new leader's lease.
  test('a hand-over whose reply is lost elects the challenger once', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, yieldTo: 'priority' });
    const b = scene.candidate({ priority: 5 });
    const stop = new AbortController();
    scene.afterwards(() => stop.abort());
    const lost = proxy.next(isHandOver, { kind: 'lose-reply', by: 'reset' });
    void a.election.run(untilAborted, { signal: stop.signal });
    await until('a leads', () => a.seen('elected').length === 1);
    const newcomer = await b.lead();
    await lost.happened;
    expect(newcomer.term).toBe(2);
    await until('a has released', () => a.seen('released').length === 1);
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]);
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['yielded']);
    await heartbeats(b, 2);
    newcomer.assertHeld();
    expect(b.seen('lost')).toEqual([]);
    expect(proxy.log.filter(isResign)).toEqual([]);
  });

  // The refused retry of a successful revoke must not be reported as "not revoked".
  test('a revoke whose reply is lost reports success', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate();
    const operator = scene.candidate({ via: proxy, ...LONG_TIMINGS });
    const leadership = await a.lead();
    const lost = proxy.next(isRevoke, { kind: 'lose-reply', by: 'reset' });
    const { revoked, status } = await operator.election.revoke({ term: leadership.term, holder: leadership.id });
    await lost.happened;
    expect(revoked).toBe(true);
    expect(status).toMatchObject<Partial<LeaderStatus>>({
      term: 1,
      holder: undefined,
      reason: 'revoked',
      previous: 'a',
    });
    await until('a knows', () => a.seen('lost').length === 1);
    expect(a.seen('lost')[0]?.reason).toBe('revoked');
  });
});

describe('counting the lease from the reply', () => {
  // If the lease counted from the reply, all of HOLD_MS would be left at the `heartbeat` event.
  test('the lease counts from before the request was sent, however slow the reply', async ({ scene }) => {
    const proxy = await scene.proxy();
    const slow = { leaseMs: 4_000, renewMs: 1_000, stepDownMs: 200, requestTimeoutMs: 1_000 };
    const a = scene.candidate({ via: proxy, ...slow, client: scene.client(proxy, 3_000) });
    const holdMs = slow.leaseMs * 0.99;
    const leadership = await a.lead();
    const left: { remainingMs: number; latencyMs: number }[] = [];
    a.election.on('heartbeat', ({ latencyMs }) => left.push({ remainingMs: leadership.remainingMs(), latencyMs }));
    proxy.next(isHeartbeat, { kind: 'delay', afterMs: 250 });
    const measured = await until('the slow heartbeat', () => left.find(({ latencyMs }) => latencyMs >= 240));
    expect(measured.remainingMs).toBeLessThanOrEqual(holdMs - measured.latencyMs);
    expect(measured.remainingMs).toBeGreaterThan(0);
  });

  // The first try may be the one that landed, at an unknown time.
  test('an acquisition without a reply grants no lease time until the first heartbeat', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    proxy.next(isCreate, { kind: 'lose-reply', by: 'hang' });
    const leadership = await a.lead();
    const asked = performance.now();
    const left = leadership.remainingMs();
    expect(a.seen('heartbeat').length).toBeGreaterThan(0);
    const elapsed = asked - proxy.log.findLast((one) => isHeartbeat(one) && one.at <= asked)!.at;
    expect(left).toBeLessThanOrEqual(HOLD_MS - elapsed + 1);
  });
});

describe('duplicate deliveries', () => {
  // Writes must be idempotent. Otherwise a duplicate would take a second term, restore an old version, or release the
  // next leader's lease.
  test('delivering every write twice, the second time late, changes nothing', async ({ scene }) => {
    const proxy = await scene.proxy();
    const late = latch();
    const take = proxy.on((request) => (isWrite(request) ? { kind: 'duplicate', release: late.release } : undefined));
    const a = scene.candidate({ via: proxy, ...longer(2) });
    const leadership = await a.lead();
    await heartbeats(a, 3);
    expect(await leadership.resign()).toEqual({ released: true });
    const b = scene.candidate({ via: proxy, ...longer(2) });
    const next = await b.lead();
    await heartbeats(b, 2);
    take();
    late.open();
    const doubled = proxy.log.filter(({ fault }) => fault?.kind === 'duplicate');
    const statuses = await Promise.all(doubled.map(({ landed }) => landed));
    expect(statuses.length).toBeGreaterThanOrEqual(10);
    expect(statuses.every(([first, second]) => first === 200 && second === 400)).toBe(true);
    next.assertHeld();
    expect(next.term).toBe(2);
    await heartbeats(b, 2);
    expect(b.seen('lost')).toEqual([]);
    expect(await b.office()).toMatchObject({ term: 2, holder: b.election.id });
  });

  // A wake-up must neither start a second loop nor shorten the wait for expiry.
  test('a hundred simultaneous wake-ups cost no term and no write', async ({ scene }) => {
    const a = scene.candidate();
    const b = scene.candidate();
    const leadership = await a.lead();
    const stop = new AbortController();
    const campaigning = b.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await until('b has seen the leader', () => b.seen('office').length === 1);
    const readsBefore = b.requests.length;
    for (let n = 0; n < 100; n += 1) {
      b.election.wake();
      a.election.wake();
    }
    await heartbeats(a, 3);
    leadership.assertHeld();
    expect(b.requests.length - readsBefore).toBeLessThan(20);
    expect(b.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
    await expect(b.election.run(() => {})).rejects.toMatchObject({ code: 'Busy' }); // a duplicate start
    stop.abort();
    await campaigning;
  });
});
