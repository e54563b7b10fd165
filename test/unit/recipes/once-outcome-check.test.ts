/** The check of `OnceAlarms`, beside runners whose clocks are wrong. */
import { expect, test } from 'vitest';
import type { Item } from '../../../lib/dynamo/item.js';
import type { Sender } from '../../../lib/dynamo/send.js';
import { MAX_COUNTED_KEYS } from '../../../lib/names/once-metrics.js';
import { OutcomeCheck } from '../../../lib/recipes/once/outcome-check.js';

const MINUTE = 60_000;
const DAY = 1_440 * MINUTE;
const START = Date.UTC(2030, 0, 1);

function started(key: string, { renewedAt = START, beat = 0, leaseMs = 10_000 } = {}): Item {
  const numbers = { format: 1, term: 1, beat, priority: 0, leaseMs, renewMs: 3_000, acquiredAt: START, renewedAt };
  const texts = { pk: `election#lock#charges#${key}`, sk: 'once', state: 'started', attempt: 'one', holder: 'ada' };
  return Object.fromEntries([
    ...Object.entries(numbers).map(([name, value]) => [name, { N: `${value}` }]),
    ...Object.entries(texts).map(([name, S]) => [name, { S }]),
  ]);
}

/** The number of blocked keys in each of four checks, a minute apart. */
async function counts(itemsAt: (minute: number) => Item[]): Promise<number[]> {
  let minute = 0;
  const client = { send: async () => ({ Items: itemsAt(minute) }) } as unknown as Sender;
  const check = new OutcomeCheck({ client, tableName: 'tenure', name: 'charges', tableTime: () => timeOf(minute) });
  const found: number[] = [];
  for (; minute < 4; minute += 1) {
    const { unknown, malformed } = await check.run();
    found.push(unknown.length + malformed.length);
  }
  return found;
}

const timeOf = (minute: number): number => START + minute * MINUTE;

function thrown(key: string): Item {
  const { holder, ...item } = started(key);
  return { ...item, previous: holder!, reason: { S: 'resigned' } };
}

test.each<[string, (minute: number) => Item[], number[]]>([
  ['live work', (n) => [started('a', { beat: n, renewedAt: timeOf(n) })], [0, 0, 0, 0]],
  ['live work on a slow clock', (n) => [started('a', { beat: n, renewedAt: timeOf(n) - DAY })], [1, 0, 0, 0]],
  ['a new key each time on a slow clock', (n) => [started(`${n}`, { renewedAt: timeOf(n) - DAY })], [1, 0, 0, 0]],
  ['a long lease without a heartbeat yet', () => [started('a', { leaseMs: 900_000 })], [0, 0, 0, 0]],
  ['a crash before the first check', () => [started('a', { renewedAt: START - MINUTE })], [1, 1, 1, 1]],
  ['a later crash', (n) => (n > 0 ? [started('a')] : []), [0, 0, 1, 1]],
  ['a crash on a fast clock', () => [started('a', { renewedAt: START + DAY })], [0, 1, 1, 1]],
  ['work that has thrown, until it is settled', (n) => (n === 1 || n === 2 ? [thrown('a')] : []), [0, 0, 1, 0]],
  ['other work that has thrown each minute, and is retried', (n) => (n > 0 ? [thrown(`${n}`)] : []), [0, 0, 0, 0]],
  ['one key after another', (n) => [thrown(n === 0 ? 'a' : 'b')], [1, 1, 1, 1]],
  ['retried work after a settled key', (n) => [thrown(`${n}`)], [1, 1, 0, 0]],
  ['a crash whose lease a duplicate ends', (n) => [n < 2 ? started('a') : thrown('a')], [0, 1, 1, 1]],
  ['a malformed record beside another key', () => [{ ...started('a'), term: { S: 'x' } }, thrown('b')], [2, 2, 2, 2]],
])('%s', async (_, itemsAt, expected) => {
  expect(await counts(itemsAt)).toEqual(expected);
});

test('the count has a limit', async () => {
  const items = Array.from({ length: MAX_COUNTED_KEYS + 1 }, (_, n) => thrown(`${n}`));
  expect(await counts((n) => (n === 0 ? items : []))).toEqual([MAX_COUNTED_KEYS, 0, 0, 0]);
});
