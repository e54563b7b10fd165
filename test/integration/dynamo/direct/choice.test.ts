/** Which clients send directly, and which keep going through the SDK. */
import http from 'node:http';
import type { Socket } from 'node:net';
import {
  DynamoDBClient,
  type DynamoDBClientConfig,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  ScanCommand,
} from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument, DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type AnyDynamoDBClient, acquireClient, type ClientHandle } from '../../../../lib/dynamo/client.js';
import { DirectRequests } from '../../../../lib/dynamo/direct/sender.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { onEachEngine } from '../../../support/lease.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { CREDENTIALS, get, KEY, outcomeOf, reply, Stub } from './stub.js';

ignoreStalls();

let stub: Stub;
beforeEach(async () => {
  stub = await Stub.start();
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function handleOf(client: AnyDynamoDBClient | undefined, asGiven = false): ClientHandle {
  const handle = acquireClient({ tableName: 't', requestTimeoutMs: 600_000, client, asGiven });
  onTestFinished(() => handle.release());
  return handle;
}

/** Whether a call of `http.request` is for the stub, and not one of a client that an earlier file has left running. */
const isForStub = ([options]: readonly unknown[]): boolean => (options as http.RequestOptions).port === stub.port;

/** Sends three requests, and counts those that bypass the SDK. Only they pass no callback to `http.request`. */
async function directOfThree({ client }: ClientHandle, command: () => object = get): Promise<number> {
  const requested = vi.spyOn(http, 'request').mockClear();
  for (let n = 0; n < 3; n += 1) await client.send(command() as never);
  return requested.mock.calls.filter((args) => isForStub(args) && args.length === 1).length;
}

const plain = (settings?: DynamoDBClientConfig) => new DynamoDBClient(stub.config(settings));
const logger = () => ({ debug() {}, info() {}, warn() {}, error() {} });

/** Wraps a method until the test ends, without leaving a mark on the wrapper. */
function wrap(holder: object, name: string): void {
  const original = Reflect.get(holder, name);
  const wasOwn = Object.hasOwn(holder, name);
  Reflect.set(holder, name, function (this: unknown, ...args: unknown[]) {
    return original.apply(this, args);
  });
  onTestFinished(() => void (wasOwn ? Reflect.set(holder, name, original) : Reflect.deleteProperty(holder, name)));
}

describe('after its first request, requests are direct for', () => {
  test("the application's plain client", async () => {
    expect(await directOfThree(handleOf(plain()))).toBe(2);
  });

  test.each([DynamoDBDocumentClient, DynamoDBDocument])('a $name, until it gets middleware', async (Documents) => {
    const documents = Documents.from(plain(), { unmarshallOptions: { wrapNumbers: true } });
    const handle = handleOf(documents);
    stub.answer = reply(200, { Item: KEY });
    expect(await directOfThree(handle)).toBe(2);
    const marshalled = () => new GetCommand({ TableName: 't', Key: { pk: 'a', sk: 'b' } });
    expect((await documents.send(marshalled())).Item).toEqual({ pk: 'a', sk: 'b' });
    expect(await directOfThree(handle, marshalled)).toBe(0);
    expect(await directOfThree(handle)).toBe(3);
    expect((await handle.client.send(get())).Item).toEqual(KEY);
    documents.middlewareStack.add((next) => next, { step: 'build' });
    expect(await directOfThree(handle)).toBe(0);
  });

  test('the default client', async () => {
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', stub.endpoint);
    vi.stubEnv('AWS_REGION', 'eu-west-1');
    vi.stubEnv('AWS_ACCESS_KEY_ID', CREDENTIALS.accessKeyId);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', CREDENTIALS.secretAccessKey);
    expect(await directOfThree(handleOf(undefined))).toBe(2);
  });

  test('a client with its own retries, timeouts and socket limit, none of which apply', async () => {
    const requestHandler = { requestTimeout: 1, throwOnRequestTimeout: true, httpAgent: { maxSockets: 1 } };
    const client = plain({ maxAttempts: 5, retryMode: 'adaptive', requestHandler });
    const handle = handleOf(client);
    expect(await directOfThree(handle)).toBe(2);
    const held: (() => void)[] = [];
    stub.answer = (...args) => held.push(() => reply(500, { __type: 'InternalServerError' })(...args));
    const outcomes = Promise.all([outcomeOf(handle.client, get()), outcomeOf(handle.client, get())]);
    await until('both are in flight', () => held.length === 2);
    client.destroy();
    for (const answer of held) answer();
    expect(await outcomes).toMatchObject([{ name: 'InternalServerError' }, { name: 'InternalServerError' }]);
    expect(stub.received).toHaveLength(5);
  });
});

describe('every request goes through the SDK', () => {
  const pass = <Next>(next: Next) => next;
  const CHANGES: Record<string, (client: DynamoDBClient) => unknown> = {
    'middleware, as X-Ray adds it': (client) => client.middlewareStack.add(pass, { step: 'build', name: 'XRay' }),
    'middleware relative to other middleware': (client) =>
      client.middlewareStack.addRelativeTo(pass as never, { relation: 'after', toMiddleware: 'retryMiddleware' }),
    "middleware in place of the SDK's": (client) =>
      client.middlewareStack.add(pass, { name: 'loggerMiddleware', step: 'initialize', override: true }),
    'middleware removed': (client) => client.middlewareStack.remove('loggerMiddleware'),
    'a logger': (client) => Object.assign(client.config, { logger: logger() }),
    'a spy on its `send`': (client) => vi.spyOn(client, 'send'),
    'a `send` on its class, as aws-sdk-client-mock sets it': () => wrap(DynamoDBClient.prototype, 'send'),
    "a `send` on all clients' base class, as OpenTelemetry sets it": () =>
      wrap(Object.getPrototypeOf(DynamoDBClient.prototype), 'send'),
    'a wrapper around its handler': (client) => wrap(client.config.requestHandler, 'handle'),
    'a wrapper around all handlers': (client) => wrap(Object.getPrototypeOf(client.config.requestHandler), 'handle'),
    'instrumented commands': () => wrap(GetItemCommand.prototype, 'resolveMiddleware'),
  };

  test.each(Object.keys(CHANGES))('for a client with %s, from the start', async (change) => {
    const client = plain();
    CHANGES[change]!(client);
    expect(await directOfThree(handleOf(client))).toBe(0);
  });

  test.each(Object.keys(CHANGES))('for a client with %s, from when it is added', async (change) => {
    const client = plain();
    const handle = handleOf(client);
    expect(await directOfThree(handle)).toBe(2);
    CHANGES[change]!(client);
    expect(await directOfThree(handle)).toBe(0);
  });

  test.each<[string, () => AnyDynamoDBClient | Promise<AnyDynamoDBClient>]>([
    ['a subclass', () => new (class extends DynamoDBClient {})(stub.config())],
    ['a document client around one with a logger', () => DynamoDBDocumentClient.from(plain({ logger: logger() }))],
    [
      'a mocked document client',
      () => {
        wrap(DynamoDBDocumentClient.prototype, 'send');
        return DynamoDBDocumentClient.from(plain());
      },
    ],
    ['a client with an extension', () => plain({ extensions: [{ configure() {} }] })],
    [
      'a client with its own endpoint rules',
      () => plain({ endpointProvider: () => ({ url: new URL(stub.endpoint) }) }),
    ],
    [
      'an endpoint with headers',
      // The SDK adds them to an endpoint that it caches for all clients. The path keeps them from a later stub on this port.
      () => plain({ endpoint: { url: new URL(`${stub.endpoint}/billing`), headers: { 'x-team': ['billing'] } } }),
    ],
    [
      'a client with its own signer',
      async () => {
        const signer = await plain().config.signer();
        return plain({ signer: { sign: (request, options) => signer.sign(request, options) } });
      },
    ],
    [
      'a client with its own handler',
      () => {
        const Handler = plain().config.requestHandler.constructor as new () => object;
        return plain({ requestHandler: new (class extends Handler {})() });
      },
    ],
    [
      'a handler that does not show its agents',
      async () => {
        const client = plain();
        await client.send(get());
        Object.assign(client.config.requestHandler, { configProvider: Promise.resolve({}) });
        return client;
      },
    ],
  ])('for %s', async (_, create) => {
    expect(await directOfThree(handleOf(await create()))).toBe(0);
  });

  test('for a client that is used unchanged', async () => {
    expect(await directOfThree(handleOf(plain(), true))).toBe(0);
  });

  test('for a command with middleware, and for other operations', async () => {
    const withMiddleware = () => {
      const command = get();
      command.middlewareStack.add(pass);
      return command;
    };
    expect(await directOfThree(handleOf(plain()), withMiddleware)).toBe(0);
    expect(await directOfThree(handleOf(plain()), () => new ScanCommand({ TableName: 't' }))).toBe(0);
  });

  test('with TENURE_DIRECT_REQUESTS=false', async () => {
    vi.stubEnv('TENURE_DIRECT_REQUESTS', 'false');
    expect(await directOfThree(handleOf(plain()))).toBe(0);
  });
});

test('a misspelt setting is refused', () => {
  vi.stubEnv('TENURE_DIRECT_REQUESTS', 'of');
  expect(() => handleOf(plain())).toThrow('TENURE_DIRECT_REQUESTS must be `true` or `false`, but is "of".');
});

test('a mock that is installed later answers in place of the table', async () => {
  const client = plain();
  const handle = handleOf(client);
  await directOfThree(handle);
  vi.spyOn(client, 'send').mockResolvedValue({ Item: KEY } as never);
  expect([await handle.client.send(get()), stub.received.length]).toEqual([{ Item: KEY }, 3]);
});

describe('connections', () => {
  test('an idle one does not keep the process alive, and closes with the last handle', async () => {
    const sockets: Socket[] = [];
    stub.server.on('connection', (socket: Socket) => sockets.push(socket.unref()));
    const keepingAlive = () => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPSocketWrap').length;
    const before = keepingAlive();
    // This option gives it a pool of its own. The locks of earlier files keep that of plain clients open.
    const handle = handleOf(plain({ requestHandler: { httpsAgent: { checkServerIdentity: () => undefined } } }));
    expect([await directOfThree(handle), sockets.length]).toEqual([2, 1]);
    await until('it is idle', () => keepingAlive() <= before);
    handle.release();
    await until('it is closed', () => sockets[0]!.destroyed);
  });

  test('an idle one that the server resets is replaced', async () => {
    const handle = handleOf(plain());
    const requested = vi.spyOn(http, 'request');
    const connected = new Promise<Socket>((resolve) => stub.server.once('connection', resolve));
    await directOfThree(handle);
    const { socket } = requested.mock.results[requested.mock.calls.findLastIndex(isForStub)]!
      .value as http.ClientRequest;
    (await connected).resetAndDestroy();
    await until('the reset has arrived', () => socket!.closed);
    expect(await directOfThree(handle)).toBe(3);
  });
});

onEachEngine('an engine', (endpoint) => {
  test('answers direct requests in a form that needs no help from the SDK', async () => {
    const { client, tableName: TableName } = await freshTable(endpoint);
    const direct = new DirectRequests(client, client);
    await direct.send(get(TableName));
    const throughSdk = vi.spyOn(client.config.protocol, 'deserializeResponse');
    const Item = { ...KEY, data: { B: Uint8Array.of(0, 255) }, name: { S: 'Zoë 😀' } };
    const once = { ConditionExpression: 'attribute_not_exists(pk)', ReturnValuesOnConditionCheckFailure: 'ALL_OLD' };
    const put = () => new PutItemCommand({ TableName, Item, ReturnConsumedCapacity: 'TOTAL', ...(once as object) });
    await direct.send(put());
    await expect(direct.send(put())).rejects.toMatchObject({ name: 'ConditionalCheckFailedException', Item });
    const page = { KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues: { ':pk': KEY.pk } };
    expect((await direct.send(new QueryCommand({ TableName, ...page }))).Items).toEqual([Item]);
    expect([direct.count, throughSdk.mock.calls.length]).toEqual([3, 0]);
  });
});
