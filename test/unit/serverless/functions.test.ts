/** `heartbeater()`, `leaderOnly()`, `meter()` and the handling of malformed input. */
import { describe, expect, vi } from 'vitest';
import type { Leadership } from '../../../lib/index.js';
import { METRICS } from '../../../lib/names/metrics.js';
import { sendMalformed } from '../../../lib/serverless/dead-letters.js';
import { parseWake, relayAfterMs } from '../../../lib/serverless/heartbeater.js';
import { heartbeater, leaderOnly, type MetricName, type MetricSink, meter } from '../../../lib/serverless/index.js';
import { shutdownSignal } from '../../../lib/serverless/lambda.js';
import { type Candidate, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const PATIENT = { leaseMs: 6_000, renewMs: 1_200, requestTimeoutMs: 1_200 };

/** A Lambda context whose remaining time counts down. */
function invocation(timeoutMs = 60_000) {
  const end = performance.now() + timeoutMs;
  return { getRemainingTimeInMillis: () => Math.max(0, Math.round(end - performance.now())) };
}

const TICK = {
  version: '0',
  source: 'aws.events',
  'detail-type': 'Scheduled Event',
  detail: {},
  time: '2026-11-21T07:00:00Z',
};
const vacancy = (election: string, type = 'Leader Expired') => ({
  source: 'tenure',
  'detail-type': type,
  detail: { format: 1, election, term: 3, beat: 7, at: 1, previous: 'x' },
});

function recordingSink() {
  const values: [MetricName, number][] = [];
  let flushes = 0;
  const flush = () => {
    flushes += 1;
  };
  const sink: MetricSink = { add: (name, value) => void values.push([name, value]), flush };
  const of = (name: MetricName) => values.filter(([n]) => n === name).map(([, value]) => value);
  return { sink, values, of, flushes: () => flushes };
}

const handlerOf = (candidate: Candidate, work: (leadership: Leadership) => unknown, options: object = {}) =>
  heartbeater(work, { election: candidate.election, mode: 'always', ...options });

describe('the trigger of a heartbeater', () => {
  test('is the tick, a vacancy in its election, or a manual invocation', () => {
    expect(parseWake(TICK, 'billing')).toBe('tick');
    expect(parseWake({ ...TICK, source: 'aws.scheduler', detail: '{}' }, 'billing')).toBe('tick');
    for (const type of ['Leader Expired', 'Leader Revoked']) {
      expect(parseWake(vacancy('billing', type), 'billing')).toBe('vacancy');
    }
    expect(parseWake(vacancy('billing', 'Leader Resigned'), 'billing')).toBe('resignation');
    expect(parseWake({}, 'billing')).toBe('call');
  });

  test.each<[string, unknown, RegExp]>([
    ['nothing', undefined, /got undefined/],
    ['a string', 'tick', /got "tick"/],
    ['another event of the bus', vacancy('billing', 'Leader Elected'), /Leader Elected/],
    [
      'an event of another election',
      vacancy('mailing'),
      /expects events of election "billing", but got one of "mailing"/,
    ],
    ['a vacancy without its version', { ...vacancy('billing'), detail: { election: 'billing' } }, /detail/],
    ['a tick from another source', { ...TICK, source: 'mine' }, /minute tick/],
    ['anything else', { wake: true }, /wake/],
  ])('%s is refused and quoted', (_title, event, expected) => {
    expect(parseWake(event, 'billing')).toEqual({ malformed: expect.stringMatching(expected) });
  });

  test('a malformed event goes to `onMalformed`, and causes no request', async ({ scene }) => {
    const a = scene.candidate();
    const deadLetters: unknown[] = [];
    const handler = handlerOf(a, () => {}, { onMalformed: (event: unknown) => void deadLetters.push(event) });
    expect(await handler('garbage', invocation())).toMatchObject({ led: false, why: expect.stringMatching(/garbage/) });
    expect(deadLetters).toEqual(['garbage']);
    await expect(handlerOf(a, untilAborted)('garbage', invocation())).rejects.toMatchObject({ code: 'BadOption' });
    expect(a.requests).toEqual([]);
    expect(await handler({}, invocation())).toMatchObject({ led: true }); // the next valid event is handled
  });

  test('the mode and the election default to the environment, where `duty` means `scheduled`', async ({ scene }) => {
    const a = scene.candidate();
    vi.stubEnv('TENURE_MODE', 'duty');
    const scheduled = heartbeater(() => {}, { election: a.election });
    vi.stubEnv('TENURE_MODE', undefined);
    const always = heartbeater(() => {}, { election: a.election });
    expect(await scheduled(vacancy(scene.name, 'Leader Resigned'), invocation())).toMatchObject({ led: false });
    expect(await always(vacancy(scene.name, 'Leader Resigned'), invocation())).toMatchObject({ led: true });
    await expect(heartbeater(() => {})({}, invocation())).rejects.toThrow(/TENURE_ELECTION must be set/);
    vi.unstubAllEnvs();
  });

  test('the option `mode` refuses `duty`', () => {
    expect(() => heartbeater(() => {}, { mode: 'duty' as never })).toThrow('must be `always` or `scheduled`');
  });

  test('an unknown mode is refused when the function is loaded', async ({ scene }) => {
    expect(() => handlerOf(scene.candidate(), untilAborted, { mode: 'sometimes' })).toThrow(/"sometimes"/);
  });
});

test.each([
  [900_000, 700_000],
  [300_000, 100_000],
  [150_000, 50_000],
])('an invocation of %d ms hands over after %d ms', (timeoutMs, afterMs) => {
  expect(relayAfterMs(timeoutMs)).toBe(afterMs);
});

describe('a heartbeater', () => {
  // Regression: a leader was cut off by its timeout, so the others had to wait for its lease.
  test('leads until shortly before its timeout, and releases the lease', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const began = performance.now();
    expect(await handlerOf(a, untilAborted)(TICK, invocation(6_000))).toEqual({ led: true, term: 1, reason: 'closed' });
    const took = performance.now() - began;
    expect(took).toBeGreaterThan(4_400);
    expect(took).toBeLessThan(6_000);
    expect(await a.office()).toMatchObject({ holder: undefined, reason: 'resigned', successor: undefined });
  });

  test('returns at once if there is a leader, and reports itself and the leader', async ({ scene }) => {
    const [a, b] = [scene.candidate(PATIENT), scene.candidate(PATIENT)];
    await a.lead();
    const { sink, values, flushes } = recordingSink();
    const result = await handlerOf(b, untilAborted, { sink })(TICK, invocation());
    expect(result).toEqual({ led: false, why: 'a leads term 1' });
    expect(values).toEqual([
      ['Ticks', 1],
      ['Candidates', 1],
      ['LeaderSeen', 1],
    ]);
    expect(flushes()).toBe(1);
  });

  test('takes over from its previous invocation, whose work stops first', async ({ scene }) => {
    const a1 = scene.candidate({ ...PATIENT, id: 'a' });
    const a2 = scene.candidate({ ...PATIENT, id: 'a', build: 'new' });
    const first = handlerOf(a1, untilAborted)(TICK, invocation());
    await until('the first leads', () => a1.seen('elected').length === 1);
    const second = handlerOf(a2, untilAborted)(TICK, invocation(8_000));
    expect(await first).toEqual({ led: true, term: 1, reason: 'yielded' });
    expect(await second).toEqual({ led: true, term: 2, reason: 'closed' });
  });

  // Regression: a scheduled run was woken by its own resignation, in an endless loop.
  test('in mode scheduled, a failed leader starts a run and a resignation does not', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const handler = handlerOf(a, () => {}, { mode: 'scheduled' });
    const resigned = await handler(vacancy(scene.name, 'Leader Resigned'), invocation());
    expect(resigned).toEqual({ led: false, why: 'a scheduled run starts with the tick' });
    expect(a.requests).toEqual([]);
    expect(await handler(vacancy(scene.name), invocation())).toMatchObject({ led: true });
  });

  test('in mode scheduled, runs its work and reserves the lease for its next invocation', async ({ scene }) => {
    const [a, b] = [scene.candidate(PATIENT), scene.candidate(PATIENT)];
    const done: string[] = [];
    const on = (one: Candidate) =>
      handlerOf(one, ({ id, term }) => void done.push(`${id} ${term}`), { mode: 'scheduled' });
    for (const term of [1, 2]) {
      expect(await on(a)(TICK, invocation())).toEqual({ led: true, term, reason: 'resigned' });
      expect(await on(b)(TICK, invocation())).toEqual({ led: false, why: 'the lease is reserved for a' });
    }
    expect(done).toEqual(['a 1', 'a 2']);
  });
});

describe('leaderOnly()', () => {
  const only = <E, R>(one: Candidate, handler: (event: E, leadership: Leadership) => R | Promise<R>) =>
    leaderOnly(one.election, handler, { otherwise: ({ successor, holder }) => `not me, but ${holder ?? successor}` });

  test('calls the handler in the leader with the event and the leadership, and returns its result', async ({
    scene,
  }) => {
    const [a, b] = [scene.candidate(PATIENT), scene.candidate(PATIENT)];
    const handle = ({ n }: { n: number }, { id, term }: Leadership) => `${id} did ${n} in term ${term}`;
    expect(await only(a, handle)({ n: 1 }, invocation())).toBe('a did 1 in term 1');
    expect(await only(b, handle)({ n: 1 }, invocation())).toBe('not me, but a');
    expect(await only(a, handle)({ n: 2 }, invocation())).toBe('a did 2 in term 2');
    await expect(leaderOnly(b.election, handle)({ n: 2 }, invocation())).rejects.toMatchObject({ code: 'Busy' });
  });

  // Regression: a function subscribed to the event bus was woken by its own resignations, in an endless loop.
  test('a resignation event starts no work', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const handler = only(a, () => 'worked');
    expect(await handler(vacancy(scene.name, 'Leader Resigned'), invocation())).toMatch(/not me/);
    expect(await handler(vacancy('another', 'Leader Resigned'), invocation())).toBe('worked');
    expect(await handler(vacancy(scene.name, 'Leader Expired'), invocation())).toBe('worked');
  });

  // Regression: two overlapping invocations of one schedule both did the work.
  test('only one of many concurrent invocations does the work', async ({ scene }) => {
    const many = Array.from({ length: 5 }, () => scene.candidate(PATIENT));
    let working = 0;
    let most = 0;
    const handle = async (_: unknown, { signal }: Leadership) => {
      working += 1;
      most = Math.max(most, working);
      await new Promise((resolve) => setTimeout(resolve, 300));
      working -= 1;
      return !signal.aborted;
    };
    const results = await Promise.all(many.map((one) => only(one, handle)({}, invocation())));
    expect(most).toBe(1);
    expect(results.filter((result) => result === true)).toHaveLength(1);
  });

  // Regression: the error was swallowed, so Lambda saw a success, and the lease was not released.
  test('an error of the handler fails the invocation, after the lease is released', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const failing = only(a, () => {
      throw new RangeError('no such invoice');
    });
    await expect(failing({}, invocation())).rejects.toThrow(RangeError);
    expect(await a.office()).toMatchObject({ holder: undefined, successor: undefined });
    expect(a.errorCodes()).toEqual([]);
    expect(await only(a, () => 'again')({}, invocation())).toBe('again');
  });

  // Regression: the invocation succeeded while its work was still running, and was then frozen.
  test('work that ignores its signal fails the invocation', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const endless = only(a, () => new Promise(() => {}));
    await expect(endless({}, invocation(4_000))).rejects.toMatchObject({
      code: 'WorkOverran',
      message: expect.stringContaining('did not stop when its signal aborted'),
      details: { election: scene.name, term: 1 },
    });
    await until('the report', () => a.errorCodes().includes('WorkOverran'));
  });

  test("with 'skip' and `otherwise`, the caller gets a cursor or the other reply", async ({ scene }) => {
    const page = (_: unknown, leadership: Leadership) => untilAborted(leadership).then(() => 'cursor');
    const options = { ifNotLeader: 'skip', otherwise: () => 'busy' } as const;
    const handler = leaderOnly(scene.candidate(PATIENT).election, page, options);
    const replies = await Promise.all([handler({}, invocation(6_000)), handler({}, invocation(6_000))]);
    expect(replies).toEqual(['cursor', 'busy']);
  });

  test('the work is aborted before the invocation times out', async ({ scene }) => {
    const a = scene.candidate(PATIENT);
    const context = invocation(6_000);
    const poll = (_: unknown, leadership: Leadership) =>
      untilAborted(leadership).then(context.getRemainingTimeInMillis);
    const left = await leaderOnly(a.election, poll, { ifNotLeader: 'skip' })({}, context);
    expect(left).toBeGreaterThan(0);
    expect((await a.office()).holder).toBeUndefined();
  });
});

test('the shutdown margin is a quarter of the time, and at most 10 s', async () => {
  const asked: number[] = [];
  const end = shutdownSignal({
    getRemainingTimeInMillis: () => {
      asked.push(1);
      return 40;
    },
  });
  await until('the end', () => end.signal.aborted, { everyMs: 1 });
  expect(asked).toHaveLength(1);
  const far = shutdownSignal({ getRemainingTimeInMillis: () => 900_000 });
  expect(far.signal.aborted).toBe(false);
  far.cancel();
});

describe('the meter', () => {
  test('emits latency, remaining lease, lost replies and rejected writes, under known metric names', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const { sink, of, values, flushes } = recordingSink();
    const stop = meter(a.election, sink);
    const leadership = await a.lead();
    await until('two heartbeats', () => a.seen('heartbeat').length >= 2);
    proxy.next(({ op }) => op === 'UpdateItem', { kind: 'hang' }, { times: 2 });
    await until('a lost answer', () => of('UnknownOutcomes').length > 0);
    const stamped = { S: undefined, [`fence:${scene.name}`]: { N: '9' } };
    const error = Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item: stamped });
    expect(leadership.fence.refused(error)).toBe(true);
    expect(a.seen('heartbeat').length).toBe(of('HeartbeatLatency').length);
    expect(of('LeaseLeft').every((left) => left > 0)).toBe(true);
    expect(of('RefusedFencedWrites')).toEqual([1]);
    for (const [name] of values) expect(METRICS).toHaveProperty(name);
    stop();
    expect(flushes()).toBe(1);
    const before = values.length;
    await leadership.resign();
    expect(values.length).toBe(before);
  });

  // Regression: a log line per heartbeat; a standby counted as a leader; a function counted twice.
  test('flushes once a minute, and counts itself as a candidate', async ({ scene }) => {
    const [a, b] = [scene.candidate(), scene.candidate()];
    const minutes: (() => void)[] = [];
    const clock = {
      now: () => ({ mono: 0, wall: 0 }),
      after: (ms: number, run: () => void) => {
        expect(ms).toBe(60_000);
        minutes.push(run);
        return () => {};
      },
    };
    const [leader, standby, called] = [recordingSink(), recordingSink(), recordingSink()];
    meter(a.election, leader.sink, { clock });
    meter(b.election, standby.sink, { clock });
    meter(a.election, called.sink, { clock, alive: false });
    await a.lead();
    for (const minute of minutes.splice(0)) minute();
    expect([leader.of('LeaderSeen'), leader.of('Candidates'), leader.flushes()]).toEqual([[1], [1], 1]);
    expect([standby.of('LeaderSeen'), standby.of('Candidates'), standby.flushes()]).toEqual([[], [1], 1]);
    expect([called.of('LeaderSeen'), called.of('Candidates'), called.flushes()]).toEqual([[1], [], 1]);
    expect(minutes).toHaveLength(3); // the next one is in flight
  });

  test('other errors are not counted', async ({ scene }) => {
    const a = scene.candidate({ tableName: 'no-such-table' });
    const { sink, values } = recordingSink();
    meter(a.election, sink);
    await expect(a.election.tryRun(() => {})).rejects.toThrow();
    expect(a.seen('error').length).toBeGreaterThan(0);
    expect(values).toEqual([]);
  });

  test('counts a term that decreased', async ({ scene }) => {
    const a = scene.candidate();
    const { sink, of } = recordingSink();
    meter(a.election, sink);
    await a.election.tryRun(() => {});
    await a.election.tryRun(() => {}, { successor: 'a' });
    await scene.table.set(scene.name, 'term', { N: '1' });
    await a.election.leader();
    expect(of('TermFell')).toEqual([1]);
  });
});

describe('malformed input goes to the dead-letter queue', () => {
  const deadLetter = async (what: unknown, reason = 'because') => {
    const sent: { body: string; attributes: Record<string, string> }[] = [];
    await sendMalformed(async (body, attributes) => void sent.push({ body, attributes }), what, 'watchdog', reason);
    return sent[0]!;
  };

  test('complete, with its source and the reason', async () => {
    expect(await deadLetter('{"a":')).toEqual({ body: '{"a":', attributes: { source: 'watchdog', reason: 'because' } });
    expect((await deadLetter({ a: [1, 'ü'] })).body).toBe('{"a":[1,"ü"]}');
  });

  // Regression: SQS rejected the message, so the malformed input was retried until it blocked the shard.
  test('as text that SQS accepts: never empty, without control characters, and with a bounded reason', async () => {
    expect((await deadLetter('')).body).toBe('""');
    expect((await deadLetter(undefined)).body).toBe('undefined');
    expect((await deadLetter('a\u0000b\uffff\n\ud800')).body).toBe('a\\u0000b\\uffff\n\ufffd');
    expect((await deadLetter('x', 'r'.repeat(5_000))).attributes.reason).toHaveLength(1_000);
  });
});
