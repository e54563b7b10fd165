/** A `Once` on a real engine, with DynamoDB's rule for transactions that conflict. It also runs the manual's examples. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { inspect } from 'node:util';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { afterAll, expect, inject, test, vi } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { freePort } from '../../../lib/local/engine/server.js';
import { Once } from '../../../lib/recipes/index.js';
import { startConflictProxy } from '../../support/dynamo-rules/conflict-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const proxy = await startConflictProxy(inject('engines').main.endpoint);
afterAll(() => proxy.stop());
const { client, tableName: TableName, endpoint } = await freshTable(proxy.endpoint);
const documents = DynamoDBDocument.from(client);
for (const [name, value] of Object.entries({ ...engineEnv(endpoint), TENURE_TABLE: TableName }))
  vi.stubEnv(name, value);
const { chargeOrder, debitOrder } = await import('../../../examples/once/payment.js');
const { accessToken } = await import('../../../examples/once/token.js');

const REPEATABLE = { safeToRepeat: true };
const onceOf = (key, options = {}) => new Once({ name: 'charges', key, tableName: TableName, client, ...options });
const many = (length, one) => Promise.all(Array.from({ length }, (_, n) => one(n)));
const read = async (pk, sk) => (await documents.get({ TableName, Key: { pk, sk }, ConsistentRead: true })).Item;
const itemOf = (key) => read(`election#lock#charges#${key}`, 'once');
const add = (row, ConditionExpression?) => ({
  Update: {
    ...{ TableName, Key: { pk: row, sk: 'v1' }, UpdateExpression: 'ADD n :one', ConditionExpression },
    ExpressionAttributeValues: { ':one': 1 },
  },
});

test('ten orders, each delivered three times, debit one account exactly once each', async () => {
  const receipts = await many(30, (n) => debitOrder(documents, { id: `debit-${n % 10}`, account: 'ann', cents: 5 }));
  expect(receipts).toEqual(Array(30).fill({ paid: 5 }));
  expect(await read('account#ann', 'balance')).toMatchObject({ cents: -50 });
});

test('heartbeats find gaps between the fenced writes of long work, which goes on after its completion', async () => {
  const onError = vi.fn();
  let signal: AbortSignal | undefined;
  const result = await onceOf('long', { leaseMs: 3_000, onError }).run(async (lease) => {
    while ((await itemOf('long'))!.beat < 2) await many(5, () => lease.fence.write(documents, [add('long')]));
    await lease.fence.write(documents, [lease.complete('done')]);
    ({ signal } = lease);
    await setTimeout(2_000, undefined, { signal }); // a heartbeat finds the lease released
    return 'ignored';
  }, REPEATABLE);
  expect([result, onError.mock.calls, signal!.aborted]).toEqual(['done', [], true]);
});

test('a decline is stored after a condition of the work has cancelled its transaction', async () => {
  const debit = (lease) =>
    lease.fence.write(documents, [add('empty', 'attribute_exists(n)'), lease.complete('paid')]).catch(() => 'declined');
  expect(await many(2, () => onceOf('declined').run(debit, REPEATABLE))).toEqual(['declined', 'declined']);
  expect(await read('empty', 'v1')).toBeUndefined();
});

test('a completion that was never sent is no success, and after a takeover it cancels its transaction', async () => {
  let late: (() => Promise<unknown>) | undefined;
  const first = onceOf('unsent').run((lease) => {
    const completion = lease.complete('paid');
    late = () => lease.fence.write(documents, [add('unsent'), completion]).catch((error) => lease.fence.refused(error));
  }, REPEATABLE);
  await expect(first).rejects.toMatchObject({ code: 'OutcomeUnknown' });
  await onceOf('unsent').run(() => 'by the successor', REPEATABLE);
  expect([await late!(), await read('unsent', 'v1')]).toEqual([true, undefined]);
});

test('only a result with retentionMs and a free key have a TTL, and no item has an input or an error', async () => {
  const options = { retentionMs: 86_400_000 };
  const fails = () => Promise.reject(new Error('secret'));
  await onceOf('kept').run(() => 1, { ...REPEATABLE, input: 'secret' });
  await onceOf('retained', options).run(() => 1, REPEATABLE);
  await onceOf('freed', options)
    .run(fails, { safeToRepeat: () => true })
    .catch(() => {});
  const freed = await itemOf('freed');
  await onceOf('freed', options)
    .run(fails, REPEATABLE)
    .catch(() => {});
  const items = [await itemOf('kept'), await itemOf('retained'), freed, await itemOf('freed')];
  const days = items.map((item) => item!.expiresAt && Math.round((item!.expiresAt - Date.now() / 1000) / 86_400));
  expect(days).toEqual([undefined, 1, 30, undefined]);
  expect(JSON.stringify(items)).not.toContain('secret');
});

test.each([{ state: 'paid' }, { result: 'secret' }, { term: 'x' }])(
  'a record with %j is malformed: no work runs, and no error has the result',
  async (damage) => {
    const key = JSON.stringify(Object.keys(damage));
    await onceOf(key).run(() => 'secret', REPEATABLE);
    await documents.put({ TableName, Item: { ...(await itemOf(key)), ...damage } });
    const error = await onceOf(key)
      .run(expect.unreachable, REPEATABLE)
      .catch((error) => error);
    expect([error.code, inspect(error, { depth: 9 }).includes('secret')]).toEqual(['MalformedRecord', false]);
  },
);

const REFUSING = `http://127.0.0.1:${await freePort('127.0.0.1')}`;
const UNKNOWN = { code: 'OutcomeUnknown' };

test.for([
  ['a charge', (response) => response.end('{"charge":"ch_1"}'), { charge: 'ch_1' }],
  ['a decline', (response) => response.writeHead(402).end('{"declined":"funds"}'), { declined: 'funds' }],
  ['an error', (response) => response.writeHead(500).end('{"error":"internal"}'), UNKNOWN],
  ['no reply', (response) => response.destroy(), UNKNOWN],
  ['a redirect to a closed port', (response) => response.writeHead(303, { location: REFUSING }).end(), UNKNOWN],
])("the manual's payment is tried again after a refused connection, but not after %s", async ([id, answer, end]) => {
  const charge = vi.fn((request, response) => request.resume().on('end', () => answer(response)));
  await using provider = createServer(charge).listen(0, '127.0.0.1');
  await once(provider, 'listening');
  const url = `http://127.0.0.1:${provider.address().port}`;
  const order = { id, account: 'ann', cents: 30 };
  const ends = await Array.fromAsync([REFUSING, url, url], (to) => chargeOrder(to, order).catch((error) => error));
  expect([ends[0], ends[2]]).toMatchObject([{ cause: { code: 'ECONNREFUSED' } }, end]);
  expect(charge).toHaveBeenCalledOnce();
});

test("the manual's token is refreshed once for twenty callers, and never with a token that may be used", async () => {
  let tokens = { version: 1, access: 'a1', refresh: 'r1', expiresAt: 0 };
  const save = vi.fn(async (next) => {
    tokens = next;
  });
  const vault = { read: async () => tokens, save };
  const refresh = vi.fn(async () => ({ access: 'a2', refresh: 'r2', expiresAt: 0 }));
  expect(await many(20, () => accessToken(vault, refresh))).toEqual(Array(20).fill('a2'));
  const refreshed = tokens;
  tokens = { ...tokens, version: 1 };
  await expect(accessToken(vault, refresh), 'a restored vault').rejects.toThrow('used before');
  tokens = refreshed;
  const refused = (message) => new Error(message, { cause: { code: 'ECONNREFUSED' } });
  await expect(accessToken(vault, () => Promise.reject(refused('The provider is down.')))).rejects.toThrow('provider');
  vault.save.mockRejectedValueOnce(refused('The vault is down.'));
  await expect(accessToken(vault, refresh)).rejects.toThrow('vault');
  await expect(accessToken(vault, refresh)).rejects.toMatchObject({ code: 'OutcomeUnknown' });
  expect(refresh.mock.calls).toEqual([['r1'], ['r2']]);
});

test("the manual's late refresh does not replace the tokens of a newer login", async () => {
  let tokens = { version: 10, access: 'old', refresh: 'old', expiresAt: 0 };
  const login = { version: 11, access: 'login', refresh: 'login', expiresAt: Number.MAX_SAFE_INTEGER };
  const save = async (next, { ifVersion = tokens.version } = {}) => {
    if (tokens.version === ifVersion) tokens = next;
  };
  const refresh = async () => {
    tokens = login;
    return { access: 'late', refresh: 'late', expiresAt: 0 };
  };
  expect(await accessToken({ read: async () => tokens, save }, refresh)).toBe('login');
  expect(tokens).toEqual(login);
});
