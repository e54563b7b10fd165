/** The functions' log output: EMF lines for CloudWatch, and JSON lines for people. */
import { inspect } from 'node:util';
import { runInNewContext } from 'node:vm';
import { afterEach, expect, test, vi } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { describeThrown } from '../../../lib/base/thrown.js';
import { hideFields } from '../../../lib/serverless/logged-error.js';
import { loggerOf, sinkOf } from '../../../lib/serverless/telemetry.js';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** Captures the lines that are written during the call. */
function linesOf(act: () => void): Record<string, unknown>[] {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  act();
  const text = write.mock.calls.map(([part]) => String(part)).join('');
  write.mockRestore();
  return text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

test('metrics are one line of the embedded metric format, with the election as the only dimension', () => {
  const sink = sinkOf('billing');
  const lines = linesOf(() => {
    sink.flush(); // nothing yet
    sink.add('Ticks', 1);
    sink.add('LeaseLeft', 7_000);
    sink.add('LeaseLeft', 6_500);
    sink.flush();
    sink.flush();
  });
  const { Timestamp, CloudWatchMetrics } = lines[0]!._aws as { Timestamp: number; CloudWatchMetrics: unknown };
  expect(Math.abs(Date.now() - Timestamp)).toBeLessThan(60_000);
  expect(CloudWatchMetrics).toEqual([
    {
      Namespace: 'Tenure',
      Dimensions: [['Election']],
      Metrics: [
        { Name: 'Ticks', Unit: 'Count' },
        { Name: 'LeaseLeft', Unit: 'Milliseconds' },
      ],
    },
  ]);
  expect(lines).toEqual([expect.objectContaining({ Election: 'billing', Ticks: [1], LeaseLeft: [7_000, 6_500] })]);
});

test.each([
  ['', [['Election']], [['Election'], ['Election', 'Table']]],
  ['name', [['Election']], [['Election']]],
  ['both', [['Election'], ['Election', 'Table']], [['Election'], ['Election', 'Table']]],
  ['table', [['Election', 'Table']], [['Election', 'Table']]],
])('with the series %j, ticks have the dimensions %j and failures %j', (series, ofTicks, ofFailures) => {
  vi.stubEnv('TENURE_TABLE', 'leases');
  vi.stubEnv('TENURE_METRIC_SERIES', series);
  const sink = sinkOf(`series-${series}`);
  const lines = linesOf(() => {
    sink.add('Ticks', 1);
    sink.add('WorkFailed', 1);
    sink.flush();
  });
  expect(lines).toMatchObject([
    { _aws: { CloudWatchMetrics: [{ Dimensions: ofTicks }] }, Ticks: [1] },
    { _aws: { CloudWatchMetrics: [{ Dimensions: ofFailures }] }, WorkFailed: [1] },
  ]);
  expect(lines[1]!.Table).toBe(series === 'name' ? undefined : 'leases');
});

test('unknown series are refused', () => {
  vi.stubEnv('TENURE_METRIC_SERIES', 'stack');
  expect(() => sinkOf('refused')).toThrow(/TENURE_METRIC_SERIES.*name, table or both/);
});

test('no line exceeds the limit of CloudWatch on values per metric', () => {
  const sink = sinkOf('busy');
  const lines = linesOf(() => {
    for (let beat = 0; beat < 250; beat += 1) sink.add('HeartbeatLatency', beat);
    sink.flush();
  });
  expect(lines.map(({ HeartbeatLatency }) => (HeartbeatLatency as number[]).length)).toEqual([100, 100, 50]);
});

test('an error is logged with its message, stack and cause', () => {
  const error = Object.assign(new Error('refused', { cause: new Error('the socket closed') }), {
    code: 'RequestFailed',
  });
  const [line] = linesOf(() =>
    loggerOf('watchdog').error('An expiry timer failed and will be retried', { error, messageId: 'm1' }),
  );
  expect(line).toMatchObject({
    level: 'ERROR',
    message: 'An expiry timer failed and will be retried',
    service: 'watchdog',
    messageId: 'm1',
    error: { name: 'Error', message: 'refused', code: 'RequestFailed', cause: { message: 'the socket closed' } },
  });
  expect(JSON.stringify(line)).toContain('telemetry.test.ts');
});

const request = () => ({ config: { headers: { Authorization: 'Bearer KEY' } } });
const httpError = () => Object.assign(new Error('status 503'), request());
const refuse = () => {
  throw new Error('unreadable');
};
function circular(): Error {
  const error = httpError();
  return Object.assign(error, { error, cause: error });
}

test.each<[string, () => unknown]>([
  ['an error with a request', httpError],
  ['a circular error', circular],
  ['an error with toJSON', () => Object.assign(httpError(), { toJSON: request })],
  ['a getter that throws', () => Object.defineProperty(httpError(), 'cause', { get: refuse, enumerable: true })],
  ['a frozen error', () => Object.freeze(httpError())],
  ['an error of another realm', () => Object.assign(runInNewContext('new Error("status 503")'), request())],
  ['a plain object', () => ({ message: 'status 503', ...request() })],
  ['a cause', () => new Error('failed', { cause: httpError() })],
  ['a part', () => new AggregateError([httpError()], 'failed')],
])('%s is logged and rethrown without its other fields', (_, make) => {
  const logged = JSON.stringify(linesOf(() => loggerOf('job').error(describeThrown(make()), { error: make() })));
  expect(logged).toContain('status 503');
  const rethrown = hideFields(make());
  expect(logged + inspect(rethrown, { depth: 9 }) + JSON.stringify({ ...(rethrown as object) })).not.toContain('KEY');
});

const METADATA = { httpStatusCode: 400, requestId: 'REQUEST1', attempts: 1 };
const awsError = () =>
  Object.assign(httpError(), {
    $metadata: { ...METADATA, httpHeaders: request().config.headers },
    $response: request(),
  });

test.each<[string, () => unknown]>([
  ['an AWS error', awsError],
  ['a frozen AWS error', () => Object.freeze(awsError())],
  ['a cause from AWS', () => new TenureError('RequestFailed', 'failed', { cause: awsError() })],
  ['an error of SDK 2', () => Object.assign(httpError(), { requestId: 'REQUEST1', statusCode: 400 })],
])('%s is logged and rethrown with its request id and status, and without headers', (_, make) => {
  const logged = JSON.stringify(linesOf(() => loggerOf('job').error('failed', { error: make() })));
  for (const text of [logged, inspect(hideFields(make()), { depth: 9 })]) {
    expect(text).toContain('REQUEST1');
    expect(text).toMatch(/tatusCode"?: ?400/);
    expect(text).not.toContain('KEY');
  }
});

test('code around the handler gets the same error, and can read its fields', () => {
  const error = httpError();
  expect(hideFields(error)).toBe(error);
  expect(error.config).toEqual(request().config);
});

test("Tenure's own errors keep their details, and a revoked proxy does not stop the log", () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const error = new TenureError('WorkFailed', 'failed', { cause: proxy, details: { term: 3, reason: httpError() } });
  const [line] = linesOf(() => loggerOf('job').error('failed', { error }));
  expect(line).toMatchObject({
    error: { code: 'WorkFailed', details: { term: 3, reason: { message: 'status 503' } } },
  });
  expect(JSON.stringify(line)).not.toContain('KEY');
});

test.each([
  ['INFO', undefined],
  ['WARN', 'WARN'],
  ['ERROR', 'ERROR'],
])('at the log level %s, metrics have the level %s', (least, level) => {
  vi.stubEnv('AWS_LAMBDA_LOG_LEVEL', least);
  const sink = sinkOf('levels');
  sink.add('Ticks', 1);
  const [line] = linesOf(() => sink.flush());
  expect([line!.level, 'timestamp' in line!]).toEqual([level, level !== undefined]);
});

test('values that JSON cannot hold do not stop the log', () => {
  const order = { total: 10n ** 20n, toJSON: refuse };
  order.self = order;
  const [line] = linesOf(() => loggerOf('job').error('failed', { order, error: 404 }));
  expect([line.order, line.error]).toEqual([{ total: '100000000000000000000' }, '404']);
});

test('an error with which several promises have rejected is logged once', () => {
  const part = httpError();
  const [line] = linesOf(() => loggerOf('job').error('failed', { error: new AggregateError([part, part]) }));
  expect(line.error.errors).toMatchObject([{ message: 'status 503' }]);
});
