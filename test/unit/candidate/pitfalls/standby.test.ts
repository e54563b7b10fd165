/** Standbys, and what they may assume. */

import { describe, expect } from 'vitest';
import { Election, type ElectionOptions } from '../../../../lib/index.js';
import { DynamoLeaseStore } from '../../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../../lib/lease/key.js';
import type { LeaseRecord } from '../../../../lib/lease/record.js';
import { takeInternalErrors } from '../../../support/internal-errors.js';
import { isAcquire, isCreate, isHeartbeat } from '../../../support/requests.js';
import { LONG_TIMINGS, latch, longer, type Scene, TIMINGS, WAIT_MS } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../../support/virtual-scene.js';

/** The allowance for a takeover beyond the lease: jitter, one read and two writes. */
const ALLOWANCE_MS = 2.5 * TIMINGS.leaseMs;

const storeOf = (scene: Scene) => new DynamoLeaseStore(scene.client(), scene.table.tableName, electionKeys(scene.name));

describe('a background error', () => {
  // An exception in the background must end neither the process nor the loop.
  test('a store that throws anything at all only delays the election', async ({ scene }) => {
    const real = storeOf(scene);
    const unhandled: unknown[] = [];
    const note = (error: unknown) => unhandled.push(error);
    process.on('unhandledRejection', note);
    scene.afterwards(() => process.off('unhandledRejection', note));
    const faults: unknown[] = [new TypeError('no such thing'), 'a text', undefined, { code: 42 }, new Error('')];
    let faulty = true;
    let thrown = 0;
    const store = new Proxy(real, {
      get(target, name) {
        const method = Reflect.get(target, name, target) as (...args: unknown[]) => unknown;
        if (typeof method !== 'function') return method;
        return (...args: unknown[]) => {
          if (!faulty) return method.apply(target, args);
          thrown += 1;
          if (thrown % 2 === 0) throw faults[thrown % faults.length]; // synchronously, not as a rejection
          return Promise.reject(faults[thrown % faults.length]);
        };
      },
    });
    const a = scene.candidate({ effects: { store } });
    a.election.on('error', () => {
      throw new Error('a listener of the errors that throws itself');
    });
    const { terms, stop } = a.run();
    await until('errors while it campaigns', () => a.seen('error').length >= 4);
    faulty = false;
    await until('a leads', () => terms.length === 1);
    faulty = true;
    await until('the term is lost', () => a.seen('lost').length === 1);
    faulty = false;
    await until('a leads again', () => terms.length === 2);
    await stop();
    expect(unhandled).toEqual([]);
    expect(takeInternalErrors()).toContainEqual(expect.stringContaining('no such thing'));
    expect(a.seen('error').every((error) => error.name === 'TenureError')).toBe(true);
  });
});

describe('a waiter that forgets', () => {
  // If each call restarted the wait, calls shorter than a lease would never win.
  test('repeated campaigns shorter than the lease win after one lease', async ({ scene }) => {
    await scene.dead();
    const a = scene.candidate();
    const began = performance.now();
    let slices = 0;
    const leadership = await until('the lease', async () => {
      slices += 1;
      return a.lead({ signal: AbortSignal.timeout(400) }).catch(() => undefined);
    });
    const took = performance.now() - began;
    expect(leadership.term).toBeGreaterThanOrEqual(2); // a campaign that ends as it wins releases its term
    expect(slices).toBeGreaterThanOrEqual(4);
    expect(took).toBeGreaterThanOrEqual(WAIT_MS);
    expect(took).toBeLessThan(WAIT_MS + ALLOWANCE_MS);
  });
});

describe('an abandoned lock that nobody takes', () => {
  test("a new candidate takes over from a dead leader after the dead leader's lease", async ({ scene }) => {
    await scene.dead({ leaseMs: { N: '1000' }, renewMs: { N: '300' } });
    const a = scene.candidate({ leaseMs: 20_000, renewMs: 5_000 });
    const began = performance.now();
    const leadership = await a.lead();
    const took = performance.now() - began;
    expect(leadership.term).toBe(2);
    expect(took).toBeGreaterThanOrEqual(1_010); // the record's lease with the drift, not the candidate's own
    expect(took).toBeLessThan(1_010 + ALLOWANCE_MS);
    expect(await a.office()).toMatchObject({ previous: 'ghost', reason: 'expired', holder: 'a' });
  });

  test('nothing stalls after a leader dies in its first heartbeat, a successor is gone, or a dead challenger gets a hand-over', async ({
    scene,
  }) => {
    const a = scene.candidate();
    const proxy = await scene.proxy();
    const gone = scene.candidate({ via: proxy, priority: 3 });
    // A reservation for a candidate that is gone lapses after 2 * renewMs.
    await (await scene.candidate().lead()).resign({ to: 'nobody' });
    const first = await a.lead();
    expect(first.term).toBe(2);
    await first.resign();
    // A term that was handed to a dead challenger expires like any other.
    await scene.dead({
      term: { N: '3' },
      holder: { S: 'dead-challenger' },
      reason: { S: 'yielded' },
      beat: { N: '0' },
    });
    const third = await gone.lead();
    expect(third.term).toBe(4);
    proxy.partition(true);
    const b = scene.candidate();
    expect((await b.lead()).term).toBe(5);
  });

  test("future times in a dead leader's record do not delay a takeover, and past times do not hasten it", async ({
    scene,
  }) => {
    for (const [at, term] of [
      [Date.now() + 86_400_000, 2],
      [1, 4],
    ] as const) {
      const attributes = { term: { N: `${term - 1}` }, renewedAt: { N: `${at}` }, acquiredAt: { N: `${at}` } };
      await scene.dead({ ...attributes, leaseMs: { N: '1000' }, renewMs: { N: '300' } });
      const began = performance.now();
      const leadership = await scene.candidate().lead();
      const took = performance.now() - began;
      expect(leadership.term).toBe(term);
      expect(took).toBeGreaterThanOrEqual(1_010);
      expect(took).toBeLessThan(1_010 + ALLOWANCE_MS);
      await leadership.resign();
    }
  });
});

describe('winning without holding the record', () => {
  // Neither the end of a wait, nor a release, nor a sent request is a win.
  test('an elected candidate is in the record, with its own owner token', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    // The first creates never arrive; then one is applied and answered.
    const take = proxy.on((request) => (isCreate(request) ? { kind: 'drop-request' } : undefined));
    const leading = a.lead();
    await until('three tries', () => a.requests.filter(({ outcome }) => outcome === 'unknown').length >= 3);
    expect(a.seen('elected')).toEqual([]);
    expect(await scene.item()).toBeUndefined();
    take();
    const leadership = await leading;
    const item = await scene.item();
    expect(item).toMatchObject({ holder: { S: 'a' }, term: { N: `${leadership.term}` } });
    expect(await scene.item('fence')).toMatchObject({ attempt: item!.attempt });
  });

  test('a candidate that is partitioned at a release wins nothing, and another does', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate();
    const leadership = await a.lead();
    const b = scene.candidate({ via: proxy });
    const waiting = b.lead();
    await until('b has seen the leader', () => b.seen('office').length === 1);
    const atAcquire = proxy.on((request) => (isAcquire(request) ? { kind: 'drop-request' } : undefined));
    await leadership.resign();
    await until('b has tried', () => proxy.log.some(isAcquire));
    proxy.partition(true);
    await until('b has met the partition', () => proxy.log.some(({ fault }) => fault?.kind === 'partition'));
    const c = scene.candidate();
    const winner = await c.lead();
    expect(winner.term).toBe(2);
    expect(b.seen('elected')).toEqual([]);
    proxy.partition(false);
    atAcquire();
    await until('b sees the winner', () => b.seen('office').at(-1)?.holder === c.election.id);
    expect(b.seen('elected')).toEqual([]);
    await winner.resign();
    expect((await waiting).term).toBe(3);
  });
});

describe('a stale view', () => {
  // Monotonic observers: neither an eventually consistent read nor a reordered reply may be trusted.
  test('stale reads and late replies never bring back an older status', async ({ scene }) => {
    const real = storeOf(scene);
    const history: LeaseRecord[] = [];
    let staleReads = 0;
    const store = Object.assign(Object.create(real) as DynamoLeaseStore, {
      async read(options: { eventual?: boolean } = {}) {
        const record = await real.read(options);
        if (record !== undefined) history.push(record);
        if (!options.eventual || history.length < 2) return record;
        staleReads += 1;
        return history[Math.floor(history.length / 2)]; // a replica far behind
      },
    });
    const a = scene.candidate();
    const b = scene.candidate();
    const observer = scene.candidate({ effects: { store } });
    const terms: number[] = [];
    const seenBy = new AbortController();
    const observing = (async () => {
      for await (const office of observer.election.observe({ signal: seenBy.signal })) terms.push(office.term);
    })();
    for (let term = 1; term <= 4; term += 1) {
      const leadership = await (term % 2 === 1 ? a : b).election.campaign();
      expect(leadership.term).toBe(term);
      await until(`term ${term} is seen`, () => terms.at(-1) === term);
      await leadership.resign();
    }
    seenBy.abort();
    await observing;
    expect(staleReads).toBeGreaterThan(0);
    expect(terms).toEqual([...terms].sort((x, y) => x - y));
    expect(observer.errorCodes()).toEqual([]); // a stale read is not a restored table
  });

  test('a reply from before a change of leader is dropped if it arrives after the change', async ({ scene }) => {
    const proxy = await scene.proxy();
    const late = latch();
    const a = scene.candidate();
    const first = await a.lead();
    const patient = scene.table.clientAt(proxy.endpoint, { maxAttempts: 1 });
    scene.afterwards(() => patient.destroy());
    const b = scene.candidate({ client: patient, leaseMs: 8_000, renewMs: 2_500, requestTimeoutMs: 2_500 });
    // The record is read at once, and the reply is delivered late.
    let held = 0;
    const store = new DynamoLeaseStore(patient, scene.table.tableName, electionKeys(scene.name));
    const read = store.read.bind(store);
    const slowed = scene.candidate({
      ...LONG_TIMINGS, // or it would retry before the reply arrives
      effects: {
        store: Object.assign(store, {
          async read(options?: { eventual?: boolean }) {
            const record = await read(options);
            held += 1;
            if (held === 1) await late.release;
            return record;
          },
        }),
      },
    });
    const old = slowed.election.leader(); // term 1, delayed
    await until('the reply is in flight', () => held === 1);
    await first.resign();
    const second = await b.lead();
    expect(await slowed.office()).toMatchObject({ term: second.term });
    late.open();
    expect((await old).term).toBe(1); // the call gets its own reply, but events continue from the newest version
    expect(slowed.seen('office').map(({ term }) => term)).toEqual([second.term]);
    expect(slowed.errorCodes()).toEqual([]);
  });

  test('a leader that was partitioned while another led becomes a standby', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const b = scene.candidate();
    const { terms, stop } = a.run();
    await until('a leads', () => terms.length === 1);
    proxy.partition(true);
    const second = await b.lead();
    proxy.partition(false);
    await until('a sees it', () => a.seen('office').at(-1)?.holder === 'b');
    expect(terms).toEqual([1]);
    second.assertHeld();
    await second.resign();
    await until('a leads again', () => terms.length === 2);
    expect(terms).toEqual([1, 3]);
    await stop();
  });
});

describe('timings that overlap', () => {
  const make = (timings: Partial<ElectionOptions>) => () =>
    new Election({ name: 'x', tableName: 't', client: { send: () => {} } as never, ...timings });

  // Validating each number by itself is not enough: client-go accepts 15 / 14 / 10.
  test('are rejected, with their sum in the message', () => {
    const overlapping = { leaseMs: 15_000, renewMs: 14_000, stepDownMs: 1_000, requestTimeoutMs: 10_000 };
    expect(make(overlapping)).toThrow(
      expect.objectContaining({
        code: 'BadOption',
        message: expect.stringMatching(/2 \* 14000 \+ 10000 \+ 1000 = 39000.*15000 \* \(1 - 0\.01\) = 14850/),
      }),
    );
    expect(make({ leaseMs: 2_000, renewMs: 990, stepDownMs: 0, requestTimeoutMs: 5 })).toThrow(/BadOption|2 \* 990/);
    expect(make({ leaseMs: 2_000, renewMs: 500, stepDownMs: 480, requestTimeoutMs: 500 })).not.toThrow();
    expect(make({ leaseMs: 2_000, renewMs: 500, stepDownMs: 481, requestTimeoutMs: 500 })).toThrow(
      expect.objectContaining({ code: 'BadOption' }),
    );
    expect(make({ leaseMs: 900_001 })).toThrow(expect.objectContaining({ code: 'BadOption' }));
  });

  // The purpose of that sum: one heartbeat may be lost without effect.
  test('with the tightest accepted timings, one lost heartbeat costs nothing', async ({ scene }) => {
    const proxy = await scene.proxy();
    const tight = { leaseMs: 4_000, renewMs: 1_200, stepDownMs: 360, requestTimeoutMs: 1_200 };
    const a = scene.candidate({ via: proxy, ...tight });
    const leadership = await a.lead();
    await proxy.next(isHeartbeat, { kind: 'hang' }, { times: 2 }).happened;
    const from = a.seen('heartbeat').length;
    await until('the next heartbeat', () => a.seen('heartbeat').length > from);
    leadership.assertHeld();
    expect(leadership.signal.aborted).toBe(false);
    expect(a.seen('lost')).toEqual([]);
  });
});

describe('two processes under one id', () => {
  // If candidates recognised themselves by id, the second would lead without waiting.
  test('they never lead together, and the second waits like any standby', async ({ scene }) => {
    const first = scene.candidate({ id: 'twin' });
    const second = scene.candidate({ id: 'twin' });
    const held = await first.lead();
    const waiting = second.lead();
    const beats = first.seen('heartbeat').length;
    await until('a lease passes', () => first.seen('heartbeat').length >= beats + 5);
    held.assertHeld();
    expect(second.seen('elected')).toEqual([]);
    expect(first.seen('lost')).toEqual([]);
    await held.resign();
    const next = await waiting;
    expect(next.term).toBe(2);
    expect(() => held.assertHeld()).toThrow();
    expect([...first.errorCodes(), ...second.errorCodes()]).toEqual([]);
  });

  test('a challenge, a hand-over or a revoke for that id affects only one of them', async ({ scene }) => {
    const first = scene.candidate({ id: 'twin', yieldTo: 'priority' });
    const second = scene.candidate({ id: 'twin', priority: 4 });
    const held = await first.lead();
    const challenging = second.lead();
    await until('the first yields', () => held.signal.aborted);
    await held.resign();
    const next = await challenging;
    expect(next.term).toBe(2);
    expect(first.seen('lost').map(({ reason }) => reason)).toEqual(['yielded']);
    await second.election.revoke({ term: 2, holder: 'twin', dead: true });
    await until('the second knows', () => second.seen('lost').length === 1);
    expect((await first.lead()).term).toBe(3);
  });
});

// Polling by writing would contend with the leader and be billed as writes.
test('a waiting standby writes nothing', async ({ scene }) => {
  await scene.dead();
  const before = await scene.item();
  const a = scene.candidate(longer(2));
  await expect(a.election.campaign({ signal: AbortSignal.timeout(600) })).rejects.toMatchObject({
    name: 'TimeoutError',
  });
  expect(await scene.item()).toEqual(before);
});
