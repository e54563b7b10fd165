/** The model of DynamoDB's partition limits, on which the scaling of a pool is measured. */
import { GetItemCommand, QueryCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { updateInput } from '../../../lib/dynamo/conditional-update.js';
import { present, type Update } from '../../../lib/dynamo/expression.js';
import { keyOf } from '../../../lib/dynamo/item.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { LimitedTable } from '../../support/simulation/limited-table.js';

const write = (pk: string, set: Update['set'], when: Update['when'] = []) =>
  new UpdateItemCommand(updateInput('tasks', keyOf({ pk }, 'task'), { when, set, remove: [] }));
const read = new GetItemCommand({ TableName: 'tasks', Key: keyOf({ pk: 'a' }, 'task'), ConsistentRead: true });
const query = new QueryCommand({
  TableName: 'tasks',
  IndexName: 'open',
  KeyConditionExpression: 'lane = :lane AND due >= :due',
  ExpressionAttributeValues: { ':lane': { S: 'one' }, ':due': { S: '0' } },
});

test.each<[string, number, (n: number) => Parameters<LimitedTable['serve']>[0]]>([
  ['writes of one item', 1_000, (n) => write('a', { n })],
  ['refused writes of one item', 1_000, (n) => write('a', { n }, [present('pk')])],
  ['writes to one partition of the index', 1_000, (n) => write(`${n}`, { lane: 'one', due: '1' })],
  ['writes to four partitions of the index', 4_000, (n) => write(`${n}`, { lane: `${n % 4}`, due: '1' })],
  ['consistent reads of one item', 3_000, () => read],
  ['queries of one partition of the index', 6_000, () => query],
])('%s are throttled after %i at once', (_, admitted, commandOf) => {
  const table = new LimitedTable(new Scheduler(new SeededRandom(1)));
  for (let n = 0; n < admitted + 8; n += 1) {
    try {
      table.serve(commandOf(n));
    } catch (error) {
      expect((error as Error).name).toMatch(n < admitted ? /ConditionalCheckFailed/ : /ProvisionedThroughputExceeded/);
    }
  }
  expect(table.counts.throttled).toBe(8);
  expect(table.memory.items.size).toBeLessThanOrEqual(admitted);
});
