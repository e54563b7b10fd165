/** A wait that cannot reach its table says so once, unless somebody listens to its errors. */
import { expect, vi } from 'vitest';
import { realClock, sleep } from '../../../lib/base/clock.js';
import { Election } from '../../../lib/index.js';
import { MultiMutex, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { test } from '../../support/virtual-scene.js';

function unreachable(scene) {
  const warnings = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(message));
  scene.afterwards(() => spy.mockRestore());
  const real = scene.client();
  const route = { requestsLeft: 0 };
  const error = Object.assign(new Error('connect ENETUNREACH'), { code: 'ENETUNREACH' });
  const client = { send: (...args) => (route.requestsLeft-- > 0 ? real.send(...args) : Promise.reject(error)) };
  return { warnings, route, options: { name: scene.name, tableName: scene.table.tableName, client } };
}

const wait = (ms) => sleep(realClock, ms);
const work = () => {};

async function elect({ onError, ...options }, start) {
  const election = new Election(options);
  if (onError) election.on('error', onError);
  await new Promise((resolve) => start(election, resolve));
  await election.close();
}

const WAITS = {
  'many keys': (options) => Promise.all([...'abcde'].map((key) => new Mutex({ ...options, key }).run(work))),
  'a semaphore': (options) => new Semaphore({ ...options, permits: 3 }).run(work),
  'a reader': (options) => new ReadWriteLock(options).readLock.run(work),
  'a MultiMutex': (options) => new MultiMutex({ ...options, keys: ['a', 'b'] }).run(work),
  'a candidate': (options) => elect(options, (election, done) => election.campaign().then(done)),
  'an observer': (options) => elect(options, (election, done) => election.observe().next().then(done)),
  'a job': (options) => elect(options, (election, done) => election.schedule(done, { periodMs: 60_000 })),
};

test.for(Object.keys(WAITS))('%s: one warning for each long outage, and the wait goes on', async (kind, { scene }) => {
  const { warnings, route, options } = unreachable(scene);
  const warning = expect.stringMatching(`"${scene.name}".*ENETUNREACH`);
  for (const [outageMs, more, expected] of [
    [29_000, {}, []],
    [100_000, { onError() {} }, []],
    [35_000, {}, [warning]],
    [100_000, {}, [warning]],
  ]) {
    route.requestsLeft = 0;
    const waiting = WAITS[kind]({ ...options, ...more });
    await wait(outageMs);
    expect(warnings.splice(0)).toEqual(expected);
    route.requestsLeft = Number.POSITIVE_INFINITY;
    await waiting;
    warnings.length = 0; // a job reports the runs that it has missed
  }
});

test('the 30 s start again with each reply, also between the read of a lock and its write', async ({ scene }) => {
  const { warnings, route, options } = unreachable(scene);
  const waiting = new Mutex(options).run(work);
  for (let reply = 0; reply < 3; reply += 1) {
    await wait(20_000);
    route.requestsLeft = 1;
  }
  expect(warnings).toEqual([]);
  await wait(60_000);
  expect(warnings).toHaveLength(1);
  route.requestsLeft = Number.POSITIVE_INFINITY;
  await waiting;
});

test.for(['first read', 'later poll'])(
  'an observer reports a failed %s, but none that close() cut off',
  async (which, { scene }) => {
    const real = scene.client();
    let isDown = false;
    const fail = () => wait(100).then(() => Promise.reject(Object.assign(new Error('reset'), { code: 'ECONNRESET' })));
    const send = vi.fn((...args) => (isDown ? fail() : real.send(...args)));
    const election = new Election({ name: scene.name, tableName: scene.table.tableName, client: { send } });
    const errors = [];
    election.on('error', (error) => errors.push(error.code));
    const statuses = election.observe();
    if (which === 'later poll') await statuses.next();
    isDown = true;
    const next = statuses.next();
    while (errors.length === 0) await wait(10);
    send.mockClear();
    while (send.mock.calls.length === 0) await wait(10);
    await election.close();
    await wait(60_000);
    expect([errors, (await next).done]).toEqual([['RequestFailed'], true]);
  },
);
