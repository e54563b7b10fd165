/** The rules of a job's unfinished firings, its health and its catch-up, each in one directed run. */
import { describe, expect, test } from 'vitest';
import { formatTime } from '../../../lib/base/durations.js';
import { anySet, Latch } from '../../../lib/base/latch.js';
import type { FiringRange, JobHandler, JobOptions, RerunOptions, TenureError } from '../../../lib/index.js';
import { countOf } from '../../../lib/jobs/unfinished.js';
import {
  DAY,
  HOUR,
  type HostOptions,
  JobHosts,
  MINUTE,
  ORIGIN,
  SECOND,
} from '../../support/simulation/jobs/job-hosts.js';

const at = (hour: number): number => ORIGIN + hour * HOUR;
const hourOf = (time: number): number => (time - ORIGIN) / HOUR;
const FAILURE = new Error('The work has failed.');
const ALL = { from: 0, until: Number.MAX_SAFE_INTEGER };

/** A job that fires each hour. It is recorded at 00:00:30, and a scheduler calls it half a minute after the hour. */
class HourlyJob extends JobHosts {
  /** The hour of each start. */
  readonly starts: number[] = [];
  readonly failing = new Set<number>();
  readonly work: JobHandler = (_, { period }) => {
    const hour = hourOf(period.getTime());
    this.starts.push(hour);
    if (this.failing.has(hour)) throw FAILURE;
  };

  constructor(public options: JobOptions) {
    super();
  }

  static async create(options: Partial<JobOptions> = {}): Promise<HourlyJob> {
    const job = new HourlyJob({ periodMs: HOUR, ...options } as JobOptions);
    await job.tick();
    return job;
  }

  goTo(hour: number): Promise<void> {
    return this.pass(Math.max(0, at(hour) + 30 * SECOND - this.now));
  }

  /** One call on a new host. */
  async tick(host?: HostOptions): Promise<void> {
    await this.settle(this.host(host).election.runDue(this.work, this.options)).catch((error: Error) => {
      if (error !== FAILURE) throw error;
    });
  }

  async tickAt(...hours: number[]): Promise<void> {
    for (const hour of hours) {
      await this.goTo(hour);
      await this.tick();
    }
  }

  /** Calls until nothing is due. */
  async drainAt(hour: number): Promise<void> {
    await this.goTo(hour);
    for (let starts = -1; starts < this.starts.length; await this.tick()) starts = this.starts.length;
  }

  /** Undoes the writes of the list that `act` makes, as if a release without a list had acted. */
  async withoutList(act: () => Promise<unknown>): Promise<void> {
    const unfinished = this.item.unfinished!;
    await act();
    this.put({ ...this.item, unfinished });
  }

  /** Such as `2-4 missed`. */
  async listed(): Promise<string[]> {
    const { unfinished = [] } = await this.status();
    return unfinished.map(({ from, until, why }) => `${[...new Set([from, until])].map(hourOf).join('-')} ${why}`);
  }

  async state(): Promise<string> {
    return (await this.status()).state;
  }

  rerun(hour: number, options?: RerunOptions): Promise<unknown> {
    return this.operate((operator) => operator.rerunJob(new Date(at(hour)), options));
  }

  dismiss(firings: FiringRange): Promise<unknown> {
    return this.operate((operator) => operator.dismissFirings(firings));
  }

  async pauseUntil(hour: number): Promise<void> {
    await this.operate((operator) => operator.pauseJob());
    await this.goTo(hour);
    await this.operate((operator) => operator.resumeJob());
  }
}

const hours = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, n) => first + n);

/** Hour 1 has failed, and hour 2 has succeeded. */
async function afterFailure(options?: Partial<JobOptions>): Promise<HourlyJob> {
  const job = await HourlyJob.create(options);
  job.failing.add(1);
  await job.tickAt(1, 2);
  job.failing.clear();
  return job;
}

describe('the list', () => {
  test('says why each firing is unfinished, without a host, and leaves out the one that is due', async () => {
    const job = await afterFailure();
    await job.goTo(4.5);
    await job.pauseUntil(6.5);
    await job.goTo(8);
    expect(await job.listed()).toEqual(['1 failed', '3-4 missed', '5-6 paused', '7 missed']);
  });

  test('a firing leaves by its own success, and not by a plain run or a failed rerun', async () => {
    const job = await HourlyJob.create();
    await job.tickAt(4);
    await job.operate((operator) => operator.requestRun());
    await job.tick();
    expect(await job.listed(), 'after a plain run').toEqual(['1-3 missed']);
    job.failing.add(2);
    await job.rerun(2);
    await job.tick();
    expect(await job.listed(), 'after a failed rerun').toEqual(['1 missed', '2 failed', '3 missed']);
    job.failing.clear();
    await job.rerun(2);
    await job.tickAt(...hours(4, 16));
    expect(await job.listed(), 'after a success').toEqual(['1 missed', '3 missed']);
  });

  test('a pause of a caller that may not want each period is unknown, and its other gaps are not listed', async () => {
    const job = new HourlyJob({ periodMs: HOUR });
    await job.settle(job.host().election.runOnce(job.work, { periodMs: HOUR }));
    await job.goTo(2.5);
    await job.pauseUntil(4.5);
    await job.goTo(8);
    expect(await job.listed()).toEqual(['3-4 unknown']);
  });

  test('a failed rerun does not list a firing that has succeeded', async () => {
    const job = await HourlyJob.create();
    await job.tickAt(...hours(1, 12));
    job.failing.add(1);
    await job.rerun(1);
    await job.tick();
    expect([job.starts.at(-1), await job.listed()]).toEqual([1, []]);
  });

  test('a restored copy names nothing from before, and names later firings', async () => {
    const job = await afterFailure({ catchUpMs: DAY });
    const backup = job.backup();
    await job.tickAt(3, 4);
    job.restore(backup, 'restored');
    await job.drainAt(5);
    await job.goTo(7);
    expect(await job.listed(), 'in a restored copy').toEqual(['1 unknown', '3-4 unknown', '6 missed']);
    expect(job.starts).toEqual([1, 2, 3, 4, 5]);
  });

  test('a firing is unknown once the history no longer has every run since the list was written', async () => {
    const job = await afterFailure();
    await job.withoutList(() => job.tickAt(3, 4));
    expect(await job.listed()).toEqual(['1 failed']);
    await job.withoutList(async () => {
      await job.rerun(1);
      await job.tickAt(...hours(4, 16));
    });
    expect(await job.listed(), 'after runs that the history has dropped').toContain('1 unknown');
  });

  test('the firings of a pause that ended without the list are unknown', async () => {
    const job = await HourlyJob.create();
    await job.withoutList(() => job.pauseUntil(2.5));
    expect(await job.listed(), 'after a pause of an older release').toEqual(['1-2 unknown']);
  });

  test.for([
    { hasFailed: false, listed: ['2-3 unknown'] },
    { hasFailed: true, listed: expect.arrayContaining(['1 failed']) },
  ])('the first list has the latest run only if that has failed: $hasFailed', async ({ hasFailed, listed }) => {
    const job = await HourlyJob.create({ periodMs: undefined, cron: '0 * * * *' });
    if (hasFailed) job.failing.add(1);
    await job.tickAt(1);
    await job.pauseUntil(3.5);
    const { unfinished: _, ...withoutList } = job.item;
    job.put(withoutList);
    expect(await job.listed()).toEqual(listed);
  });

  test('a deadline after a suspension that ended without the list does not name its firings', async () => {
    const job = await HourlyJob.create({ startingDeadlineMs: MINUTE, suspended: true });
    job.options = { ...job.options, suspended: false };
    await job.withoutList(() => job.tickAt(2.5, 3.5));
    expect(await job.listed()).toEqual(['1-2 unknown', '3 missed']);
  });

  test.for(['damaged', 'restored'])('a firing that has failed ahead of its time outlasts a %s list', async (fault) => {
    const job = await HourlyJob.create();
    job.failing.add(15);
    await job.tick({ aheadMs: 15 * HOUR });
    await job.operate((operator) => operator.unblockJob());
    job.failing.add(1); // the history keeps only the latest failure
    await job.tickAt(...hours(1, 12));
    if (fault === 'damaged') job.put({ ...job.item, unfinished: { S: '' } });
    else job.restore(job.backup(), 'restored');
    await job.tickAt(...hours(13, 16));
    expect(await job.listed()).toContainEqual(expect.stringMatching(/15 unknown$/));
  });

  test('the missed firings of a schedule that was replaced without the list are unknown', async () => {
    const job = await HourlyJob.create();
    job.options = { periodMs: DAY };
    await job.withoutList(() => job.tickAt(2.5));
    expect(await job.listed(), 'after a schedule of an older release').toEqual(['1-2 unknown']);
  });

  test('those firings stay listed behind a history that is full of successes', async () => {
    const job = await HourlyJob.create();
    job.options = { periodMs: 2 * HOUR };
    await job.withoutList(() => job.tickAt(3.5, ...hours(2, 12).map((n) => 2 * n)));
    expect(await job.listed()).toContain('1-3 unknown');
  });

  test('a suspension lists nothing, but keeps what a pause has skipped before it', async () => {
    const job = await HourlyJob.create();
    await job.operate((operator) => operator.pauseJob());
    job.options = { periodMs: HOUR, suspended: true };
    await job.tickAt(2.5);
    job.options = { periodMs: HOUR };
    await job.tickAt(5.5);
    expect(await job.listed()).toEqual(['1-2 paused']);
  });

  test('a deadline that a wrong clock has recorded does not list the firings of a suspension', async () => {
    const job = await HourlyJob.create({ startingDeadlineMs: MINUTE });
    await job.tick({ aheadMs: 2.5 * HOUR });
    job.options = { ...job.options, suspended: true };
    await job.tickAt(0.5, 3);
    expect(await job.listed()).toEqual([]);
  });

  test('ranges keep their schedule, and a new one joins no firings across a success', async () => {
    const job = await HourlyJob.create();
    job.failing.add(4).add(6);
    await job.tickAt(3, 4, 5, 6);
    job.options = { periodMs: 2 * HOUR };
    await job.tickAt(7.5, 12);
    expect(await job.listed()).toEqual(['1-2 missed', '4 failed', '6 failed', '7 missed', '8-10 missed']);
    expect((await job.status()).unfinished!.map(countOf)).toEqual([2, 1, 1, 1, 2]);
  });

  test("a new schedule's firings that a wrong clock keeps from starting are unknown", async () => {
    const job = await HourlyJob.create({ periodMs: 2 * HOUR });
    await job.tick({ aheadMs: 6 * HOUR });
    await job.operate((operator) => operator.unblockJob());
    job.options = { periodMs: HOUR };
    await job.tickAt(0.5, ...hours(1, 7));
    expect([job.starts, await job.listed()]).toEqual([[6, 1, 2, 3, 4, 7], ['5 unknown']]);
  });

  test('an unknown range of a wrong clock keeps only the future firings that have started', async () => {
    const job = await HourlyJob.create();
    job.failing.add(4);
    await job.tick({ aheadMs: 4 * HOUR });
    job.restore(job.backup(), 'restored');
    await job.operate((operator) => operator.unblockJob());
    await job.tickAt(1, 2);
    expect(await job.listed()).toEqual([]);
  });

  test('an unknown range that a wrong clock has stored can be dismissed once the job is unblocked', async () => {
    const job = await HourlyJob.create();
    job.put({ ...job.item, unfinished: { S: '' } });
    await job.tick({ aheadMs: DAY });
    await job.operate((operator) => operator.unblockJob());
    expect((await job.status()).unfinished).toMatchObject([{ from: 0, why: 'unknown' }]);
    await job.dismiss(ALL);
    expect(await job.listed()).toEqual([]);
  });

  test("a year's outage of a job that fires each second is one small range", async () => {
    const job = await HourlyJob.create({ periodMs: SECOND });
    await job.tickAt(365 * 24);
    expect((await job.status()).unfinished!.map(countOf)).toEqual([365 * 86_400 - 1]);
    expect(job.item.unfinished!.S!.length).toBeLessThan(200);
  });

  test('in an overflow the oldest ranges become one unknown range, and the newest keep their names', async () => {
    const job = await HourlyJob.create();
    await job.tickAt(...hours(1, 20).map((n) => 2 * n));
    const [oldest, ...named] = await job.listed();
    const firstNamed = 41 - 2 * named.length;
    expect(oldest).toBe(`1-${firstNamed - 2} unknown`);
    expect(named).toEqual(named.map((_, index) => `${firstNamed + 2 * index} missed`));
    expect(named.length).toBeGreaterThanOrEqual(12);
    expect(job.item.unfinished!.S!.length).toBeLessThanOrEqual(1_000);
  });

  test.for([undefined, DAY])('costs a healthy run no request, with a `catchUpMs` of %s', async (catchUpMs) => {
    const job = new JobHosts();
    job.deploy(() => {}, { periodMs: MINUTE, catchUpMs });
    await job.pass(2 * MINUTE + 5 * SECOND);
    let writes = 0;
    job.onWrite = () => {
      writes += 1;
    };
    const before = job.requests;
    await job.pass(10 * MINUTE);
    expect(writes).toBe(2 * 10);
    // With the lease, the fence and the polls. The jitter of a poll sometimes saves one.
    expect(job.requests - before).toBeLessThanOrEqual(16 * 10);
  });

  test('whoever starts the next firing reports the one that still had tries, and no other', async () => {
    const job = await HourlyJob.create();
    job.failing.add(1).add(3);
    const { errors } = job.deploy(job.work, { periodMs: HOUR, maxTries: 3, backoffMs: 45 * MINUTE });
    const abandoned = (): unknown[] => errors.filter(({ details }) => details?.abandoned).map(({ message }) => message);
    await job.goTo(1.9);
    expect(abandoned()).toEqual([]);
    await job.goTo(3);
    expect(abandoned()).toEqual([expect.stringContaining('2030-01-01T01:00:00.000Z after 2 of 3 tries')]);
  });
});

describe('a dismissal', () => {
  test('takes only its own firings off the list, and withdraws their reruns', async () => {
    const job = await HourlyJob.create();
    await job.tickAt(5);
    for (const hour of [1, 2]) await job.rerun(hour);
    await job.dismiss({ from: at(2), until: at(3) });
    expect([await job.listed(), (await job.status()).reruns]).toEqual([['1 missed', '4 missed'], [at(1)]]);
  });

  test('lasts for the latest firing, if that has failed ahead of its time', async () => {
    const job = await HourlyJob.create();
    job.failing.add(1);
    await job.tick({ aheadMs: HOUR });
    await job.operate((operator) => operator.unblockJob());
    await job.goTo(1);
    await job.dismiss(ALL);
    await job.tickAt(2);
    expect(await job.listed()).toEqual([]);
  });

  test.for([
    { dismissed: 3, starts: [3, 4] },
    { dismissed: 2, starts: [3, 3, 4] },
  ])('of hour $dismissed ends only the tries of that firing', async ({ dismissed, starts }) => {
    const job = await HourlyJob.create({ maxTries: 2, backoffMs: HOUR / 4 });
    job.failing.add(3);
    await job.goTo(3);
    job.deploy(job.work, job.options);
    await job.pass(60 * SECOND);
    await job.dismiss({ from: at(dismissed), until: at(dismissed) });
    await job.goTo(4);
    expect(job.starts).toEqual(starts);
  });

  test('is refused during a try, unless it changes nothing', async () => {
    const job = await afterFailure();
    await job.goTo(3);
    job.deploy(() => new Promise(() => {}), job.options);
    await job.pass(SECOND);
    await job.dismiss({ from: at(2), until: at(2) });
    const code = await job.dismiss(ALL).catch((error) => error.code);
    expect(code, 'a dismissal during a try').toBe('Busy');
  });

  test('keeps a host that has already read the list from starting the firing', async () => {
    const job = await HourlyJob.create({ catchUpMs: DAY });
    await job.goTo(2);
    const host = job.host();
    const [held, released] = [new Latch(), new Latch()];
    host.beforeRequest = ({ input }) => {
      if (!JSON.stringify(input).includes('{"S":"started"}')) return undefined;
      held.set();
      return anySet(released);
    };
    const call = host.election.runDue(job.work, job.options);
    await job.until('the start', () => held.isSet);
    await job.dismiss({ from: at(1), until: at(1) });
    released.set();
    await job.settle(call);
    expect(job.starts, 'the starts after a dismissal').toEqual([2]);
  });

  test.for([
    undefined,
    { from: 0 },
    { from: 2, until: 1 },
    { from: -1, until: 1 },
    { from: '0', until: '1' },
    { from: 0, until: new Date(1) },
    { from: 0, until: 1, force: true },
  ])('refuses %j', async (firings) => {
    const job = new HourlyJob({ periodMs: HOUR });
    await expect(job.dismiss(firings as FiringRange)).rejects.toMatchObject({ code: 'BadOption' });
  });
});

describe('a rerun', () => {
  test('with `ifUnfinished` is refused while its firing runs, and once it has succeeded', async () => {
    const job = await afterFailure();
    const request = (): Promise<unknown> => job.rerun(1, { ifUnfinished: true });
    await request();
    const host = job.deploy(() => host.sleep(MINUTE), job.options);
    await job.pass(SECOND);
    await expect(request()).rejects.toMatchObject({ code: 'Busy', message: expect.stringContaining('is running') });
    await job.pass(MINUTE);
    await expect(request()).rejects.toMatchObject({ code: 'Busy', message: expect.stringContaining('is finished') });
  });

  test.for([
    ['a crash', undefined],
    ['a crash that has left a function running', at(1.25)],
  ] as const)('with `ifUnfinished` is refused after %s until the time that it names', async ([, heldUntil]) => {
    const job = await HourlyJob.create();
    await job.goTo(1);
    const host = job.host();
    void host.election.runDue(() => host.sleep(HOUR), job.options);
    await job.pass(20 * SECOND);
    job.killAll();
    if (heldUntil !== undefined) job.put({ ...job.item, heldUntil: { N: `${heldUntil}` } });
    await job.pass(MINUTE);
    const request = (): Promise<unknown> => job.rerun(1, { ifUnfinished: true });
    const { code, message, details } = (await request().catch((error: unknown) => error)) as TenureError;
    expect([code, message]).toEqual(['Busy', expect.stringContaining('may still be running')]);
    const until = details.until as number;
    expect(message).toContain(`until ${formatTime(until)}`);
    await job.pass(until - 2 * SECOND - job.now);
    await expect(request()).rejects.toMatchObject({ code: 'Busy', details: { until } });
    await job.pass(until - job.now);
    await expect(request()).resolves.toMatchObject({ reruns: [at(1)] });
  });

  test('from before the schedule is a backfill, unless the firing is listed', async () => {
    const job = await HourlyJob.create();
    job.options = { periodMs: 2 * HOUR };
    await job.tickAt(5.5);
    const refusal = { code: 'BadOption', details: { since: expect.any(Number) } };
    await expect(job.rerun(-2, { backfill: false })).rejects.toMatchObject(refusal);
    await job.rerun(-4);
    await job.rerun(2, { backfill: false });
    expect((await job.status()).reruns).toEqual([at(-4), at(2)]);
  });

  test.for([null, { backfill: 'no' }, { ifUnfinished: 1 }, { force: true }])(
    'refuses the options %j',
    async (options) => {
      const job = await afterFailure();
      await expect(job.rerun(1, options as RerunOptions)).rejects.toMatchObject({ code: 'BadOption' });
    },
  );

  test('makes its host poll each second for a while, so the next of a series starts soon', async () => {
    const job = await HourlyJob.create();
    await job.goTo(3);
    await job.rerun(1);
    job.deploy(job.work, job.options);
    await job.pass(3 * SECOND);
    await job.rerun(2);
    await job.pass(1.5 * SECOND);
    expect(job.starts).toEqual([3, 1, 2]);
    await job.pass(15 * SECOND);
    const before = job.requests;
    await job.pass(MINUTE);
    expect(job.requests - before).toBe(6);
  });
});

describe('health', () => {
  test.for([
    [undefined, 'done'],
    [DAY, 'failed'],
  ] as const)('with a `catchUpMs` of %s, a success after a failure leaves the job %s', async ([catchUpMs, state]) => {
    const job = await afterFailure({ catchUpMs });
    expect([await job.state(), await job.listed()]).toEqual([state, ['1 failed']]);
    await job.dismiss(ALL);
    expect(await job.state()).toBe('done');
  });

  test('a dismissal clears the failure of the last run, but not a later failure', async () => {
    const job = await HourlyJob.create();
    job.failing.add(1).add(2);
    await job.tickAt(1);
    await job.dismiss(ALL);
    expect(await job.status()).toMatchObject({ state: 'done', runs: [{ outcome: 'failed', dismissed: true }] });
    await job.tickAt(2);
    expect(await job.state()).toBe('failed');
  });

  test.for([
    [1, 'done'],
    [2, 'failed'],
  ] as const)('a paused firing of a job that fires every %i h leaves it %s until a success', async ([gap, state]) => {
    const job = await HourlyJob.create({ periodMs: gap * HOUR });
    await job.tickAt(gap);
    await job.pauseUntil(2 * gap + 0.5);
    expect(await job.state()).toBe(state);
    await job.tickAt(3 * gap);
    expect([await job.state(), await job.listed()]).toEqual(['done', [`${2 * gap} paused`]]);
  });
});

describe('catch-up', () => {
  test('runs the missed firings of its window in order, and leaves older ones listed', async () => {
    const job = await HourlyJob.create({ catchUpMs: 3 * HOUR });
    await job.drainAt(5);
    expect([job.starts, await job.listed()]).toEqual([[3, 4, 5], ['1-2 missed']]);
  });

  test('keeps the tries of a firing when the next one comes, and goes on after the last', async () => {
    const job = await HourlyJob.create({ catchUpMs: DAY, maxTries: 3, backoffMs: 45 * MINUTE });
    job.failing.add(1);
    job.deploy(job.work, job.options);
    await job.goTo(3);
    expect([job.starts, await job.listed()]).toEqual([[1, 1, 1, 2, 3], ['1 failed']]);
  });

  test('skips the firings from before the option', async () => {
    const job = await HourlyJob.create();
    job.options = { periodMs: HOUR, catchUpMs: DAY };
    await job.drainAt(3);
    await job.drainAt(5);
    expect(job.starts).toEqual([3, 4, 5]);
  });

  test('skips the firings from before the end of a pause', async () => {
    const job = await HourlyJob.create({ catchUpMs: DAY });
    await job.goTo(2.5);
    await job.pauseUntil(3.5);
    await job.drainAt(5);
    expect([job.starts, await job.listed()]).toEqual([
      [4, 5],
      ['1-2 missed', '3 paused'],
    ]);
  });

  test('repeats nothing after a wrong clock has passed over firings that had already run ahead', async () => {
    const job = await HourlyJob.create();
    await job.tick({ aheadMs: 3 * HOUR });
    await job.operate((operator) => operator.unblockJob());
    job.options = { periodMs: HOUR, catchUpMs: DAY };
    await job.tick();
    for (const _ of hours(1, 14)) await job.tick({ aheadMs: 15 * HOUR });
    await job.operate((operator) => operator.unblockJob());
    await job.drainAt(16);
    expect(job.starts).toEqual([3, 1, 2, ...hours(4, 16)]);
  });

  test('does not repeat a firing that has failed ahead of its time, and runs those after it', async () => {
    const job = await HourlyJob.create({ catchUpMs: DAY });
    job.failing.add(1);
    await job.tick({ aheadMs: HOUR });
    await job.operate((operator) => operator.unblockJob());
    await job.drainAt(3);
    expect([job.starts, await job.listed()]).toEqual([[1, 2, 3], ['1 failed']]);
  });

  test.for([
    ['runOnce', {}],
    ['runDue', { startingDeadlineMs: MINUTE }],
  ] as const)('is refused by %s with %j', async ([call, more]) => {
    const { election } = new JobHosts().host();
    const options = { periodMs: HOUR, catchUpMs: DAY, ...more };
    const refusal = { code: 'BadOption', message: expect.stringContaining('`catchUpMs`') };
    await expect(election[call](() => {}, options)).rejects.toMatchObject(refusal);
  });
});
