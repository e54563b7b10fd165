/** A server on loopback that records requests and answers as a test says, and the two paths to it. */
import { deepStrictEqual } from 'node:assert';
import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { DynamoDBClient, type DynamoDBClientConfig, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished } from 'vitest';
import { DirectRequests } from '../../../../lib/dynamo/direct/sender.js';
import type { AnyClient } from '../../../../lib/dynamo/send.js';
import { readAll } from '../../../support/fault-proxy.js';

export const CREDENTIALS = { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret' };
export const KEY = { pk: { S: 'a' }, sk: { S: 'b' } };
export const get = (TableName = 't') => new GetItemCommand({ TableName, Key: KEY });

export interface Received {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export type Answer = (response: ServerResponse, request: IncomingMessage) => unknown;

/** @param body an object is sent as JSON */
export const reply =
  (status: number, body: object | string, headers: OutgoingHttpHeaders = {}): Answer =>
  (response) =>
    response
      .writeHead(status, { 'content-type': 'application/x-amz-json-1.0', 'x-amzn-requestid': 'R1', ...headers })
      .end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body));

export class Stub {
  readonly received: Received[] = [];
  answer = reply(200, {});
  port = 0;
  readonly server;

  private constructor(private readonly tls: ServerOptions | undefined) {
    this.server = tls ? createTlsServer(tls) : createServer();
    this.server.keepAliveTimeout = 0;
    this.server.on('request', async (request: IncomingMessage, response: ServerResponse) => {
      const { method, url, headers } = request;
      this.received.push({ method, url, headers, body: await readAll(request) } as Received);
      this.answer(response, request);
    });
  }

  /** It stops when the test ends. */
  static async start(tls?: ServerOptions): Promise<Stub> {
    const stub = new Stub(tls);
    await once(stub.server.listen(0, '127.0.0.1'), 'listening');
    stub.port = (stub.server.address() as AddressInfo).port;
    onTestFinished(() => stub.stop());
    return stub;
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  get endpoint(): string {
    return `${this.tls ? 'https' : 'http'}://127.0.0.1:${this.port}`;
  }

  get last(): Received {
    return this.received.at(-1)!;
  }

  config(settings: DynamoDBClientConfig = {}): DynamoDBClientConfig {
    const { endpoint } = this;
    return { endpoint, region: 'eu-west-1', credentials: { ...CREDENTIALS }, maxAttempts: 1, ...settings };
  }

  /** Two clients with equal settings. The direct one has sent `first`, which goes through the SDK. */
  async paths(settings: DynamoDBClientConfig = {}, first: object = get()): Promise<Paths> {
    const sdk = new DynamoDBClient(this.config(settings));
    const origin = new DynamoDBClient(this.config(settings));
    const direct = new DirectRequests(origin, origin);
    await direct.send(first as never);
    return { sdk, origin, direct };
  }
}

export interface Paths {
  readonly sdk: DynamoDBClient;
  readonly origin: DynamoDBClient;
  readonly direct: DirectRequests;
}

/** All that a caller can see of a request's result, except the SDK's count of its attempts. */
export async function outcomeOf(client: AnyClient, command: object, options?: object): Promise<object> {
  const visible = ({ $metadata, ...members }: { $metadata?: object }) => {
    const { attempts, totalRetryDelay, ...metadata } = ($metadata ?? {}) as Record<string, unknown>;
    return { ...members, $metadata: metadata };
  };
  try {
    return { output: visible((await client.send(command as never, options as never)) as object) };
  } catch (caught) {
    const error = caught as Error;
    return { class: error.constructor, name: error.name, message: error.message, error: visible(error as object) };
  }
}

/** Sends a command on each path, and expects the same outcome from one request each. */
export async function expectSameOutcome(stub: Stub, { sdk, direct }: Paths, command: () => object): Promise<object> {
  const expected = await outcomeOf(sdk, command());
  const before = { count: direct.count, received: stub.received.length };
  deepStrictEqual(await outcomeOf(direct, command()), expected);
  expect([direct.count - before.count, stub.received.length - before.received]).toEqual([1, 1]);
  return expected;
}

/** These depend on the time, on the order of the body's members, or on the SDK's retries. */
const VARYING = /^(authorization|x-amz-date|x-amz-content-sha256|content-length|amz-sdk-.*)$/;

/** The parts of a request that both paths must have in common. It throws unless the signature is valid. */
export function essenceOf(request: Received, secret = CREDENTIALS.secretAccessKey) {
  const { method, url, headers, body } = request;
  return {
    method,
    url,
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => !VARYING.test(name))),
    body: JSON.parse(body.toString()),
    signature: verify(request, secret),
  };
}

/** Checks Signature Version 4 by AWS's specification, with none of the SDK's code. */
function verify({ method, url, headers, body }: Received, secret: string) {
  const sha256 = (data: string | Buffer) => createHash('sha256').update(data).digest('hex');
  const hmac = (key: string | Buffer, data: string) => createHmac('sha256', key).update(data).digest();
  const form = /^AWS4-HMAC-SHA256 Credential=([^/]+)\/(\S+), SignedHeaders=(\S+), Signature=(\w+)$/;
  const [, keyId, scope = '', signed = '', signature] = form.exec(headers.authorization!)!;
  const names = signed.split(';');
  const lines = names.map((name) => `${name}:${headers[name]}`);
  const path = url.split('/').map(encodeURIComponent).join('/');
  const canonical = [method, path, '', ...lines, '', signed, sha256(body)].join('\n');
  const key = scope.split('/').reduce<string | Buffer>(hmac, `AWS4${secret}`);
  const time = headers['x-amz-date']!;
  expect(signature).toBe(hmac(key, ['AWS4-HMAC-SHA256', time, scope, sha256(canonical)].join('\n')).toString('hex'));
  expect(headers['x-amz-content-sha256']).toBe(sha256(body));
  const [day, region, service] = scope.split('/');
  expect(day).toBe(time.slice(0, 8));
  return { keyId, region, service, signed: names.filter((name) => !name.startsWith('amz-sdk-')) };
}

/** Sends a command on each path, and expects the same request. */
export async function expectSameRequest(stub: Stub, paths: Paths, command: () => object = get, secret?: string) {
  await expectSameOutcome(stub, paths, command);
  const [bySdk, direct] = stub.received.slice(-2).map((request) => essenceOf(request, secret));
  expect(direct).toEqual(bySdk);
  return direct!;
}
