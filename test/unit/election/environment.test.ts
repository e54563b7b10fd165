/** Options from the environment: the variables that `connect()` sets, and invalid values. */
import { describe, expect, test, vi } from 'vitest';
import { optionsFromEnvironment } from '../../../lib/election/environment.js';
import { Election } from '../../../lib/index.js';
import { ENVIRONMENT } from '../../../lib/names/environment.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';

const BASE = { TENURE_ELECTION: 'billing', TENURE_TABLE: 'leases' };
const METADATA = 'http://169.254.170.2/v4/3eb5301983c54a0e8c2ee4f3bb6a4e4f-2531612879';

test('maps every variable to its option', () => {
  const env = {
    ...BASE,
    TENURE_CANDIDATE: 'a',
    TENURE_NOTICE_QUEUE_URL: 'https://sqs.eu-west-1.amazonaws.com/123456789012/notices',
    TENURE_LEASE_MS: '20000',
    TENURE_RENEW_MS: '5000',
    TENURE_STEP_DOWN_MS: '1500',
    TENURE_REQUEST_TIMEOUT_MS: '2000',
    TENURE_DRIFT: '0.02',
    TENURE_PRIORITY: '3',
    TENURE_YIELD_TO: 'priority',
    TENURE_WAKE_PORT: '7655',
    TENURE_MULTI_REGION: 'true',
  };
  expect(optionsFromEnvironment(env)).toEqual({
    name: 'billing',
    tableName: 'leases',
    id: 'a',
    noticeQueueUrl: env.TENURE_NOTICE_QUEUE_URL,
    leaseMs: 20_000,
    renewMs: 5_000,
    stepDownMs: 1_500,
    requestTimeoutMs: 2_000,
    drift: 0.02,
    priority: 3,
    yieldTo: 'priority',
    wake: { port: 7655 },
    multiRegion: true,
  });
});

test('uses defaults for unset or empty variables, and overrides take precedence', () => {
  const election = Election.fromEnvironment(
    { id: 'mine' },
    { ...BASE, TENURE_CANDIDATE: 'theirs', TENURE_LEASE_MS: '' },
  );
  expect(election).toMatchObject({ name: 'billing', id: 'mine' });
  expect(Election.fromEnvironment({}, BASE).id).toMatch(/-\d+-[0-9a-f]{8}$/);
});

describe('on Fargate', () => {
  test('the id contains the task id, and differs for each process in the task', () => {
    const ids = [1, 2].map(() => optionsFromEnvironment({ ...BASE, ECS_CONTAINER_METADATA_URI_V4: METADATA }).id);
    for (const id of ids) expect(id).toMatch(/^task-3eb5301983c54a0e8c2ee4f3bb6a4e4f-[0-9a-f]{8}$/);
    expect(ids[0]).not.toBe(ids[1]);
  });

  test('an explicit id takes precedence, and other metadata URLs are ignored', () => {
    const given = { ...BASE, TENURE_CANDIDATE: 'a', ECS_CONTAINER_METADATA_URI_V4: METADATA };
    expect(optionsFromEnvironment(given).id).toBe('a');
    const onEc2 = { ...BASE, ECS_CONTAINER_METADATA_URI_V4: `http://169.254.170.2/v4/${'a'.repeat(64)}` };
    expect(optionsFromEnvironment(onEc2).id).toBeUndefined();
  });
});

test.each([
  [{ TENURE_TABLE: 't' }, /TENURE_ELECTION must be set .*connect\(\).* not set/],
  [{ ...BASE, TENURE_TABLE: '' }, /TENURE_TABLE must be set/],
  [{ ...BASE, TENURE_LEASE_MS: '10s' }, /TENURE_LEASE_MS must be a number, but is "10s"/],
  [{ ...BASE, TENURE_LEASE_MS: '-1' }, /TENURE_LEASE_MS must be a number/],
  [{ ...BASE, TENURE_PRIORITY: '0x10' }, /TENURE_PRIORITY must be a number/],
  [{ ...BASE, TENURE_YIELD_TO: 'all' }, /TENURE_YIELD_TO must be `operator`, `priority`, but is "all"/],
  [{ ...BASE, TENURE_MULTI_REGION: 'yes' }, /TENURE_MULTI_REGION must be `true` or `false`, but is "yes"/],
  [{ ...BASE, TENURE_NOTICE_QUEUE_URL: 'notices' }, /noticeQueueUrl.*URL of an SQS queue/],
  [{ ...BASE, TENURE_LEASE_MS: '10000', TENURE_RENEW_MS: '9000' }, /cannot survive one lost heartbeat/],
])('%j is rejected, naming the variable', (env, message) => {
  expect(() => Election.fromEnvironment({}, env)).toThrow(message);
});

describe.each([
  ['Election', Election, 'TENURE_ELECTION'],
  ['Cluster', Cluster, 'TENURE_CLUSTER'],
])('%s.fromEnvironment()', (_, { fromEnvironment }, variable) => {
  test('demands no variable for an option that it was given', () => {
    expect(fromEnvironment({ name: 'given' }, { TENURE_TABLE: 'tenure' }).name).toBe('given');
    expect(fromEnvironment({ tableName: 'tenure' }, { [variable]: 'set' }).name).toBe('set');
    expect(fromEnvironment({ name: 'given', tableName: 'tenure' }, {}).name).toBe('given');
  });

  test('demands the variable of an option that is missing or undefined', () => {
    expect(() => fromEnvironment({ name: 'given' }, {})).toThrow('TENURE_TABLE must be set');
    expect(() => fromEnvironment({ name: undefined, tableName: 'tenure' }, {})).toThrow(`${variable} must be set`);
  });
});

test('overrides that are not an object are refused', () => {
  expect(() => Election.fromEnvironment(null as never, BASE)).toThrow('`overrides` must be an object');
});

test('variable names are unique', () => {
  const names = Object.values(ENVIRONMENT);
  expect(new Set(names).size).toBe(names.length);
});

test('Election.fromEnvironment() ignores an override that is undefined', () => {
  const env = { TENURE_ELECTION: 'billing', TENURE_TABLE: 'tenure', TENURE_CANDIDATE: 'eu' };
  expect(Election.fromEnvironment({ id: undefined }, env).id).toBe('eu');
});

test('TENURE_ROSTER_MS warns that it has no effect when there is no roster', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  // A message is emitted once per process, so this value must differ from those of other tests.
  const env = { TENURE_ELECTION: 'billing', TENURE_TABLE: 'tenure', TENURE_ROSTER_MS: '5077' };
  await Election.fromEnvironment({ succession: 'ring' }, env).close();
  expect(warn).not.toHaveBeenCalled();
  await Election.fromEnvironment({}, env).close();
  expect(warn).toHaveBeenCalledWith(
    expect.stringContaining('TENURE_ROSTER_MS'),
    expect.objectContaining({ code: 'NoEffect' }),
  );
});
