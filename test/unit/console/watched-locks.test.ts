/** The console's reads for its list of locks, on a stub table of any size. */
import type { DynamoDBClient, ScanCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { WatchedLocks } from '../../../lib/console/watched-locks.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { manualClock } from '../../support/manual-clock.js';

const N = (n: number) => ({ N: `${n}` });

function leaseItem(key: string, sk: string, more: Item): Item {
  const times = { leaseMs: N(600_000), renewMs: N(1_000), acquiredAt: N(Date.now()), renewedAt: N(Date.now()) };
  const lease = { format: N(1), term: N(1), beat: N(0), priority: N(0), attempt: { S: 'an-attempt' }, ...times };
  return { pk: { S: `election#lock#orders#${key}` }, sk: { S: sk }, ...lease, ...more };
}

const held = (key: string) => leaseItem(key, 'mutex', { holder: { S: 'ada' } });
const once = (key: string, S: string) => leaseItem(key, 'once', { state: { S }, reason: { S: 'resigned' } });
const many = (length: number, one: (key: string) => Item) => Array.from({ length }, (_, n) => one(`${n}`));

/**
 * @param itemsOf the items of a page that pass the filter. It may throw
 * @param indexed the unfinished keys in the index, if the table has one
 */
function stubTable(pages: number, itemsOf: (page: number) => Item[], indexed?: Item[]) {
  let queries = 0;
  const requests: ScanCommand['input'][] = [];
  const send = async ({ input }: ScanCommand) => {
    if (input.IndexName !== undefined) {
      queries += 1;
      if (indexed === undefined) throw Object.assign(new Error('No such index.'), { name: 'ValidationException' });
      return { Items: indexed };
    }
    requests.push(input);
    const page = Number(input.ExclusiveStartKey?.page?.N ?? 0);
    const LastEvaluatedKey = page + 1 < pages ? { page: N(page + 1) } : undefined;
    return { Items: itemsOf(page), Count: 0, ScannedCount: 3_000, LastEvaluatedKey };
  };
  const { clock, pass } = manualClock();
  const locks = new WatchedLocks({ tableName: 'tenure', client: { send } as unknown as DynamoDBClient }, true, clock);
  /** Asks as a visible page does. */
  const poll = async (times: number) => {
    for (let n = 1; n < times; n += 1) await locks.list().then(() => pass(2_000));
    return (await locks.list())!;
  };
  return { requests, poll, pass, queries: () => queries };
}

test('scans a few pages at a time, finds an unknown key at the end, and then rests', async () => {
  const itemsOf = (page: number) =>
    page === 0 ? many(50, (key) => once(key, 'done')) : page === 33 ? [once('last', 'started')] : [];
  const { requests, poll } = stubTable(34, itemsOf);
  expect((await poll(1)).value).toMatchObject({ scan: 'scanning', items: 12_000 });
  const { value } = await poll(150);
  expect(value).toMatchObject({ scan: 'complete', mayOmitDone: true });
  expect([value!.keys.length, value!.keys[0]]).toMatchObject([21, { key: 'last', state: 'unknown' }]);
  expect(requests).toHaveLength(34);
  expect(requests.filter(({ FilterExpression }) => FilterExpression!.includes(':done'))).toHaveLength(1);
  expect(requests.every(({ ProjectionExpression }) => ProjectionExpression?.includes('result') === false)).toBe(true);
  await poll(50);
  expect(requests).toHaveLength(68);
});

test('stops in a table that is too large, and counts the rows that it omits', async () => {
  const { requests, poll } = stubTable(10_000, (page) => (page === 0 ? many(250, held) : []));
  const { value } = await poll(100);
  expect(value).toMatchObject({ scan: 'atLimit', omitted: { held: 50 } });
  expect([value!.held.length, requests.length]).toEqual([200, 100]);
});

test('reports a failed page, and goes on from it', async () => {
  let isThrottled = true;
  const { poll } = stubTable(3, (page) => {
    if (page === 1 && isThrottled) throw Object.assign(new Error('Slow down.'), { name: 'ThrottlingException' });
    return [held(`${page}`)];
  });
  expect(await poll(1)).toEqual({ trouble: expect.stringContaining('cannot be read') });
  isThrottled = false;
  expect((await poll(7)).value).toMatchObject({ scan: 'complete', held: { length: 3 } });
});

test('starts over after nobody has looked, and reports a malformed record beside the others', async () => {
  const { requests, poll, pass } = stubTable(8, (page) =>
    page === 0 ? [held('a'), { ...held('b'), term: N(-1) }] : [],
  );
  await poll(1);
  await pass(3_600_000);
  expect((await poll(1)).value).toMatchObject({ scan: 'scanning', held: { length: 1 }, malformed: { length: 1 } });
  expect(requests[4]!.ExclusiveStartKey).toBeUndefined();
});

test('lists the unknown outcomes of the index once each, also those beyond the scan, and follows it', async () => {
  const indexed = [once('scanned', 'started'), once('beyond', 'started')];
  const { poll } = stubTable(10_000, (page) => (page === 0 ? [indexed[0]!] : []), indexed);
  const keysAfter = async (polls: number) => (await poll(polls)).value!.keys.map(({ key }) => key).sort();
  expect(await keysAfter(1)).toEqual(['beyond', 'scanned']);
  indexed.pop();
  expect(await keysAfter(7)).toEqual(['scanned']);
});

test('seldom asks for an index that the table lacks', async () => {
  const { poll, queries } = stubTable(1, () => [once('scanned', 'started')]);
  expect([(await poll(100)).value!.keys.length, queries()]).toEqual([1, 1]);
});

test('counts the unresolved keys that it omits, but not the running ones', async () => {
  const running = (key: string) => leaseItem(`r${key}`, 'once', { state: { S: 'started' }, holder: { S: 'ada' } });
  const { poll } = stubTable(1, () => [...many(230, (key) => once(key, 'started')), ...many(5, running)]);
  expect((await poll(1)).value).toMatchObject({ keys: { length: 200 }, omitted: { keys: 35, unresolved: 30 } });
});

test('lists a revoked holder only until its lease has run out', async () => {
  const revoked = (key: string, agoMs: number) =>
    leaseItem(key, 'mutex', { reason: { S: 'revoked' }, renewedAt: N(Date.now() - agoMs) });
  const { poll } = stubTable(1, () => [revoked('recent', 500_000), revoked('old', 600_000)]);
  expect((await poll(1)).value!.held).toMatchObject([{ key: 'recent', state: 'revoked' }]);
});

test('keeps the last list while the table fails', async () => {
  let isDown = false;
  const { poll } = stubTable(1, () => {
    if (isDown) throw Object.assign(new Error('Slow down.'), { name: 'ThrottlingException' });
    return [held('a')];
  });
  await poll(1);
  isDown = true;
  expect(await poll(60)).toMatchObject({ trouble: expect.stringContaining('cannot be read'), value: { held: [{}] } });
});

test("marks a key on which another process's operator waits, also if the index has it", async () => {
  const [waited, other] = [once('waited', 'started'), once('other', 'started')];
  const { poll } = stubTable(1, () => [{ ...waited, waiter: { S: 'an-operator' } }, other], [waited, other]);
  const { keys } = (await poll(1)).value!;
  expect(keys.filter(({ hasWaiter }) => hasWaiter).map(({ key }) => key)).toEqual(['waited']);
});
