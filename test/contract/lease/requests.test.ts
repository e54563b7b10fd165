/**
 * The store's requests are single conditional updates, under 1 KB and within DynamoDB's limits; and how their failures
 * are reported.
 */
import { beforeAll, describe, expect, test } from 'vitest';
import { type Item, itemBytes } from '../../../lib/dynamo/item.js';
import { MAX_RECORD_BYTES } from '../../../lib/lease/record.js';
import type { LeaseStore } from '../../../lib/lease/store.js';
import { AT, by, challengerOf, LeaseFixture, onEachEngine, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable, type TestTable } from '../../support/table.js';

interface Sent {
  readonly command: string;
  readonly input: Record<string, unknown>;
}

/** A record's life cycle, with each kind of write. */
const LIFE_CYCLE: [string, (store: LeaseStore) => Promise<unknown>][] = [
  ['create', (store) => store.create({ ownership: ownershipOf('a'), declare: { ...TERM_SETTINGS, value: 1 }, at: AT })],
  ['raise', (store) => store.raise({ term: 1, attempt: 'a-1', mark: 'm' })],
  ['renew', (store) => store.renew({ ...by(ownershipOf('a')), beat: 1, at: AT })],
  ['proclaim', (store) => store.renew({ ...by(ownershipOf('a')), beat: 2, at: AT, proclaim: { value: 2 } })],
  ['extend', (store) => store.extend(ownershipOf('a'), AT)],
  ['challenge', (store) => store.challenge({ term: 1, holder: 'a', challenger: challengerOf('c') })],
  ['withdraw', (store) => store.withdraw({ attempt: 'challenge-c' })],
  ['challenge again', (store) => store.challenge({ term: 1, holder: 'a', challenger: challengerOf('c') })],
  ['hand over', (store) => store.handOver({ ...by(ownershipOf('a')), challenger: challengerOf('c'), at: AT })],
  ['revoke', async (store) => store.revoke({ seen: (await store.read())!, dead: false, at: AT })],
  ['proof', async (store) => store.revoke({ seen: (await store.read())!, dead: true, at: AT })],
  [
    'acquire',
    async (store) =>
      store.acquire({ seen: (await store.read())!, ownership: ownershipOf('b', 3), declare: TERM_SETTINGS, at: AT }),
  ],
  ['expire', async (store) => store.expire({ seen: (await store.read())!, at: AT })],
  [
    'acquire again',
    async (store) =>
      store.acquire({ seen: (await store.read())!, ownership: ownershipOf('b', 4), declare: TERM_SETTINGS, at: AT }),
  ],
  ['releaseCrashed', (store) => store.releaseCrashed({ ...by(ownershipOf('b', 4)), at: AT })],
  [
    'acquire after that',
    async (store) =>
      store.acquire({ seen: (await store.read())!, ownership: ownershipOf('b', 5), declare: TERM_SETTINGS, at: AT }),
  ],
  ['resign', (store) => store.resign({ ...by(ownershipOf('b', 5)), beat: 1, at: AT })],
  [
    'acquire for a pause',
    async (store) =>
      store.acquire({ seen: (await store.read())!, ownership: ownershipOf('b', 6), declare: TERM_SETTINGS, at: AT }),
  ],
  ['pause', (store) => store.resign({ ...by(ownershipOf('b', 6)), beat: 1, at: AT, paused: true })],
  ['resume', (store) => store.resume!({ term: 6, at: AT })],
  ['read record and fence', async (store) => [await store.read(), await store.readFence()]],
];

test('the store sends only reads and conditional updates of one item, and updates always return the item', async () => {
  const table = await freshTable();
  const client = table.clientAt(table.endpoint);
  const sent: Sent[] = [];
  client.middlewareStack.add(
    (next, context) => (args) => {
      sent.push({ command: context.commandName ?? '?', input: args.input as Sent['input'] });
      return next(args);
    },
    { step: 'initialize' },
  );
  const stage = new LeaseFixture(table, client);
  for (const [write, send] of LIFE_CYCLE) {
    const reply = await send(stage.store);
    if (!Array.isArray(reply)) expect(reply, write).toMatchObject({ applied: true });
  }
  expect([...new Set(sent.map(({ command }) => command))].sort()).toEqual(['GetItemCommand', 'UpdateItemCommand']);
  for (const { command, input } of sent) {
    if (command === 'GetItemCommand') {
      expect(input.ConsistentRead).toBe(true);
      continue;
    }
    expect(input).toMatchObject({
      ReturnValues: 'ALL_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      Key: { pk: { S: `election#${stage.name}` } },
    });
    const { ConditionExpression: condition, UpdateExpression: update } = input as Record<string, string>;
    expect(condition).not.toBe('');
    expect(condition).not.toMatch(/acquiredAt [<>=]|renewedAt [<>=]|vacatedAt [<>=]/); // no condition depends on a wall clock
    expect(condition!.length, 'DynamoDB allows 4 KB').toBeLessThan(3_500);
    expect(condition!.match(/AND|OR|BETWEEN|size|attribute_\w+|[<>=]/g)!.length, 'DynamoDB allows 300').toBeLessThan(
      200,
    );
    expect(update).not.toMatch(/DELETE/);
  }
  client.destroy();
});

onEachEngine('the size of the record', (endpoint) => {
  let table: TestTable;
  beforeAll(async () => {
    table = await freshTable(endpoint);
  });

  test('the largest legal ids, name, value and numbers stay under 1 KB through every write but the challenge', async () => {
    const stage = new LeaseFixture(table, table.client, 'n'.repeat(64));
    const { store } = stage;
    const [a, b] = ['a', 'b'].map((letter) => 'é'.repeat(63) + letter.repeat(2)) as [string, string];
    const attempt = (letter: string) => letter.repeat(16);
    const declare = { leaseMs: 900_000, renewMs: 299_999, priority: 999_999, value: 'v'.repeat(400) };
    const at = 8_640_000_000_000_000; // the maximum of a Date
    const term = 4_503_599_627_370_497;
    const sizes: Record<string, number> = {};
    const weigh = async (write: string, reply: Promise<{ applied: boolean }>) => {
      expect((await reply).applied, write).toBe(true);
      sizes[write] = itemBytes((await stage.item()) as Item);
    };
    const ownership = (holder: string, n: number) => ({ holder, term: term + n, attempt: attempt(`${n}`) });
    const challenger = { ...challengerOf(b, 1_000_000_000), attempt: attempt('1'), why: 'w' };
    const beat = 9_007_199_254_740_990;
    await weigh('create', store.create({ ownership: ownership(a, 0), declare, at }));
    await weigh('renew', store.renew({ ...by(ownership(a, 0)), beat: beat - 1, at }));
    await store.challenge({ term, holder: a, challenger });
    await weigh('hand over', store.handOver({ ...by(ownership(a, 0)), challenger, at }));
    const newcomer = { ownership: ownership(b, 1), marks: by(ownership(a, 0)).marks }; // it knows the nonce of the hand-over
    await weigh('declare', store.renew({ ...newcomer, beat: 1, at, declare }));
    await weigh('proclaim', store.renew({ ...newcomer, beat, at, proclaim: { value: 'w'.repeat(400) } }));
    await weigh('take over', store.acquire({ seen: (await store.read())!, ownership: ownership(a, 2), declare, at }));
    await weigh('expire', store.expire({ seen: (await store.read())!, at }));
    await weigh('acquire', store.acquire({ seen: (await store.read())!, ownership: ownership(b, 3), declare, at }));
    await weigh('resign', store.resign({ ...by(ownership(b, 3)), beat, at, successor: a }));
    await weigh(
      'acquire as successor',
      store.acquire({ seen: (await store.read())!, ownership: ownership(a, 4), declare, at }),
    );
    await weigh('revoke', store.revoke({ seen: (await store.read())!, dead: true, at }));
    expect(Math.max(...Object.values(sizes)), JSON.stringify(sizes)).toBeLessThan(MAX_RECORD_BYTES);
    expect(Math.max(...Object.values(sizes)), JSON.stringify(sizes)).toBeGreaterThan(850); // the records were close to the limit
  });
});

describe('failures', () => {
  test('a missing table is reported by reads and writes', async () => {
    const stage = new LeaseFixture({ ...(await freshTable()), tableName: 'nowhere' });
    for (const attempt of [() => stage.store.read(), () => stage.held(), () => stage.store.readFence()]) {
      await expect(attempt()).rejects.toMatchObject({
        code: 'TableMissing',
        message: expect.stringMatching(/"nowhere".*createTable/),
      });
    }
  });

  test('a lost response leaves the outcome unknown', async () => {
    const table = await freshTable();
    const nobody = table.clientAt('http://127.0.0.1:1', { maxAttempts: 1 });
    const stage = new LeaseFixture(table, nobody);
    await expect(stage.held()).rejects.toMatchObject({
      code: 'RequestFailed',
      message: expect.stringContaining('outcome is unknown'),
      cause: expect.objectContaining({ code: 'ECONNREFUSED' }),
    });
    nobody.destroy();
  });

  test('an aborted call rejects immediately', async () => {
    const stage = new LeaseFixture(await freshTable());
    const signal = AbortSignal.abort();
    await expect(stage.store.read({ signal })).rejects.toMatchObject({ code: 'RequestFailed' });
    await expect(stage.store.raise({ term: 1, attempt: 'x', mark: 'm' }, { signal })).rejects.toMatchObject({
      code: 'RequestFailed',
      details: { name: 'AbortError' },
    });
    expect(await stage.store.readFence()).toBeUndefined();
  });

  test.each([
    ['a string', '"a string"'],
    [new Error('boom'), 'boom'],
  ])('a client that throws %s is quoted', async (thrown, quoted) => {
    const client = { send: () => Promise.reject(thrown) } as never;
    const stage = new LeaseFixture({ tableName: 't' } as TestTable, client);
    await expect(stage.store.read()).rejects.toMatchObject({
      code: 'RequestFailed',
      message: expect.stringContaining(quoted),
    });
  });
});
