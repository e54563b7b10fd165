/** Input validation in `tenure/lambda`, a sink that throws, and out-of-range times. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { createTable, Election } from '../../../lib/index.js';
import { heartbeater, leaderOnly, type MetricSink, meter, taskWorker } from '../../../lib/serverless/index.js';
import { changeOf } from '../../../lib/serverless/leadership-event.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
// A worker imports this lazily, which would otherwise count towards a wait below.
import '../../../lib/tasks/workforce/workforce.js';
import { until } from '../../support/until.js';

const election = new Election({ name: 'billing', tableName: 'tenure' });
const sink: MetricSink = { add: () => {}, flush: () => {} };
const nothing = () => {};

// biome-ignore lint/suspicious/noExplicitAny: what TypeScript would refuse
type Any = any;
test.each<[string, () => unknown, string]>([
  ['leaderOnly without an election', () => leaderOnly({} as Any, nothing), 'an Election'],
  ['leaderOnly without a handler', () => leaderOnly(election, undefined as Any), 'a function'],
  [
    'leaderOnly with a sink that cannot flush',
    () => leaderOnly(election, nothing, { sink: { add: nothing } as Any }),
    'flush()',
  ],
  [
    'leaderOnly with an invalid `otherwise`',
    () => leaderOnly(election, nothing, { otherwise: 3 as Any }),
    '`otherwise`',
  ],
  ['heartbeater without work', () => heartbeater(undefined as Any), 'The work of heartbeater()'],
  ['heartbeater with an invalid election', () => heartbeater(nothing, { election: {} as Any }), '`election`'],
  ['heartbeater with an invalid sink', () => heartbeater(nothing, { sink: {} as Any }), 'The sink'],
  ['heartbeater with an invalid hook', () => heartbeater(nothing, { onWake: 1 as Any }), '`onWake`'],
  ['meter without an election', () => meter({} as Any, sink), 'an Election'],
  ['meter without a sink', () => meter(election, undefined as Any), 'The sink'],
  ['meter with an invalid flag', () => meter(election, sink, { alive: 1 as Any }), '`alive`'],
])('%s is refused', (_, make, named) => {
  expect(make).toThrow(expect.objectContaining({ code: 'BadOption', message: expect.stringContaining(named) }));
});

test.each<[string, Any]>([
  ['nothing', undefined],
  ['an invalid client', { tableName: 'tenure' }],
  ['an invalid name', { client: { send: nothing } }],
  ['an invalid flag', { client: { send: nothing }, tableName: 'tenure', stream: 1 }],
])('createTable with %s is refused', async (_, options) => {
  await expect(createTable(options)).rejects.toMatchObject({ code: 'BadOption' });
});

// Regression: an exception in a timer crashed the process.
test('a sink that throws during a periodic flush causes one warning, and recording continues', async () => {
  const minutes: (() => void)[] = [];
  const clock = {
    now: () => ({ mono: 0, wall: 0 }),
    after(_: number, run: () => void) {
      minutes.push(run);
      return nothing;
    },
  };
  const warned: string[] = [];
  const listen = ({ message }: Error) => warned.push(message);
  process.on('warning', listen);
  let throws = true;
  const flush = () => {
    if (throws) throw new Error('the disk is full');
  };
  const stop = meter(election, { add: nothing, flush }, { clock });
  for (let n = 0; n < 3; n += 1) minutes.at(-1)!();
  expect(minutes).toHaveLength(4);
  await new Promise(setImmediate);
  process.off('warning', listen);
  expect(warned).toEqual(['The sink of meter() threw: the disk is full']);
  throws = false;
  stop();
});

// Regression: the publisher sent `Time: new Date(at)` with a year that EventBridge rejects.
test('a time in the far future becomes the last day of the year 9999', () => {
  const absurd = { N: '8640000000000000' };
  const record = {
    ...{ pk: { S: 'election#billing' }, sk: { S: 'leader' }, format: { N: '1' }, term: { N: '1' }, beat: { N: '0' } },
    ...{
      holder: { S: 'a' },
      attempt: { S: 'x' },
      leaseMs: { N: '10000' },
      renewMs: { N: '3000' },
      priority: { N: '0' },
    },
    ...{ acquiredAt: absurd, renewedAt: absurd, transition: { S: 'elected' } },
  };
  const { holder, ...vacant } = { ...record, vacatedAt: absurd, transition: { S: 'resigned' }, beat: { N: '1' } };
  for (const NewImage of [record, vacant]) {
    const change = changeOf({ dynamodb: { Keys: { pk: record.pk, sk: record.sk }, NewImage } });
    if ('malformed' in change) throw new Error(change.malformed);
    expect(change.events.map(({ detail }) => new Date(detail.at).toISOString())).toEqual(['9999-12-31T00:00:00.000Z']);
  }
});

test('a heartbeater is refused where several invocations share an environment', () => {
  vi.stubEnv('AWS_LAMBDA_MAX_CONCURRENCY', '64');
  try {
    expect(() => heartbeater(nothing)).toThrow('this one is a Lambda Managed Instance');
  } finally {
    vi.unstubAllEnvs();
  }
});

test.each([
  ['a heartbeater', Election, heartbeater],
  ['a worker', Cluster, taskWorker],
] as const)('in Lambda, %s creates its clients at init, and leaves errors to the invocation', async (_, of, make) => {
  onTestFinished(() => void vi.unstubAllEnvs().restoreAllMocks());
  const environment = { AWS_LAMBDA_FUNCTION_NAME: 'function', TENURE_POOL: 'sums', TENURE_WORK_TABLE: 'work' };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  const open = vi.spyOn(of, 'fromEnvironment').mockImplementation(() => {
    throw new Error('an invalid environment');
  });
  const handler = make(nothing);
  await until('the clients to be created', () => open.mock.calls.length === 1);
  await expect(handler({}, { getRemainingTimeInMillis: () => 60_000 })).rejects.toThrow('an invalid environment');
});
