/** The queue, the retries and the checks of `fence.write()`, with the real SDK and a table that the test answers for. */
import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { NumberValue } from '@aws-sdk/lib-dynamodb';
import { expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { writeFenced } from '../../../lib/candidate/fence/fenced-write.js';
import { answeredTable, cancelled, fenceOf, OK } from '../../support/answered-table.js';
import { manualClock } from '../../support/manual-clock.js';
import { until } from '../../support/until.js';

const put = (id) => ({ Put: { TableName: 'rows', Item: { id } } });
const never = () => new Promise(() => {});

function setUp(answer = (_n) => OK, marshallOptions = {}) {
  const { sent, documents } = answeredTable(answer, marshallOptions);
  const fence = fenceOf();
  const ids = () => sent.map(({ TransactItems }) => TransactItems[0].Put.Item.id.S);
  const time = manualClock();
  /** Writes on a clock that skips the pauses, and resolves with the error. */
  const writeQuickly = () => {
    const after = (_ms, run) => {
      void setImmediate().then(run);
      return () => {};
    };
    const write = { documents, items: [put('a')], options: {}, fences: [fence], checks: [fence.check()] };
    return writeFenced(write, { clock: { ...time.clock, after }, random: systemRandom }).catch((error) => error);
  };
  return { sent, ids, documents, fence, time, writeQuickly };
}

test('calls are sent in order, as they were made, and one failure fails no other', async () => {
  const { fence, documents, ids, sent } = setUp((n) => (n === 2 ? cancelled('ConditionalCheckFailed', 'None') : OK));
  const item = put('');
  const calls = ['a', 'b', 'c'].map((id) => {
    item.Put.Item.id = id;
    return fence.write(documents, [item]);
  });
  expect((await Promise.allSettled(calls)).map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  expect(ids()).toEqual(['a', 'b', 'c']);
  expect(new Set(sent.map((request) => request.ClientRequestToken)).size).toBe(3);
});

test('a signal removes a waiting call without letting the next one overtake, and ends a hung call', async () => {
  const { fence, documents, ids } = setUp((n) => (n === 1 ? never() : OK));
  const [first, second] = [new AbortController(), new AbortController()];
  const hung = fence.write(documents, [put('hung')], { signal: first.signal });
  const waiting = fence.write(documents, [put('removed')], { signal: second.signal });
  const last = fence.write(documents, [put('last')]);
  await until('the first request', () => ids().length > 0);
  second.abort('no longer wanted');
  await expect(waiting).rejects.toBe('no longer wanted');
  await setUp().fence.write(documents, [put('other fence')]);
  first.abort('too slow');
  await expect(hung).rejects.toBe('too slow');
  await last;
  await expect(fence.write(documents, [put('late')], { signal: first.signal })).rejects.toBe('too slow');
  expect(ids()).toEqual(['hung', 'other fence', 'last']);
});

test('many waiting calls share a signal without a warning, and leave no listener on it', async () => {
  const { fence, documents } = setUp();
  const { signal } = new AbortController();
  using warn = vi.spyOn(process, 'emitWarning');
  const calls = Array.from({ length: 20 }, () => fence.write(documents, [put('a')], { signal }));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1); // one each would take quadratic time
  await Promise.all(calls);
  expect(warn).not.toHaveBeenCalled();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test.each([
  [['None', 'TransactionConflict'], 30],
  [['ConditionalCheckFailed', 'TransactionConflict'], 1],
  [['ThrottlingError', 'TransactionConflict'], 1],
  [[], 1],
])('a transaction that is cancelled with %j gets %i tries, with one token', async (codes, tries) => {
  const { sent, writeQuickly } = setUp(() => cancelled(...codes));
  expect(await writeQuickly()).toMatchObject({ name: 'TransactionCanceledException' });
  expect(sent).toEqual(Array(tries).fill(sent[0]));
});

test.each([
  [4, 2, undefined],
  [6, 1, 'RequestFailed'],
])('if the first request fails after %i minutes, the SDK sends %i in all', async (minutes, requests, code) => {
  const { sent, time, writeQuickly } = setUp((n) => (n > 1 ? OK : time.pass(minutes * 60_000).then(() => [500, {}])));
  expect((await writeQuickly())?.code).toBe(code);
  expect(sent).toHaveLength(requests);
});

/** A failed condition on an item with this term. */
const failedAt = (term: number, Key = { pk: { S: 'election#billing' }, sk: { S: 'fence' } }) => ({
  Code: 'ConditionalCheckFailed',
  Item: { ...Key, term: { N: `${term}` } },
});

test('once a later term has refused a write, each further call gets its own refusal without a request', async () => {
  const { fence, documents, sent } = setUp(() => cancelled('ConditionalCheckFailed', failedAt(2)));
  const write = (ids: string, options?: object) =>
    fence.write(documents, [...ids].map(put), options).catch((error) => error);
  const grouped = { groupCommit: { keys: ['id'] } };
  const errors = await Promise.all([write('a'), write('bc'), write('d', grouped), write('ef', grouped)]);
  expect(sent).toHaveLength(1);
  expect(errors.map(({ message }) => message)).toEqual([
    'Transaction cancelled [ConditionalCheckFailed, ConditionalCheckFailed]',
    'Transaction cancelled [None, None, ConditionalCheckFailed]',
    'Transaction cancelled [None, ConditionalCheckFailed]',
    'Transaction cancelled [None, None, ConditionalCheckFailed]',
  ]);
  expect(errors.map((error) => error instanceof TransactionCanceledException && fence.refused(error))).toEqual(
    Array(4).fill(true),
  );
});

test.each([
  ["a higher term in the caller's own item", [failedAt(2, { pk: { S: 'row' }, sk: { S: 'a' } }), 'None']],
  ['a fence with an earlier term', ['None', failedAt(0)]],
  ['a fence that is missing', ['None', 'ConditionalCheckFailed']],
  ['the reasons of other items', ['None', failedAt(2), 'None']],
])('after a cancellation with %s, the next write is sent', async (_what, reasons) => {
  const { fence, documents, ids } = setUp((n) => (n === 1 ? cancelled(...reasons) : OK));
  await expect(fence.write(documents, [put('a')])).rejects.toThrow(TransactionCanceledException);
  await fence.write(documents, [put('b')]);
  expect(ids()).toEqual(['a', 'b']);
});

test('values are marshalled exactly as by the document client, with its options', async () => {
  const options = { removeUndefinedValues: true, convertEmptyValues: true, convertClassInstanceToMap: true };
  const { fence, documents, sent } = setUp(undefined, options);
  class Money {
    cents = 10n;
  }
  const values = {
    exact: NumberValue.from('0.10000000000000000001'),
    nested: { missing: undefined, list: [1, null, '', new Money()] },
    set: new Set(['a']),
    bytes: Buffer.from('b'),
    missing: undefined,
    method() {},
  };
  const input = { TableName: 'rows', Key: { id: 1 }, ExpressionAttributeValues: values };
  const items = [{ Put: { TableName: 'rows', Item: values }, Delete: undefined }, { Update: input }, { Delete: input }];
  await fence.write(documents, items);
  await documents.transactWrite({ TransactItems: [...items, fence.check()] });
  expect(sent[0].TransactItems).toEqual(sent[1].TransactItems);
});

test('bad arguments are refused before any request, and 99 items are not', async () => {
  const { fence, documents, sent } = setUp();
  const items = (length) => Array.from({ length }, (_, n) => put(`${n}`));
  for (const [args, message] of [
    [[documents, []], '1 to 99 items, but got 0'],
    [[documents, items(100)], '1 to 99 items, but got 100'],
    [[documents, put('a')], 'must be an array'],
    [[documents, [put('a').Put]], 'Item 0 of write() must be an object with Put'],
    [[documents, [put('a'), fence.check()]], "Item 1 is the fence's check"],
    [[items(1)], 'must be a document client'],
    [[documents, items(1), { abortSignal: 1 }], 'accepts: signal'],
    [[documents, items(1), { signal: 1 }], 'must be an AbortSignal'],
  ]) {
    const error = { code: 'BadOption', message: expect.stringContaining(message) };
    await expect(fence.write(...args)).rejects.toMatchObject(error);
  }
  expect(sent).toEqual([]);
  await fence.write(documents, items(99));
  expect(sent[0].TransactItems).toHaveLength(100);
});
