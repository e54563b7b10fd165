/** The errors that callers get from a client which is mocked, or which keeps failing. */
import { DynamoDBClient, ScanCommand } from '@aws-sdk/client-dynamodb';
import { mockClient } from 'aws-sdk-client-mock';
import { describe, expect, onTestFinished, test } from 'vitest';
import { sendCommand } from '../../../lib/dynamo/send.js';
import { Election } from '../../../lib/index.js';
import { Agreement, Configuration, MultiMutex, Mutex, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { Workforce } from '../../../lib/tasks/workforce/index.js';

const work = () => 'ran';

function mocked() {
  const mock = mockClient(DynamoDBClient);
  onTestFinished(() => mock.restore());
  const client = new DynamoDBClient({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } });
  return { mock, options: { name: 'orders', tableName: 'tenure', client } };
}

function closing(opened) {
  opened.on('error', () => {});
  onTestFinished(() => opened.close());
  return opened;
}

const poolOf = (options) => new Workforce({ cluster: closing(new Cluster(options)), name: 'mail', tableName: 'work' });

describe.each([{}, undefined])('a client that resolves with %j', (reply) => {
  test.each(
    Object.entries({
      mutex: (options) => new Mutex(options).run(work),
      keyed: (options) => new Mutex({ ...options, key: 'a' }).run(work),
      tryAcquire: (options) => new Mutex({ ...options, key: 'a' }).tryAcquire(),
      multi: (options) => new MultiMutex({ ...options, keys: ['a', 'b'] }).run(work),
      semaphore: (options) => new Semaphore({ ...options, permits: 2 }).run(work),
      reader: (options) => new ReadWriteLock(options).readLock.run(work),
      agreement: (options) => new Agreement(options).propose(1),
      configuration: (options) => new Configuration(options).set(1),
      campaign: (options) => closing(new Election(options)).campaign(),
      tryRun: (options) => closing(new Election(options)).tryRun(work),
      runOnce: (options) => closing(new Election(options)).runOnce(work, { periodMs: 60_000 }),
      schedule: (options) => closing(new Election(options)).schedule(work, { periodMs: 60_000 }),
      join: (options) => closing(new Cluster(options)).join(),
      submit: (options) => poolOf(options).submit(1),
    }),
  )('fails the call: %s', async (_, call) => {
    const { mock, options } = mocked();
    mock.resolves(reply);
    const error = { code: 'BadOption', message: expect.stringContaining('`tenure/testing`') };
    await expect(call(options)).rejects.toMatchObject(error);
  });
});

test('run() reports a mocked client like any permanent failure, and can be stopped', async () => {
  const { mock, options } = mocked();
  mock.resolves({});
  const election = new Election(options);
  const reported = new Promise((resolve) => election.on('error', resolve));
  const running = election.run(work);
  expect(await reported).toMatchObject({ code: 'BadOption', permanent: true });
  await Promise.all([election.close(), running]);
});

test.each([
  [(pool) => pool.submit(1), ({ key }) => `It is safe to submit it again with the key "${key}".`],
  [(pool) => pool.submit(1, { key: 'a', group: 'g', ordered: true }), () => 'again with the key "a"'],
  [(pool) => pool.submit(1, { key: 'a', replace: true }), () => 'Check with get("a")'],
  [(pool) => pool.scatter([{ payload: 1 }]), () => 'Some of the tasks may be stored'],
  [(pool) => pool.cancel('a'), () => 'an idempotent call is safe to repeat'],
])('a call that has given up says what is safe, and promises no retry: %#', async (call, adviceOf) => {
  const { mock, options } = mocked();
  const cause = new Error('read ECONNRESET');
  mock.rejects(cause);
  const error = await call(poolOf({ ...options, renewMs: 100 })).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'RequestFailed', cause });
  expect(error.message).toContain(adviceOf(error.details));
  expect(error.message).not.toContain('retried');
});

test('a submission whose last try met a transaction does not claim that nothing was stored', async () => {
  const { mock, options } = mocked();
  mock.rejects(Object.assign(new Error('Transaction is ongoing'), { name: 'TransactionConflictException' }));
  const pool = poolOf({ ...options, renewMs: 100 });
  const { message } = await pool.submit(1).catch((thrown) => thrown);
  expect(message).toContain('may or may not be stored');
  expect(message).not.toContain('no effect');
});

test('a scan for items needs `Items` in its reply, but no `Count`', async () => {
  const { mock, options } = mocked();
  const scan = new ScanCommand({ TableName: 'tenure', FilterExpression: 'attribute_exists(pk)' });
  mock.on(ScanCommand).resolvesOnce({ Items: [] }).resolves({});
  expect(await sendCommand(options.client, scan)).toEqual({ Items: [] });
  await expect(sendCommand(options.client, scan)).rejects.toThrow('without `Items`');
});
