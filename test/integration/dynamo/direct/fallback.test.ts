/** A refused direct request is tried through the SDK, which takes over only if the way of sending was the cause. */
import { DynamoDBClient, type DynamoDBClientConfig, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { acquireClient } from '../../../../lib/dynamo/client.js';
import type { Sender } from '../../../../lib/dynamo/send.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { type Answer, CREDENTIALS, get, KEY, outcomeOf, reply, Stub } from './stub.js';

ignoreStalls();

let stub: Stub;
let warnings: string[];
beforeEach(async () => {
  stub = await Stub.start();
  warnings = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => {
    if (String(message).includes(`:${stub.port} `)) warnings.push(String(message));
  });
});
afterEach(() => {
  vi.restoreAllMocks();
});

const put = () => new PutItemCommand({ TableName: 't', Item: KEY, ConditionExpression: 'attribute_not_exists(pk)' });
const refusal = (name: string, message = 'No') => reply(400, { __type: `com.amazon.coral.service#${name}`, message });
const ACCEPTED = reply(200, {});
/** The two kinds of request differ only in the order of their headers. */
const pathOf = (headers: object) =>
  Object.keys(headers).find((name) => name === 'host' || name === 'x-amz-target') === 'host' ? 'direct' : 'sdk';
const paths = () => stub.received.map(({ headers }) => pathOf(headers));

function answer(direct: Answer, sdk: Answer = ACCEPTED): void {
  stub.answer = (response, request) => (pathOf(request.headers) === 'sdk' ? sdk : direct)(response, request);
}

/** The sender of a client whose next request is direct. */
async function ready(settings?: DynamoDBClientConfig, client = new DynamoDBClient(stub.config(settings))) {
  const handle = acquireClient({ tableName: 't', requestTimeoutMs: 600_000, client });
  onTestFinished(() => handle.release());
  await handle.client.send(get());
  stub.received.length = 0;
  return handle.client;
}

async function expectStillDirect(sender: Sender): Promise<void> {
  answer(ACCEPTED);
  await sender.send(get());
  expect([paths().at(-1), warnings]).toEqual(['direct', []]);
}

test.each<[string, Answer]>([
  ['a denial that names no policy', refusal('AccessDeniedException', 'Access denied.')],
  ['an unreadable body', refusal('SerializationException')],
  ['an invalid body', refusal('ValidationException')],
  ["a firewall's page", reply(403, '<html>Forbidden</html>', { 'content-type': 'text/html' })],
])('after %s, the SDK sends this request and all later ones, with one warning', async (_, refused) => {
  const sender = await ready();
  answer(refused);
  await Promise.all([sender.send(put()), sender.send(put())]);
  await sender.send(put());
  expect(paths().sort()).toEqual(['direct', 'direct', 'sdk', 'sdk', 'sdk']);
  expect(warnings).toEqual([expect.stringContaining('TENURE_DIRECT_REQUESTS=false')]);
});

describe.each(['InvalidSignatureException', 'IncompleteSignatureException', 'UnrecognizedClientException'])(
  '%s',
  (name) => {
    test('for every direct request makes the SDK take over, after the second time', async () => {
      const sender = await ready();
      answer(refusal(name));
      for (let n = 0; n < 3; n += 1) await sender.send(put());
      expect(paths()).toEqual(['direct', 'sdk', 'direct', 'sdk', 'sdk']);
      expect(warnings).toEqual([expect.stringContaining('TENURE_DIRECT_REQUESTS=false')]);
    });

    test('for one moment changes nothing, even for the first direct requests', async () => {
      const sender = await ready();
      answer(refusal(name));
      await Promise.all([sender.send(put()), sender.send(put())]);
      await expectStillDirect(sender);
    });

    test('changes nothing once a direct request has been accepted', async () => {
      const sender = await ready();
      await sender.send(get());
      answer(refusal(name));
      for (let n = 0; n < 3; n += 1) await sender.send(put());
      await expectStillDirect(sender);
    });
  },
);

test('a failed condition counts as acceptance, and a later user of the client starts with the SDK', async () => {
  const client = new DynamoDBClient(stub.config());
  const sender = await ready({}, client);
  answer(refusal('SerializationException'), refusal('ConditionalCheckFailedException'));
  expect(await outcomeOf(sender, put())).toMatchObject({ name: 'ConditionalCheckFailedException' });
  const later = acquireClient({ tableName: 't', requestTimeoutMs: 500_000, client });
  onTestFinished(() => later.release());
  for (let n = 0; n < 2; n += 1) await outcomeOf(later.client, put());
  expect(paths()).toEqual(['direct', 'sdk', 'sdk', 'sdk']);
});

test.each<[string, Answer]>([
  ["a server's error", reply(500, { __type: 'InternalServerError' })],
  ["a gateway's timeout", reply(504, '<html>Timeout</html>')],
  ['a timeout of the request', reply(408, '')],
  ['an aborted request', refusal('RequestAbortedException')],
  ['a reset', (response) => response.socket!.resetAndDestroy()],
  ['an unreadable success', reply(200, '{"Attr')],
  ['throttling', refusal('ThrottlingException')],
  ["a policy's denial", refusal('AccessDeniedException', 'User: x is not authorized to perform: dynamodb:PutItem')],
  ['a wrong clock', refusal('InvalidSignatureException', 'Signature not yet current: 20270101T000000Z')],
])('a write is not sent again after %s', async (_, failed) => {
  const sender = await ready();
  answer(failed);
  await expect(sender.send(put())).rejects.toThrow();
  expect(paths()).toEqual(['direct']);
  await expectStillDirect(sender);
});

test.each(['InvalidSignatureException', 'ValidationException'])('%s on both paths changes nothing', async (name) => {
  const sender = await ready();
  stub.answer = refusal(name);
  expect(await outcomeOf(sender, put())).toMatchObject({ name });
  await expectStillDirect(sender);
});

test("if the SDK's reply is lost, the caller is not told that the write was refused", async () => {
  const sender = await ready();
  answer(refusal('InvalidSignatureException'), (response) => response.socket!.resetAndDestroy());
  expect(await outcomeOf(sender, put())).toMatchObject({ name: 'TimeoutError' });
  expect(paths()).toEqual(['direct', 'sdk']);
  await expectStillDirect(sender);
});

test.each(['ExpiredToken', 'ExpiredTokenException', 'UnrecognizedClientException'])(
  '%s for credentials that have just been replaced fails no request, and keeps the new ones',
  async (name) => {
    let current = 'OLD';
    const provider = async () => ({ ...CREDENTIALS, accessKeyId: current });
    const invalidate = vi.fn(); // only newer SDKs call it
    const sender = await ready({ credentials: Object.assign(provider, { memoized: true, invalidate }) });
    stub.answer = (response, request) => {
      current = 'NEW';
      return (request.headers.authorization!.includes('=OLD/') ? refusal(name) : ACCEPTED)(response, request);
    };
    await sender.send(put());
    await expectStillDirect(sender);
    expect(invalidate).not.toHaveBeenCalledWith({ accessKeyId: 'NEW' });
  },
);
