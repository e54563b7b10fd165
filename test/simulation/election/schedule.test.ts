/** `schedule()` and its options on simulated hosts: what runs, and what the hosts and an operator are told. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { jobMetricsOf } from '../../../lib/serverless/jobs/metrics.js';
import { TestWorld } from '../../../lib/testing/index.js';

const SECOND = 1_000;
const MINUTE = 60_000;
const HOUR = 3_600_000;
/** The wall clock at the start of a test world. */
const ORIGIN = 1_700_000_000_000;
const START = '2027-03-27T09:58:00Z';
const EVERY_5 = { cron: '*/5 * * * *' };

const hhmm = (time) => new Date(time).toISOString().slice(11, 16);
const forever = () => new Promise(() => {});
const failing = () => Promise.reject(new Error('no paper'));

function service({ seed = 1, start = START } = {}) {
  const world = new TestWorld({ seed });
  const now = () => Date.parse(start) + world.nowMs;
  const errors = [];
  const events = [];
  const starts = [];
  const host = (id) => {
    const candidate = world.candidate(id);
    candidate.stepClock(Date.parse(start) - ORIGIN);
    candidate.election.on('error', (error) => error.code !== 'RequestFailed' && errors.push(error));
    candidate.election.on('run', (run) => events.push(run));
    return candidate;
  };
  const logged = (candidate, job) => (leadership, run) => {
    starts.push({ host: candidate.id, period: hhmm(run.period), tries: run.tries, at: now() });
    return job(leadership, candidate, starts.length);
  };
  const keep = (id, options = EVERY_5, job = () => {}) => {
    const candidate = host(id);
    return Object.assign(candidate, { kept: candidate.election.schedule(logged(candidate, job), options) });
  };
  const settle = async (promise) => {
    let isSettled = false;
    const mark = () => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await world.until(() => isSettled);
    return promise;
  };
  const once = (candidate, options, job = () => {}) =>
    settle(candidate.election.runOnce(logged(candidate, job), options));
  const { election: operator } = host('operator');
  return {
    ...{ world, errors, events, starts, host, keep, settle, once, now, operator },
    periods: () => starts.map(({ period }) => period),
    codes: () => errors.map(({ code }) => code),
    status: () => settle(operator.jobStatus()),
  };
}

describe('a healthy job', () => {
  test('runs each firing once and on time, from the first one after its deployment', async () => {
    const { world, keep, starts, periods, errors, status } = service();
    expect(await status()).toBeUndefined();
    for (const id of ['ada', 'ben', 'cyd']) keep(id, EVERY_5, (_, host) => host.wait(2_000));
    await world.pass(MINUTE);
    expect(await status()).toMatchObject({ state: 'waiting', runs: [], nextAt: Date.parse('2027-03-27T10:00Z') });
    await world.pass(15 * MINUTE);
    expect(periods()).toEqual(['10:00', '10:05', '10:10']);
    for (const { at } of starts) expect(at % (5 * MINUTE)).toBeLessThan(SECOND);
    expect(errors).toEqual([]);
    const { runs, ...rest } = await status();
    expect(rest).toMatchObject({ state: 'done', schedule: { cron: EVERY_5.cron, timeZone: 'UTC' }, dueAt: undefined });
    expect(runs.map(({ periodAt }) => hhmm(periodAt))).toEqual(['10:10', '10:05', '10:00']);
    expect(runs[0]).toMatchObject({ outcome: 'done', host: starts[2].host, durationMs: 2_000, try: 1 });
  });

  test('runs once at a local time that the clocks skip', async () => {
    const { world, keep, periods } = service({ start: '2027-03-28T00:10:00Z' });
    for (const id of ['ada', 'ben']) keep(id, { cron: '30 1 * * *', timeZone: 'Europe/London' });
    await world.pass(3 * HOUR);
    expect(periods()).toEqual(['01:00']);
  });

  test('runOnce() takes a late host for the same firing', async () => {
    const { world, host, once, periods } = service({ start: '2027-03-27T03:00:00Z' });
    await once(host('ada'), { cron: '0 3 * * *' });
    await world.pass(1_200);
    expect(await once(host('ben'), { cron: '0 3 * * *' })).toMatchObject({ why: 'done' });
    expect(periods()).toEqual(['03:00']);
  });

  test('an idle host sends one read every 10 s', async () => {
    const { world, keep } = service();
    const ada = keep('ada', { cron: '@yearly' });
    await world.pass(5 * SECOND);
    const requests = [];
    ada.election.on('request', ({ operation }) => requests.push(operation));
    await world.pass(MINUTE);
    expect(requests).toEqual(Array(6).fill('readRun'));
  });

  test('ends with its signal, and refuses a second schedule', async () => {
    const { keep, settle } = service();
    const stop = new AbortController();
    const ada = keep('ada', { ...EVERY_5, signal: stop.signal });
    await expect(ada.election.schedule(() => {}, EVERY_5)).rejects.toMatchObject({ code: 'Busy' });
    stop.abort();
    await settle(ada.kept);
    await expect(ada.election.schedule(() => {}, { ...EVERY_5, at: new Date() })).rejects.toThrow(
      'Unknown option `at`',
    );
  });
});

describe('a deployment', () => {
  test('that spans a firing runs it afterwards', async () => {
    const { world, keep, periods, errors } = service();
    const ada = keep('ada');
    await world.pass(MINUTE);
    ada.kill();
    await world.pass(3 * MINUTE);
    keep('ben');
    await world.pass(SECOND);
    expect([periods(), errors]).toEqual([['10:00'], []]);
  });

  test('of another schedule runs none of its past firings, and old hosts do not hold it up', async () => {
    const { world, keep, periods, errors } = service();
    keep('old', { cron: '0 10 * * *' });
    await world.pass(10 * MINUTE);
    keep('new', { cron: '5,20 10 * * *' });
    await world.pass(20 * MINUTE);
    expect([periods(), errors]).toMatchObject([
      ['10:00', '10:20'],
      [{ code: 'Busy' }, { code: 'Busy' }],
    ]);
  });

  test.each(['old', 'new'])('leaves the schedule of the hosts that remain, when the %s one stops', async (stopped) => {
    const { world, keep, errors, status } = service();
    const hosts = { old: keep('old', { cron: '@daily' }), new: undefined };
    await world.pass(MINUTE);
    hosts.new = keep('new');
    await world.pass(3 * MINUTE);
    hosts[stopped].kill();
    await world.pass(10 * MINUTE);
    const cron = stopped === 'old' ? EVERY_5.cron : '@daily';
    expect([await status(), errors]).toMatchObject([{ state: 'done', schedule: { cron } }, []]);
  });

  test('of another schedule runs a firing in its gap that both schedules have', async () => {
    const { world, keep, periods } = service();
    const old = keep('old');
    await world.pass(MINUTE);
    old.kill();
    await world.pass(3 * MINUTE);
    keep('new', { cron: '@hourly' });
    await world.pass(SECOND);
    expect(periods()).toEqual(['10:00']);
  });

  test('that replaces a loop of runOnce() keeps the current period', async () => {
    const { world, host, keep, once, now, periods } = service();
    await once(host('old'), { periodMs: HOUR, at: new Date(now()) });
    await world.pass(10 * MINUTE);
    keep('new', { periodMs: HOUR });
    await world.pass(SECOND);
    expect(periods()).toEqual(['09:00', '10:00']);
  });

  test.each([
    ['never reads its signal', (_, host) => host.wait(5_000), 1],
    ['stops on its signal', ({ signal }, host) => host.wait(5_000, signal), 2],
  ])('during a job that %s', async (_, job, expected) => {
    const { world, keep, starts, status } = service();
    const hosts = ['ada', 'ben'].map((id) => keep(id, { ...EVERY_5, maxTries: 3 }, job));
    await world.until(() => starts.length === 1);
    void hosts.find(({ id }) => id === starts[0].host).election.close();
    await world.pass(MINUTE);
    expect(starts).toHaveLength(expected);
    expect(await status()).toMatchObject({ state: 'done' });
  });
});

describe('a missed firing', () => {
  test('shows as overdue, and is reported once by the host that runs next', async () => {
    const { world, keep, periods, errors, events, status } = service();
    const ada = keep('ada');
    await world.pass(3 * MINUTE);
    ada.kill();
    await world.pass(20 * MINUTE);
    expect(await status()).toMatchObject({ state: 'overdue', dueAt: Date.parse('2027-03-27T10:05Z') });
    for (const id of ['ben', 'cyd']) keep(id);
    await world.pass(MINUTE);
    expect(periods()).toEqual(['10:00', '10:20']);
    expect(errors).toMatchObject([{ code: 'RunMissed', details: { count: 3, period: '2027-03-27T10:15:00.000Z' } }]);
    expect(events.map(({ outcome }) => outcome)).toEqual(['done', 'missed', 'done']);
    expect((await status()).runs.map(({ outcome }) => outcome)).toEqual(['done', 'missed', 'done']);
  });

  test('past its deadline is skipped and reported at once, and not again', async () => {
    const { world, keep, periods, errors, status } = service();
    keep('ada', { ...EVERY_5, startingDeadlineMs: MINUTE });
    await world.pass(3 * MINUTE);
    world.outage = true;
    await world.pass(11 * MINUTE);
    world.outage = false;
    await world.pass(MINUTE);
    expect(errors).toMatchObject([{ code: 'RunMissed', details: { count: 2 } }]);
    expect(await status()).toMatchObject({ state: 'overdue', runs: [{ outcome: 'missed', count: 2 }, {}] });
    await world.pass(3 * MINUTE);
    expect([periods(), errors.length]).toEqual([['10:00', '10:15'], 1]);
    expect((await status()).runs.map(({ outcome }) => outcome)).toEqual(['done', 'missed', 'done']);
  });

  test('past its deadline is reported by one of the hosts that start together', async () => {
    const { world, keep, codes } = service();
    const options = { ...EVERY_5, startingDeadlineMs: MINUTE };
    const ada = keep('ada', options);
    await world.pass(MINUTE);
    ada.kill();
    await world.pass(3 * MINUTE);
    for (const id of ['ben', 'cyd', 'dan']) keep(id, options);
    await world.pass(MINUTE);
    expect(codes()).toEqual(['RunMissed']);
  });

  test('past its deadline adds to those before it', async () => {
    const { world, keep, status } = service();
    for (const id of ['ada', 'ben', 'cyd']) {
      const host = keep(id, { ...EVERY_5, startingDeadlineMs: MINUTE });
      await world.pass(MINUTE);
      host.kill();
      await world.pass(4 * MINUTE);
    }
    expect((await status()).runs).toMatchObject([{ outcome: 'missed', count: 2 }]);
  });

  test('is not invented for calls of runOnce() that never took consecutive periods', async () => {
    const { world, host, once, errors } = service();
    const ada = host('ada');
    for (let n = 0; n < 3; n += 1) {
      await once(ada, { periodMs: MINUTE });
      await world.pass(5 * MINUTE);
    }
    expect(errors).toEqual([]);
  });

  test('before a pause stays on the list of runs', async () => {
    const { world, keep, settle, operator, status } = service();
    const ada = keep('ada');
    await world.pass(3 * MINUTE);
    ada.kill();
    await world.pass(12 * MINUTE);
    await settle(operator.pauseJob());
    await world.pass(20 * MINUTE);
    await settle(operator.resumeJob());
    keep('ben');
    await world.pass(5 * MINUTE);
    expect((await status()).runs).toMatchObject([{ outcome: 'done' }, { outcome: 'missed', count: 2 }, {}]);
  });

  test('is reported for a loop of runOnce() without new options', async () => {
    const { world, host, once, codes } = service();
    const ada = host('ada');
    for (const minutes of [1, 3, 0]) {
      await once(ada, { periodMs: MINUTE });
      await world.pass(minutes * MINUTE);
    }
    expect(codes()).toEqual(['RunMissed']);
  });

  test("is not invented for a period that only identifies the firings of the caller's scheduler", async () => {
    const { world, host, once, now, errors } = service();
    const ada = host('ada');
    for (let n = 0; n < 3; n += 1) {
      await once(ada, { periodMs: SECOND, at: new Date(now()) }, () => ada.wait(30_000));
      await world.pass(10 * MINUTE);
    }
    expect(errors).toEqual([]);
  });
});

describe('a run that hangs', () => {
  const secondHangs = (_leadership, _host, n) => (n === 2 ? forever() : undefined);

  test('is reported in each period that it holds up', async () => {
    const { world, keep, codes, status } = service();
    for (const id of ['ada', 'ben']) keep(id, EVERY_5, secondHangs);
    await world.pass(23 * MINUTE);
    expect(codes()).toEqual(Array(3).fill('RunOverran'));
    expect(await status()).toMatchObject({ state: 'running', dueAt: Date.parse('2027-03-27T10:10Z') });
  });

  test("is reported under the caller's own scheduler too", async () => {
    const { world, host, once, now, codes } = service();
    const ada = host('ada');
    await once(ada, { periodMs: SECOND, at: new Date(now()) });
    await world.pass(10 * MINUTE);
    void ada.election.runOnce(forever, { periodMs: SECOND, at: new Date(now()) });
    await world.pass(11 * MINUTE);
    expect(codes()).toEqual(['RunOverran']);
  });

  test('leaves no timer once the schedule has stopped', async () => {
    const { world, keep, settle, codes } = service();
    const stop = new AbortController();
    const ada = keep('ada', { ...EVERY_5, signal: stop.signal }, forever);
    await world.pass(3 * MINUTE);
    stop.abort();
    await settle(ada.kept);
    await world.pass(10 * MINUTE);
    expect(codes()).not.toContain('RunOverran');
  });

  test('is left behind at its timeout, even on a lone host', async () => {
    const { world, keep, periods, errors, status } = service();
    keep('ada', { ...EVERY_5, timeoutMs: 30_000 }, secondHangs);
    await world.pass(13 * MINUTE);
    expect(periods()).toEqual(['10:00', '10:05', '10:10']);
    expect(errors).toMatchObject([{ code: 'WorkFailed', cause: { code: 'RunTimedOut' } }]);
    expect((await status()).runs[1]).toMatchObject({ outcome: 'timeout', durationMs: 30_000 });
  });

  test('is told to stop at its timeout, unless it completes without looking', async () => {
    const { world, host, once } = service();
    const options = { periodMs: MINUTE, timeoutMs: 1_000 };
    const stopping = ({ signal }, host) => host.wait(HOUR, signal);
    await expect(once(host('ada'), options, stopping)).rejects.toMatchObject({ code: 'RunTimedOut' });
    await world.pass(MINUTE);
    expect(await once(host('ben'), options, (_, host) => host.wait(3_000))).toMatchObject({ ran: true });
    expect(await once(host('cyd'), { ...options, maxTries: 2 })).toMatchObject({ why: 'done' });
  });
});

describe('a job that fails', () => {
  test('waits for one backoff on all hosts, and no longer on one whose clock is behind', async () => {
    const { world, keep, starts, errors, status } = service();
    const options = { cron: '0 * * * *', maxTries: 4, backoffMs: MINUTE };
    for (const id of ['ada', 'ben', 'cyd']) keep(id, options, failing);
    keep('dan', options, failing).stepClock(-90_000);
    await world.pass(30 * MINUTE);
    const gaps = starts.slice(1).map(({ at }, n) => Math.floor((at - starts[n].at) / (10 * SECOND)) * 10);
    expect(gaps).toEqual([60, 120, 240]);
    for (let n = 1; n < 4; n += 1) expect(starts[n].host).not.toBe(starts[n - 1].host);
    expect(errors).toMatchObject(Array(4).fill({ code: 'WorkFailed', cause: { message: 'no paper' } }));
    const { state, runs } = await status();
    expect([state, runs[0]]).toMatchObject(['failed', { outcome: 'failed', try: 4, error: 'Error: no paper' }]);
  });

  test('is tried again after its starting deadline', async () => {
    const { world, keep, periods } = service();
    keep('ada', { ...EVERY_5, maxTries: 2, backoffMs: MINUTE, startingDeadlineMs: 10_000 }, failing);
    await world.pass(5 * MINUTE);
    expect(periods()).toEqual(['10:00', '10:00']);
  });

  test('gives way to the next firing', async () => {
    const { world, keep, periods } = service();
    keep('ada', { ...EVERY_5, maxTries: 9, backoffMs: HOUR }, failing);
    await world.pass(13 * MINUTE);
    expect(periods()).toEqual(['10:00', '10:05', '10:10']);
  });

  test('gives way to the next call of runOnce()', async () => {
    const { world, host } = service({ start: '2027-03-27T10:00:00Z' });
    const { election } = host('ada');
    const tried = [];
    const job = (_, { period }) => (tried.push(hhmm(period)) === 1 ? failing() : undefined);
    const options = { ...EVERY_5, maxTries: 2, backoffMs: HOUR };
    const first = election.runOnce(job, options);
    await world.pass(5 * MINUTE);
    void election.runOnce(job, options);
    await world.pass(2 * SECOND); // the host has failed, so it first waits a second for others
    expect(tried).toEqual(['10:00', '10:05']);
    expect(await first).toMatchObject({ why: 'superseded' });
  });

  test('causes a process warning each time if nothing listens', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const world = new TestWorld();
    void world.candidate('ada').election.schedule(failing, { periodMs: MINUTE });
    await world.pass(3 * MINUTE);
    expect(warn.mock.calls.map(([message]) => message)).toEqual(Array(3).fill(expect.stringContaining('no paper')));
  });

  test.each([{}, { maxTries: 2, backoffMs: HOUR }])(
    'by a crash is reported within a minute, and once: %j',
    async (retries) => {
      const { world, keep, starts, errors, status } = service();
      const hosts = ['ada', 'ben', 'cyd'].map((id) => keep(id, { cron: '0 10 27 * *', ...retries }, forever));
      await world.until(() => starts.length === 1);
      hosts.find(({ id }) => id === starts[0].host).kill();
      await world.pass(MINUTE);
      expect(errors).toMatchObject([{ code: 'WorkFailed', message: expect.stringContaining('recorded no end') }]);
      await world.pass(10 * MINUTE);
      expect([starts.length, errors.length]).toEqual([1, 1]);
      expect(await status()).toMatchObject({ state: 'failed', runs: [{ outcome: 'crashed', host: starts[0].host }] });
    },
  );

  test('stays in the history after many successes', async () => {
    const { world, keep, status } = service();
    keep('ada', { periodMs: MINUTE }, (_leadership, _host, n) => (n === 1 ? failing() : undefined));
    await world.pass(30 * MINUTE + 30_000);
    expect((await status()).runs.map(({ outcome }) => outcome)).toEqual([...Array(9).fill('done'), 'failed']);
  });
});

describe('an operator', () => {
  test('pauses and resumes a job, whose firings meanwhile are neither run nor missed', async () => {
    const { world, keep, settle, operator, periods, errors, status } = service();
    keep('ada', EVERY_5, (_, host) => host.wait(2 * MINUTE));
    await world.pass(3 * MINUTE);
    expect(await settle(operator.pauseJob())).toMatchObject({ state: 'running', nextAt: undefined });
    await world.pass(20 * MINUTE);
    expect(await status()).toMatchObject({ state: 'paused', dueAt: undefined, runs: [{ outcome: 'done' }] });
    expect(await settle(operator.resumeJob())).toMatchObject({ state: 'done', dueAt: undefined });
    await world.pass(5 * MINUTE);
    expect([periods(), errors]).toEqual([['10:00', '10:25'], []]);
  });

  test('runs a paused job now, once, and the next firing is unaffected', async () => {
    const { world, keep, settle, operator, periods, status } = service();
    await settle(operator.pauseJob());
    for (const id of ['ada', 'ben']) keep(id);
    await world.pass(3 * MINUTE);
    await settle(operator.requestRun());
    expect(await settle(operator.requestRun())).toMatchObject({ requestedAt: expect.any(Number) });
    await world.pass(12_000);
    expect(await status()).toMatchObject({ requestedAt: undefined, runs: [{ outcome: 'done', requested: true }] });
    await settle(operator.resumeJob());
    await world.pass(5 * MINUTE);
    expect(periods()).toEqual(['10:01', '10:05']);
  });

  test('cuts a backoff short, and runs a job that has no tries left', async () => {
    const { world, keep, settle, operator, starts } = service();
    keep('ada', { cron: '0 10 * * *', maxTries: 2, backoffMs: HOUR }, failing);
    for (let n = 0; n < 2; n += 1) {
      await world.pass(5 * MINUTE);
      await settle(operator.requestRun());
    }
    await world.pass(5 * MINUTE);
    expect(starts.map(({ period, tries }) => `${period}/${tries}`)).toEqual(['10:00/0', '10:00/1', '10:08/0']);
  });

  test('whose clock is a day ahead holds up no firing by a resume or a request', async () => {
    const { world, keep, host, settle, periods } = service();
    keep('ada');
    const operator = host('ben');
    operator.stepClock(24 * HOUR);
    for (const action of ['pauseJob', 'resumeJob', 'requestRun']) await settle(operator.election[action]());
    await world.pass(8 * MINUTE);
    expect(periods()).toEqual(['09:58', '10:00', '10:05']);
  });

  test('is told if the table does not answer', async () => {
    const { world, settle, operator } = service();
    world.outage = true;
    await expect(settle(operator.pauseJob())).rejects.toMatchObject({ code: 'RequestFailed' });
  });
});

describe('without `backoffMs`', () => {
  const DAILY = { cron: '0 10 * * *', maxTries: 3 };

  test.each([1, 10])('%i hosts wait about a lease after each thrown error', async (count) => {
    const { world, keep, starts } = service();
    for (let n = 0; n < count; n += 1) keep(`host-${n}`, DAILY, failing);
    await world.pass(3 * MINUTE);
    const gaps = starts.slice(1).map(({ at }, n) => Math.floor((at - starts[n].at) / SECOND));
    expect(gaps).toEqual(count === 1 ? [10, 10] : [9, 9]);
  });

  test('another host tries at once after a shutdown', async () => {
    const { world, keep, starts } = service();
    const hosts = ['ada', 'ben'].map((id) => keep(id, DAILY, ({ signal }, host) => host.wait(HOUR, signal)));
    await world.until(() => starts.length === 1);
    void hosts.find(({ id }) => id === starts[0].host).election.close();
    await world.pass(4 * SECOND);
    expect(starts).toHaveLength(2);
  });
});

describe('an outage of the table', () => {
  const DAILY = { cron: '0 10 * * *', maxTries: 2 };
  const outcomesOf = ({ runs }) => runs.map(({ outcome }) => outcome);

  /** The table is down for 35 s from the start of the first try. */
  async function duringRun(ids, options, job, seed = 1) {
    const scene = service({ seed });
    const hosts = ids.map((id) => scene.keep(id, options, job));
    await scene.world.until(() => scene.starts.length === 1);
    scene.world.outage = true;
    await scene.world.pass(35_000);
    scene.world.outage = false;
    return { ...scene, runner: hosts.find(({ id }) => id === scene.starts[0].host) };
  }

  test.each([1, 2, 3, 4, 5])('does not lose the result of a run that finishes in it (seed %i)', async (seed) => {
    const job = ({ signal }, host) => host.wait(2_000, signal);
    const { world, starts, errors, status } = await duringRun(['ada', 'ben', 'cyd'], DAILY, job, seed);
    await world.pass(MINUTE);
    expect([starts.length, errors.map(({ code }) => code), outcomesOf(await status())]).toEqual([
      1,
      ['LeadershipLost'],
      ['done'],
    ]);
  });

  test('does not count a run as done that stopped on its signal', async () => {
    const job = ({ signal }, host, n) => n === 1 && host.wait(HOUR, signal);
    const { world, status } = await duringRun(['ada', 'ben'], DAILY, job);
    await world.pass(MINUTE);
    expect(outcomesOf(await status())).toEqual(['done', 'failed']);
  });

  test('lets a run that was taken for a crash correct that', async () => {
    const job = (_, host) => host.wait(2 * MINUTE);
    const { world, status } = await duringRun(['ada', 'ben'], { ...DAILY, maxTries: 1 }, job);
    await world.pass(MINUTE);
    expect(outcomesOf(await status())).toEqual(['crashed']);
    await world.pass(MINUTE);
    expect(await status()).toMatchObject({ state: 'done', runs: [{ outcome: 'done' }] });
  });

  test('does not hold up close()', async () => {
    const { world, runner, settle } = await duringRun(['ada'], DAILY, (_, host) => host.wait(2_000));
    world.outage = true;
    const closedAt = world.nowMs;
    await settle(runner.election.close());
    expect(world.nowMs - closedAt).toBeLessThan(10_000);
  });
});

describe('a clock that was ahead', () => {
  /** The only host's clock is ahead for `forMs` from 10:01. */
  async function afterJump(aheadMs, options = EVERY_5, job = undefined, forMs = 20_000) {
    const scene = service();
    const ada = scene.keep('ada', options, job);
    await scene.world.pass(3 * MINUTE);
    ada.stepClock(aheadMs);
    await scene.world.pass(forMs);
    ada.stepClock(-aheadMs);
    return { ...scene, ada };
  }

  test.each([10 * MINUTE, 3 * HOUR, 720 * HOUR])('by %i ms blocks the job until it is unblocked', async (aheadMs) => {
    const { world, settle, operator, periods, status, now } = await afterJump(aheadMs);
    await world.pass(3 * MINUTE + 50_000 - (aheadMs === 10 * MINUTE ? MINUTE : 0));
    const blocked = await status();
    expect(blocked).toMatchObject({ state: 'overdue', blockedUntil: Date.parse(START) + 2 * MINUTE + aheadMs });
    expect(jobMetricsOf(blocked, now())).toEqual({ JobFailed: 0, JobOverdue: 1 });
    const freed = await settle(operator.unblockJob());
    expect([freed.state, jobMetricsOf(freed, now())]).toEqual(['done', { JobFailed: 0, JobOverdue: 0 }]);
    await world.pass(6 * MINUTE);
    expect(periods().slice(2)).toEqual([aheadMs === 10 * MINUTE ? '10:05' : '10:10']);
  });

  test('has run firings that are neither repeated nor missed, even if the history has dropped them', async () => {
    const scene = await afterJump(30 * MINUTE, { periodMs: MINUTE }, undefined, 15 * MINUTE + 20_000);
    const { world, settle, operator, periods, errors, status } = scene;
    await settle(operator.unblockJob());
    errors.length = 0;
    await world.pass(25 * MINUTE);
    expect(await status()).toMatchObject({ state: 'done', dueAt: undefined });
    await world.pass(10 * MINUTE);
    expect([periods().at(-1), periods().length, errors]).toEqual(['10:51', new Set(periods()).size, []]);
  });

  test('is not taken for a live run after a crash', async () => {
    const { world, keep, ada, settle, operator, status } = await afterJump(
      3 * HOUR,
      EVERY_5,
      (_, host, n) => n === 2 && host.wait(HOUR),
    );
    ada.stepClock(3 * HOUR);
    await world.pass(5 * SECOND);
    ada.kill();
    keep('ben');
    await world.pass(MINUTE);
    expect(await status()).toMatchObject({ state: 'overdue', runs: [{ outcome: 'crashed' }, {}, {}] });
    await settle(operator.unblockJob());
    await world.pass(5 * MINUTE);
    expect((await status()).state).toBe('done');
  });

  test('is not invented for ordinary skew, and unblocking a healthy job changes nothing', async () => {
    const { world, keep, settle, operator, periods, status } = service();
    keep('ada').stepClock(MINUTE);
    await world.pass(MINUTE + 5 * SECOND);
    const before = await status();
    expect([periods(), before.state]).toEqual([['10:00'], 'done']);
    expect(await settle(operator.unblockJob())).toEqual(before);
  });

  test('does not move the time of later requests', async () => {
    const { world, keep, host, settle, operator, periods } = service();
    keep('ada', { cron: '@yearly' });
    const wrong = host('ben');
    wrong.stepClock(3 * HOUR);
    for (const election of [wrong.election, operator]) {
      await settle(election.requestRun());
      await world.pass(MINUTE);
    }
    expect(periods()).toEqual(['12:58', '09:59']);
  });
});

describe('a rerun', () => {
  const at = (time) => `2027-03-27T${time}:00Z`;

  test('gets its firing, beside other requests and after the regular firing', async () => {
    const { world, keep, host, settle, operator, periods, errors, status } = service();
    for (const id of ['ada', 'ben']) keep(id, EVERY_5, (_, runner, n) => n === 1 && runner.wait(4 * MINUTE));
    await world.pass(3 * MINUTE);
    const others = ['09:05', '09:00', '09:00'].map((time, n) => host(`operator-${n}`).election.rerunJob(at(time)));
    await settle(Promise.all([...others, operator.requestRun()]));
    expect((await status()).reruns.map(hhmm)).toEqual(['09:00', '09:05']);
    await world.pass(6 * MINUTE);
    expect([periods(), errors]).toEqual([['10:00', '10:01', '09:00', '09:05', '10:05'], []]);
    expect((await status()).reruns).toBeUndefined();
  });

  test('makes up only for the failure of its own firing, which is then not tried again', async () => {
    const { world, keep, settle, operator, periods, status, now } = service();
    keep('ada', { cron: '0 * * * *', maxTries: 2, backoffMs: 10 * MINUTE }, (_, _host, n) => n === 1 && failing());
    await world.pass(3 * MINUTE);
    await settle(operator.rerunJob(new Date(at('09:00'))));
    await world.pass(MINUTE);
    expect([(await status()).state, jobMetricsOf(await status(), now()).JobFailed]).toEqual(['failed', 1]);
    await settle(operator.rerunJob('2027-03-27 11:00+01:00'));
    await world.pass(20 * MINUTE);
    expect([periods(), (await status()).state]).toEqual([['10:00', '09:00', '10:00'], 'done']);
  });

  test.each([
    [at('09:02'), 'The nearest: 2027-03-27T09:00:00.000Z, 2027-03-27T09:05:00.000Z.'],
    [at('10:30'), 'The nearest: 2027-03-27T09:55:00.000Z.'],
    ['2027-03-27T09:00:00', 'with its zone'],
    ['2027-02-30T09:00:00Z', 'with its zone'],
    [undefined, 'with its zone'],
  ])('of %s is refused', async (firing, message) => {
    const { world, keep, settle, operator } = service();
    keep('ada');
    await world.pass(SECOND);
    await expect(settle(operator.rerunJob(firing))).rejects.toThrow(message);
  });

  test('is refused if twelve are waiting', async () => {
    const { host, once, settle, operator } = service();
    await once(host('ada'), EVERY_5);
    for (let hour = 10; hour < 22; hour += 1) await settle(operator.rerunJob(`2027-03-26T${hour}:00Z`));
    await expect(settle(operator.rerunJob(at('09:00')))).rejects.toMatchObject({ code: 'Busy' });
  });
});

describe('removing a job', () => {
  test('is refused during a try. Afterwards the name starts afresh, with a higher term', async () => {
    const { world, keep, settle, operator, periods, errors, status } = service();
    const ada = keep('ada', EVERY_5, (_, host) => host.wait(2 * MINUTE));
    await world.pass(3 * MINUTE);
    await expect(settle(operator.removeJob())).rejects.toMatchObject({ code: 'Busy' });
    await world.pass(2 * MINUTE);
    await settle(ada.election.close());
    expect([await settle(operator.removeJob()), await status()]).toEqual([true, undefined]);
    expect(await settle(operator.removeJob())).toBe(false);
    await world.pass(HOUR);
    keep('ben');
    await world.pass(3 * MINUTE);
    expect([periods(), errors]).toEqual([['10:00', '11:05'], []]);
    expect((await status()).runs).toMatchObject([{ host: 'ben', term: 2 }]);
  });

  test('lets a host that is left repeat no firing', async () => {
    const { world, keep, settle, operator, periods } = service();
    keep('ada');
    await world.pass(3 * MINUTE);
    await settle(operator.removeJob());
    await world.pass(5 * MINUTE);
    expect(periods()).toEqual(['10:00', '10:05']);
  });
});

describe('`finishOnShutdown`', () => {
  const options = { cron: '0 10 * * *', maxTries: 2, timeoutMs: 5 * MINUTE, finishOnShutdown: true };

  test.each(['close()', 'the signal'])('keeps the lease until the try has finished after %s', async (how) => {
    const { world, keep, settle, starts, errors, status } = service();
    const stop = new AbortController();
    const ada = keep('ada', { ...options, signal: stop.signal }, ({ signal }, host) => host.wait(3 * MINUTE, signal));
    await world.until(() => starts.length === 1);
    keep('ben', options);
    if (how === 'the signal') stop.abort();
    await settle(how === 'the signal' ? ada.kept : ada.election.close());
    expect(await status()).toMatchObject({ runs: [{ outcome: 'done', host: 'ada', durationMs: 3 * MINUTE }] });
    expect([starts.length, errors]).toEqual([1, []]);
  });

  test('waits no longer than the timeout for a job that hangs, and not at all on an idle host', async () => {
    const { world, keep, settle, starts, status, now } = service();
    const ada = keep('ada', options, forever);
    await world.until(() => starts.length === 1);
    const ben = keep('ben', options);
    await world.pass(SECOND);
    await settle(ben.election.close());
    expect(now() - starts[0].at).toBeLessThan(2 * SECOND);
    await settle(ada.election.close());
    expect(now() - starts[0].at).toBeLessThan(6 * MINUTE);
    expect((await status()).runs).toMatchObject([{ outcome: 'timeout' }]);
  });

  test('needs a timeout', async () => {
    await expect(service().keep('ada', { ...options, timeoutMs: undefined }).kept).rejects.toThrow(
      '`timeoutMs` must be',
    );
  });
});

test('under random faults, each firing starts once or is reported as missed', async () => {
  for (let seed = 1; seed <= 15; seed += 1) {
    const { world, keep, starts, events, status } = service({ seed });
    const random = new SeededRandom(seed);
    const job = (_, host) => host.wait(random.between(0, 20_000));
    const hosts = ['ada', 'ben'].map((id) => keep(id, { cron: '* * * * *' }, job));
    await world.pass(SECOND);
    for (let n = 0; n < 12; n += 1) {
      for (const host of hosts) host[['pause', 'cutOff', 'loseReply'][Math.floor(random.between(0, 3))]]();
      await world.pass(random.between(0, 150_000));
      for (const host of hosts) {
        host.resume();
        host.reconnect();
      }
      await world.pass(random.between(0, 40_000));
    }
    await world.pass(3 * MINUTE + 45_000 - (world.nowMs % MINUTE));
    const periods = starts.map(({ period }) => period);
    expect(periods, `seed ${seed}`).toEqual([...new Set(periods)].sort());
    const missed = events.filter(({ outcome }) => outcome === 'missed').reduce((sum, { count }) => sum + count, 0);
    // A start that is recorded by a host which is then cut off looks like a crash.
    const unstarted = events.filter((run) => run.outcome === 'crashed' && !periods.includes(hhmm(run.periodAt)));
    expect(periods.length + missed + unstarted.length, `seed ${seed}`).toBe(Math.floor(world.nowMs / MINUTE));
    expect(await status(), `seed ${seed}`).toMatchObject({ state: 'done', dueAt: undefined });
  }
});
