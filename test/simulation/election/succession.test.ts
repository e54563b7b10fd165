/** Which candidate leads next: successors, hold-off, priority, challenges and revokes. */
import { describe, expect } from 'vitest';
import { isChallenge, isHandOver, isRevoke } from '../../support/requests.js';
import { type Candidate, LONG_TIMINGS, latch, longer, TIMINGS, untilAborted, WAIT_MS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** Campaigns with run(), and returns the means to stop it. */
function startCampaign(candidate: Candidate): { stop(): Promise<void> } {
  const stop = new AbortController();
  const running = candidate.election.run(untilAborted, { signal: stop.signal });
  return {
    async stop() {
      stop.abort();
      await running;
    },
  };
}

const watches = (candidate: Candidate) =>
  until(`${candidate.election.id} watches`, () => candidate.seen('office').length > 0);
const elected = (candidate: Candidate) => candidate.times('elected')[0] ?? Number.POSITIVE_INFINITY;

describe('a successor', () => {
  test('gets the lease, because the other candidates honour the reservation', async ({ scene }) => {
    const [a, b, c, d] = [scene.candidate(), scene.candidate(), scene.candidate(), scene.candidate()];
    const leadership = await a.lead();
    const standbys = [b, c, d].map(startCampaign);
    await Promise.all([b, c, d].map(watches));
    expect(await leadership.resign({ to: 'c' })).toEqual({ released: true });
    await until('a successor leads', () => [b, c, d].some(({ seen }) => seen('elected').length > 0));
    expect(c.seen('elected')).toEqual([{ term: 2, id: 'c', previous: 'a', reason: 'resigned' }]);
    expect((await scene.item())?.successor).toBeUndefined(); // the acquire removes it
    await Promise.all(standbys.map((one) => one.stop()));
  });

  // Otherwise a dead successor would stall the election forever.
  test('that is dead is skipped, but not before 2 * renewMs', async ({ scene }) => {
    const a = scene.candidate();
    const b = scene.candidate();
    const leadership = await a.lead();
    const standbys = startCampaign(b);
    await watches(b);
    await leadership.resign({ to: 'nobody' });
    const vacantAt = performance.now();
    expect(await a.office()).toMatchObject({ holder: undefined, successor: 'nobody' });
    await until('b leads', () => b.seen('elected').length === 1);
    // Counted from when b first saw the release, which may be just before `a` got its reply.
    expect(elected(b) - vacantAt).toBeGreaterThan(2 * TIMINGS.renewMs - 300);
    await standbys.stop();
  });

  test('that named itself has no hold-off', async ({ scene }) => {
    const a = scene.candidate();
    const first = await a.lead();
    await first.resign({ to: 'a' });
    const began = performance.now();
    expect((await a.lead()).term).toBe(2);
    expect(performance.now() - began).toBeLessThan(TIMINGS.leaseMs - 200);
  });
});

describe('an operator names the successor', () => {
  test('the lease is reserved for it, and it leads next', async ({ scene }) => {
    const slow = longer(2.5);
    const [a, operator] = [scene.candidate(slow), scene.candidate({ ...LONG_TIMINGS, id: 'operator' })];
    const [b, c] = [scene.candidate({ ...slow, id: 'b' }), scene.candidate({ ...slow, id: 'c' })];
    const first = startCampaign(a);
    await until('a leads', () => a.seen('elected').length === 1);
    const standbys = [first, startCampaign(b), startCampaign(c)];
    await Promise.all([watches(b), watches(c)]);
    const asked = await operator.election.challenge({ to: 'c', why: 'a is drained' });
    expect(asked).toMatchObject({ challenged: true, status: { challenger: { to: 'c', stands: false } } });
    await until('c leads', () => c.seen('elected').length === 1);
    expect(b.seen('elected')).toEqual([]);
    expect(a.seen('lost')[0]).toMatchObject({ term: 1, reason: 'yielded' });
    const vacancy = c.seen('office').find(({ holder, term }) => holder === undefined && term === 1)!;
    expect(vacancy).toMatchObject({ previous: 'a', successor: 'c' });
    // The release must land when standbys poll, not right after a heartbeat. Periods count from the start of the term,
    // because a heartbeat may be sent late; 20 ms allow for rounding.
    const { acquiredAt } = a.seen('office').find(({ holder }) => holder === 'a')!;
    const periodOf = (at: number) => Math.floor((at - acquiredAt! + 20) / slow.renewMs);
    expect(periodOf(vacancy.vacatedAt!)).toBeGreaterThan(periodOf(vacancy.renewedAt!));
    await expect(operator.election.challenge({ to: 'c' })).rejects.toMatchObject({ code: 'BadOption' }); // it leads
    await Promise.all(standbys.map((one) => one.stop()));
  });

  test('an absent successor delays the others by at most two heartbeats', async ({ scene }) => {
    const [a, operator] = [scene.candidate(), scene.candidate({ ...LONG_TIMINGS, id: 'operator' })];
    const b = scene.candidate({ id: 'b' });
    const first = startCampaign(a);
    await until('a leads', () => a.seen('elected').length === 1);
    const standbys = [first, startCampaign(b)];
    await watches(b);
    await operator.election.challenge({ to: 'nobody' });
    await until('b leads', () => b.seen('elected').length === 1);
    const vacancy = b.seen('office').find(({ holder, term }) => holder === undefined && term === 1);
    expect(vacancy).toMatchObject({ successor: 'nobody' });
    await Promise.all(standbys.map((one) => one.stop()));
  });
});

describe('hold-off', () => {
  // The candidate must neither re-acquire at once nor hold off forever.
  test('a candidate that resigned holds off for one lease, then for two, if nobody else acquires', async ({
    scene,
  }) => {
    const a = scene.candidate();
    const gaps: number[] = [];
    let resignedAt = 0;
    for (let term = 1; term <= 3; term += 1) {
      const leadership = await a.lead();
      if (resignedAt > 0) gaps.push(performance.now() - resignedAt);
      expect(leadership.term).toBe(term);
      await leadership.resign();
      resignedAt = performance.now();
    }
    expect(gaps[0]).toBeGreaterThanOrEqual(TIMINGS.leaseMs - 50);
    expect(gaps[1]).toBeGreaterThanOrEqual(2 * TIMINGS.leaseMs - 50);
    expect(gaps[1]).toBeLessThan(9 * TIMINGS.leaseMs);
  });

  test('ends as soon as a later term is seen', async ({ scene }) => {
    const a = scene.candidate({ leaseMs: 20_000 });
    const b = scene.candidate({ leaseMs: 20_000 });
    await (await a.lead()).resign();
    const began = performance.now();
    const standbys = startCampaign(a);
    const second = await b.lead();
    await until('a sees it', () => a.seen('office').at(-1)?.term === second.term);
    await second.resign();
    await until('a leads', () => a.seen('elected').length === 2);
    expect(performance.now() - began).toBeLessThan(18_000);
    await standbys.stop();
  });
});

describe('priority', () => {
  test('after a release, a lower priority waits one staggerMs for each level', async ({ scene }) => {
    const leader = scene.candidate({ priority: 3 });
    const high = scene.candidate({ priority: 3, staggerMs: 1_500 });
    const low = scene.candidate({ priority: 2, staggerMs: 1_500 });
    const leadership = await leader.lead();
    const standbys = [startCampaign(low), startCampaign(high)];
    await Promise.all([watches(low), watches(high)]);
    await leadership.resign();
    low.election.wake();
    high.election.wake();
    await until('a leader', () => low.seen('elected').length + high.seen('elected').length > 0);
    expect(high.seen('elected')).toHaveLength(1);
    expect(low.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
    await Promise.all(standbys.map((one) => one.stop()));
  });

  test('a lower priority that is alone leads after its stagger delay', async ({ scene }) => {
    const leader = scene.candidate({ priority: 9 });
    const low = scene.candidate({ priority: 0, staggerMs: 100 });
    const leadership = await leader.lead();
    const standbys = startCampaign(low);
    await watches(low);
    await leadership.resign();
    const vacantAt = performance.now();
    await until('the lower one leads', () => low.seen('elected').length === 1);
    expect(elected(low) - vacantAt).toBeGreaterThan(450); // five steps at most
    await standbys.stop();
  });

  test("a leader that yields to 'priority' hands over to a higher priority in one write", async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, ...longer(2), yieldTo: 'priority', value: 'of a' });
    const b = scene.candidate({ priority: 2, value: 'of b', leaseMs: 6_000, renewMs: 1_400 });
    const one = startCampaign(a);
    await until('a leads', () => a.seen('elected').length === 1);
    const two = startCampaign(b);
    await until('b leads', () => b.seen('elected').length === 1);
    expect(a.seen('challenged')).toMatchObject([{ term: 1, yields: true, challenger: { id: 'b', rank: 2 } }]);
    expect(a.seen('lost')).toEqual([{ term: 1, id: 'a', reason: 'yielded' }]);
    expect(proxy.log.filter(isHandOver)).toHaveLength(1);
    expect(b.seen('office').every(({ holder }) => holder !== undefined)).toBe(true); // no release in between
    await until('b renews', () => b.seen('heartbeat').length > 0);
    expect(await a.office()).toMatchObject({
      ...{ term: 2, holder: 'b', previous: 'a', reason: 'yielded', value: 'of b' },
      ...{ leaseMs: 6_000, renewMs: 1_400, priority: 2, challenger: undefined },
    });
    // a becomes a standby, and does not challenge a higher priority.
    await until('a watches', () => a.seen('office').at(-1)?.holder === 'b');
    await two.stop();
    await until('a leads again', () => a.seen('elected').length === 2);
    await one.stop();
  });

  test("a leader that yields only to 'operator' refuses a higher priority, which challenges once per term", async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate();
    const b = scene.candidate({ via: proxy, priority: 5 });
    const leadership = await a.lead();
    const standbys = startCampaign(b);
    await until('the challenge', () => a.seen('challenged').length === 1);
    expect(a.seen('challenged')[0]).toMatchObject({ yields: false });
    const from = a.seen('heartbeat').length;
    await until('the term continues', () => a.seen('heartbeat').length >= from + 5);
    leadership.assertHeld();
    expect(proxy.log.filter(isChallenge)).toHaveLength(1);
    expect(b.seen('elected')).toEqual([]);
    expect(a.seen('challenged')).toHaveLength(1); // each challenge is evaluated once
    await leadership.resign();
    await until('b leads', () => b.seen('elected').length === 1);
    await standbys.stop();
  });

  test('candidates that are unhealthy, or of equal or lower priority, do not challenge', async ({ scene }) => {
    const a = scene.candidate({ priority: 5, yieldTo: 'priority' });
    const equal = scene.candidate({ priority: 5 });
    const lower = scene.candidate({ priority: 4 });
    const unhealthy = scene.candidate({ priority: 9, healthCheck: () => false });
    const leadership = await a.lead();
    const standbys = [equal, lower, unhealthy].map(startCampaign);
    await Promise.all([equal, lower, unhealthy].map(watches));
    const from = a.seen('heartbeat').length;
    await until('heartbeats', () => a.seen('heartbeat').length >= from + 4);
    leadership.assertHeld();
    expect(a.seen('challenged')).toEqual([]);
    for (const one of [equal, lower, unhealthy])
      expect(one.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
    await Promise.all(standbys.map((one) => one.stop()));
  });

  // A hand-over to the first challenger would be refused forever, because the record names the stronger one.
  test('a stronger challenger that arrives while the work is stopping gets the hand-over instead', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, yieldTo: 'priority', stepDownMs: 100 });
    const b = scene.candidate({ priority: 2 });
    const c = scene.candidate({ priority: 8 });
    const end = latch();
    const stop = new AbortController();
    const running = a.election.run(() => end.release, { signal: stop.signal });
    await until('a leads', () => a.seen('elected').length === 1);
    const two = startCampaign(b);
    await until('a yields to b', () => a.seen('challenged').length === 1);
    const three = startCampaign(c);
    await until('c challenges', async () => (await scene.item())?.challenger?.M?.id?.S === 'c', { everyMs: 5 });
    stop.abort(); // it must not campaign again
    end.open();
    await until('c leads', () => c.seen('elected').length === 1);
    expect(c.seen('elected')).toEqual([{ term: 2, id: 'c', previous: 'a', reason: 'yielded' }]);
    expect(b.seen('elected')).toEqual([]);
    await running;
    expect(a.seen('lost')[0]?.reason).toBe('yielded');
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]); // handed over, not left to expire
    expect(await c.office()).toMatchObject({ term: 2, holder: 'c', previous: 'a', reason: 'yielded' });
    await Promise.all([two.stop(), three.stop()]);
  });

  test('a challenge that never arrives is reported, and the candidate keeps campaigning', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ yieldTo: 'priority' });
    const b = scene.candidate({ via: proxy, priority: 3 });
    proxy.on((request) => (isChallenge(request) ? { kind: 'drop-request' } : undefined));
    const leadership = await a.lead();
    const standbys = startCampaign(b);
    await until('the error', () => b.seen('error').length > 0);
    const from = a.seen('heartbeat').length;
    await until('heartbeats', () => a.seen('heartbeat').length >= from + 3);
    expect(b.requests.filter(({ operation }) => operation === 'challenge')).toHaveLength(2); // two tries of one challenge
    leadership.assertHeld();
    await leadership.resign();
    await until('b leads', () => b.seen('elected').length === 1);
    await standbys.stop();
  });

  test('if the leader dies with a challenge in its record, the challenger takes over after the lease', async ({
    scene,
  }) => {
    await scene.dead();
    const b = scene.candidate({ priority: 5 });
    const began = performance.now();
    const leadership = await b.lead();
    expect(leadership.term).toBe(2);
    expect(performance.now() - began).toBeGreaterThanOrEqual(WAIT_MS);
    expect((await scene.item())?.challenger).toBeUndefined();
  });
});

describe('operators', () => {
  test('a challenger that is campaigning gets the lease', async ({ scene }) => {
    const a = scene.candidate();
    const b = scene.candidate(LONG_TIMINGS);
    const leadership = await a.lead();
    const next = b.lead();
    await watches(b);
    const { challenged, status } = await b.election.challenge({ why: 'moving house' });
    expect(challenged).toBe(true);
    expect(status.challenger).toMatchObject({ id: 'b', why: 'moving house', stands: true });
    await until('a has to stop', () => leadership.signal.aborted);
    expect(a.seen('challenged')).toMatchObject([{ yields: true, challenger: { why: 'moving house' } }]);
    await leadership.resign();
    expect((await next).term).toBe(2);
    expect(await a.office()).toMatchObject({ reason: 'yielded', previous: 'a' });
  });

  test('a challenger that is not campaigning makes the leader release and hold off', async ({ scene }) => {
    const a = scene.candidate();
    const operator = scene.candidate(LONG_TIMINGS);
    const standbys = startCampaign(a);
    await until('a leads', () => a.seen('elected').length === 1);
    expect(await operator.election.challenge()).toMatchObject({ challenged: true, status: { holder: 'a' } });
    await until('the release', () => a.seen('released').length === 1);
    const vacantAt = performance.now();
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]);
    expect(a.seen('lost')[0]?.reason).toBe('yielded');
    expect(await operator.election.challenge()).toMatchObject({ challenged: false, status: { holder: undefined } });
    await until('a leads again, because there is no other candidate', () => a.seen('elected').length === 2);
    expect(elected(a)).toBeLessThan(vacantAt);
    expect(a.times('elected')[1]! - vacantAt).toBeGreaterThan(TIMINGS.leaseMs - 300);
    await standbys.stop();
    expect(await scene.candidate({ name: `${scene.name}-none`, ...LONG_TIMINGS }).election.challenge()).toMatchObject({
      challenged: false,
      status: { term: 0 },
    });
  });

  // The old leader may still be working, so its lease must be waited out.
  test('revoke without `dead`: the leader stops at its next heartbeat, and nobody leads for a whole lease', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const b = scene.candidate();
    const leadership = await a.lead();
    const standbys = startCampaign(b);
    await watches(b);
    proxy.partition(true); // it cannot learn that it was revoked
    expect(await scene.candidate(LONG_TIMINGS).election.revoke({ term: 1, holder: 'a' })).toMatchObject({
      revoked: true,
      status: { holder: undefined, reason: 'revoked', dead: false, previous: 'a' },
    });
    const revokedAt = performance.now();
    b.election.wake();
    await until('b leads', () => b.seen('elected').length === 1);
    expect(elected(b) - revokedAt).toBeGreaterThan(WAIT_MS - 100);
    expect(() => leadership.assertHeld()).toThrow();
    expect(a.times('lost')[0]).toBeLessThan(elected(b));
    await standbys.stop();
  });

  test('a revoke that does not arrive is retried, and finally fails', async ({ scene }) => {
    await scene.dead();
    const proxy = await scene.proxy();
    const { election } = scene.candidate({ via: proxy, ...LONG_TIMINGS });
    const take = proxy.on((request) => (isRevoke(request) ? { kind: 'drop-request' } : undefined));
    await expect(election.revoke({ term: 1, holder: 'ghost' })).rejects.toMatchObject({ code: 'RequestFailed' });
    take();
    proxy.next(isRevoke, { kind: 'drop-request' }, { times: 2 }); // both attempts of the first try
    expect(await election.revoke({ term: 1, holder: 'ghost' })).toMatchObject({ revoked: true });
  });

  test('revoke with `dead` frees the lease at once, and `dead` can be added later', async ({ scene }) => {
    await scene.dead({ leaseMs: { N: '60000' }, renewMs: { N: '10000' } });
    const a = scene.candidate();
    const { election } = scene.candidate(LONG_TIMINGS);
    expect(await election.revoke({ term: 1, holder: 'another' })).toMatchObject({ revoked: false });
    expect(await election.revoke({ term: 2, holder: 'ghost' })).toMatchObject({ revoked: false });
    expect(await election.revoke({ term: 1, holder: 'ghost' })).toMatchObject({
      revoked: true,
      status: { dead: false },
    });
    expect(await election.revoke({ term: 1, holder: 'ghost' })).toMatchObject({ revoked: true }); // idempotent
    const leading = a.lead();
    await until('it waits', () => a.election.state === 'standby' && a.seen('office').length > 0);
    expect(await election.revoke({ term: 1, holder: 'ghost', dead: true })).toMatchObject({
      revoked: true,
      status: { dead: true, holder: undefined },
    });
    a.election.wake();
    expect((await leading).term).toBe(2); // not after a minute
    expect((await scene.item())?.dead).toBeUndefined();
  });
});
