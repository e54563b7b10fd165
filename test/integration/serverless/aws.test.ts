/** The minimal AWS clients resolve endpoints, sign, retry and fail like the SDK's. */
import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EventBridgeClient } from '@aws-sdk/client-eventbridge';
import { SQSClient } from '@aws-sdk/client-sqs';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import * as aws from '../../../lambda/shared/aws.js';
import { endpointOf, type Service } from '../../../lambda/shared/aws-endpoint.js';

const SERVICES: [Service, { config: unknown }][] = [
  [{ name: 'dynamodb', variable: 'DYNAMODB' }, new DynamoDBClient({ region: 'eu-west-1' })],
  [{ name: 'sqs', variable: 'SQS' }, new SQSClient({ region: 'eu-west-1' })],
  [{ name: 'events', variable: 'EVENTBRIDGE' }, new EventBridgeClient({ region: 'eu-west-1' })],
];
/** Regions from every partition. */
const REGIONS = [
  ...['eu-west-1', 'us-east-1', 'cn-north-1', 'us-gov-west-1', 'us-gov-east-1', 'us-iso-east-1'],
  ...['us-isob-east-1', 'us-isof-south-1', 'eu-isoe-west-1', 'eusc-de-east-1'],
];

describe.each(SERVICES)('the endpoint of $name', (service, { config }) => {
  type Provider = (of: { Region: string; UseFIPS: boolean; UseDualStack: boolean }) => { url: URL };
  const { endpointProvider } = config as { endpointProvider: Provider };

  test.each(REGIONS)('in %s matches the SDK', (Region) => {
    for (const UseFIPS of [false, true]) {
      for (const UseDualStack of [false, true]) {
        const env = {
          AWS_REGION: Region,
          AWS_USE_FIPS_ENDPOINT: `${UseFIPS}`,
          AWS_USE_DUALSTACK_ENDPOINT: `${UseDualStack}`,
        };
        let expected: URL;
        try {
          expected = endpointProvider({ Region, UseFIPS, UseDualStack }).url;
        } catch {
          continue; // no such endpoint
        }
        expect(endpointOf(service, env)).toEqual({ region: Region, url: expected });
      }
    }
  });
});

test('a custom endpoint is used unchanged, or refused', () => {
  const [[service]] = SERVICES as [[Service, unknown]];
  const env = { AWS_REGION: 'eu-west-1', AWS_ENDPOINT_URL: 'http://all:1', AWS_ENDPOINT_URL_DYNAMODB: 'http://one:2' };
  expect(endpointOf(service, env).url.href).toBe('http://one:2/');
  expect(endpointOf(service, { ...env, AWS_ENDPOINT_URL_DYNAMODB: '' }).url.href).toBe('http://all:1/');
  expect(() => endpointOf(service, { ...env, AWS_USE_FIPS_ENDPOINT: 'true' })).toThrow(/http:\/\/one:2 .* unset/);
  expect(() => endpointOf(service, {})).toThrow(/^Region is missing/);
});

describe('a request', () => {
  /** The service's responses, in order. The last one repeats. */
  let answers: ((response: ServerResponse) => void)[];
  let seen: { request: IncomingMessage; body: string }[];
  const service = createServer(async (request, response) => {
    seen.push({ request, body: await text(request) });
    (answers.length > 1 ? answers.shift()! : answers[0]!)(response);
  });
  const status =
    (code: number, body: object, headers = {}) =>
    (response: ServerResponse) =>
      void response.writeHead(code, headers).end(JSON.stringify(body));

  beforeEach(async () => {
    answers = [status(200, {})];
    seen = [];
    service.listen(0, '127.0.0.1');
    await once(service, 'listening');
    const variables = {
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(service.address() as AddressInfo).port}`,
      ...{ AWS_REGION: 'eu-west-1', AWS_ACCESS_KEY_ID: 'AKIA', AWS_SECRET_ACCESS_KEY: 'secret' },
      ...{ AWS_SESSION_TOKEN: 'token', _X_AMZN_TRACE_ID: 'Root=1-2' },
    };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    service.closeAllConnections();
    service.close();
  });

  test('carries a valid signature, and the trace header with which Lambda detects loops', async () => {
    const Time = new Date(1_800_000_000_500);
    await new aws.EventBridgeClient().send(new aws.PutEventsCommand({ Entries: [{ Time, Detail: 'é' }] }));
    const [{ request, body }] = seen as [(typeof seen)[0]];
    expect(JSON.parse(body)).toEqual({ Entries: [{ Time: 1_800_000_000.5, Detail: 'é' }] });
    expect(request.headers).toMatchObject({
      'x-amz-target': 'AWSEvents.PutEvents',
      'content-type': 'application/x-amz-json-1.1',
      'x-amz-security-token': 'token',
      'x-amzn-trace-id': 'Root=1-2',
    });
    expect(request.headers.authorization).toContain(`Signature=${signatureOf(request, body, 'events')}`);
  });

  test('encodes and decodes binary values', async () => {
    const item = { B: { M: { B: { B: Uint8Array.of(0, 255) }, BS: { BS: [Uint8Array.of(7)] } } } };
    const raw = { B: { M: { B: { B: 'AP8=' }, BS: { BS: ['Bw=='] } } } };
    answers = [status(200, { Item: raw })];
    const sent = new aws.DynamoDBClient().send(new aws.GetItemCommand({ Key: item }));
    expect(await sent).toEqual({ Item: item });
    expect(JSON.parse(seen[0]!.body)).toEqual({ Key: raw });
  });

  test('that fails throws an error with the code and the fields of the response', async () => {
    const type = 'com.amazonaws.dynamodb.v20120810#ConditionalCheckFailedException';
    answers = [status(400, { __type: type, Message: 'refused', Item: { term: { N: '1' } } })];
    const sent = new aws.DynamoDBClient().send(new aws.UpdateItemCommand({}));
    await expect(sent).rejects.toMatchObject({
      ...{ name: 'ConditionalCheckFailedException', message: 'refused', Item: { term: { N: '1' } } },
      $metadata: { httpStatusCode: 400 },
    });
    expect(seen).toHaveLength(1);
  });

  test.each([
    ['the service fails', (response: ServerResponse) => void response.writeHead(502).end('<html>')],
    ['the service throttles', status(400, { __type: 'ThrottlingException' })],
    ['the connection breaks', (response: ServerResponse) => void response.destroy()],
  ])('is retried up to the limit if %s', async (_, fault) => {
    answers = [fault, status(200, { MessageId: 'm' })];
    const send = (maxAttempts: number) =>
      new aws.SQSClient({ maxAttempts }).send(new aws.SendMessageCommand({ MessageBody: 'x' }));
    expect(await send(2)).toEqual({ MessageId: 'm' });
    expect(seen).toHaveLength(2);
    answers = [fault];
    await expect(send(1)).rejects.toThrow();
    expect(seen).toHaveLength(3);
  });

  test('corrects for clock skew', async () => {
    const ahead = new Date(Date.now() + 3_600_000).toUTCString();
    answers = [status(400, { __type: 'InvalidSignatureException' }, { date: ahead }), status(200, {}, { date: ahead })];
    await new aws.SQSClient({ maxAttempts: 2 }).send(new aws.SendMessageCommand({}));
    const [first, second] = seen.map(({ request }) => String(request.headers['x-amz-date']));
    expect(second!.slice(0, 11)).toBe(new Date(ahead).toISOString().replace(/[-:]/g, '').slice(0, 11));
    expect(first).not.toBe(second);
  });

  test('ignores the date of a response that lacks one or was read after a freeze', async () => {
    const frozenMs = 3_600_000;
    const now = Date.now.bind(Date);
    const freeze = (response: ServerResponse) => {
      status(200, {}, { date: new Date(now()).toUTCString() })(response);
      vi.spyOn(Date, 'now').mockImplementation(() => now() + frozenMs);
    };
    answers = [status(200, {}, { date: 'soon' }), freeze, status(200, {})];
    const client = new aws.SQSClient();
    try {
      for (const _ of answers.slice()) await client.send(new aws.SendMessageCommand({}));
      const expected = new Date(now() + frozenMs).toISOString().replace(/[-:]/g, '').slice(0, 11);
      expect(String(seen[2]!.request.headers['x-amz-date']).slice(0, 11)).toBe(expected);
    } finally {
      vi.restoreAllMocks();
    }
  });

  test('caches credentials that stay valid for minutes', async () => {
    const given = (lifeMs: number) => {
      const Expiration = new Date(Date.now() + lifeMs).toISOString();
      return status(200, { AccessKeyId: `good for ${lifeMs}`, SecretAccessKey: 's', Token: 't', Expiration });
    };
    answers = [given(60_000), given(3_600_000), status(200, {})];
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${process.env.AWS_ENDPOINT_URL}/credentials`);
    const client = new aws.SQSClient();
    for (const _ of [1, 2]) await client.send(new aws.SendMessageCommand({}));
    expect(seen.map(({ request }) => request.url)).toEqual(['/credentials', '/credentials', '/', '/']);
    expect(seen[3]!.request.headers.authorization).toContain('Credential=good for 3600000/');
  });

  test('ends on timeout and on abort', async () => {
    answers = [() => {}];
    const config = { maxAttempts: 1, requestHandler: { requestTimeout: 50, throwOnRequestTimeout: true } };
    const send = (client: InstanceType<typeof aws.DynamoDBClient>, abortSignal?: AbortSignal) =>
      client.send(new aws.GetItemCommand({}), { abortSignal });
    await expect(send(new aws.DynamoDBClient(config))).rejects.toMatchObject({ name: 'TimeoutError' });
    const stop = new AbortController();
    const sent = send(new aws.DynamoDBClient(), stop.signal);
    await vi.waitFor(() => expect(seen).toHaveLength(2));
    stop.abort();
    await expect(sent).rejects.toMatchObject({ name: 'AbortError' });
    expect(seen).toHaveLength(2);
  });
});

/** Computes the signature of a received request as AWS does. */
function signatureOf({ method, url, headers }: IncomingMessage, body: string, service: string): string {
  const sha256 = (what: string) => createHash('sha256').update(what).digest('hex');
  const signed = /SignedHeaders=([^,]+)/.exec(headers.authorization!)![1]!;
  const lines = signed.split(';').map((name) => `${name}:${headers[name]}\n`);
  const canonical = [method, url, '', lines.join(''), signed, sha256(body)].join('\n');
  const at = String(headers['x-amz-date']);
  const scope = [at.slice(0, 8), 'eu-west-1', service, 'aws4_request'];
  const key = scope.reduce<string | Buffer>((by, part) => createHmac('sha256', by).update(part).digest(), 'AWS4secret');
  const toSign = ['AWS4-HMAC-SHA256', at, scope.join('/'), sha256(canonical)].join('\n');
  return createHmac('sha256', key).update(toSign).digest('hex');
}
