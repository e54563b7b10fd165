/** A list of unfinished firings that cannot be read neither stops the job nor vanishes in silence. */
import { expect, test, vi } from 'vitest';
import type { Item } from '../../../lib/dynamo/item.js';
import { parseRun } from '../../../lib/jobs/run-store.js';
import { DAY, HOUR, JobHosts, MINUTE, ORIGIN } from '../../support/simulation/jobs/job-hosts.js';

const RANGE = { from: 60_000, until: 120_000, why: 'missed' };
const LIST = { until: 120_000, term: 1, schedule: { periodMs: 60_000, since: 0 }, ranges: [RANGE] };
const listWith = (changes: object): Item[string] => ({ S: JSON.stringify({ ...LIST, ...changes }) });
const rangeWith = (changes: object): Item[string] => listWith({ ranges: [{ ...RANGE, ...changes }] });

function isDamaged(unfinished: Item[string] | undefined): boolean {
  const numbers = { format: { N: '1' }, periodAt: { N: '0' }, tries: { N: '0' }, term: { N: '1' } };
  const item = { ...numbers, state: { S: 'failed' }, mark: { S: 'nonce' }, ...(unfinished && { unfinished }) };
  return parseRun('job', item).unfinished?.isDamaged === true;
}

test.for<[string, Item[string]]>([
  ['bad JSON', { S: '{"until":' }],
  ['null', { S: 'null' }],
  ['another type', { N: '1' }],
  ['no ranges', listWith({ ranges: undefined })],
  ['a range that is null', listWith({ ranges: [null] })],
  ['a bad end', listWith({ until: 1e17 })],
  ['a bad term', listWith({ term: '1' })],
  ['a bad schedule', listWith({ schedule: { periodMs: 60_000 } })],
  ['a bad `sparse`', listWith({ sparse: 'no' })],
  ['a bad time of dismissal', listWith({ dismissedAt: 'today' })],
  ['a bad `started`', listWith({ started: { from: 1 } })],
  ['a bad `why`', rangeWith({ why: 'done' })],
  ['a range that ends before it starts', rangeWith({ until: 0 })],
  ['a negative time', rangeWith({ from: -60_000 })],
  ['a time that no Date holds', rangeWith({ until: 1e17 })],
  ['a range whose firings cannot be computed', rangeWith({ schedule: { cron: 'often' } })],
])('a list is damaged if it has %s', ([, unfinished]) => {
  expect(isDamaged(unfinished)).toBe(true);
});

test.for<[string, Item[string] | undefined]>([
  ['is absent', undefined],
  ['has every member', listWith({ sparse: true, dismissedAt: 5, started: { from: 0, until: 0 } })],
  ['belongs to a job that has never run', listWith({ until: -1, schedule: undefined, ranges: [] })],
  ['has a member of a later release', listWith({ later: 1 })],
])('a list is not damaged if it %s', ([, unfinished]) => {
  expect(isDamaged(unfinished)).toBe(false);
});

const HOURLY = { periodMs: HOUR, catchUpMs: DAY };

/** The firing of 01:00 has run, and the list is damaged during an outage that lasts until 04:30. */
async function damagedJob(): Promise<JobHosts> {
  const job = new JobHosts();
  job.deploy(() => {}, HOURLY);
  await job.pass(HOUR);
  job.killAll();
  job.put({ ...job.item, unfinished: { S: '{' } });
  await job.pass(3.5 * HOUR);
  return job;
}

test('a damaged list is reported once, and is one unknown range until an operator dismisses it', async () => {
  const job = await damagedJob();
  const unknown = [{ from: 0, until: ORIGIN + 3 * HOUR, why: 'unknown' }];
  expect((await job.status()).unfinished).toMatchObject(unknown);

  const hours: number[] = [];
  const { errors } = job.deploy((_, { period }) => hours.push(period.getUTCHours()), HOURLY);
  await job.pass(HOUR);
  expect(hours).toEqual([4, 5]);
  expect(errors.filter(({ code }) => code === 'MalformedRecord')).toMatchObject([
    { message: expect.stringContaining('tenure job dismiss job --table ') },
  ]);
  expect((await job.status()).unfinished).toMatchObject(unknown);

  const status = await job.operate((operator) => operator.dismissFirings(unknown[0]!));
  expect([status.state, status.unfinished]).toEqual(['done', undefined]);
});

test('a host with nothing to run replaces a damaged list too, so that later firings are named', async () => {
  const job = await damagedJob();
  await job.operate((operator) => operator.pauseJob());
  job.deploy(() => {}, HOURLY);
  await job.pass(HOUR);
  expect((await job.status()).unfinished).toMatchObject([
    { from: 0, until: ORIGIN + 4 * HOUR, why: 'unknown' },
    { from: ORIGIN + 5 * HOUR, why: 'paused' },
  ]);
});

test('a host without a listener warns of a damaged list', async ({ onTestFinished }) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const job = await damagedJob();
  job.deploy(() => {}, HOURLY, { listens: false });
  await job.pass(MINUTE);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('is damaged'), {
    type: 'TenureWarning',
    code: 'MalformedRecord',
  });
});
