/** The kinds of mistake that every call refuses: emptied values, undefined checks, and generators. */
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { encodeJson } from '../../lib/base/json-text.js';
import { Election } from '../../lib/index.js';
import { calendarOf } from '../../lib/jobs/calendar.js';
import { Configuration, MultiMutex, Mutex, Once } from '../../lib/recipes/index.js';
import { heartbeater, leaderOnly, scheduledJob, taskWorker } from '../../lib/serverless/index.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';

const client = { send: () => expect.unreachable('A request was sent.') };
const place = { name: 'shop', tableName: 'tenure', client };
const election = () => new Election(place);
const pool = () => new Workforce({ cluster: new Cluster(place), name: 'mails', tableName: 'work' });
const refusal = (words: string) => ({ code: 'BadOption', message: expect.stringContaining(words) });

test.each([
  ['a promise', { receipt: Promise.resolve('secret') }],
  ['an iterator', { ids: new Set(['secret']).keys() }],
  ['a Map', new Map([['secret', 1]])],
  ['a Set', [{ to: new Set(['secret']) }]],
  ['a Set', runInNewContext('({ to: new Set(["secret"]) })')],
])('a value with %s is refused, and not shown', async (kind, value) => {
  const encoding = Promise.try(() => encodeJson('The payload', value, 1_000));
  await expect(encoding).rejects.toMatchObject(refusal(kind));
  await expect(encoding).rejects.not.toMatchObject(refusal('secret'));
});

test("dates, empty collections, `toJSON()` and an instance's own fields pass", () => {
  class Order {
    id = 17;
    caches = { prices: new Map([['tea', 3]]) };
  }
  const tags = Object.assign(new Set(['a']), { toJSON: () => ['a'] });
  const value = { at: new Date(0), cc: undefined, none: new Set(), tags, order: new Order() };
  expect(JSON.parse(encodeJson('The payload', value, 1_000)!)).toEqual(JSON.parse(JSON.stringify(value)));
});

test.each([
  ['group', (options) => pool().cancelAll(options)],
  ['retries', (options) => pool().retry('a', options)],
  ['retries', (options) => pool().dismiss('a', options)],
  ['ifVersion', (options) => new Configuration(place).set(1, options)],
  ['term', (options) => new Configuration(place).set(1, options)],
  ['expect', (options) => election().setCheckpoint(1, options)],
  ['expect', (options) => election().resetCheckpoint(options)],
])('an undefined `%s` is refused', async (option, call) => {
  await expect(call({ [option]: undefined })).rejects.toMatchObject(refusal(option));
});

test.each([
  ['run()', (work) => election().run(work)],
  ['tryRun()', (work) => election().tryRun(work)],
  ['schedule()', (work) => election().schedule(work, { cron: '@daily' })],
  ['a lock', (work) => new Mutex(place).run(work)],
  ['a MultiMutex', (work) => new MultiMutex({ ...place, keys: ['a'] }).run(work)],
  ['a Once', (work) => new Once({ ...place, key: 'a' }).run(work, { safeToRepeat: false })],
  ['a worker', (work) => pool().work({ signal: AbortSignal.abort(), clusterName: 'shop' }, work)],
  ['heartbeater()', (work) => heartbeater(work)],
  ['leaderOnly()', (work) => leaderOnly(election(), work)],
  ['scheduledJob()', (work) => scheduledJob(election(), work, { cron: '@daily' })],
  ['taskWorker()', (work) => taskWorker(work)],
])('%s refuses a generator', async (_, start) => {
  for (const work of [function* () {}, async function* () {}.bind(null)])
    await expect(Promise.try(start, work)).rejects.toMatchObject(refusal('generator'));
});

test.each([
  [{}, '`cron`'],
  [{ cron: '0 3 * * * Europe/London' }, '`timeZone`'],
  [{ cron: '0 3 * * * UTC' }, '`timeZone`'],
])('the schedule %j is refused with the option to use', (schedule, option) => {
  expect(() => calendarOf(schedule)).toThrow(expect.objectContaining(refusal(option)));
});
