/** Any response gives a direct request the SDK's output, or the SDK's error. */
import { gzipSync } from 'node:zlib';
import {
  BatchExecuteStatementCommand,
  BatchGetItemCommand,
  ConditionalCheckFailedException,
  PutItemCommand,
  QueryCommand,
  TransactionCanceledException,
  TransactWriteItemsCommand,
} from '@aws-sdk/client-dynamodb';
import fc from 'fast-check';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { until } from '../../../support/until.js';
import { type Answer, expectSameOutcome, get, KEY, outcomeOf, reply, Stub } from './stub.js';
import { item, items, onTheWire } from './values.js';

let stub: Stub;
beforeEach(async () => {
  stub = await Stub.start();
});

const put = () => new PutItemCommand({ TableName: 't', Item: KEY });
const query = () => new QueryCommand({ TableName: 't' });
const batchGet = () => new BatchGetItemCommand({ RequestItems: { t: { Keys: [KEY] } } });
const statements = () => new BatchExecuteStatementCommand({ Statements: [{ Statement: 'INSERT' }] });
const transaction = () => new TransactWriteItemsCommand({ TransactItems: [{ Put: { TableName: 't', Item: KEY } }] });
const typeOf = (name: string) => `com.amazonaws.dynamodb.v20120810#${name}`;
const FAILED = { __type: typeOf('ConditionalCheckFailedException'), message: 'The conditional request failed' };

const some = (members: Record<string, fc.Arbitrary<unknown>>) => fc.record(members, { requiredKeys: [] });
const capacity = fc.constant({ TableName: 't', CapacityUnits: 0.5 });

describe('frequent responses are read without the SDK', () => {
  const failure = fc.constantFrom<object>(FAILED, { __type: FAILED.__type, Message: 'Failed' });

  test.each<[string, () => object, number, fc.Arbitrary<object>]>([
    ['an item', get, 200, some({ Item: item, ConsumedCapacity: capacity })],
    ['an old item', put, 200, some({ Attributes: item })],
    ['a page', query, 200, some({ Items: items, LastEvaluatedKey: item, Count: fc.nat(), ScannedCount: fc.nat() })],
    ['a batch', batchGet, 200, some({ Responses: some({ t: items }), UnprocessedKeys: fc.constant({}) })],
    ['insertions', statements, 200, some({ Responses: fc.array(some({ TableName: fc.constant('t') })) })],
    ['a transaction', transaction, 200, some({ ConsumedCapacity: fc.array(capacity) })],
    ['a failed condition', put, 400, fc.tuple(failure, some({ Item: item })).map(([a, b]) => ({ ...a, ...b }))],
  ])('%s', async (_, command, status, bodies) => {
    const paths = await stub.paths({}, command());
    const throughSdk = vi.spyOn(paths.origin.config.protocol, 'deserializeResponse');
    const property = fc.asyncProperty(bodies, async (body) => {
      stub.answer = reply(status, onTheWire(body) as object);
      await expectSameOutcome(stub, paths, command);
    });
    await fc.assert(property, { numRuns: 25 });
    expect(throughSdk).not.toHaveBeenCalled();
  });
});

test('any JSON, in place of any part of a response', async () => {
  const paths = await stub.paths();
  const junk = fc.constantFrom<unknown>(
    null,
    true,
    1.5,
    '',
    'QQ',
    'QQ==',
    'QR==',
    '!!!!',
    [],
    [null],
    ['QQ'],
    [{}],
    {},
    { a: 1 },
  );
  const type = fc.constantFrom('S', 'N', 'B', 'BOOL', 'NULL', 'SS', 'NS', 'BS', 'L', 'M', 'Later');
  const value = fc.oneof(junk, fc.dictionary(type, junk, { maxKeys: 2 }));
  const members = some({ Item: fc.oneof(junk, some({ a: value })), ConsumedCapacity: junk, Later: junk });
  const bodies = fc.oneof(junk, members, some({ Item: some({ a: value }) }));
  const property = fc.asyncProperty(bodies, fc.boolean(), async (body, fails) => {
    stub.answer = fails ? reply(400, { ...FAILED, ...(body as object) }) : reply(200, JSON.stringify(body));
    await expectSameOutcome(stub, paths, get);
  });
  await fc.assert(property, { numRuns: 150 });
});

describe('errors', () => {
  test('a failed condition has the item', async () => {
    const paths = await stub.paths();
    stub.answer = reply(400, { ...FAILED, Item: { data: { B: 'AP8=' } } });
    expect(await expectSameOutcome(stub, paths, put)).toMatchObject({
      class: ConditionalCheckFailedException,
      error: { $fault: 'client', $metadata: { requestId: 'R1' }, Item: { data: { B: Uint8Array.of(0, 255) } } },
    });
  });

  test('a cancelled transaction has its reasons', async () => {
    const paths = await stub.paths({}, transaction());
    const CancellationReasons = [{ Code: 'None' }, { Code: 'ConditionalCheckFailed', Item: { data: { B: 'AP8=' } } }];
    stub.answer = reply(400, { __type: typeOf('TransactionCanceledException'), Message: 'No', CancellationReasons });
    expect(await expectSameOutcome(stub, paths, transaction)).toMatchObject({
      class: TransactionCanceledException,
      error: { CancellationReasons: [{ Code: 'None' }, { Item: { data: { B: Uint8Array.of(0, 255) } } }] },
    });
  });

  test.each([
    [400, typeOf('ProvisionedThroughputExceededException')],
    [400, typeOf('ResourceNotFoundException')],
    [400, typeOf('ReplicatedWriteConflictException')],
    [400, typeOf('TransactionConflictException')],
    [400, typeOf('RequestLimitExceeded')],
    [400, 'com.amazonaws.dynamodb#ConditionalCheckFailedException'],
    [400, 'com.amazon.coral.availability#ThrottlingException'],
    [400, 'com.amazon.coral.validate#ValidationException'],
    [400, 'com.amazon.coral.service#AccessDeniedException'],
    [400, 'com.amazon.coral.service#ExpiredTokenException'],
    [500, typeOf('InternalServerError')],
    [500, FAILED.__type],
  ])('%d %s', async (status, __type) => {
    const paths = await stub.paths();
    stub.answer = reply(status, { __type, message: 'No', ThrottlingReasons: [{ reason: 'Hot' }] });
    expect(await expectSameOutcome(stub, paths, put)).toMatchObject({ name: __type.split('#')[1] });
  });
});

describe('unusual responses', () => {
  const ITEM = JSON.stringify({ Item: { name: { S: 'Zoë' } } });
  const HTML = { 'content-type': 'text/html' };
  const cut =
    (status: number, headers: object): Answer =>
    (response) =>
      response.writeHead(status, { ...headers }).write(ITEM.slice(0, 9), () => response.socket!.end());
  const raw =
    (text: string): Answer =>
    (response) =>
      response.socket!.end(text);

  test.each<[string, Answer, (() => object)?]>([
    ["a proxy's error page", reply(502, '<html>Bad gateway</html>', HTML)],
    ["a proxy's login page", reply(200, '<html>Sign in</html>', HTML)],
    ['a demand for a password', reply(407, '', { 'proxy-authenticate': 'Basic' })],
    ['a redirect', reply(307, '', { location: '/elsewhere' })],
    ['an empty success', reply(200, '')],
    ['no content', reply(204, '')],
    ['an empty failure', reply(503, '')],
    ['an error that only a header names', reply(400, {}, { 'x-amzn-errortype': 'ThrottlingException' })],
    ['a header that names another error', reply(400, FAILED, { 'x-amzn-errortype': 'ThrottlingException' })],
    ['a failed condition without a message', reply(400, { __type: FAILED.__type })],
    ['bytes that are not base64', reply(200, { Item: { data: { B: '!!!!' } } })],
    ['a wrong CRC32', reply(200, ITEM, { 'x-amz-crc32': '1' })],
    ['gzip that was not asked for', reply(200, gzipSync(ITEM), { 'content-encoding': 'gzip' })],
    ['a byte order mark', reply(200, `\ufeff${ITEM}`)],
    ['bytes that are not UTF-8', reply(200, Buffer.from(ITEM, 'latin1'))],
    ['half of the JSON', reply(200, ITEM.slice(0, 9))],
    ['a body that is shorter than its length', cut(200, { 'content-length': 99 })],
    ['an error that is shorter than its length', cut(400, { 'content-length': 99 })],
    ['chunks without an end', cut(200, {})],
    ['a damaged chunk', raw('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\nxyz\r\n')],
    ['half of the headers', raw('HTTP/1.1 200 OK\r\ncontent-le')],
    ['another protocol', raw('SSH-2.0-OpenSSH\r\n')],
    ['a closed connection', raw('')],
    ['a reset', (response) => response.socket!.resetAndDestroy()],
    ['unprocessed keys', reply(200, { UnprocessedKeys: { t: { Keys: [{ pk: { B: 'AP8=' } }] } } }), batchGet],
    ['a refused statement', reply(200, { Responses: [{ Error: { Code: 'DuplicateItem' } }] }), statements],
  ])('%s', async (_, answer, command = get) => {
    const paths = await stub.paths({}, command());
    stub.answer = answer;
    await expectSameOutcome(stub, paths, command);
    stub.answer = reply(200, {});
    expect(await expectSameOutcome(stub, paths, command)).toHaveProperty('output');
  });

  test('a character that is split between two chunks', async () => {
    const paths = await stub.paths();
    const bytes = Buffer.from(ITEM);
    const at = bytes.indexOf('ë') + 1;
    stub.answer = (response) => response.write(bytes.subarray(0, at), () => response.end(bytes.subarray(at)));
    expect(await expectSameOutcome(stub, paths, get)).toMatchObject({ output: JSON.parse(ITEM) });
  });

  test('a refused connection', async () => {
    const { sdk, direct } = await stub.paths({ requestHandler: { httpAgent: { keepAlive: false } } });
    stub.stop();
    const outcome = await outcomeOf(direct, get());
    expect(outcome).toMatchObject({ error: { code: 'ECONNREFUSED' } });
    expect(outcome).toEqual(await outcomeOf(sdk, get()));
  });
});

describe('an abort', () => {
  test('before the request sends nothing', async () => {
    const { direct } = await stub.paths();
    expect(await outcomeOf(direct, get(), { abortSignal: AbortSignal.abort() })).toMatchObject({ name: 'AbortError' });
    expect(stub.received).toHaveLength(1);
  });

  test.each(['before', 'after'])('%s the headers closes the connection', async (when) => {
    const { direct } = await stub.paths();
    const controller = new AbortController();
    let isClosed = false;
    stub.answer = (response) => {
      response.on('close', () => {
        isClosed = true;
      });
      if (when === 'before') controller.abort();
      else response.write('{', () => setImmediate(() => controller.abort()));
    };
    expect(await outcomeOf(direct, get(), { abortSignal: controller.signal })).toMatchObject({ name: 'AbortError' });
    await until('the connection is closed', () => isClosed);
    expect(direct.count).toBe(1);
  });

  test('after the response leaves the connection to other requests', async () => {
    const { direct } = await stub.paths();
    const controller = new AbortController();
    await direct.send(get(), { abortSignal: controller.signal });
    stub.answer = (response) => {
      controller.abort();
      response.end('{}');
    };
    expect(await outcomeOf(direct, get())).toHaveProperty('output');
  });
});
