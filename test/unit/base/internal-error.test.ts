/** Bugs are told apart from failed requests, and cannot pass unnoticed in a test or a simulation. */
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { asTenureError } from '../../../lib/candidate/request.js';
import { classifyError } from '../../../lib/dynamo/failure.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { takeInternalErrors } from '../../support/internal-errors.js';
import { until } from '../../support/until.js';
import { test as onVirtualTime } from '../../support/virtual-scene.js';

const codesOf = (cause: unknown) => [classifyError('It', cause).code, asTenureError(cause, 'It').code];
const thrownBy = async (run: () => unknown) =>
  (async () => run())().then(
    () => expect.fail('no error'),
    (e) => e,
  );

test.each<[string, () => unknown]>([
  ['a property of undefined', () => (undefined as unknown as { term: number }).term],
  ['a bad length', () => new Array(-1)],
  ['a misused API of Node', () => Buffer.from(undefined as never)],
])('%s is an InternalError', async (_, run) => {
  expect(codesOf(await thrownBy(run))).toEqual(['InternalError', 'InternalError']);
  expect(takeInternalErrors()).toHaveLength(2);
});

test.each<[string, unknown]>([
  ['a failed fetch', new TypeError('fetch failed')],
  ['a fetch whose body breaks off', new TypeError('terminated')],
  ['a reset connection', Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' })],
  ['a bad endpoint', Object.assign(new TypeError('Invalid URL'), { code: 'ERR_INVALID_URL' })],
  ['a thrown null', null],
])('%s is a failed request', (_, cause) => {
  expect(codesOf(cause)).toEqual(['RequestFailed', 'RequestFailed']);
});

test.each(['<html>Bad gateway</html>', '{"Item":{"pk":{"S"', '{"Item":{"body":{"B":"!"}}}'])(
  'a response that the SDK cannot parse is a failed request: %s',
  async (body) => {
    const handle = async () => ({ response: { statusCode: 200, headers: {}, body: Buffer.from(body) } });
    const credentials = { accessKeyId: 'x', secretAccessKey: 'y' };
    const client = new DynamoDBClient({ region: 'eu-west-1', credentials, maxAttempts: 1, requestHandler: { handle } });
    const cause = await thrownBy(() => client.send(new GetItemCommand({ TableName: 'table', Key: {} })));
    expect(codesOf(cause)).toEqual(['RequestFailed', 'RequestFailed']);
  },
);

test('an InternalError ends a simulation, even if it is ignored', async () => {
  const world = new Scheduler(new SeededRandom(1));
  world.after(1, () => asTenureError(new TypeError('no such thing'), 'It'));
  await expect(world.runUntil(10, () => {})).rejects.toMatchObject({ code: 'InternalError' });
  expect(takeInternalErrors()).toHaveLength(1);
});

onVirtualTime(
  'a heartbeat that is applied before a bug is thrown counts as unknown: the term goes on',
  async ({ scene }) => {
    const real = scene.client();
    let bugs = 0;
    const send = async (command: never) => {
      const output = await real.send(command);
      if (bugs-- > 0) throw new TypeError('no such thing');
      return output;
    };
    const a = scene.candidate({ client: { send } as never });
    const leadership = await a.lead();
    bugs = 1;
    await until('more heartbeats', () => bugs < -5);
    expect([a.errorCodes(), leadership.signal.aborted]).toEqual([['InternalError'], false]);
    expect(takeInternalErrors()).toHaveLength(1);
  },
);
