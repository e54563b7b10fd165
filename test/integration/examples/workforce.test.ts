/** The task examples, with a real worker. */
import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { downloading, ordering, paying, retrying } from '../../../examples/workforce/submit.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from './program.js';

ignoreStalls();

afterEach(endPrograms);

async function scene() {
  const { client, tableName, endpoint } = await freshTable();
  const work = `work-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client, tableName: work });
  const cluster = new Cluster({ name: 'shop', tableName, client, leaseMs: 10_000 });
  const poolOf = (name: string) => new Workforce({ cluster, name, tableName: work });
  return { client, endpoint, tableName, work, cluster, poolOf };
}

test('a worker completes submitted tasks and shuts down gracefully', async () => {
  const { endpoint, tableName, work, cluster } = await scene();
  const env = { TENURE_TABLE: tableName, TENURE_WORK_TABLE: work };
  const worker = new Program('workforce/worker.ts', endpoint, env);
  const submitter = new Program('workforce/submitter.ts', endpoint, env);
  expect(await submitter.closed, submitter.output).toEqual({ code: 0, signal: null });
  expect(submitter.output).toContain('order-17 is done: 6\ndone: 2\ndone: 4\ndone: 6\n');
  worker.child.kill('SIGTERM');
  expect(await worker.closed, worker.output).toEqual({ code: 0, signal: null });
  expect(await cluster.members()).toEqual([]);
  await cluster.close();
});

test('a payment is booked with its result', async () => {
  const { client, work, cluster, poolOf } = await scene();
  const documents = DynamoDBDocumentClient.from(client);
  const me = await cluster.join();
  await using pool = poolOf('payments');
  paying(pool, me, documents, work);
  const { key } = await pool.submit({ account: 'a', amount: 5 });
  expect(await pool.result(key)).toEqual({ key, state: 'done', value: 'paid', tries: 0 });
  const Key = { pk: 'account#a', sk: 'balance' };
  const { Item } = await documents.send(new GetCommand({ TableName: work, Key, ConsistentRead: true }));
  expect(Item?.balance).toBe(5);
  await pool.close();
  await cluster.close();
});

test('a payment is booked once, whether its worker fails before the write or loses the reply', async () => {
  const { client, work, cluster, poolOf } = await scene();
  const documents = DynamoDBDocumentClient.from(client);
  const send = vi
    .fn((command, options) => documents.send(command, options))
    .mockRejectedValueOnce(new Error('never sent'))
    .mockImplementationOnce((command) => documents.send(command).then(() => Promise.reject(new Error('no reply'))));
  await using pool = poolOf('payments');
  paying(pool, await cluster.join(), { send }, work);
  for (const _delivery of [1, 2]) {
    await pool.submit({ account: 'a', amount: 5 }, { key: 'payment-1' });
    expect(await pool.result('payment-1')).toMatchObject({ state: 'done', value: 'paid' });
  }
  await pool.close();
  const Key = { pk: 'account#a', sk: 'balance' };
  const { Item } = await documents.send(new GetCommand({ TableName: work, Key, ConsistentRead: true }));
  expect([Item?.balance, send.mock.calls.length]).toEqual([5, 2]);
  await cluster.close();
});

test('a repeated order is shipped once, and changes nothing', async () => {
  const { client, work, cluster, poolOf } = await scene();
  const documents = DynamoDBDocumentClient.from(client);
  await using pool = poolOf('orders');
  const ship = vi.fn();
  pool.work(await cluster.join(), ship);
  await ordering(pool, documents, work, { id: 17, body: 'first' });
  await pool.result('ship-17');
  await expect(ordering(pool, documents, work, { id: 17, body: 'second' })).rejects.toThrow('ConditionalCheckFailed');
  const Key = { pk: 'order#17', sk: 'v1' };
  const { Item } = await documents.send(new GetCommand({ TableName: work, Key, ConsistentRead: true }));
  expect([Item?.body, ship.mock.calls.length]).toEqual(['first', 1]);
  await pool.close();
  await cluster.close();
});

test("a handler finds an order's large body by its task's payload", async () => {
  const { client, work, cluster, poolOf } = await scene();
  const documents = DynamoDBDocumentClient.from(client);
  await using pool = poolOf('orders');
  await ordering(pool, documents, work, { id: 17, body: 'x'.repeat(100_000) });
  pool.work(await cluster.join(), async ({ payload }) => {
    const { Item } = await documents.send(new GetCommand({ TableName: work, Key: payload, ConsistentRead: true }));
    return Item?.body.length;
  });
  expect(await pool.result('ship-17')).toMatchObject({ state: 'done', value: 100_000 });
  await pool.close();
  await cluster.close();
});

test('a missing page fails at once, and is downloaded after a retry', async () => {
  const { cluster, poolOf } = await scene();
  const pages = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response('here'));
  pages.mockResolvedValueOnce(new Response('', { status: 404 }));
  onTestFinished(() => pages.mockRestore());
  const lines: string[] = [];
  await using pool = poolOf('pages') as Workforce<{ url: string }, number>;
  downloading(pool, await cluster.join(), (line) => lines.push(line));
  await pool.submit({ url: 'http://127.0.0.1/page' }, { key: 'page' });
  await until('it is listed', async () => lines.length > 0 && (await pool.counts()).failed === 1);
  await retrying(pool, (line) => lines.push(line));
  expect(lines).toEqual(['page is failed: There is no such page.', 'page: There is no such page.', 'retried 1']);
  expect(await pool.result('page')).toMatchObject({ state: 'done', value: 4 });
  await pool.close();
  await cluster.close();
});
