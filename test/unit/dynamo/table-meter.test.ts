import { PutItemCommand, QueryCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import type { Clock } from '../../../lib/base/clock.js';
import type { Sender } from '../../../lib/dynamo/send.js';
import { TableMeter } from '../../../lib/dynamo/table-meter.js';

const failure = (name: string, fields = {}) => Object.assign(new Error(name), { name, ...fields });
const query = new QueryCommand({ TableName: 't' });
const put = new PutItemCommand({ TableName: 't', Item: { pk: { S: 'a' } } });
const update = new UpdateItemCommand({ TableName: 't', Key: { pk: { S: 'a' } } });
const rejected = failure('ConditionalCheckFailedException', { Item: { body: { S: 'x'.repeat(2_500) } } });

test.each([
  ['a read', query, 5, { ConsumedCapacity: { CapacityUnits: 0.5 } }, { readUnits: 0.5 }],
  ['a write', put, 5, { ConsumedCapacity: { CapacityUnits: 2 } }, { writeUnits: 2 }],
  ['a rejected write', put, 5, rejected, { writeUnits: 3 }],
  ['a rejected update of no item', update, 5, failure('ConditionalCheckFailedException'), { writeUnits: 1 }],
  ['a reply without its units', put, 5, {}, {}],
  ['a throttled write', put, 5, failure('ThrottlingException'), { errors: 1, throttles: 1 }],
  ['a failed read', query, 5, failure('InternalServerError'), { errors: 1 }],
  ['a try that another has overtaken', query, 5, failure('AbortError'), {}],
  ['a try that timed out', query, 5_000, failure('AbortError'), { errors: 1 }],
])('%s', async (_, command, totalMs, answer, counted) => {
  let mono = 0;
  const meter = new TableMeter({ now: () => ({ mono, wall: 0 }) } as Clock);
  const controller = new AbortController();
  const send = async () => {
    mono += totalMs;
    if (!(answer instanceof Error)) return answer;
    if (answer.name === 'AbortError') controller.abort();
    throw answer;
  };
  const client = meter.measure({ send, sendPolicy: { hedgeAfterMs: 750 } } as unknown as Sender);
  expect(await client.send(command as never, { abortSignal: controller.signal }).catch((error) => error)).toBe(answer);
  expect(meter.usage).toEqual({
    requests: 1,
    totalMs,
    errors: 0,
    throttles: 0,
    readUnits: 0,
    writeUnits: 0,
    ...counted,
  });
});
