/** A direct request has the URL, the headers and the body of the SDK's, and a valid signature. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent as HttpAgent, request } from 'node:http';
import { Agent as HttpsAgent, type RequestOptions, type Server } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import {
  BatchExecuteStatementCommand,
  BatchGetItemCommand,
  DeleteItemCommand,
  DynamoDBClient,
  type DynamoDBClientConfig,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  TransactWriteItemsCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { acquireClient } from '../../../../lib/dynamo/client.js';
import { certificate } from '../../../support/certificate.js';
import {
  CREDENTIALS,
  essenceOf,
  expectSameOutcome,
  expectSameRequest,
  get,
  KEY,
  outcomeOf,
  reply,
  Stub,
} from './stub.js';
import { item } from './values.js';

let stub: Stub;
beforeEach(async () => {
  stub = await Stub.start();
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

type Item = typeof KEY;
const COMMANDS = {
  GetItem: (TableName, Key) => new GetItemCommand({ TableName, Key, ConsistentRead: false }),
  PutItem: (TableName, Item) => new PutItemCommand({ TableName, Item, ConditionExpression: undefined }),
  UpdateItem: (TableName, ExpressionAttributeValues) =>
    new UpdateItemCommand({
      TableName,
      Key: KEY,
      UpdateExpression: 'SET #a = :a',
      ExpressionAttributeNames: { '#a': 'ä' },
      ExpressionAttributeValues,
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    }),
  DeleteItem: (TableName, Key) => new DeleteItemCommand({ TableName, Key, ReturnValues: null as never }),
  Query: (TableName, ExclusiveStartKey) => new QueryCommand({ TableName, ExclusiveStartKey, Limit: 7 }),
  BatchGetItem: (table, Key) => new BatchGetItemCommand({ RequestItems: { [table]: { Keys: [Key, KEY] } } }),
  BatchExecuteStatement: (table, values) =>
    new BatchExecuteStatementCommand({ Statements: [{ Statement: table, Parameters: Object.values(values) }] }),
  TransactWriteItems: (TableName, Item) =>
    new TransactWriteItemsCommand({ TransactItems: [{ Put: { TableName, Item } }], ClientRequestToken: 'once' }),
} satisfies Record<string, (table: string, item: Item) => object>;

describe('the body', () => {
  test.each(Object.entries(COMMANDS))('of %s, with any values', async (_, command) => {
    const paths = await stub.paths({}, command('t', KEY));
    const property = fc.asyncProperty(item, async (values) => {
      const before = structuredClone(values);
      await expectSameRequest(stub, paths, () => command('t', values as Item));
      expect(structuredClone(values)).toEqual(before);
    });
    await fc.assert(property, { numRuns: 25 });
  });

  test('of the largest item', async () => {
    const Item = { ...KEY, data: { B: Buffer.alloc(400_000, 'bytes\xff', 'latin1') } };
    await expectSameRequest(stub, await stub.paths(), () => new PutItemCommand({ TableName: 't', Item }));
  });

  test('with half of a surrogate pair', async () => {
    const Item = { ...KEY, cut: { S: '😀'.slice(0, 1) } };
    await expectSameRequest(stub, await stub.paths(), () => new PutItemCommand({ TableName: 't', Item }));
  });

  test('of a transaction without a token has a new one each time', async () => {
    const command = () => new TransactWriteItemsCommand({ TransactItems: [{ Delete: { TableName: 't', Key: KEY } }] });
    const { direct } = await stub.paths({}, command());
    const twice = command();
    await direct.send(twice);
    await direct.send(twice);
    const tokens = stub.received.map((one) => essenceOf(one).body.ClientRequestToken);
    expect(tokens).toEqual(Array(3).fill(expect.stringMatching(/^[\da-f-]{36}$/)));
    expect([new Set(tokens).size, direct.count]).toEqual([3, 2]);
  });
});

/** Records where a request is meant to go, and connects to the stub instead, without a lookup. */
class Diversion extends HttpsAgent {
  readonly wanted: string[] = [];

  override createConnection({ host, port }: RequestOptions): Duplex {
    this.wanted.push(`${host}:${port}`);
    return connect(stub.port, '127.0.0.1');
  }
}

describe("AWS's endpoints", () => {
  const ofAccount = (accountId: string) => ({ ...CREDENTIALS, accountId });
  const credentials = ofAccount('111122223333');
  const ARN = 'arn:aws:dynamodb:eu-west-1:444455556666:table/t';
  const diverted = (settings: DynamoDBClientConfig, httpsAgent = new Diversion()) =>
    ({ endpoint: undefined, requestHandler: { httpsAgent }, ...settings }) as DynamoDBClientConfig;
  beforeEach(() => {
    vi.stubEnv('AWS_ENDPOINT_URL', undefined);
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', undefined);
  });

  test.each<[string, DynamoDBClientConfig, string?]>([
    ['dynamodb.eu-west-1.amazonaws.com', {}],
    ['dynamodb.cn-north-1.amazonaws.com.cn', { region: 'cn-north-1' }],
    ['dynamodb-fips.us-east-1.amazonaws.com', { region: 'us-east-1', useFipsEndpoint: true, credentials }],
    ['dynamodb-fips.us-east-2.amazonaws.com', { region: 'fips-us-east-2' }],
    ['dynamodb.eu-west-1.api.aws', { useDualstackEndpoint: true }],
    ['111122223333.ddb.eu-west-1.amazonaws.com', { credentials }],
    ['dynamodb.eu-west-1.amazonaws.com', { credentials, accountIdEndpointMode: 'disabled' }],
    ['444455556666.ddb.eu-west-1.amazonaws.com', { credentials }, ARN],
  ])('%s', async (host, settings, table = 't') => {
    const agent = new Diversion();
    const paths = await stub.paths(diverted(settings, agent), get(table));
    const { headers } = await expectSameRequest(stub, paths, () => get(table));
    expect([headers.host, agent.wanted]).toEqual([host, Array(3).fill(`${host}:443`)]);
  });

  test.each(Object.entries(COMMANDS))('one client sends %s to the account of each table', async (_, command) => {
    const paths = await stub.paths(diverted({ credentials }));
    const tables = ['t', ARN, ARN.replace('4444', '7777')];
    for (const table of tables) await paths.direct.send(command(table, KEY) as never);
    for (const table of tables) await expectSameRequest(stub, paths, () => command(table, KEY));
  });

  test('a new account or Region moves the requests at once', async () => {
    const now = { accountId: '111122223333', region: 'eu-west-1' };
    const paths = await stub.paths(
      diverted({
        credentials: async () => ({ ...ofAccount(now.accountId), expiration: new Date() }),
        region: async () => now.region,
      }),
    );
    for (const change of [{ accountId: '444455556666' }, { region: 'eu-west-2' }]) {
      Object.assign(now, change);
      await paths.direct.send(get());
      await paths.direct.send(get());
      await paths.sdk.send(get());
      const hosts = stub.received.slice(-3).map(({ headers }) => headers.host);
      expect(hosts).toEqual(Array(3).fill(`${now.accountId}.ddb.${now.region}.amazonaws.com`));
    }
  });

  test("settings that the SDK rejects fail with the SDK's error", async () => {
    const { origin, direct } = await stub.paths(diverted({}));
    origin.config.accountIdEndpointMode = async () => 'required';
    expect(await outcomeOf(direct, get())).toEqual(await outcomeOf(origin, get()));
    expect(stub.received).toHaveLength(1);
  });
});

describe('a custom endpoint', () => {
  test('with a path', async () => {
    const paths = await stub.paths({ endpoint: `${stub.endpoint}/a b/dynamo` });
    expect((await expectSameRequest(stub, paths)).url).toBe('/a%20b/dynamo/');
  });

  test('at an IPv6 address', async () => {
    const httpsAgent = new Diversion();
    await expectSameRequest(stub, await stub.paths({ endpoint: 'https://[::1]:8443', requestHandler: { httpsAgent } }));
    expect(httpsAgent.wanted).toEqual(Array(3).fill('::1:8443'));
  });

  test.each(['the environment', 'a profile'])('from %s', async (source) => {
    const folder = mkdtempSync(join(tmpdir(), 'tenure-profile-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'config'), `[default]\nendpoint_url = ${stub.endpoint}/profile\n`);
    vi.stubEnv('AWS_CONFIG_FILE', join(folder, 'config'));
    vi.stubEnv('AWS_ENDPOINT_URL', undefined);
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', source === 'a profile' ? undefined : stub.endpoint);
    const requestHandler = { httpsAgent: new Diversion() };
    const paths = await stub.paths({ endpoint: undefined as never, requestHandler });
    expect((await expectSameRequest(stub, paths)).url).toBe(source === 'a profile' ? '/profile/' : '/');
  });

  test('from a function is followed when it changes', async () => {
    let path = '/one';
    const { direct } = await stub.paths({ endpoint: async () => ({ url: new URL(stub.endpoint + path) }) });
    await direct.send(get());
    path = '/two';
    await direct.send(get());
    await direct.send(get());
    expect([stub.received.map(({ url }) => url), direct.count]).toEqual([['/one/', '/one/', '/two/', '/two/'], 2]);
  });
});

describe('credentials', () => {
  test('a session token is sent and signed', async () => {
    const paths = await stub.paths({ credentials: { ...CREDENTIALS, sessionToken: 'a/b+c=' } });
    const { headers, signature } = await expectSameRequest(stub, paths);
    expect(headers['x-amz-security-token']).toBe('a/b+c=');
    expect(signature.signed).toContain('x-amz-security-token');
  });

  test('that have expired are replaced, and the old token is not sent again', async () => {
    let current: object = { ...CREDENTIALS, sessionToken: 'old' };
    const paths = await stub.paths({
      credentials: async () => ({ ...CREDENTIALS, ...current, expiration: new Date() }),
    });
    current = { accessKeyId: 'NEW', secretAccessKey: 'new' };
    const { headers, signature } = await expectSameRequest(stub, paths, get, 'new');
    expect([signature.keyId, headers['x-amz-security-token']]).toEqual(['NEW', undefined]);
  });

  test('that are assigned to a client in use sign its next requests', async () => {
    const { origin, direct } = await stub.paths();
    origin.config.credentials = async () => ({ accessKeyId: 'NEW', secretAccessKey: 'new' });
    await direct.send(get());
    await direct.send(get());
    expect([essenceOf(stub.last, 'new').signature.keyId, direct.count]).toEqual(['NEW', 1]);
  });

  test('that cannot be refreshed fail the request with the error of their provider', async () => {
    let error: Error | undefined;
    const credentials = async () => (error ? Promise.reject(error) : { ...CREDENTIALS, expiration: new Date() });
    const { sdk, direct } = await stub.paths({ credentials });
    error = new Error('the session has ended');
    await expect(sdk.send(get())).rejects.toBe(error);
    await expect(direct.send(get())).rejects.toBe(error);
  });

  test("the Region `local` is signed for the Region of the SDK's rules", async () => {
    vi.stubEnv('AWS_ENDPOINT_URL', undefined);
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', undefined);
    const httpAgent = Object.assign(new HttpAgent(), { createConnection: () => connect(stub.port, '127.0.0.1') });
    const paths = await stub.paths({ endpoint: undefined as never, region: 'local', requestHandler: { httpAgent } });
    expect((await expectSameRequest(stub, paths)).signature.region).toBe('us-east-1');
  });
});

describe('a clock that is an hour behind', () => {
  const HOUR = 3_600_000;
  const dated = (status: number, body: object) =>
    reply(status, body, { date: new Date(Date.now() + HOUR).toUTCString() });
  const SKEWED = { __type: 'com.amazon.coral.service#InvalidSignatureException', message: 'Signature expired' };
  const hoursAhead = () => {
    const time = stub.last.headers['x-amz-date']!.replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:');
    return Math.abs(Math.round((Date.parse(time) - Date.now()) / HOUR));
  };

  test.each([
    ['a rejection', 400, SKEWED],
    ['a success', 200, {}],
  ])('is corrected by %s', async (_, status, body) => {
    const paths = await stub.paths();
    stub.answer = dated(status, body);
    await expectSameOutcome(stub, paths, get);
    expect(hoursAhead()).toBe(0);
    stub.answer = dated(200, {});
    await expectSameRequest(stub, paths);
    expect(hoursAhead()).toBe(1);
  });

  test('is not corrected if the client says so', async () => {
    const paths = await stub.paths({ disableClockSkewCorrection: true, systemClockOffset: HOUR });
    stub.answer = dated(400, SKEWED);
    await expectSameOutcome(stub, paths, get);
    await expectSameOutcome(stub, paths, get);
    expect(hoursAhead()).toBe(0);
  });
});

describe('headers', () => {
  test("the user agent has the application's name", async () => {
    const paths = await stub.paths({ customUserAgent: 'shop', userAgentAppId: 'billing' });
    expect((await expectSameRequest(stub, paths)).headers['user-agent']).toMatch(/app\/billing shop$/);
  });

  test("in Lambda, each request has its own invocation's trace", async () => {
    vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'heartbeater');
    vi.stubEnv('_X_AMZN_TRACE_ID', 'Root=1');
    const paths = await stub.paths();
    const trace = async () => (await expectSameRequest(stub, paths)).headers['x-amzn-trace-id'];
    vi.stubEnv('_X_AMZN_TRACE_ID', 'Root=2');
    expect(await trace()).toBe('Root=2');
    vi.stubEnv('_X_AMZN_TRACE_ID', undefined);
    expect(await trace()).toBeUndefined();

    const store = Reflect.get(globalThis, 'awslambda').InvokeStore;
    onTestFinished(() => store.run(undefined, () => {}));
    const invocation = { [Symbol.for('_AWS_LAMBDA_X_RAY_TRACE_ID')]: 'Root=3' };
    expect(await store.run(invocation, trace)).toBe('Root=3');
    await store.run({ [Symbol.for('_AWS_LAMBDA_TRACEPARENT')]: '00-a-b-01' }, () => paths.direct.send(get()));
    expect(stub.last.headers.traceparent).toBe('00-a-b-01');
  });

  test('outside Lambda, a trace in the environment is not sent', async () => {
    vi.stubEnv('_X_AMZN_TRACE_ID', 'Root=1');
    expect((await expectSameRequest(stub, await stub.paths())).headers).not.toHaveProperty('x-amzn-trace-id');
  });
});

describe('TLS and proxies', () => {
  const { key, cert } = certificate();
  const trusting = { ca: cert, servername: 'localhost' };

  /** Three requests of an election's client, of which the first goes through the SDK. */
  async function sendThree(config: DynamoDBClientConfig): Promise<void> {
    const defaultUserAgentProvider = vi.fn(async () => []);
    const client = new DynamoDBClient({ ...config, defaultUserAgentProvider });
    const handle = acquireClient({ tableName: 't', requestTimeoutMs: 600_000, client });
    onTestFinished(() => handle.release());
    for (let n = 0; n < 3; n += 1) await handle.client.send(get());
    expect(defaultUserAgentProvider).toHaveBeenCalledOnce();
  }

  test("the client's authority and certificate are used, on one connection", async () => {
    const secure = await Stub.start({ key, cert, ca: cert, requestCert: true });
    const connected = vi.fn();
    secure.server.on('secureConnection', connected);
    await sendThree(secure.config({ requestHandler: { httpsAgent: { ...trusting, key, cert } } }));
    expect([secure.received.length, connected.mock.calls.length]).toEqual([3, 1]);
  });

  test('a certificate that is not trusted fails the request, and nothing is sent', async () => {
    const secure = await Stub.start({ key, cert });
    const { sdk, direct } = await secure.paths({ requestHandler: { httpsAgent: { ...trusting, keepAlive: false } } });
    (secure.server as Server).setSecureContext(certificate());
    const outcome = await outcomeOf(direct, get());
    expect(outcome).toMatchObject({ error: { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' } });
    expect(outcome).toEqual(await outcomeOf(sdk, get()));
    expect([secure.received.length, direct.count]).toEqual([1, 1]);
  });

  test("a proxy's agent carries every request", async () => {
    const secure = await Stub.start({ key, cert });
    const tunnels: unknown[] = [];
    stub.server.on('connect', ({ url }, socket) => {
      tunnels.push(url);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      const onward = connect(secure.port, '127.0.0.1');
      socket
        .on('error', () => {})
        .pipe(onward)
        .on('error', () => {})
        .pipe(socket);
    });
    class ProxyAgent extends HttpsAgent {
      override createConnection(
        { host, port }: RequestOptions,
        done: (error: null, socket: Duplex) => void,
      ): undefined {
        const tunnel = request(stub.endpoint, { method: 'CONNECT', path: `${host}:${port}` }).end();
        void once(tunnel, 'connect').then(([, socket]) => done(null, connectTls({ ...trusting, socket })));
      }
    }
    await sendThree(
      secure.config({ endpoint: 'https://table.test', requestHandler: { httpsAgent: new ProxyAgent() } }),
    );
    expect(tunnels).toEqual(Array(3).fill('table.test:443'));
    expect(essenceOf(secure.last)).toEqual(essenceOf(secure.received[0]!));
  });
});
