/** Mistakes that this project has made itself, each with a minimal test. */
import { describe, expect } from 'vitest';
import { Election, type TenureError } from '../../../../lib/index.js';
import { isHeartbeat } from '../../../support/requests.js';
import { LONG_TIMINGS, latch, TIMINGS, untilAborted } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../../support/virtual-scene.js';

describe('a claim dropped on exit', () => {
  // Regression: the lease was handed to a candidate that had left, and nobody led for a whole lease.
  test('a standby that closes withdraws its challenge', async ({ scene }) => {
    const a = scene.candidate({ yieldTo: 'priority', renewMs: 1_200 });
    const b = scene.candidate({ priority: 5 });
    const leadership = await a.lead();
    void b.election.run(untilAborted);
    await until('b has challenged', async () => (await scene.item())?.challenger !== undefined);
    await b.election.close();
    expect((await scene.item())?.challenger).toBeUndefined();
    await until('it is handed to nobody', () => b.election.state === 'closed');
    expect(b.seen('elected')).toEqual([]);
    await leadership.resign();
  });
});

describe('one slot for several claims', () => {
  // Regression: a refused second challenge hid the hand-over for the first, and nobody led for a lease.
  test('a candidate that challenges twice accepts a hand-over for either challenge', async ({ scene }) => {
    const proxy = await scene.proxy();
    const patient = { leaseMs: 8_000, renewMs: 2_000, requestTimeoutMs: 2_000 };
    const a = scene.candidate({ via: proxy, ...patient });
    const b = scene.candidate(patient);
    const stop = new AbortController();
    const running = [a, b].map(({ election }) => election.run(untilAborted, { signal: stop.signal }));
    const first = await until('one leads', () => [a, b].find(({ election }) => election.state === 'leading'));
    const other = first === a ? b : a;
    await until('the other stands by', () => other.election.state === 'standby');
    await Promise.all([other.election.challenge(), other.election.challenge()]);
    await until('it leads', () => other.seen('elected').length > 0);
    expect(other.seen('elected')[0]?.term).toBe(2); // at once: waiting out the lease would cost another term
    stop.abort();
    await Promise.all(running);
  });
});

describe('concurrent retries of two values', () => {
  // Regression: the older value was retried after the newer one had landed, and overwrote it.
  test('the second of two values wins, even if the reply for the first is lost', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const leadership = await a.lead();
    const lost = proxy.next(isHeartbeat, { kind: 'drop-request' });
    const [first, second] = [leadership.proclaim('first'), leadership.proclaim('second')];
    await Promise.all([first, second, lost.happened]);
    expect((await a.office()).value).toBe('second');
    const beats = a.seen('heartbeat').length;
    await until('more heartbeats', () => a.seen('heartbeat').length >= beats + 2);
    expect((await a.office()).value).toBe('second');
  });
});

describe('user code awaited in the loop', () => {
  // Regression: a hung health check blocked polling and closing, and let a closed standby challenge.
  test('a hung health check delays neither a takeover nor a close, and sends no challenge', async ({ scene }) => {
    const a = scene.candidate({ yieldTo: 'priority' });
    const hangs = () => new Promise(() => {});
    const healthCheck = { check: hangs, timeoutMs: 60_000, periodMs: 60_000 };
    const b = scene.candidate({ priority: 5, healthCheck });
    const c = scene.candidate({ priority: 9, healthCheck });
    const leadership = await a.lead();
    const [running, closing] = [b, c].map(({ election }) => election.run(untilAborted));
    await until('both have polled', () => b.requests.length > 2 && c.requests.length > 2);
    await c.election.close();
    await closing;
    await leadership.resign();
    await until('b leads', () => b.seen('elected').length === 1);
    expect([...b.requests, ...c.requests].filter(({ operation }) => operation === 'challenge')).toEqual([]);
    await b.election.close();
    await running;
  });
});

describe('the cause is dropped when a wait ends', () => {
  // Regression: the error said "try again later" and did not mention the missing table.
  test('a wait that ends reports the cause, and a permanent failure ends it at once', async ({ scene }) => {
    const make = () =>
      new Election({ ...LONG_TIMINGS, name: scene.name, tableName: 'no-such-table', client: scene.table.client });
    for (const wait of [() => make().campaign(), () => make().tryRun(() => {})]) {
      const error = (await wait().catch((thrown: unknown) => thrown)) as TenureError;
      expect(error).toMatchObject({ code: 'TableMissing', permanent: true, cause: expect.any(Error) });
    }
    const [election, limit] = [make(), new AbortController()];
    election.on('error', () => setImmediate(() => limit.abort(new DOMException('too late', 'TimeoutError'))));
    const error = await election
      .campaign({ signal: limit.signal, keepTrying: true })
      .catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'TableMissing', details: { reason: { name: 'TimeoutError' } } });
  });

  // Regression: run() waited silently forever for a table that did not exist.
  test('run() warns once if there is no error listener', async ({ scene }) => {
    const warnings: Error[] = [];
    const hear = (warning: Error) => void (warning.message.includes('none-of-that-name') && warnings.push(warning));
    process.on('warning', hear);
    scene.afterwards(() => process.off('warning', hear));
    const election = new Election({
      ...TIMINGS,
      name: scene.name,
      tableName: 'none-of-that-name',
      client: scene.table.client,
    });
    const stop = new AbortController();
    const running = election.run(untilAborted, { signal: stop.signal });
    await until('the warning', () => warnings.length > 0);
    expect(warnings[0]).toMatchObject({ name: 'TenureWarning', code: 'TableMissing' });
    stop.abort();
    await running;
    expect(warnings).toHaveLength(1);
  });
});

describe('values kept by reference', () => {
  // Regression: an object that was modified after validation was written by the next heartbeat.
  test('a value is copied when it is passed in', async ({ scene }) => {
    const proxy = await scene.proxy();
    const late = latch();
    const value = { address: '10.0.0.1', ports: [1] };
    const a = scene.candidate({ via: proxy, value, leaseMs: 20_000, renewMs: 6_000, requestTimeoutMs: 2_000 });
    value.ports.push(2);
    const leadership = await a.lead();
    expect((await a.office()).value).toEqual({ address: '10.0.0.1', ports: [1] });
    proxy.next(isHeartbeat, { kind: 'hold', release: late.release });
    const next = { address: '10.0.0.2' };
    const landed = leadership.proclaim(next);
    next.address = 'changed';
    late.open();
    await landed;
    expect((await a.office()).value).toEqual({ address: '10.0.0.2' });
  });
});

describe("an operator's challenge", () => {
  test("shows the existing challenger if it is refused, and can replace another operator's", async ({ scene }) => {
    const a = scene.candidate({ leaseMs: 20_000, renewMs: 6_000, requestTimeoutMs: 2_000 });
    await a.lead();
    const [one, two] = [scene.candidate(LONG_TIMINGS), scene.candidate(LONG_TIMINGS)];
    expect(await one.election.challenge({ to: 'x', why: 'first' })).toMatchObject({
      challenged: true,
      standing: undefined,
    });
    expect(await two.election.challenge({ to: 'y', why: 'second' })).toMatchObject({
      challenged: true,
      standing: undefined,
    });
    expect((await scene.item())?.challenger?.M).toMatchObject({ to: { S: 'y' }, why: { S: 'second' } });
  });
});
