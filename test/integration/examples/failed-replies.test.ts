/** The examples' own writes, when DynamoDB refuses them, or applies them and answers with an error. */
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import type { Context, SQSEvent } from 'aws-lambda';
import { afterEach, describe, expect, vi } from 'vitest';
import { consumeWithItems } from '../../../examples/checkpoint.js';
import { wait } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import type { Fault } from '../../support/faults.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, type Scene, test } from '../../support/scene.js';
import { workTableOf } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const FAULTS: [string, Fault][] = [
  ['a refusal', { kind: 'refuse', name: 'ValidationException' }],
  ['an error after the write', { kind: 'error500', applied: true }],
];
const invocation = { awsRequestId: 'request', getRemainingTimeInMillis: () => 60_000 };

/** Points the examples at a new work table. Until `recover()`, each write to it that contains `text` has the fault. */
async function failing(scene: Scene, fault: Fault, text = '') {
  const { table, name } = scene;
  const TableName = await workTableOf({ ...table, tableName: `${table.tableName}-${name}` });
  const proxy = await scene.proxy();
  const recover = proxy.on(({ op, body }) =>
    op !== 'GetItem' && [TableName, text].every((part) => JSON.stringify(body).includes(part)) ? fault : undefined,
  );
  const tables = { TENURE_TABLE: table.tableName, LOCKS_TABLE: table.tableName };
  const own = { TENURE_ELECTION: name, WORK_TABLE: TableName, ORDERS_TABLE: TableName, LEADERS_TABLE: TableName };
  for (const entry of Object.entries({ ...engineEnv(proxy.endpoint), ...tables, ...own })) vi.stubEnv(...entry);
  for (const level of ['warn', 'error'] as const) vi.spyOn(console, level).mockImplementation(() => {});
  vi.resetModules();
  const documents = DynamoDBDocument.from(table.client);
  return {
    TableName,
    proxy,
    recover,
    put: (Item: Record<string, unknown>) => documents.put({ TableName, Item }),
    item: async (id: string) => (await documents.get({ TableName, Key: { id }, ConsistentRead: true })).Item,
  };
}

describe.for(FAULTS)('after %s', ([, fault]) => {
  test('order-locks/handler.ts reports its message, and adds the line once', async ({ scene }) => {
    const { recover, item } = await failing(scene, fault);
    const { handler } = await import('../../../examples/order-locks/handler.js');
    const deliver = (...lineIds: string[]) => {
      const Records = lineIds.map((lineId) => ({
        messageId: lineId,
        body: JSON.stringify({ orderId: scene.name, lineId, cents: 100 }),
      }));
      return handler({ Records } as SQSEvent, invocation as Context);
    };
    expect(await deliver('a')).toEqual({ batchItemFailures: [{ itemIdentifier: 'a' }] });
    recover();
    expect(await deliver('b', 'b')).toEqual({ batchItemFailures: [] });
    expect(await deliver('a')).toEqual({ batchItemFailures: [] });
    expect(await item(scene.name)).toMatchObject({ totalCents: 240, lines: { length: 2 } });
  });

  test('scheduled/handler.ts sends one statement', async ({ scene }) => {
    const { recover, put, item } = await failing(scene, fault, 'customer#');
    await put({ id: 'customers', ids: ['ann', 'ben'] });
    const { handler } = await import('../../../examples/scheduled/handler.js');
    const event = { time: '2027-01-04T03:00:00Z' };
    await expect(handler(event, invocation)).rejects.toThrow();
    recover();
    await handler(event, invocation);
    expect([await item('customer#ann'), await item('customer#ben')]).toMatchObject([
      { statements: 1 },
      { statements: 1 },
    ]);
  });

  test('lambda.ts sends one reminder', async ({ scene }) => {
    const { recover, item } = await failing(scene, fault);
    const { handler } = await import('../../../examples/lambda.js');
    const event = { customers: ['ann', 'ben'] };
    await expect(handler(event, invocation)).rejects.toThrow();
    recover();
    await handler(event, invocation);
    expect([await item('ann'), await item('ben')]).toMatchObject([{ reminders: 1 }, { reminders: 1 }]);
  });

  test('event-consumer.ts fails, and keeps the event when it is repeated', async ({ scene }) => {
    const { recover, item } = await failing(scene, fault);
    const { handler } = await import('../../../examples/event-consumer.js');
    const event = { 'detail-type': 'Leader Elected', detail: { election: 'e', term: 2, beat: 0, holder: 'b' } };
    await expect(handler(event)).rejects.toThrow();
    recover();
    await handler(event);
    expect(await item('e')).toMatchObject({ term: 2, holder: 'b' });
  });

  test('checkpoint.ts applies each message once', async ({ scene }) => {
    const { TableName, proxy, recover, item } = await failing(scene, fault);
    const documents = DynamoDBDocument.from(scene.table.clientAt(proxy.endpoint));
    const feed = { after: (cursor: number) => wait(20).then(() => [{ id: 1 }, { id: 2 }, { id: 3 }].slice(cursor)) };
    const itemOf = ({ id }: { id: number }) => ({
      Update: {
        TableName,
        Key: { id: `${id}` },
        UpdateExpression: 'ADD times :one',
        ExpressionAttributeValues: { ':one': 1 },
      },
    });
    const { election } = scene.candidate(LONG_TIMINGS);
    void election.run((leadership) => consumeWithItems(leadership, feed, documents, itemOf));
    await until('several failures', () => proxy.log.filter((request) => request.fault).length >= 2);
    recover();
    await until('the cursor', async () => (await scene.table.item(scene.name, 'fence'))?.checkpoint?.S === '3');
    await election.close();
    expect(await Promise.all(['1', '2', '3'].map(item))).toMatchObject(Array(3).fill({ times: 1 }));
  });
});
