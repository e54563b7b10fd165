/** `runOnce()` on simulated hosts: which periods run, and what follows a crash, a failure or a wrong clock. */
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { JobHandler, RunOnceOptions, RunOnceResult, TenureError } from '../../../lib/index.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';

const MINUTE = 60_000;
const minute = (n: number) => new Date(n * MINUTE);

interface Call {
  outcome?: string;
}

function hosts(seed = 1) {
  const world = new TestWorld({ seed });
  const [ada, ben, cyd] = [world.candidate('ada'), world.candidate('ben'), world.candidate('cyd')];
  const errors: TenureError[] = [];
  for (const { election } of [ada, ben, cyd])
    election.on('error', (error) => error.code !== 'RequestFailed' && errors.push(error));
  /** Each start of a job, as `HOST PERIOD/TRIES`. */
  const starts: string[] = [];
  const outcomeOf = (result: RunOnceResult) => (result.ran ? 'ran' : result.why);
  const call = (host: TestCandidate, n: number, job: JobHandler = () => {}, options: Partial<RunOnceOptions> = {}) => {
    const call: Call = {};
    const logged: JobHandler = (leadership, run) => {
      starts.push(`${host.id} ${run.period.getTime() / MINUTE}/${run.tries}`);
      return job(leadership, run);
    };
    void host.election
      .runOnce(logged, { periodMs: MINUTE, at: minute(n), ...options })
      .then(outcomeOf, (error) => `threw ${error.code ?? error.message}`)
      .then((outcome) => Object.assign(call, { outcome }));
    return call;
  };
  const outcomes = async (...calls: Call[]) => {
    await world.until(() => calls.every(({ outcome }) => outcome !== undefined));
    return calls.map(({ outcome }) => outcome);
  };
  const started = (count = 1) => world.until(() => starts.length === count);
  return { world, ada, ben, cyd, errors, starts, call, outcomes, started };
}

/** A job that takes `ms`, and returns early when it is told to stop. */
const taking =
  (host: TestCandidate, ms: number): JobHandler =>
  ({ signal }) =>
    host.wait(ms, signal);

const failing = () => Promise.reject(new Error('no paper'));

describe('without faults', () => {
  test('one of the hosts that call together runs a short job, and a later host skips it', async () => {
    const { world, ada, ben, cyd, starts, call, outcomes } = hosts();
    expect((await outcomes(call(ada, 1), call(ben, 1))).sort()).toEqual(['done', 'ran']);
    await world.pass(30_000);
    expect(await outcomes(call(cyd, 1))).toEqual(['done']);
    expect(starts).toHaveLength(1);
  });

  test('a host does not wait for a last try that is running', async () => {
    const { ada, ben, call, outcomes, started } = hosts();
    const running = call(ada, 1, taking(ada, 50_000));
    await started();
    expect(await outcomes(call(ben, 1))).toEqual(['started']);
    expect(running.outcome).toBeUndefined();
  });

  test('an older period never starts after a newer one', async () => {
    const { ada, ben, errors, call, outcomes } = hosts();
    await outcomes(call(ada, 2));
    expect(await outcomes(call(ben, 1))).toEqual(['superseded']);
    expect(errors).toEqual([]);
  });

  test('a period waits for a slow run, and only the latest of the waiting ones follows', async () => {
    const { world, ada, ben, starts, call, outcomes, started } = hosts();
    const slow = call(ada, 1, taking(ada, 200_000));
    await started();
    const later = [call(ada, 2), call(ada, 3), call(ben, 3)];
    await world.pass(190_000);
    expect(starts).toHaveLength(1);
    const [first, second, ...third] = await outcomes(slow, ...later);
    expect([first, second, third.sort()]).toEqual(['ran', 'superseded', ['done', 'ran']]);
  });

  test('a lone host runs consecutive periods without a hold-off', async () => {
    const { world, ada, call, outcomes } = hosts();
    for (let n = 1; n <= 5; n += 1) expect(await outcomes(call(ada, n))).toEqual(['ran']);
    expect(world.nowMs).toBeLessThan(5_000);
    expect(ada.election.state).toBe('idle');
  });
});

describe('a crash', () => {
  test('ends the period by default, and the next run reports it', async () => {
    const { world, ada, ben, errors, starts, call, outcomes, started } = hosts();
    call(ada, 1, taking(ada, 5_000));
    await started();
    ada.kill();
    await world.pass(30_000);
    expect(await outcomes(call(ben, 1))).toEqual(['started']);
    expect(await outcomes(call(ben, 2))).toEqual(['ran']);
    expect(starts).toEqual(['ada 1/0', 'ben 2/0']);
    expect(errors).toMatchObject([{ code: 'WorkFailed', details: { term: 1, period: minute(1).toISOString() } }]);
  });

  test('is followed by one more try after the lease, with `maxTries`', async () => {
    const { world, ada, ben, cyd, starts, call, outcomes, started } = hosts();
    call(ada, 1, taking(ada, 50_000), { maxTries: 3 });
    await started();
    const standbys = [ben, cyd].map((host) => call(host, 1, undefined, { maxTries: 3 }));
    await world.pass(20_000);
    ada.kill();
    const killedAt = world.nowMs;
    await started(2);
    expect(world.nowMs - killedAt).toBeGreaterThan(7_000);
    expect(world.nowMs - killedAt).toBeLessThan(12_000);
    expect((await outcomes(...standbys)).sort()).toEqual(['done', 'ran']);
    expect(starts).toEqual(['ada 1/0', expect.stringMatching(/ 1\/1$/)]);
  });

  test('a paused runner cannot overwrite the result of its successor', async () => {
    const { ada, ben, cyd, starts, call, outcomes, started } = hosts();
    const paused = call(ada, 1, taking(ada, 1_000), { maxTries: 3 });
    await started();
    ada.pause();
    expect(await outcomes(call(ben, 1, undefined, { maxTries: 3 }))).toEqual(['ran']);
    ada.resume();
    expect(await outcomes(paused)).toEqual(['done']);
    expect(await outcomes(call(cyd, 1, undefined, { maxTries: 3 }))).toEqual(['done']);
    expect(starts).toHaveLength(2);
  });
});

describe('a job that fails', () => {
  test('rejects the call, and is not repeated by default', async () => {
    const { ada, ben, call, outcomes } = hosts();
    expect(await outcomes(call(ada, 1, failing))).toEqual(['threw no paper']);
    expect(await outcomes(call(ben, 1))).toEqual(['failed']);
    expect(await outcomes(call(ada, 2))).toEqual(['ran']);
  });

  test('is tried `maxTries` times, a lease apart on the same host', async () => {
    const { world, ada, errors, starts, call, outcomes } = hosts();
    expect(await outcomes(call(ada, 1, failing, { maxTries: 3 }))).toEqual(['threw no paper']);
    expect(starts).toEqual(['ada 1/0', 'ada 1/1', 'ada 1/2']);
    expect(errors).toMatchObject(Array(2).fill({ code: 'WorkFailed', cause: { message: 'no paper' } }));
    expect(world.nowMs).toBeGreaterThan(20_000);
  });

  test('is tried next by another host', async () => {
    const { ada, ben, call, outcomes, started } = hosts();
    const first = call(ada, 1, () => ada.wait(5_000).then(failing), { maxTries: 2 });
    await started();
    expect(await outcomes(first, call(ben, 1, undefined, { maxTries: 2 }))).toEqual(['done', 'ran']);
  });
});

describe('a shutdown', () => {
  test.each([
    [1, ['threw LeadershipLost', 'failed']],
    [2, ['stopped', 'ran']],
  ])('a job that returns after the abort is not done (maxTries %i)', async (maxTries, expected) => {
    const { ada, ben, call, outcomes, started } = hosts();
    const first = call(ada, 1, taking(ada, 50_000), { maxTries });
    await started();
    void ada.election.close();
    await outcomes(first);
    expect(await outcomes(first, call(ben, 1, undefined, { maxTries }))).toEqual(expected);
  });

  test('ends the calls that wait, without using a try', async () => {
    const { world, ada, ben, cyd, call, outcomes, started } = hosts();
    call(ada, 1, taking(ada, 30_000));
    await started();
    const stop = new AbortController();
    const waiting = [call(ben, 2), call(ben, 3), call(cyd, 2, undefined, { signal: stop.signal })];
    await world.pass(5_000);
    void ben.election.close();
    stop.abort();
    expect(await outcomes(...waiting)).toEqual(['stopped', 'stopped', 'stopped']);
    expect(await outcomes(call(cyd, 2))).toEqual(['ran']);
  });
});

describe('wrong clocks', () => {
  const everyMinute = ({ election }: TestCandidate, periods: number[]) =>
    void election.runOnce((_, { period }) => periods.push(period.getTime()), { periodMs: MINUTE });

  test('skew moves a run, but neither repeats nor drops one', async () => {
    const { world, ada, ben, errors } = hosts();
    ben.stepClock(-90_000);
    const periods: number[] = [];
    for (let n = 0; n < 10; n += 1) {
      for (const host of [ada, ben]) {
        everyMinute(host, periods);
        await world.pass(MINUTE / 2);
      }
    }
    expect(periods.map((at) => (at - periods[0]!) / MINUTE)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(errors).toEqual([]);
  });

  test('a run in the far future is reported by the hosts that it blocks', async () => {
    const { world, ada, ben, errors } = hosts();
    ada.stepClock(24 * 60 * MINUTE);
    for (const host of [ada, ben]) {
      everyMinute(host, []);
      await world.pass(MINUTE);
    }
    expect(errors).toMatchObject([
      { code: 'PeriodAhead', message: expect.stringContaining('tenure job unblock test --table ') },
    ]);
  });
});

test.each([1, 3])('under random faults, periods start in order and at most %i times', async (maxTries) => {
  let completed = 0;
  for (let seed = 1; seed <= 30; seed += 1) {
    const { world, ada, ben, cyd, starts, call } = hosts(seed);
    const random = new SeededRandom(seed);
    const all = [ada, ben, cyd];
    const calls: [number, Call][] = [];
    for (let n = 1; n <= 8; n += 1) {
      for (const host of all) {
        const job = random.withProbability(0.2) ? failing : taking(host, random.between(0, 4_000));
        calls.push([n, call(host, n, job, { maxTries })]);
        await world.pass(random.between(0, 150));
        const victim = all[Math.floor(random.between(0, 3))]!;
        victim[(['pause', 'cutOff', 'loseReply', 'loseReply'] as const)[Math.floor(random.between(0, 4))]!]();
      }
      await world.pass(random.between(0, 30_000));
      for (const host of all) {
        host.resume();
        host.reconnect();
      }
      await world.pass(random.between(0, 30_000));
    }
    await world.until(() => calls.every(([, { outcome }]) => outcome !== undefined));
    const tries = starts.map((start) => start.slice(4));
    expect(tries, `seed ${seed}`).toEqual([...new Set(tries)].sort());
    expect(Math.max(...tries.map((one) => Number(one.slice(2)))), `seed ${seed}`).toBeLessThan(maxTries);
    completed += calls.filter(([, { outcome }]) => outcome === 'ran').length;
  }
  expect(completed).toBeGreaterThan(100);
});

describe('bad calls', () => {
  test.each<[unknown, string]>([
    [undefined, 'The options of runOnce() must be an object'],
    [{}, '`cron` and `periodMs`'],
    [{ periodMs: '1h' }, '`periodMs` must be a whole number'],
    [{ periodMs: 1, at: 1_700_000_000 }, '`at` must be a valid Date'],
    [{ periodMs: 1, at: new Date('tomorrow') }, '`at` must be a valid Date'],
    [{ periodMs: 1, maxTries: 0 }, '`maxTries` must be a whole number from 1 to 100'],
    [{ periodMs: 1, retries: 2 }, 'Unknown option `retries`'],
    [{ periodMs: 1, signal: 5 }, '`signal` must be an AbortSignal'],
  ])('%o', async (options, message) => {
    await expect(hosts().ada.election.runOnce(() => {}, options as RunOnceOptions)).rejects.toThrow(message);
  });

  test('without a job, during run(), and after close()', async () => {
    const { ada, ben, call, outcomes } = hosts();
    await expect(ada.election.runOnce(undefined as never, { periodMs: 1 })).rejects.toThrow('must be a function');
    void ada.election.run(() => {});
    void ben.election.close();
    expect(await outcomes(call(ada, 1), call(ben, 1))).toEqual(['threw Busy', 'threw Closed']);
  });
});
