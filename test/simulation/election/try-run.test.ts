/** tryRun(): a single attempt to lead, for a function that exits afterwards. */
import { describe, expect } from 'vitest';
import type { Leadership } from '../../../lib/index.js';
import { leaderOnly } from '../../../lib/serverless/index.js';
import { isCreate, isRaise, isRead, isWrite } from '../../support/requests.js';
import { LONG_TIMINGS, latch, longer, TIMINGS, untilAborted, WAIT_MS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const nothing = () => {};

describe('tryRun()', () => {
  test('leads one term if there is no leader, and releases it when the work is done', async ({ scene }) => {
    const a = scene.candidate();
    const terms: number[] = [];
    const tried = await a.election.tryRun(({ term }) => void terms.push(term));
    expect(tried).toEqual({ led: true, term: 1, reason: 'resigned' });
    expect(terms).toEqual([1]);
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined, reason: 'resigned', successor: undefined });
    expect(a.election.state).toBe('idle');
  });

  test('returns after one read if there is a leader', async ({ scene }) => {
    const [a, b] = [scene.candidate(LONG_TIMINGS), scene.candidate(LONG_TIMINGS)];
    await a.lead();
    const tried = await b.election.tryRun(nothing);
    expect(tried).toMatchObject({ led: false, why: 'a leads term 1', status: { holder: 'a', term: 1 } });
    expect(b.requests.map(({ operation }) => operation)).toEqual(['read']);
  });

  // Expiry must count from this process's first read, never from the wall-clock time in the record.
  test('watches an unresponsive leader for a whole lease on its own clock, then takes over', async ({ scene }) => {
    await scene.dead({ renewedAt: { N: `${Date.now() - 3_600_000}` } });
    const a = scene.candidate();
    const began = performance.now();
    expect(await a.election.tryRun(nothing)).toMatchObject({ led: true, term: 2 });
    expect(a.times('elected')[0]! - began).toBeGreaterThan(WAIT_MS - 1);
    expect(a.seen('office')).toContainEqual(expect.objectContaining({ term: 2, holder: 'a', previous: 'ghost' }));
  });

  // A leader with a wrong clock must not keep standby functions running.
  test('returns as soon as a leader that looked unresponsive renews', async ({ scene }) => {
    const behind = { now: () => ({ mono: performance.now(), wall: Date.now() - 3_600_000 }), after: afterMs };
    const a = scene.candidate({ effects: { clock: behind } });
    await a.lead();
    const b = scene.candidate();
    const tried = await b.election.tryRun(nothing);
    expect(tried).toMatchObject({ led: false, why: 'a leads term 1' });
    expect(b.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
  });

  // If every call restarted the wait, two ticks a minute apart would never see an expiry.
  test('does not wait again for a version that is unchanged since an earlier call', async ({ scene }) => {
    await scene.dead({ renewedAt: { N: `${Date.now() + 5_000}` }, leaseMs: { N: '6000' } }); // looks fresh
    const a = scene.candidate();
    expect(await a.election.tryRun(nothing)).toMatchObject({ led: false });
    const firstSeen = performance.now();
    await until('a lease since then', () => performance.now() - firstSeen > 6_100);
    const again = performance.now();
    expect(await a.election.tryRun(nothing)).toMatchObject({ led: true, term: 2 });
    expect(a.times('elected')[0]! - again).toBeLessThan(3_000);
  });

  // Otherwise an unreadable table would run the invocation into its timeout.
  test('gives up after two leases', async ({ scene }) => {
    const proxy = await scene.proxy();
    await scene.dead({ renewedAt: { N: '1' } });
    const a = scene.candidate({ via: proxy });
    const trying = a.election.tryRun(nothing);
    await until('the first read', () => a.seen('state').some(({ state }) => state === 'standby'));
    proxy.partition(true);
    expect(await trying).toMatchObject({ led: false, why: expect.stringContaining('ghost holds term 1') });
    expect(a.seen('elected')).toEqual([]);
  });

  test('says that the holder looks dead, and how long to wait, if it is cut short', async ({ scene }) => {
    await scene.dead({ renewedAt: { N: `${Date.now() - 3_600_000}` } });
    const limit = new AbortController();
    afterMs(WAIT_MS / 2, () => limit.abort());
    expect(await scene.candidate().election.tryRun(nothing, { signal: limit.signal })).toMatchObject({
      led: false,
      takeoverMs: WAIT_MS,
      why: expect.stringMatching(/^ghost holds term 1 but looks dead: .* 1 h ago\. .* more than 4\.0 s/),
    });
  });

  // A cold function's first request opens its connections and may time out. That must not lose the tick.
  test('retries a first read that gets no reply', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const { happened } = proxy.next(isRead, { kind: 'hang' }, { times: 2 }); // both tries of one read
    expect(await a.election.tryRun(nothing)).toMatchObject({ led: true, term: 1 });
    await happened;
  });

  test('throws TableMissing without trying to acquire', async ({ scene }) => {
    const a = scene.candidate({ ...LONG_TIMINGS, tableName: 'no-such-table' });
    await expect(a.election.tryRun(nothing)).rejects.toMatchObject({ code: 'TableMissing' });
    expect(a.seen('error')[0]).toMatchObject({ code: 'TableMissing' });
    expect(a.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
  });

  test('its signal stops the work at once, and the lease is released when the work has ended', async ({ scene }) => {
    const a = scene.candidate(LONG_TIMINGS);
    const stop = new AbortController();
    const { release, open } = latch();
    let given: Leadership | undefined;
    const trying = a.election.tryRun(
      async (leadership) => {
        given = leadership;
        await untilAborted(leadership);
        await release;
      },
      { signal: stop.signal },
    );
    await until('the work', () => given);
    stop.abort();
    await until('the work must stop', () => given!.signal.aborted);
    expect((await a.office()).holder).toBe('a');
    open();
    expect(await trying).toEqual({ led: true, term: 1, reason: 'closed' });
    expect(await a.office()).toMatchObject({ holder: undefined, reason: 'resigned' });
  });

  test("rejects with the work's error, after the release", async ({ scene }) => {
    const a = scene.candidate();
    const error = new RangeError('The column exists.');
    await expect(a.election.tryRun(() => Promise.reject(error))).rejects.toBe(error);
    expect(await a.office()).toMatchObject({ term: 1, holder: undefined });
  });

  test.for([
    ["the signal's reason", (reason: unknown) => reason, 'closed'],
    ['another error', () => new Error('The flush failed.'), 'The flush failed.'],
  ] as const)('after a stop, work throws %s', async ([, errorOf, outcome], { scene }) => {
    const stop = new AbortController();
    const work = async (leadership: Leadership) => {
      stop.abort();
      await untilAborted(leadership);
      throw errorOf(leadership.signal.reason);
    };
    const tried = await scene
      .candidate()
      .election.tryRun(work, { signal: stop.signal })
      .catch((error) => error);
    expect(tried.reason ?? tried.message).toBe(outcome);
  });

  test('rejects invalid options by name, without sending anything', async ({ scene }) => {
    const a = scene.candidate();
    for (const [options, name] of [
      [{ successor: '' }, 'successor'],
      [{ reservedMs: -1 }, 'reservedMs'],
      [{ relayAfterMs: 1.5 }, 'relayAfterMs'],
      [{ signal: 'now' }, 'signal'],
    ] as const) {
      await expect(a.election.tryRun(nothing, options as object)).rejects.toThrow(name);
    }
    await expect(a.election.tryRun('work' as never)).rejects.toThrow(/The work of tryRun\(\)/);
    expect(a.requests).toEqual([]);
  });
});

describe('scheduled mode: the lease is kept between calls', () => {
  // The hold-off must not block a candidate's own reservation, and others must honour it.
  test('by the same candidate, repeatedly', async ({ scene }) => {
    const [a, b] = [scene.candidate(), scene.candidate()];
    for (const term of [1, 2, 3]) {
      expect(await a.election.tryRun(nothing, { successor: 'a', reservedMs: 150_000 })).toMatchObject({
        led: true,
        term,
      });
      const other = await b.election.tryRun(nothing, { successor: 'b', reservedMs: 150_000 });
      expect(other).toMatchObject({ led: false, why: 'the lease is reserved for a' });
    }
  });

  // Regression: one tick woke three candidates. The late one missed another's short term, waited out the reservation,
  // and did that minute's work a second time.
  test('a campaigning candidate gives up if another has led and reserved the lease meanwhile', async ({ scene }) => {
    await scene.dead({ renewedAt: { N: '1' } });
    const b = scene.candidate({ id: 'b' });
    const trying = b.election.tryRun(nothing, { successor: 'b', reservedMs: 150_000 });
    await until('it is a standby', () => b.seen('state').some(({ state }) => state === 'standby'));
    // Another candidate was elected, worked and released, all between two polls.
    const { holder: _, ...ghost } = (await scene.item())!;
    const now = { N: `${Date.now()}` };
    const vacancy = { reason: { S: 'resigned' }, previous: { S: 'a' }, successor: { S: 'a' }, vacatedAt: now };
    await scene.table.put(scene.name, { ...ghost, ...vacancy, term: { N: '2' }, attempt: { S: 'attempt-of-a' } });
    expect(await trying).toMatchObject({ led: false, why: 'the lease is reserved for a' });
    expect(await b.office()).toMatchObject({ term: 2, successor: 'a' });
  });

  test('another takes it when the reservation is old', async ({ scene }) => {
    const [a, b] = [scene.candidate(), scene.candidate()];
    await a.election.tryRun(nothing, { successor: 'a' });
    await scene.table.set(scene.name, 'vacatedAt', { N: `${Date.now() - 150_001}` });
    const tried = await b.election.tryRun(nothing, { successor: 'b', reservedMs: 150_000 });
    expect(tried).toMatchObject({ led: true, term: 2 });
  });
});

describe('a relay', () => {
  const runner = (build?: string) => ({ id: 'relay', build, ...TIMINGS });

  // There must be no gap between the processes, no leading before a renewal, and no overlapping work.
  test('gets a hand-over in one write from the earlier process of the same candidate', async ({ scene }) => {
    const [first, second] = [scene.candidate(runner()), scene.candidate(runner())];
    const working: string[] = [];
    const work = (name: string) => async (leadership: Leadership) => {
      working.push(`${name} begins ${leadership.term}`);
      await untilAborted(leadership);
      working.push(`${name} ends ${leadership.term}`);
    };
    const stop = new AbortController();
    const led = first.election.tryRun(work('first'), { relayAfterMs: 0 });
    await until('the first leads', () => first.seen('elected').length === 1);
    const relieved = second.election.tryRun(work('second'), { relayAfterMs: 0, signal: stop.signal });
    expect(await led).toEqual({ led: true, term: 1, reason: 'yielded' });
    await until('the second leads', () => second.seen('elected').length === 1);
    const office = await second.office();
    expect(office).toMatchObject({ term: 2, holder: 'relay', previous: 'relay', reason: 'yielded' });
    expect(working).toEqual(['first begins 1', 'first ends 1', 'second begins 2']);
    stop.abort();
    await relieved;
    // Neither process ever saw the lease released.
    const offices = [...first.seen('office'), ...second.seen('office')].filter(
      ({ term, holder }) => term > 0 && !holder,
    );
    expect(offices.map(({ term }) => term)).toEqual([2]); // the end of the test
  });

  test('leaves a recent process of the same build leading', async ({ scene }) => {
    const [first, second] = [scene.candidate(runner('v1')), scene.candidate(runner('v1'))];
    await first.lead();
    const tried = await second.election.tryRun(nothing, { relayAfterMs: 60_000 });
    expect(tried).toMatchObject({ led: false, why: 'relay leads term 1 in an earlier invocation' });
  });

  test('replaces a process of another build at once', async ({ scene }) => {
    const [first, second] = [scene.candidate(runner('v1')), scene.candidate(runner('v2'))];
    const led = first.election.tryRun(untilAborted, { relayAfterMs: 60_000 });
    await until('the first leads', () => first.seen('elected').length === 1);
    expect(await second.election.tryRun(nothing, { relayAfterMs: 60_000 })).toMatchObject({ led: true, term: 2 });
    expect(await led).toMatchObject({ reason: 'yielded' });
    expect(first.seen('challenged')[0]).toMatchObject({ yields: true, challenger: { why: 'newer code' } });
  });

  test('replaces only an earlier process of the same candidate', async ({ scene }) => {
    const [other, mine] = [scene.candidate({ id: 'other' }), scene.candidate(runner('v2'))];
    await other.lead();
    expect(await mine.election.tryRun(nothing, { relayAfterMs: 0 })).toMatchObject({ led: false });
    expect((await scene.item())?.challenger).toBeUndefined();
  });

  // The relay must not give up while the earlier process is frozen.
  test('takes over after the lease if the earlier process dies before handing over', async ({ scene }) => {
    await scene.dead({ holder: { S: 'relay' }, acquiredAt: { N: '1' } }); // old enough to replace, with a fresh heartbeat
    const second = scene.candidate(runner());
    expect(await second.election.tryRun(nothing, { relayAfterMs: 60_000 })).toMatchObject({ led: true, term: 2 });
  });
});

function afterMs(ms: number, run: () => void): () => void {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
}

const LAMBDA = { getRemainingTimeInMillis: () => 60_000 };

describe('a call', () => {
  // Regression: the result said that the lease was not acquired in time, without the cause.
  test('whose writes were all refused reports the cause, and so does an invocation', async ({ scene }) => {
    const proxy = await scene.proxy();
    proxy.on((request) => (isCreate(request) ? { kind: 'throttle' } : undefined));
    const [a, b] = [scene.candidate({ via: proxy }), scene.candidate({ via: proxy })];
    await Promise.all([
      expect(a.election.tryRun(() => {})).resolves.toMatchObject({ led: false, cause: { code: 'RequestFailed' } }),
      expect(leaderOnly(b.election, () => {})({}, LAMBDA)).rejects.toMatchObject({
        code: 'RequestFailed',
        message: expect.stringContaining('ProvisionedThroughputExceeded'),
      }),
    ]);
  });

  test('that could not raise the fence in time reports the cause', async ({ scene }) => {
    const proxy = await scene.proxy();
    proxy.on((request) => (isRaise(request) ? { kind: 'throttle' } : undefined));
    const a = scene.candidate({ via: proxy });
    const stop = new AbortController();
    const campaign = expect(a.election.campaign({ signal: stop.signal })).rejects.toMatchObject({
      code: 'RequestFailed',
      details: { reason: expect.anything() },
    });
    await until('the failure', () => a.seen('error').some(({ message }) => message.includes('Provisioned')));
    stop.abort();
    await campaign;
  });

  test('that lost the race has no cause', async ({ scene }) => {
    const a = scene.candidate();
    await a.lead();
    const tried = await scene.candidate().election.tryRun(() => {});
    expect(tried).toMatchObject({ led: false, why: 'a leads term 1' });
    expect(tried).not.toHaveProperty('cause');
  });

  // Regression: the option took effect only after a first successful read.
  test('with `keepTrying` continues while the table cannot be read', async ({ scene }) => {
    const a = scene.candidate({ tableName: 'no-such-table', ...longer(2) });
    const stop = new AbortController();
    const trying = a.election.tryRun(() => {}, { keepTrying: true, signal: stop.signal });
    const ended = expect(trying).rejects.toMatchObject({ code: 'TableMissing' });
    await until('three reads', () => a.requests.length >= 3);
    stop.abort();
    await ended;
  });

  // Regression: it kept reading to resolve a bid that was known not to have been applied.
  test('that may not write ends without extra reads', async ({ scene }) => {
    const proxy = await scene.proxy();
    const client = scene.client(proxy);
    const send = client.send.bind(client) as (command: object, options: object) => Promise<unknown>;
    const stub = (command: object, options: object) =>
      command.constructor.name === 'UpdateItemCommand'
        ? Promise.reject(Object.assign(new Error('no'), { name: 'AccessDeniedException' }))
        : send(command, options);
    const a = scene.candidate({ client: Object.assign(client, { send: stub }), ...LONG_TIMINGS });
    await expect(a.election.campaign()).rejects.toMatchObject({ code: 'AccessDenied' });
    expect(proxy.log.filter((one) => isRead(one)).length).toBeLessThanOrEqual(4); // two reads of the record, and one of the fence
  });
});

describe('leaderOnly()', () => {
  // Regression: an overlapping invocation threw `Busy`.
  test('in an invocation that overlaps with another calls `otherwise`', async ({ scene }) => {
    const a = scene.candidate();
    const { release, open } = latch();
    const handler = leaderOnly(a.election, () => release.then(() => 'worked'), {
      otherwise: (o) => `${o.holder} does`,
    });
    const first = handler({}, LAMBDA);
    await until('the first one works', () => a.election.state === 'leading');
    expect(await handler({}, LAMBDA)).toBe('a does');
    open();
    expect(await first).toBe('worked');
  });
});

describe('an election', () => {
  // Regression: a synchronous throw interrupted every heartbeat.
  test('keeps leading if its timer sender throws', async ({ scene }) => {
    const proxy = await scene.proxy();
    const post = () => {
      throw new Error('no queue');
    };
    const a = scene.candidate({ via: proxy, effects: { post } });
    const leadership = await a.lead();
    await until('heartbeats', () => a.seen('heartbeat').length >= 2);
    leadership.assertHeld();
    expect(proxy.log.filter(isWrite).length).toBeGreaterThan(2);
    expect(a.errorCodes()).toContain('NoticeFailed');
  });
});
