/** `scheduledJob()` on the virtual clock, which starts on a Tuesday at 00:00 UTC. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { JobHandler, Leadership } from '../../../lib/index.js';
import { meter, scheduledJob } from '../../../lib/serverless/index.js';
import { JobFunction } from '../../support/job-function.js';
import { sleep } from '../../support/until.js';
import { startVirtualTime } from '../../support/virtual-time.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
const MINUTE = 60_000;
const START = Date.UTC(2030, 0, 1);
const HOURLY = { cron: '0 * * * *' };
const TICKED = { cron: '*/10 * * * *', everyMinute: true };

let fn: JobFunction;
let minutes: number[];
const record: JobHandler = (_, { period }) => void minutes.push((period.getTime() - START) / MINUTE);
const untilMinute = (minute: number) => sleep(Math.max(0, START + minute * MINUTE - Date.now()));
const untilAborted = ({ signal }: Leadership) => new Promise((resolve) => signal.addEventListener('abort', resolve));

let stopTime = () => {};
beforeEach(({ onTestFailed }) => {
  onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`));
  const random = new SeededRandom(SEED);
  vi.spyOn(systemRandom, 'unit').mockImplementation(() => random.unit());
  stopTime = startVirtualTime();
  fn = new JobFunction();
  minutes = [];
});
afterEach(async () => {
  await fn.close();
  stopTime();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** Invokes the function half a minute after each of these minutes. A failed invocation does not stop the ticks. */
async function tick(invoke: () => Promise<unknown>, from: number, to: number): Promise<void> {
  for (let minute = from; minute <= to; minute += 1) {
    await untilMinute(minute + 0.5);
    await invoke().catch(() => {});
  }
}

/** Starts a run whose process never reaches the table again. */
async function crash(options: typeof HOURLY): Promise<void> {
  let isAlive = true;
  const job = (leadership: Leadership) => {
    isAlive = false;
    return untilAborted(leadership);
  };
  const { log } = fn;
  await fn
    .environment(job, options, { election: fn.election(() => isAlive) })()
    .catch(() => {});
  fn.log = log;
}

describe('invoked at each firing', () => {
  test('runs once for an event that is delivered twice at once, and again much later', async () => {
    const [a, b] = [fn.environment(record, HOURLY), fn.environment(record, HOURLY)];
    const results = await Promise.all([a(START), b(START)]);
    expect(results.filter(({ ran }) => ran)).toHaveLength(1);
    await untilMinute(61);
    expect(await a(START)).toMatchObject({ ran: false, why: 'done' });
    expect(minutes).toEqual([0]);
    expect(fn.lines.map(({ message }) => message)).toEqual(expect.arrayContaining(['Run: done', 'Skipped: done']));
  });

  test('a job that throws fails the invocation, logs its stack, and counts as failed until a run succeeds', async () => {
    vi.stubEnv('TENURE_TABLE', 'staging');
    const failure = new Error('out of paper');
    await expect(fn.environment(() => Promise.reject(failure), HOURLY)()).rejects.toBe(failure);
    expect(fn.lines).toContainEqual(
      expect.objectContaining({ error: expect.objectContaining({ stack: failure.stack }) }),
    );
    const invoke = fn.environment(record, HOURLY);
    await invoke();
    expect(fn.lines.at(-1)).toMatchObject({ JobFailed: 1, Election: 'report', Table: 'staging' });
    await untilMinute(60);
    await invoke();
    expect(fn.metric('JobFailed').at(-1)).toBe(0);
  });

  test.each([
    ['stops when told', untilAborted],
    ['ignores its signal', () => new Promise(() => {})],
  ])('a slow job that %s is recorded as timed out within the invocation', async (_, job) => {
    await expect(fn.environment(job, HOURLY, { timeoutMs: MINUTE })()).rejects.toMatchObject({ code: 'RunTimedOut' });
    expect(Date.now() - START).toBeLessThan(MINUTE);
    expect((await fn.election().jobStatus())?.runs).toMatchObject([{ outcome: 'timeout' }]);
    expect(fn.metric('JobFailed').at(-1)).toBe(1);
  });

  test('a timeout that cannot outlast a dead holder says what to change, and that timeout works', async () => {
    await crash(HOURLY);
    await untilMinute(60);
    const error = await fn
      .environment(record, HOURLY, { timeoutMs: 3_000 })()
      .catch((thrown) => thrown);
    const timeoutMs = 1000 * Number(/timeout to at least (\d+) s/.exec(error.message)![1]);
    expect(await fn.environment(record, HOURLY, { timeoutMs })()).toMatchObject({ ran: true });
  });

  test('an invocation that cannot start its firing fails, so that Lambda retries it', async () => {
    await fn.election().campaign();
    await expect(fn.environment(record, HOURLY, { timeoutMs: MINUTE })()).rejects.toThrow('has not started');
  });

  test('refuses a time in the future, and goes by the clock if the time is unreadable', async () => {
    const invoke = fn.environment(record, HOURLY);
    await expect(invoke('2031-01-01T00:00:00Z')).rejects.toMatchObject({ code: 'BadOption' });
    await invoke('<aws.scheduler.scheduled-time>');
    expect(minutes).toEqual([0]);
    expect(fn.lines.filter(({ level }) => level === 'WARN')).toHaveLength(1);
  });

  test.each([
    ['no event', null, 0],
    ['an event without a time', {}, 0],
    ['a time that is a number', { time: START }, 1],
  ])('goes by the clock when it is invoked with %s', async (_, event, warnings) => {
    await untilMinute(61);
    await scheduledJob(fn.election(), record, HOURLY)(event, { getRemainingTimeInMillis: () => MINUTE });
    expect(minutes).toEqual([60]);
    expect(fn.lines.filter(({ level }) => level === 'WARN')).toHaveLength(warnings);
  });

  test('a job that throws no Error still fails the invocation, and logs its keys', async () => {
    const thrown = { invoice: 12n };
    await expect(fn.environment(() => Promise.reject(thrown), HOURLY)()).rejects.toBe(thrown);
    const error = { message: 'an object with the keys ["invoice"]' };
    expect(fn.lines).toContainEqual(expect.objectContaining({ level: 'ERROR', error }));
    expect(fn.metric('JobFailed').at(-1)).toBe(1);
  });

  test('says which argument is wrong if the job comes first or is missing', () => {
    const untyped = scheduledJob as (...given: unknown[]) => unknown;
    expect(() => untyped(record, fn.election(), HOURLY)).toThrow('The election of scheduledJob()');
    expect(() => untyped(fn.election(), HOURLY)).toThrow('The job of scheduledJob()');
  });

  test.each([
    { cron: 'daily' },
    { ...HOURLY, timeZone: 'London' },
    { ...HOURLY, tries: 2 },
    { ...HOURLY, maxTries: 0 },
  ])('refuses the options %j before any invocation', (options) => {
    expect(() => scheduledJob(fn.election(), record, options)).toThrow(expect.objectContaining({ code: 'BadOption' }));
  });
});

describe('invoked every minute', () => {
  test('runs every firing of a minutely job, although the ticks are 0 or 59 s late', async () => {
    const invoke = fn.environment(record, { cron: '* * * * *', everyMinute: true });
    for (let minute = 0; minute <= 6; minute += 1) {
      await untilMinute(minute + 0.5 + (minute % 2) * (59 / 60));
      await invoke(START + (minute + 0.5) * MINUTE);
    }
    expect(minutes).toEqual([1, 2, 3, 4, 5, 6]);
    expect([...fn.metric('JobFailed'), ...fn.metric('JobOverdue')]).toEqual(Array(14).fill(0));
  });

  test('a monthly job does not run when it is deployed, and reports every minute', async () => {
    await tick(fn.environment(record, { cron: '0 6 15 * *', everyMinute: true }), 0, 2);
    expect(minutes).toEqual([]);
    expect(fn.metric('JobOverdue')).toEqual([0, 0, 0]);
  });

  test('a function that may read but never write reports its job as overdue', async () => {
    const serve = fn.table.serve.bind(fn.table);
    fn.table.serve = (command) => {
      if (command.constructor.name === 'GetItemCommand') return serve(command);
      throw Object.assign(new Error('not authorized'), { name: 'AccessDeniedException' });
    };
    await expect(fn.environment(record, TICKED)()).rejects.toMatchObject({ code: 'AccessDenied' });
    expect(fn.metric('JobOverdue')).toEqual([1]);
  });

  test('runs a local time that does not exist', async () => {
    vi.setSystemTime(Date.UTC(2030, 2, 31, 0, 58));
    const invoke = fn.environment(record, { cron: '30 1 * * *', timeZone: 'Europe/London', everyMinute: true });
    for (let ticks = 0; ticks < 40; ticks += 1) await Promise.all([invoke(), sleep(MINUTE)]);
    expect(minutes).toHaveLength(1);
  });

  test('makes up for the latest firing after an outage, and reports the missed one long enough for the alarm', async () => {
    const invoke = fn.environment(record, TICKED);
    await tick(invoke, 0, 0);
    await tick(invoke, 21, 30);
    expect(minutes).toEqual([20, 30]);
    expect(fn.metric('JobOverdue').join('')).toMatch(/^01{6,8}0+$/);
  });

  test('a firing behind a long run is overdue, and the waiting invocations end before the next tick', async () => {
    const invoke = fn.environment(record, TICKED);
    await tick(invoke, 9, 9);
    await fn.election().campaign();
    await tick(invoke, 10, 13);
    expect(Date.now()).toBeLessThan(START + 14.5 * MINUTE);
    expect(fn.metric('JobOverdue')).toEqual([0, 0, 1, 1, 1]);
  });

  test('a paused job is not overdue, also after it resumes, and runs on request', async () => {
    const [invoke, operator] = [fn.environment(record, TICKED), fn.election()];
    await tick(invoke, 9, 10);
    await operator.pauseJob();
    await tick(invoke, 11, 33);
    await operator.requestRun();
    await tick(invoke, 34, 35);
    await operator.resumeJob();
    await tick(invoke, 36, 41);
    expect(minutes).toHaveLength(3);
    expect(fn.metric('JobOverdue')).not.toContain(1);
  });

  describe('deployed suspended', () => {
    const deploy = (suspended: boolean) => fn.environment(record, { ...TICKED, suspended });

    test('runs only on request, is never overdue, and resumes at the next firing', async () => {
      const [suspended, operator] = [deploy(true), fn.election()];
      await tick(deploy(false), 9, 19);
      await tick(suspended, 20, 25);
      expect(await operator.resumeJob()).toMatchObject({ state: 'paused', suspended: true, dueAt: undefined });
      await operator.requestRun();
      await tick(suspended, 26, 33);
      await tick(deploy(false), 34, 41);
      expect(minutes.map(Math.floor)).toEqual([10, 25, 40]);
      expect(fn.metric('JobOverdue')).not.toContain(1);
      expect((await operator.jobStatus())!.runs.map(({ outcome }) => outcome)).toEqual(['done', 'done', 'done']);
    });

    test.each(['before', 'during'])("keeps an operator's pause from %s the suspension", async (when) => {
      const operator = fn.election();
      if (when === 'before') await operator.pauseJob();
      await tick(deploy(true), 8, 11);
      if (when === 'during') await operator.pauseJob();
      const invoke = deploy(false);
      await tick(invoke, 12, 21);
      expect(await operator.jobStatus()).not.toHaveProperty('suspended');
      await operator.resumeJob();
      await tick(invoke, 22, 31);
      expect(minutes).toEqual([30]);
    });
  });

  test('the tick after a crash reports the failure, which stays until the next firing', async () => {
    const invoke = fn.environment(record, TICKED);
    await tick(invoke, 9, 9);
    await untilMinute(10);
    await crash(TICKED);
    await tick(invoke, 12, 20);
    expect(fn.metric('JobFailed').join('')).toMatch(/^01{8,}0$/);
    expect(minutes).toEqual([20]);
  });
});

describe('catching up on three missed firings', () => {
  const CATCHING_UP = { ...TICKED, catchUpMs: 60 * MINUTE };
  beforeEach(async () => {
    await tick(fn.environment(record, CATCHING_UP), 0, 0); // the job exists from now on
    await untilMinute(41.5);
  });
  const lasting =
    (ms: number): JobHandler =>
    async (leadership, run) => {
      await record(leadership, run);
      await sleep(ms);
    };

  test('one invocation runs them and the latest, oldest first', async () => {
    const result = await fn.environment(record, CATCHING_UP)();
    expect(minutes).toEqual([10, 20, 30, 40]);
    expect(result).toMatchObject({ ran: true, period: new Date(START + 40 * MINUTE) });
  });

  test('an invocation that has used a tenth of its time leaves the rest to the next tick', async () => {
    const invoke = fn.environment(lasting(20_000), CATCHING_UP, { timeoutMs: 5 * MINUTE });
    await invoke();
    expect(minutes).toEqual([10, 20]);
    await tick(invoke, 43, 43);
    expect(minutes).toEqual([10, 20, 30, 40]);
  });

  test('a pause ends it, and the invocation returns its last run', async () => {
    const pausing: JobHandler = async (leadership, run) => {
      await record(leadership, run);
      await fn.election().pauseJob();
    };
    const result = await fn.environment(pausing, CATCHING_UP)();
    expect(minutes).toEqual([10]);
    expect(result).toMatchObject({ ran: true, period: new Date(START + 10 * MINUTE) });
  });
});

describe('the time of a try', () => {
  const TWICE = { ...TICKED, maxTries: 2, backoffMs: 1_000 };
  let starts: number[];
  const failsAfter = (ms: number): JobHandler => {
    starts = [];
    return async (_, { tries }) => {
      starts.push(Math.floor((Date.now() - START) / MINUTE));
      await sleep(tries === 0 ? ms : 0);
      if (tries === 0) throw new Error('out of paper');
    };
  };

  test.each([
    ['a quick failure is retried at once', 1_000, TWICE, [10, 10]],
    ['a late failure is left to the next tick', 20_000, TWICE, [10, 11]],
    ['a retry whose `timeoutMs` still fits starts at once', 20_000, { ...TWICE, timeoutMs: 30_000 }, [10, 10]],
    ["the firing's last tick retries rather than lose it", 20_000, { ...TWICE, cron: '10,11 * * * *' }, [10, 10, 11]],
  ])('%s', async (_, ms, options, expected) => {
    await tick(fn.environment(failsAfter(ms), options, { timeoutMs: 2 * MINUTE }), 9, 11);
    expect(starts).toEqual(expected);
  });

  test('a last try that fails late still fails the invocation with its own error', async () => {
    await expect(fn.environment(failsAfter(2 * MINUTE), HOURLY)()).rejects.toThrow('out of paper');
  });

  test.each([
    ['without a tick', HOURLY],
    ["in a firing's last tick", { cron: '* * * * *', everyMinute: true }],
  ])('%s, one invocation makes every try that fits', async (_, options) => {
    const job = vi.fn<JobHandler>(async (_, { tries }) => {
      await sleep(7_000);
      if (tries < 4) throw new Error('out of paper');
    });
    const invoke = fn.environment(job, { ...options, maxTries: 5, backoffMs: 100 }, { timeoutMs: MINUTE });
    if ('everyMinute' in options) await tick(invoke, 0, 0);
    await untilMinute(1.5);
    expect(await invoke()).toMatchObject({ ran: true });
    expect(job).toHaveBeenCalledTimes(5);
  });

  test("a firing's last tick retries with less time than the failed try took", async () => {
    await tick(fn.environment(failsAfter(25_000), { ...TWICE, cron: '10,11 * * * *' }, { timeoutMs: 50_000 }), 9, 10);
    expect(starts).toEqual([10, 10]);
  });

  test('a late tick leaves a retry to the next one, which is as late', async () => {
    const invoke = fn.environment(failsAfter(32_000), { ...TWICE, cron: '10,12 * * * *' }, { timeoutMs: MINUTE });
    await tick(invoke, 9, 9);
    await untilMinute(10.5);
    await invoke(START + 10 * MINUTE).catch(() => {});
    expect(starts).toEqual([10]);
    await untilMinute(11.5);
    expect(await invoke(START + 11 * MINUTE)).toMatchObject({ ran: true });
  });

  test('a try that outlasts the last tick of its firing is retried at once', async () => {
    await tick(fn.environment(failsAfter(70_000), { ...TWICE, cron: '10,12 * * * *' }), 9, 10);
    expect(starts).toEqual([10, 11]);
  });

  test("without a tick, a retry does not start in an invocation's last seconds, however quick the failure", async () => {
    const invoke = fn.environment(
      (_, { tries }) => Promise.reject(new Error(`try ${tries + 1}`)),
      { ...HOURLY, maxTries: 3, backoffMs: 15_000 },
      { timeoutMs: MINUTE },
    );
    await expect(invoke(START)).rejects.toMatchObject({ code: 'WorkFailed' });
    await sleep(MINUTE);
    await expect(invoke(START)).rejects.toThrow('try 3');
  });

  test("without a tick, a retry with less time than the failed try took is left to Lambda's retry", async () => {
    const invoke = fn.environment(failsAfter(8 * MINUTE), { ...HOURLY, maxTries: 2 });
    await expect(invoke(START)).rejects.toMatchObject({ code: 'WorkFailed' });
    await sleep(MINUTE);
    expect(await invoke(START)).toMatchObject({ ran: true });
    expect(starts).toEqual([0, 9]);
  });

  test.each([
    [MINUTE, 13],
    [15 * MINUTE, 12],
  ])('after a crash, an invocation of %i ms leads to a retry in minute %i', async (timeoutMs, minute) => {
    const invoke = fn.environment(failsAfter(0), TWICE, { timeoutMs });
    await tick(invoke, 9, 9);
    await untilMinute(10);
    await crash(TWICE);
    await tick(invoke, 12, 12);
    expect(fn.metric('JobFailed')).toContain(1);
    await tick(invoke, 13, 13);
    expect(starts).toEqual([minute]);
  });

  test.each([
    ['each minute', '10 * * * *', 12],
    ['until the next firing is overdue', '*/5 * * * *', 6],
  ])('a long try reports %s', async (_, cron, reports) => {
    await tick(
      fn.environment(() => sleep(12.5 * MINUTE), { cron, everyMinute: true }),
      9,
      10,
    );
    const own = fn.lines.filter((line) => 'JobOverdue' in line && !('JobFailed' in line));
    expect(own.map(({ JobOverdue }) => JobOverdue)).toEqual(Array(reports).fill(0));
  });
});

describe('in a long-lived process, meter()', () => {
  const EVERY_10 = { cron: '*/10 * * * *' };
  const metered = () => {
    const election = fn.election();
    meter(election, { add: () => {}, flush: () => {} });
    return election;
  };

  test('logs missed firings as a warning, and does not count them as failed work', async () => {
    const election = metered();
    await election.runOnce(record, EVERY_10);
    await untilMinute(31);
    await election.runOnce(record, EVERY_10);
    expect(fn.lines).toMatchObject([{ level: 'WARN', message: expect.stringContaining('missed 2 firings') }]);
  });

  test('counts a run that outlasts its period as failed work, once', async () => {
    await metered().runOnce(() => sleep(25 * MINUTE), EVERY_10);
    expect(fn.lines[0]).toMatchObject({ level: 'ERROR', message: expect.stringContaining('longer than its period') });
    expect(fn.metric('WorkFailed')).toEqual([1]);
  });
});

describe('minTryMs', () => {
  test.each([
    ['a retry without that time is left to the next invocation', 5 * MINUTE, { minTryMs: 10 * MINUTE }, 1],
    ['so is one whose backoff uses up the time', MINUTE, { minTryMs: 10 * MINUTE, backoffMs: 4 * MINUTE }, 1],
    ['a retry with that time starts, however long the first try took', 12 * MINUTE, { minTryMs: MINUTE }, 2],
  ])('%s', async (_, failsAfterMs, options, triesAtFirst) => {
    const job = vi.fn(async (_, { tries }) => {
      await sleep(tries === 0 ? failsAfterMs : options.minTryMs);
      if (tries === 0) throw new Error('the connection was reset');
    });
    const invoke = fn.environment(job, { ...HOURLY, maxTries: 2, ...options });
    const first = await invoke(START).then(
      ({ ran }) => ran,
      ({ code }) => code,
    );
    expect([first, job.mock.calls.length]).toEqual([triesAtFirst === 2 || 'WorkFailed', triesAtFirst]);
    await invoke(START);
    expect((await fn.election().jobStatus()).runs.map(({ outcome }) => outcome)).toEqual(['done', 'failed']);
  });

  test('a dead holder is replaced even if that leaves too little time, so that the next invocation can start', async () => {
    await crash(HOURLY);
    await untilMinute(60);
    const invoke = () => fn.environment(record, { ...HOURLY, minTryMs: 885_000 })();
    await expect(invoke()).rejects.toMatchObject({ code: 'Busy' });
    expect(minutes).toEqual([]);
    expect(await invoke()).toMatchObject({ ran: true });
  });

  test('a value that can never fit is an error', async () => {
    expect(() => fn.environment(record, { ...HOURLY, minTryMs: 2_000, timeoutMs: 1_000 })).toThrow(
      /at most `timeoutMs`/,
    );
    const invoke = fn.environment(record, { ...TICKED, minTryMs: 49_900 }, { timeoutMs: MINUTE });
    await expect(invoke()).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringMatching(/at most 48000 ms/),
    });
    expect(fn.metric('JobOverdue')).toEqual([1]);
  });
});

test("the handler calls the election's public method, which a user's test may replace", async () => {
  const result = { ran: false, period: new Date(START), why: 'done' };
  const stub = { name: 'stub', on: () => () => {}, runDue: vi.fn(), runOnce: async () => result, jobStatus: vi.fn() };
  const handler = scheduledJob(stub as never, record, HOURLY);
  expect(await handler({}, { getRemainingTimeInMillis: () => MINUTE } as never)).toBe(result);
});
