/** Network faults: delayed writes, throttling, errors, partitions and outages. */
import { describe, expect } from 'vitest';
import { type Clock, realClock } from '../../../lib/base/clock.js';
import type { FaultProxy, SeenRequest } from '../../support/fault-proxy.js';
import { isAcquire, isCreate, isHeartbeat, isRaise, isResign, isWrite } from '../../support/requests.js';
import { HOLD_MS, latch, type Scene, TIMINGS, untilAborted, WAIT_MS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** Holds matching requests until the latch is opened, then waits until all have landed. */
function holdAll(proxy: FaultProxy, matches: (request: SeenRequest) => boolean) {
  const { release, open } = latch();
  const off = proxy.on((request) => (matches(request) ? { kind: 'hold', release } : undefined));
  const held = () => proxy.log.filter(({ fault }) => fault?.kind === 'hold');
  return {
    held,
    off,
    /** The statuses of the requests that landed. */
    async open() {
      off();
      open();
      return (await Promise.all(held().map(({ landed }) => landed))).flat();
    },
  };
}

/** How many of them were applied. Requests that were held together land in any order. */
const applied = (statuses: readonly number[]) => statuses.filter((status) => status === 200).length;

const version = async (scene: Scene) => {
  const item = await scene.item();
  return `${item?.term?.N}.${item?.beat?.N}`;
};

describe('delayed writes', () => {
  // Without `beat < next` in the condition, the counter would decrease and an old version would come back.
  test('a heartbeat that lands after later ones changes nothing', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, leaseMs: 20_000 });
    const leadership = await a.lead();
    const late = latch();
    const held = proxy.next(isHeartbeat, { kind: 'hold', release: late.release }, { times: 2 });
    await held.happened;
    const from = a.seen('heartbeat').length;
    await until('later heartbeats', () => a.seen('heartbeat').length >= from + 2);
    const before = (await scene.item())!;
    late.open();
    await held.landed;
    expect(Number((await scene.item())?.beat?.N)).toBeGreaterThanOrEqual(Number(before.beat?.N));
    const late400 = (await Promise.all(proxy.log.filter(({ fault }) => fault).map(({ landed }) => landed))).flat();
    expect(late400).toEqual([400, 400]);
    leadership.assertHeld();
    expect(a.seen('lost')).toEqual([]);
  });

  // The condition must compare more than the holder's id.
  test("a heartbeat that lands after the next leader's acquisition is refused, even with the same id", async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy, id: 'same' });
    await a.lead();
    const late = holdAll(proxy, isWrite);
    const b = scene.candidate({ id: 'same' });
    const next = await b.lead();
    expect(next.term).toBe(2);
    expect(late.held().length).toBeGreaterThan(0);
    const beats = b.seen('heartbeat').length;
    expect((await late.open()).every((status) => status === 400)).toBe(true);
    await until('another heartbeat', () => b.seen('heartbeat').length > beats);
    next.assertHeld();
    expect(b.seen('lost')).toEqual([]);
  });

  // If the campaign forgot its write, there would be no leader for a whole lease.
  test('an acquisition that lands while its campaign is aborted is released', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const late = holdAll(proxy, isCreate);
    const stop = new AbortController();
    const campaign = a.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await until('the create is in flight', () => late.held().length > 0, { everyMs: 2 });
    stop.abort(new Error('enough'));
    expect(applied(await late.open())).toBe(1);
    expect(await campaign).toMatchObject({ message: 'enough' });
    expect(a.seen('elected')).toEqual([]);
    expect(a.seen('lost')).toEqual([]);
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned' });
    expect(a.election.state).toBe('idle');
    expect((await scene.candidate().lead()).term).toBe(2);
  });

  test('an acquisition whose replies are lost is found and released when its campaign is aborted', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const lost = proxy.next(isCreate, { kind: 'lose-reply', by: 'hang' });
    const stop = new AbortController();
    const campaign = a.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await until('it is applied', () => scene.item());
    stop.abort(new Error('enough'));
    await lost.happened;
    expect(await campaign).toEqual(new Error('enough')); // no failure is reported: the lease was won, then released
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned' });
    expect(a.seen('elected')).toEqual([]);
  });

  // The orphaned write must neither start a leadership nor block the election.
  test('an acquisition that lands long after its campaign was aborted elects nobody, and costs one lease', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const late = holdAll(proxy, isCreate);
    const stop = new AbortController();
    // The error has the signal's reason and the last failure.
    const givenUp = expect(a.election.campaign({ signal: stop.signal })).rejects.toMatchObject({
      code: 'RequestFailed',
      message: expect.stringContaining('TimeoutError'),
      details: { reason: expect.objectContaining({ name: 'TimeoutError' }) },
    });
    await until('a try without a reply', () =>
      a.requests.some(({ operation, outcome }) => operation === 'create' && outcome === 'unknown'),
    );
    stop.abort(new DOMException('It has taken too long.', 'TimeoutError'));
    await givenUp;
    expect(applied(await late.open())).toBe(1);
    expect(await version(scene)).toBe('1.0');
    const leadership = await a.lead(); // the same candidate also waits out its orphaned term
    expect(leadership.term).toBe(2);
    expect(a.seen('elected').map(({ term }) => term)).toEqual([2]);
  });

  // A retry must keep the owner token, and the lease must count from the first try.
  test('an acquisition with an unknown outcome that lands later is recognised, with the same term and owner token', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const first = scene.candidate();
    await (await first.lead()).resign();
    const a = scene.candidate({ via: proxy });
    const late = latch();
    const held = proxy.next(isAcquire, { kind: 'hold', release: late.release }, { times: 2 });
    const leading = a.lead();
    await held.happened;
    late.open();
    const leadership = await leading;
    expect(leadership.term).toBe(2);
    const attempts = proxy.log.filter(isAcquire).map(({ body }) => {
      const values = body.ExpressionAttributeValues as Record<string, { S?: string }>;
      return Object.values(values).find(({ S }) => S !== undefined && /^[\w-]{16}$/.test(S))?.S;
    });
    expect(attempts.length).toBeGreaterThanOrEqual(2);
    expect(new Set(attempts).size).toBe(1);
    await until('a heartbeat', () => a.seen('heartbeat').length > 0);
    expect(a.seen('lost')).toEqual([]);
  });

  // A refusal must not count as a win, and the lost version must not be retried.
  test('an acquisition that loses the race emits no loss, and the candidate continues from the returned record', async ({
    scene,
  }) => {
    await (await scene.candidate().lead()).resign();
    const proxy = await scene.proxy();
    const b = scene.candidate({ via: proxy });
    const late = holdAll(proxy, isAcquire);
    const leading = b.lead();
    await until('a refused acquire', async () => {
      await until('an acquisition in flight', () => late.held().length > 0, { everyMs: 1 });
      await scene.table.set(scene.name, 'beat', { N: '99' }); // another candidate's write came first
      await late.open();
      return b.requests.some(({ operation, outcome }) => operation === 'acquire' && outcome === 'refused');
    });
    expect((await leading).term).toBe(2);
    expect(b.seen('elected')).toEqual([{ term: 2, id: b.election.id, previous: 'a', reason: 'resigned' }]);
    expect(b.errorCodes()).toEqual([]);
  });

  // Work that started on the remainder of a lease would have to stop at once, or would overrun it.
  test('renews before starting the work if too little of the lease is left after raising the fence', async ({
    scene,
  }) => {
    let frozenMs = 0;
    const clock: Clock = {
      now: () => ({ mono: realClock.now().mono, wall: realClock.now().wall + frozenMs }),
      after: (ms, run) => realClock.after(ms, run),
    };
    const a = scene.candidate({ effects: { clock } });
    a.election.on('request', ({ operation, outcome }) => {
      if (operation === 'raise' && outcome === 'applied') frozenMs = HOLD_MS - TIMINGS.stepDownMs;
    });
    const leadership = await a.lead();
    const leftAtElection = leadership.remainingMs();
    expect(a.log.findIndex(({ name }) => name === 'heartbeat')).toBeGreaterThanOrEqual(0);
    expect(a.log.findIndex(({ name }) => name === 'heartbeat')).toBeLessThan(
      a.log.findIndex(({ name }) => name === 'elected'),
    );
    expect(leftAtElection).toBeGreaterThan(TIMINGS.stepDownMs);
    expect(leadership.signal.aborted).toBe(false);
    expect(leadership.term).toBe(1);
  });

  test('a duplicated acquisition takes one term', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const again = latch();
    const doubled = proxy.next(isCreate, { kind: 'duplicate', release: again.release });
    const leadership = await a.lead();
    await until('a heartbeat', () => a.seen('heartbeat').length > 0);
    again.open();
    await doubled.landed;
    leadership.assertHeld();
    expect(await a.office()).toMatchObject({ term: 1, holder: 'a' });
  });

  test('resign() resolves false by the deadline if the table is unreachable, and its write may still land', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    const late = holdAll(proxy, isResign);
    const left = leadership.remainingMs();
    const began = performance.now();
    expect(await leadership.resign()).toEqual({ released: false });
    expect(performance.now() - began).toBeLessThanOrEqual(left + WAIT_MS);
    expect(await late.open()).toContain(200); // the last tries may still land, but resignation is final
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned' });
    expect(() => leadership.assertHeld()).toThrow();
    expect(a.seen('lost')).toHaveLength(1);
  });
});

describe('throttling and service errors', () => {
  test('failures at every step of an acquisition only delay it', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const faults = [
      proxy.next(({ op }) => op === 'GetItem', { kind: 'error500', applied: false }, { times: 2 }),
      proxy.next(isCreate, { kind: 'throttle' }, { times: 2 }),
      proxy.next(isRaise, { kind: 'error500', applied: true }, { times: 2 }),
    ];
    const leadership = await a.lead();
    await Promise.all(faults.map(({ happened }) => happened));
    expect(leadership.term).toBe(1);
    expect(await scene.item('fence')).toMatchObject({ term: { N: '1' } });
  });

  // Otherwise a leader that cannot start its work would hold the lease forever.
  test('if the fence cannot be raised within a lease, FenceBlocked is reported and the lease is released', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    proxy.on((request) => (isRaise(request) ? { kind: 'throttle' } : undefined));
    const stop = new AbortController();
    const campaign = a.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await until('the lease is released', () => a.seen('released').length === 1);
    expect(a.seen('error').map(({ code }) => code)).toContain('FenceBlocked');
    expect(a.seen('elected')).toEqual([]);
    expect(a.seen('lost')).toEqual([]);
    expect((await scene.candidate().lead()).term).toBe(2);
    stop.abort();
    await campaign;
  });
});

describe('partitions and outages', () => {
  // A leader must neither outlast its lease nor step down at the first failed heartbeat.
  test('an isolated leader works exactly until its own deadline, and only then does another lead', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const b = scene.candidate();
    const leadership = await a.lead();
    const next = b.lead();
    await until('b watches', () => b.seen('office').length === 1);
    await until('a heartbeat', () => a.seen('heartbeat').length >= 1);
    let heldAt = 0;
    const asking = setInterval(() => {
      try {
        leadership.assertHeld();
        heldAt = performance.now();
      } catch {}
    }, 2);
    scene.afterwards(() => clearInterval(asking));
    proxy.partition(true);
    const isolatedAt = performance.now();
    const second = await next;
    expect(second.term).toBe(2);
    expect(heldAt).toBeLessThan(b.times('elected')[0]!);
    expect(heldAt - isolatedAt).toBeGreaterThan(HOLD_MS - TIMINGS.renewMs - 400); // it did not give up early
    expect(a.times('lost')[0]).toBeLessThan(b.times('elected')[0]!);
    expect(a.seen('lost')[0]?.reason).toBe('expired');
  });

  test('during an outage longer than a lease nobody leads and requests back off, and a leader is elected afterwards', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const b = scene.candidate({ via: proxy });
    const stop = new AbortController();
    const terms: number[] = [];
    const running = [a, b].map(({ election }) =>
      election.run(
        async (leadership) => {
          terms.push(leadership.term);
          await untilAborted(leadership);
        },
        { signal: stop.signal },
      ),
    );
    await until('a leader', () => terms.length === 1);
    proxy.partition(true);
    const from = proxy.log.length;
    const began = performance.now();
    await until('the loss', () => a.seen('lost').length + b.seen('lost').length === 1);
    await until('both are standbys', () => [a, b].every(({ election }) => election.state !== 'stepping down'));
    await until('errors of both', () => [a, b].every(({ seen }) => seen('error').length >= 3));
    const seconds = (performance.now() - began) / 1000;
    expect(proxy.log.length - from).toBeLessThan(60 + seconds * 20); // bounded traffic
    expect(terms).toEqual([1]);
    proxy.partition(false);
    await until('the next leader', () => terms.length === 2);
    expect(terms).toEqual([1, 2]);
    stop.abort();
    await Promise.all(running);
  });

  test('an outage shorter than a lease has no effect', async ({ scene }) => {
    const proxy = await scene.proxy();
    const long = { leaseMs: 6_000, renewMs: 1_000, stepDownMs: 200, requestTimeoutMs: 500 };
    const a = scene.candidate({ via: proxy, ...long });
    const b = scene.candidate({ via: proxy, ...long });
    const leadership = await a.lead();
    const stop = new AbortController();
    const campaigning = b.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await until('b watches', () => b.seen('office').length === 1);
    proxy.partition(true);
    await until('two heartbeats are missed', () => a.seen('error').length >= 2);
    proxy.partition(false);
    const from = a.seen('heartbeat').length;
    await until('heartbeats again', () => a.seen('heartbeat').length >= from + 3);
    leadership.assertHeld();
    expect(a.seen('lost').concat(b.seen('lost'))).toEqual([]);
    expect(b.seen('elected')).toEqual([]);
    stop.abort();
    await campaigning;
  });
});
