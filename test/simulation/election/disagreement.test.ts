/** Hosts of one job with different options, as in a blue/green deployment. */
import { describe, expect, test } from 'vitest';
import { Colours, DISAGREEMENTS, EVERY_TEN, KINDS } from '../../support/simulation/jobs/colours.js';
import { HOUR, MINUTE, ORIGIN, SECOND } from '../../support/simulation/jobs/job-hosts.js';

describe.each(KINDS)('%s', (kind) => {
  test.each(Object.entries(DISAGREEMENTS))('that disagree on %s lose no firing, and repeat none', async (_, pair) => {
    expect(await new Colours(kind).disagree(pair)).toEqual({ lost: [], repeated: [], wronglyListed: [] });
  });

  test('run and list no firing of a real suspension', async () => {
    const colours = new Colours(kind);
    for (const suspended of [false, true, false]) {
      colours.stopAll();
      colours.start({ ...EVERY_TEN, suspended });
      await colours.job.pass(HOUR + 3 * MINUTE);
    }
    expect([colours.runs.length, (await colours.job.status()).unfinished]).toEqual([12, undefined]);
  });

  test('list no firing of a schedule for the hours before a rollback to it', async () => {
    const colours = new Colours(kind);
    for (const cron of ['*/10 * * * *', '3-59/10 * * * *', '*/10 * * * *']) {
      colours.stopAll();
      colours.start({ cron });
      await colours.job.pass(2 * HOUR + 5 * MINUTE);
    }
    expect((await colours.job.status()).unfinished).toBeUndefined();
  });
});

test('functions that are invoked only at their firings run those of both schedules', async () => {
  const { job, runs, work } = new Colours('cold functions');
  for (let hour = 0; hour < 6; hour += 1) {
    await job.settle(job.host().election.runDue(work, { cron: `0 ${hour % 2}-23/2 * * *` }));
    await job.pass(HOUR);
  }
  expect(runs).toHaveLength(4); // the first call of each records its schedule
});

test('the record names each of two schedules that alternate once', async () => {
  const colours = new Colours('servers');
  for (const cron of ['*/10 * * * *', '3-59/10 * * * *']) colours.start({ cron });
  await colours.job.pass(MINUTE);
  expect(JSON.parse(colours.job.item.rivals.S)).toHaveLength(2);
});

test('a disagreement is reported once it has lasted five minutes', async () => {
  const colours = new Colours('servers');
  for (const options of DISAGREEMENTS.suspended) colours.start(options);
  const hosts = [...colours.job.alive];
  const reports = () => hosts.map(({ errors }) => errors.map(({ code }) => code));
  await colours.job.pass(4 * MINUTE);
  expect(reports()).toEqual([[], []]);
  await colours.job.pass(HOUR);
  expect(reports()).toEqual([['Busy'], ['Busy']]);
});

test.each([
  [4, undefined],
  [6, [{ from: ORIGIN + HOUR, until: ORIGIN + 3 * HOUR, why: 'paused' }]],
])('a suspension whose rollout takes %i minutes needs at most a dismissal', async (minutes, listed) => {
  const { job, runs, work } = new Colours('servers');
  const hourly = { cron: '0 * * * *', catchUpMs: 12 * HOUR };
  const old = job.deploy(work, hourly);
  await job.pass(10 * MINUTE);
  const from = job.now;
  job.deploy(work, { ...hourly, suspended: true });
  await job.pass(minutes * MINUTE);
  await job.settle(old.election.close());
  await job.pass(3 * HOUR);
  job.killAll();
  job.deploy(work, hourly);
  await job.pass(10 * MINUTE);
  expect([runs, (await job.status()).unfinished]).toMatchObject([[], listed]);
  await job.operate((operator) => operator.dismissFirings({ from, until: job.now }));
  await job.pass(HOUR);
  expect([runs, (await job.status()).unfinished]).toEqual([[ORIGIN + 4 * HOUR], undefined]);
});

test.each([
  ['starts a suspension during a run', true],
  ['ends a suspension', false],
])("an operator's pause survives a host that %s at the same time", async (_, suspended) => {
  const colours = new Colours('servers');
  const { job } = colours;
  colours.takesMs = HOUR;
  colours.start(EVERY_TEN);
  await job.pass(12 * MINUTE);
  const pausedBy = { S: 'deployment' };
  if (!suspended) job.put({ ...job.item, pausedAt: { N: `${job.now}` }, pausedBy });
  const host = job.deploy(colours.work, { ...EVERY_TEN, suspended });
  const paused = Promise.withResolvers<void>();
  host.beforeRequest = ({ constructor: { name } }) => (name === 'UpdateItemCommand' ? paused.promise : undefined);
  await job.pass(SECOND / 2);
  await job.operate((operator) => operator.pauseJob());
  paused.resolve();
  await job.pass(MINUTE);
  expect([job.item.pausedAt !== undefined, job.item.pausedBy?.S]).toEqual([true, suspended ? 'both' : undefined]);
});

describe('beside a host that stays suspended', () => {
  const HOURLY = { cron: '0 * * * *', catchUpMs: 12 * HOUR };
  async function pair(seed = 1) {
    const colours = new Colours('servers', seed);
    const live = colours.job.deploy(colours.work, HOURLY);
    await colours.job.pass(3 * SECOND);
    colours.start({ ...HOURLY, suspended: true });
    await colours.job.pass(10 * MINUTE);
    return { colours, live, job: colours.job, runs: colours.runs };
  }

  test.each([
    ['a short restart', MINUTE, [ORIGIN + HOUR], undefined],
    ['an outage', 30 * MINUTE, [], [{ from: ORIGIN + HOUR, why: 'paused' }]],
  ])('%s of the other host loses no firing in silence', async (_, downMs, ran, listed) => {
    const { colours, live, job, runs } = await pair();
    await job.pass(ORIGIN + HOUR - MINUTE / 2 - job.now);
    live.isAlive = false;
    await job.pass(downMs);
    colours.start(HOURLY);
    await job.pass(MINUTE);
    expect([runs, (await job.status()).unfinished]).toMatchObject([ran, listed]);
  });

  test.each([1, 2, 3, 4, 5, 6])("an operator's pause skips and lists its firings, on seed %i", async (seed) => {
    const { job, runs } = await pair(seed);
    await job.operate((operator) => operator.pauseJob());
    await job.pass(2 * HOUR);
    await job.until('the suspension', () => job.item.pausedBy !== undefined);
    await job.operate((operator) => operator.resumeJob());
    await job.pass(HOUR);
    expect(runs).toEqual([ORIGIN + 3 * HOUR]);
    expect((await job.status()).unfinished).toMatchObject([
      { from: ORIGIN + HOUR, until: ORIGIN + 2 * HOUR, why: 'paused' },
    ]);
  });
});

test('a suspension that a rolling deployment begins and ends runs and lists nothing', async () => {
  const colours = new Colours('servers');
  const { job, work } = colours;
  let host = job.deploy(work, EVERY_TEN);
  for (const suspended of [true, false]) {
    await job.pass(MINUTE);
    const next = job.deploy(work, { ...EVERY_TEN, suspended });
    await job.pass(MINUTE);
    host.isAlive = false;
    host = next;
    if (suspended) await job.pass(HOUR);
  }
  expect([colours.runs, (await job.status()).unfinished]).toEqual([[], undefined]);
});

test('a pause whose write is refused, because a host has just overruled the suspension, is repeated', async () => {
  const colours = new Colours('servers');
  const { job } = colours;
  colours.takesMs = HOUR;
  colours.start(EVERY_TEN);
  await job.pass(12 * MINUTE);
  const unsuspended = job.item;
  job.put({ ...unsuspended, pausedAt: { N: `${job.now}` }, pausedBy: { S: 'deployment' } });
  const operator = job.host();
  operator.beforeRequest = ({ constructor: { name } }) => {
    if (name === 'UpdateItemCommand' && job.item.pausedBy !== undefined) job.put(unsuspended);
    return undefined;
  };
  expect((await job.settle(operator.election.pauseJob())).pausedAt).toBeDefined();
});

test('functions that disagree on `suspended`, and are invoked each hour, lose only their first firings', async () => {
  const { job, runs, work } = new Colours('cold functions');
  const call = (suspended: boolean) => job.settle(job.host().election.runDue(work, { cron: '0 * * * *', suspended }));
  for (let hour = 0; hour < 8; hour += 1) {
    await call(false);
    await job.pass(10 * MINUTE);
    await call(true);
    await job.pass(50 * MINUTE);
  }
  expect(runs).toEqual([3, 4, 5, 6, 7].map((hour) => ORIGIN + hour * HOUR));
});

test('a suspension long after a disagreement runs and lists nothing', async () => {
  const colours = new Colours('servers');
  for (const [hosts, ms] of [
    [[false, true], HOUR],
    [[false], 15 * MINUTE],
    [[true], HOUR],
    [[false], MINUTE],
  ] as const) {
    colours.stopAll();
    for (const suspended of hosts) colours.start({ ...EVERY_TEN, suspended });
    await colours.job.pass(ms);
  }
  expect([Math.max(...colours.runs), (await colours.job.status()).unfinished]).toEqual([
    ORIGIN + 70 * MINUTE,
    undefined,
  ]);
});

test('suspensions that follow each other closely run and list nothing', async () => {
  const colours = new Colours('servers');
  for (let round = 0; round < 4; round += 1) {
    for (const suspended of [true, false]) {
      colours.stopAll();
      colours.start({ cron: '30 * * * *', suspended });
      await colours.job.pass(suspended ? HOUR - MINUTE : MINUTE);
    }
  }
  expect([colours.runs, (await colours.job.status()).unfinished]).toEqual([[], undefined]);
});
