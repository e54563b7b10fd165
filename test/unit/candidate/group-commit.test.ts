/** Which calls of `fence.write()` share a transaction, and how a refused one is taken apart. */

import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { expect, test, vi } from 'vitest';
import { writeFenced } from '../../../lib/candidate/fence/fenced-write.js';
import { answeredTable, cancelled, fenceOf, OK, refusal } from '../../support/answered-table.js';
import { latch } from '../../support/scene.js';
import { until } from '../../support/until.js';

const GROUPED = { groupCommit: { keys: ['id'] } };
const put = (id, more = {}) => ({ Put: { TableName: 'rows', Item: { id, ...more } } });
const idsOf = ({ TransactItems }) => TransactItems.flatMap(({ Put }) => Put?.Item.id.S ?? []);
const numbers = (length) => Array.from({ length }, (_, n) => `${n}`);
const never = () => new Promise(() => {});

/** Fails the conditions of the items with these ids. */
const failing =
  (...bad) =>
  (_n, request) => {
    const reasons = idsOf(request).map((id) =>
      bad.includes(id) ? { Code: 'ConditionalCheckFailed', Item: { id: { S: id } } } : { Code: 'None' },
    );
    return reasons.some(({ Item }) => Item) ? cancelled(...reasons, 'None') : OK;
  };

function setUp(answer?) {
  const { sent, documents } = answeredTable(answer);
  const fence = fenceOf();
  /** Resolves with the error, if any. */
  const write = (id, options: object = GROUPED) => fence.write(documents, [put(id)], options).catch((error) => error);
  const writeAll = (ids) => Promise.all([...ids].map((id) => write(id)));
  const groups = () => sent.map((request) => idsOf(request).join(''));
  const sizes = () => sent.map((request) => idsOf(request).length);
  return { sent, documents, fence, write, writeAll, groups, sizes };
}

test('a lone call sends what a plain one sends, and the calls that wait behind it share a transaction', async () => {
  const reply = latch();
  const { sent, write, writeAll, groups } = setUp((n) => (n === 2 ? reply.release.then(() => OK) : OK));
  await write('a', {});
  const lone = write('a');
  await until('the lone request', () => sent.length === 2);
  const waiting = writeAll('bcd');
  reply.open();
  expect([await lone, ...(await waiting)]).toEqual(Array(4).fill(undefined));
  expect(groups()).toEqual(['a', 'a', 'bcd']);
  expect(sent[1].TransactItems).toEqual(sent[0].TransactItems);
  expect(sent[2].TransactItems.at(-1)).toEqual(sent[0].TransactItems.at(-1));
});

test('a plain call, another client and another set of fences each end a group, and keep their places', async () => {
  const { sent, documents, fence, write, groups } = setUp();
  const other = answeredTable((_n, request) => sent.push(request) && OK);
  const fences = [fence, fenceOf(1, 'second')];
  const underBoth = (id) =>
    writeFenced({ documents, items: [put(id)], options: GROUPED, fences, checks: fences.map((one) => one.check()) });
  await Promise.all([
    ...[write('a'), write('b'), write('c', {}), write('d')],
    fence.write(other.documents, [put('e')], GROUPED),
    ...[write('f'), underBoth('g'), underBoth('h'), write('i')],
  ]);
  expect(groups()).toEqual(['ab', 'c', 'd', 'e', 'f', 'gh', 'i']);
});

test('a group ends at an item that it has already', async () => {
  const { writeAll, groups, fence, documents, sent } = setUp();
  await writeAll('abacb');
  expect(groups(), 'no transaction names an item twice').toEqual(['ab', 'acb']);
  const remove = (TableName) => fence.write(documents, [{ Delete: { TableName, Key: { id: 'a' } } }], GROUPED);
  await Promise.all([writeAll('a'), remove('others'), remove('arn:aws:dynamodb:us-east-1:111122223333:table/rows')]);
  expect(sent.slice(2).map(({ TransactItems }) => TransactItems.length)).toEqual([3, 2]);
});

test('a group ends at 100 items with the check, and at 1 MB', async () => {
  const { writeAll, sizes, fence, documents } = setUp();
  await writeAll(numbers(101));
  await Promise.all(numbers(4).map((id) => fence.write(documents, [put(id, { text: 'x'.repeat(300_000) })], GROUPED)));
  expect(sizes(), "a group keeps within DynamoDB's limits").toEqual([99, 2, 3, 1]);
});

test('a call whose condition fails gets its own reasons, and the others go again without newcomers', async () => {
  const newcomers = [];
  const { fence, documents, write, groups } = setUp((n, request) => {
    if (n === 1) newcomers.push(write('n'));
    return failing('c')(n, request);
  });
  const bad = fence.write.bind(fence, documents, [put('b'), put('c')], GROUPED);
  const [first, error, last] = await Promise.all([write('a'), bad().catch((error) => error), write('d')]);
  await Promise.all(newcomers);
  expect([first, last], 'only the failed call is rejected').toEqual([undefined, undefined]);
  expect(error).toBeInstanceOf(TransactionCanceledException);
  expect(error.message).toBe('Transaction cancelled [None, ConditionalCheckFailed, None]');
  expect(error.CancellationReasons.map(({ Item }) => Item?.id.S)).toEqual([undefined, 'c', undefined]);
  expect(groups(), 'the rest goes again without newcomers').toEqual(['abcd', 'ad', 'n']);
});

test('a refused group goes in tens, and a refused ten singly', async () => {
  const invalid = (_n, request) => (idsOf(request).includes('12') ? refusal('ValidationException') : OK);
  const { writeAll, sizes } = setUp(invalid);
  const errors = await writeAll(numbers(25));
  expect(errors.flatMap((error, n) => (error ? [[n, error.name]] : []))).toEqual([[12, 'ValidationException']]);
  expect(sizes()).toEqual([25, 10, 10, ...Array(10).fill(1), 5]);
});

test('a call is in at most four transactions, although a condition fails in each', async () => {
  const { writeAll, sizes } = setUp((n, request) => (n > 3 ? OK : failing(idsOf(request)[0])(n, request)));
  expect((await writeAll(numbers(14))).filter(Boolean)).toHaveLength(3);
  expect(sizes()).toEqual([14, 13, 10, ...Array(9).fill(1), 2]);
});

test('after a lost request, a refused group is unconfirmed, and no part of it is sent', async () => {
  const { writeAll, groups } = setUp((n, request) => (n === 1 ? [500, {}] : failing('a')(n, request)));
  const errors = await writeAll('abc');
  expect(groups(), 'a group with an unrefused request stays whole').toEqual(['abc', 'abc']);
  expect(errors.map(({ code, cause }) => [code, cause.$metadata.httpStatusCode])).toEqual(
    Array(3).fill(['RequestFailed', 500]),
  );
  expect(errors[0].message).toContain('Read its items to see whether it has committed');
});

test.each([
  ['initialize', 'normal'],
  ['finalizeRequest', 'low'],
  ['deserialize', 'low'],
])('a request that a middleware has hedged at the step %s keeps its group whole', async (step, priority) => {
  const { documents, writeAll, groups } = setUp((n, request) => (n === 1 ? never() : failing('a')(n, request)));
  const hedge = (next) => (request) => Promise.race([next(request), setImmediate().then(() => next(request))]);
  documents.middlewareStack.add(hedge, { step, priority });
  const errors = await writeAll('abc');
  expect(groups(), 'a group with an unrefused request stays whole').toEqual(['abc', 'abc']);
  expect(errors.map(({ code }) => code)).toEqual(Array(3).fill('RequestFailed'));
});

test('a middleware cannot send a group again after it was taken apart', async () => {
  const { documents, writeAll, groups } = setUp(failing('a'));
  const repeats = [];
  documents.middlewareStack.add((next) => (request) => {
    repeats.push(() => next(request));
    return next(request);
  });
  await writeAll('abc');
  await repeats[0]().catch(() => {});
  expect(groups(), 'a refused group is not sent again').toEqual(['abc', 'bc']);
});

test.each([
  ['wraps errors', (next) => (request) => next(request).catch((cause) => Promise.reject(new Error('app', { cause })))],
  [
    'adds an item',
    (next) =>
      ({ input }) =>
        next({ input: { ...input, TransactItems: [AUDIT, ...input.TransactItems] } }),
  ],
])("behind a middleware that %s, no call gets another's failure", async (_what, middleware) => {
  const { documents, writeAll } = setUp(failing('b'));
  documents.middlewareStack.add(middleware);
  expect((await writeAll('abc')).map(Boolean)).toEqual([false, true, false]);
});
const AUDIT = { Put: { TableName: 'rows', Item: { id: { S: 'audit' } } } };

test.each([
  ['a Float32Array', { vectors: [{ first: new Float32Array(2) }] }, true, ['a', 'c']],
  ['a set of a Buffer and a number', { mixed: new Set([Buffer.from('b'), 1]) }, true, ['a', 'c']],
  ["another realm's bytes", { bytes: runInNewContext('new Uint8Array(2)') }, true, ['a', 'c']],
  ['Buffers', { one: Buffer.from('b'), set: new Set([Uint8Array.of(1)]) }, false, ['abc']],
])('a call with %s goes alone only if the SDK cannot serialize it', async (_what, values, fails, sent) => {
  const { fence, documents, write, groups } = setUp();
  const bad = () => fence.write(documents, [put('b', values)], GROUPED).catch((error) => error);
  expect((await Promise.all([write('a'), bad(), write('c')])).map(Boolean)).toEqual([false, fails, false]);
  expect(groups()).toEqual(sent);
});

test.each([
  ['a BigInt among its names', { ExpressionAttributeNames: { '#n': 1n } }],
  ['a BigInt as its condition', { ConditionExpression: 1n }],
  ['a value that is nested 40 levels deep', { Item: { id: 'a', deep: numbers(40).reduce((inner) => [inner], []) } }],
  ['a number as its table', { TableName: 1 }],
])('a call with %s shares no transaction, whether or not this SDK can serialize it', async (_what, fields) => {
  const { fence, documents, write, groups } = setUp();
  const bad = fence.write(documents, [{ Put: { ...put('a').Put, ...fields } }], GROUPED).catch((error) => error);
  const [, ...others] = await Promise.all([bad, write('b'), write('c')]);
  expect(others).toEqual([undefined, undefined]);
  expect(groups().at(-1)).toBe('bc');
});

test('a call whose values are null joins a group', async () => {
  const { fence, documents, write, groups } = setUp();
  const item = { Put: { ...put('b').Put, ExpressionAttributeValues: null } };
  await Promise.all([write('a'), fence.write(documents, [item], GROUPED), write('c')]);
  expect(groups()).toEqual(['abc']);
});

test.each(['initialize', 'serialize', 'finalizeRequest'])(
  'a group that a middleware sends elsewhere at the step %s stays whole',
  async (step) => {
    const { documents, writeAll } = setUp();
    const sendElsewhere = vi.fn().mockRejectedValue(new Error('timed out'));
    documents.middlewareStack.add(() => sendElsewhere, { step });
    expect((await writeAll('abc')).map(({ code }) => code)).toEqual(Array(3).fill('RequestFailed'));
    expect(sendElsewhere).toHaveBeenCalledOnce();
  },
);

test('a signal rejects its own call, and a hung request is given up when all its calls have aborted', async () => {
  const { write, groups, sent } = setUp((n) => (n === 1 ? never() : OK));
  const [a, b, c] = [new AbortController(), new AbortController(), new AbortController()];
  const calls = Object.entries({ a, b, c }).map(([id, { signal }]) => write(id, { ...GROUPED, signal }));
  c.abort('before it was sent');
  await until('the request', () => sent.length === 1);
  const next = write('d');
  a.abort('too slow');
  expect([await calls[0], await calls[2]]).toEqual(['too slow', 'before it was sent']);
  await setUp().write('elsewhere');
  expect(groups()).toEqual(['ab']);
  b.abort('also too slow');
  expect([await calls[1], await next]).toEqual(['also too slow', undefined]);
  expect(await write('e', { ...GROUPED, signal: a.signal })).toBe('too slow');
  expect(groups()).toEqual(['ab', 'd']);
});

test('finished calls leave no listener on their signal', async () => {
  const { write } = setUp();
  const { signal } = new AbortController();
  await Promise.all(numbers(20).map((id) => write(id, { ...GROUPED, signal })));
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test.each([
  [true, "such as { keys: ['pk', 'sk'] }"],
  [null, 'an object'],
  [['id'], 'an object'],
  [{}, '`groupCommit.keys`'],
  [{ keys: 'id' }, 'an array'],
  [{ keys: [] }, 'an array'],
  [{ keys: ['id', 7] }, 'an array'],
  [{ keys: ['id'], waitMs: 5 }, 'waitMs'],
  [{ keys: ['pk'] }, 'Add the key attributes of the table "rows"'],
])('groupCommit: %j is refused before anything is sent', async (groupCommit, message) => {
  const { write, groups } = setUp();
  const [error] = await Promise.all([write('a', { groupCommit }), write('b')]);
  expect(error).toMatchObject({ code: 'BadOption', message: expect.stringContaining(message) });
  expect(groups()).toEqual(['b']);
});
