/** Releasing one's own lease, and never another's. */
import { describe, expect } from 'vitest';
import { isHeartbeat, isResign, isWrite } from '../../../support/requests.js';
import { latch, longer, untilAborted } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../../support/virtual-scene.js';

describe('release deletes the record', () => {
  // If the record were deleted or had a TTL, fencing tokens would start again.
  test('terms increase across resignation, close, crash and restart with the same id', async ({ scene }) => {
    const terms: number[] = [];
    const resigned = await scene.candidate({ id: 'same' }).lead();
    terms.push(resigned.term);
    await resigned.resign();
    expect(await scene.item()).toMatchObject({ term: { N: '1' } });

    const closed = scene.candidate({ id: 'same' });
    const byClose = await closed.lead();
    terms.push(byClose.term);
    await Promise.all([closed.election.close(), byClose.resign()]);

    const proxy = await scene.proxy();
    const crashed = await scene.candidate({ id: 'same', via: proxy }).lead();
    terms.push(crashed.term);
    proxy.partition(true); // no more requests reach the table
    const restarted = await scene.candidate({ id: 'same' }).lead();
    terms.push(restarted.term);
    expect(terms).toEqual([1, 2, 3, 4]);
    expect(await scene.item('fence')).toMatchObject({ term: { N: '4' } });
    const item = (await scene.item())!;
    expect(Object.keys(item).filter((name) => /ttl|expires/i.test(name))).toEqual([]);
  });
});

describe('unconditional release', () => {
  // A late release that compared only the holder's id would free the next leader's lease.
  test('a resignation that lands after the next acquisition changes nothing, even with the same id', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const late = latch();
    const a = scene.candidate({ via: proxy, id: 'same' });
    const leadership = await a.lead();
    proxy.on((request) => (isResign(request) ? { kind: 'hold', release: late.release } : undefined));
    expect(await leadership.resign()).toEqual({ released: false }); // no reply until the lease expired
    const b = scene.candidate({ id: 'same' });
    const next = await b.lead();
    expect(next.term).toBe(2);
    const beats = b.seen('heartbeat').length;
    late.open();
    const landed = await Promise.all(proxy.log.filter(isResign).map((entry) => entry.landed));
    expect(landed.length).toBeGreaterThan(0);
    expect(landed.flat().every((status) => status === 400)).toBe(true);
    await until('another heartbeat', () => b.seen('heartbeat').length > beats);
    next.assertHeld();
    expect(await b.office()).toMatchObject({ term: 2, holder: 'same' });
    expect(b.seen('lost')).toEqual([]);
  });
});

describe('release races a heartbeat', () => {
  // A heartbeat that landed after the release could revive the lease, and one just before it could make the release
  // fail.
  test('the release waits for a heartbeat in flight, which revives nothing if it lands late', async ({ scene }) => {
    const proxy = await scene.proxy();
    const late = latch();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    const held = proxy.next(isHeartbeat, { kind: 'hold', release: late.release });
    await until('a heartbeat in flight', () => proxy.log.some(({ fault }) => fault?.kind === 'hold'), { everyMs: 2 });
    const under = a.requests.length;
    const releasing = leadership.resign();
    expect(leadership.signal.aborted).toBe(true);
    expect(await releasing).toEqual({ released: true });
    await held.happened;
    // They finish in this order: the heartbeat (unknown), then the resignation.
    const [beat, ...rest] = a.requests.slice(under);
    expect(beat).toMatchObject({ operation: 'renew', outcome: 'unknown' });
    // On a slow engine, a retried resignation finds that the first try has landed.
    expect(new Set(rest.map(({ operation }) => operation))).toEqual(new Set(['resign']));
    const vacancy = await scene.item();
    expect(vacancy?.holder).toBeUndefined();
    late.open();
    await held.landed;
    expect(await scene.item()).toEqual(vacancy);
    expect((await scene.candidate().lead()).term).toBe(2); // at once, without waiting out a lease
  });

  test('no heartbeat is sent after resign(), however long the release takes', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, ...longer(2) }); // time for four tries
    const leadership = await a.lead();
    proxy.next(isResign, { kind: 'drop-request' }, { times: 4 });
    // Right after a reply no heartbeat is in flight, so the SDK cannot resend one.
    const beats = a.seen('heartbeat').length;
    await until('an answered heartbeat', () => a.seen('heartbeat').length > beats, { everyMs: 1 });
    const from = proxy.log.length;
    expect(await leadership.resign()).toEqual({ released: true });
    expect(proxy.log.slice(from).filter(isHeartbeat)).toEqual([]);
    expect(() => leadership.assertHeld()).toThrow();
  });
});

describe('release before the work has ended', () => {
  // Releasing at the abort would let the next leader's work overlap with this one's.
  test('the lease is released only after the work has ended, whatever the reason for stopping', async ({ scene }) => {
    const end = latch();
    const a = scene.candidate({ stepDownMs: 400 });
    const b = scene.candidate();
    let working = 0;
    const overlaps: number[] = [];
    const stop = new AbortController();
    const running = a.election.run(
      async (leadership) => {
        working += 1;
        await untilAborted(leadership);
        await end.release;
        working -= 1;
      },
      { signal: stop.signal },
    );
    await until('a works', () => working === 1);
    b.election.on('elected', () => overlaps.push(working));
    const next = b.lead();
    stop.abort(); // a timed close: the signal aborts just before the next heartbeat is due
    await until('the work must stop', () => a.election.state === 'stepping down', { everyMs: 5 });
    expect((await scene.item())?.holder).toEqual({ S: 'a' });
    expect(a.seen('lost')).toEqual([]);
    end.open();
    await running;
    await next;
    expect(overlaps).toEqual([0]);
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]);
  });

  test('a hand-over happens only after the work has ended', async ({ scene }) => {
    const end = latch();
    const a = scene.candidate({ yieldTo: 'priority' });
    const b = scene.candidate({ priority: 7 });
    let working = false;
    const overlaps: boolean[] = [];
    void a.election.run(async (leadership) => {
      working = true;
      await untilAborted(leadership);
      await end.release;
      working = false;
    });
    await until('a works', () => working);
    b.election.on('elected', () => overlaps.push(working));
    const next = b.lead();
    await until('a yields', () => a.seen('challenged').length === 1);
    expect(a.election.state).toBe('stepping down');
    expect((await scene.item())?.holder).toEqual({ S: 'a' });
    end.open();
    expect((await next).term).toBe(2);
    expect(overlaps).toEqual([false]);
    await a.election.close();
  });
});

describe('releasing many', () => {
  // A shutdown must neither stop at the first error nor wait for the unreachable election first.
  test('one unreachable election does not block the release of the others', async ({ scene }) => {
    const proxy = await scene.proxy();
    const names = ['one', 'two', 'three', 'four', 'five'].map((name) => `${scene.name}-${name}`);
    const candidates = names.map((name) => scene.candidate({ name, via: proxy }));
    const stop = new AbortController();
    const running = candidates.map(({ election }) => election.run(untilAborted, { signal: stop.signal }));
    await until('all lead', () => candidates.every(({ election }) => election.state === 'leading'));
    const unreachable = names[2]!;
    proxy.on((request) =>
      isWrite(request) && JSON.stringify(request.body).includes(unreachable) ? { kind: 'drop-request' } : undefined,
    );
    stop.abort();
    const closed = await Promise.allSettled([...running, ...candidates.map(({ election }) => election.close())]);
    expect(closed.every(({ status }) => status === 'fulfilled')).toBe(true);
    expect(candidates.map(({ seen }) => seen('released').at(-1)?.released)).toEqual([true, true, false, true, true]);
    for (const name of names) {
      const item = await scene.item('leader', name);
      expect(item?.holder === undefined, name).toBe(name !== unreachable);
    }
  });
});

describe('a release that fails at once', () => {
  // Regression: a leader whose table was gone wrote and reported sixteen times a second until its lease expired.
  test('is retried with backoff until the lease expires', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    proxy.on((request) => (isResign(request) ? { kind: 'throttle' } : undefined));
    expect(await leadership.resign()).toEqual({ released: false });
    const tries = a.requests.filter(({ operation }) => operation === 'resign').length;
    expect(tries).toBeGreaterThan(2);
    expect(tries).toBeLessThan(14); // in 2 s; without backoff there would be more than thirty
  });
});
