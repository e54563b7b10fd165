/** The program of the backup thread, on the virtual clock and without a network. */
import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { RawResponse } from '../../../lib/dynamo/send-signed.js';
import { type SignedRequest, signedRequest } from '../../../lib/dynamo/signed-request.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { type BackupOrders, SHARED } from '../../../lib/serverless/backup-orders.js';
import { BACKUP_PROGRAM } from '../../../lib/serverless/backup-program.generated.js';

const START = Date.UTC(2030, 0, 1);
const CREDENTIALS = { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' };
const RENEWED = { status: 200, text: '{}' };

beforeEach(() => void vi.useFakeTimers({ now: START, toFake: ['Date', 'setTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** The id differs for each request. */
const withoutId =
  <Result>(next: (args: never) => Result) =>
  (args: { request?: unknown }): Result => {
    delete (args.request as { headers: Record<string, string> }).headers['amz-sdk-invocation-id'];
    return next(args as never);
  };

/** The heartbeat as the SDK signs it now. */
function heartbeat(): Promise<SignedRequest> {
  const client = new DynamoDBClient({ endpoint: 'https://127.0.0.1:1', region: 'eu-west-1', credentials: CREDENTIALS });
  client.middlewareStack.addRelativeTo(withoutId, { relation: 'before', toMiddleware: 'httpSigningMiddleware' });
  const ownership = { term: 1, attempt: 'token', holder: 'å' };
  return signedRequest(client, (sender) =>
    new DynamoLeaseStore(sender, 'leases', electionKeys('report')).extend(ownership, Date.now()),
  );
}

/** Stands in for `node:https`. Without a response, the connection fails. */
function fakeHttps(respond: (request: object) => RawResponse | undefined): object {
  const request = (options: object, onResponse: (response: EventEmitter) => void) => {
    const outgoing = new EventEmitter();
    const end = (body: string) => {
      const response = respond({ ...options, body });
      if (response === undefined) return void outgoing.emit('error', new Error('reset'));
      const incoming = Object.assign(new EventEmitter(), { statusCode: response.status, setEncoding: () => {} });
      onResponse(incoming);
      incoming.emit('data', response.text);
      incoming.emit('end');
    };
    return Object.assign(outgoing, { end });
  };
  return { request, Agent: class {} };
}

async function start(untilMs: number, respond: () => RawResponse | undefined = () => RENEWED) {
  const parentPort = new EventEmitter();
  const written: string[] = [];
  const sent: object[] = [];
  const modules: Record<string, object> = {
    'node:worker_threads': { parentPort },
    'node:https': fakeHttps((request) => {
      sent.push(request);
      return respond();
    }),
    'node:fs': { writeSync: (_: number, text: string) => written.push(text) },
  };
  const load = (name: string) => modules[name] ?? createRequire(import.meta.url)(name);
  const hrtime = { bigint: () => BigInt(Date.now() - START) * 1_000_000n };
  new Function('require', 'process', BACKUP_PROGRAM)(load, { hrtime });
  const shared = new Int32Array(4);
  shared[SHARED.until] = untilMs;
  parentPort.emit('message', {
    shared,
    origin: { hrtime: 0n, wall: START },
    request: await heartbeat(),
    placeholder: `"${START}"`,
    credentials: CREDENTIALS,
    renewAfterMs: 10_000,
    requestTimeoutMs: 4_000,
    lines: ['first', 'second', 'third'].map((text, index) => ({ afterMs: (index + 1) * 60_000, text })),
  } satisfies BackupOrders);
  return { shared, sent, written };
}

test('after ten minutes, its heartbeat has the time and the signature that the SDK would give it', async () => {
  const { sent, shared } = await start(900_000);
  await vi.advanceTimersByTimeAsync(600_000);
  const { body, headers } = await heartbeat();
  expect(sent.at(-1)).toMatchObject({ body, headers });
  expect(shared[SHARED.backupRenewed]).toBe(600_000);
});

test('it does only what the main thread is late for, and nothing after the deadline', async () => {
  const { sent, shared, written } = await start(150_000);
  shared[SHARED.mainRenewed] = 100_000;
  shared[SHARED.linesTaken] = 1;
  await vi.advanceTimersByTimeAsync(900_000);
  expect(sent).toHaveLength(4);
  expect(written).toEqual(['second']);
});

test.each([
  ['repeats a heartbeat that failed', undefined, 6],
  ['stops when the term is over', { status: 400, text: '{"__type":"#ConditionalCheckFailedException"}' }, 1],
])('it %s, and extends nothing', async (_, response, requests) => {
  const { sent, shared, written } = await start(900_000, () => response);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(sent).toHaveLength(requests);
  expect(shared[SHARED.backupRenewed]).toBe(0);
  expect(written).toEqual([]);
});

test('it logs each kind of refusal once, without the response’s message, and goes on renewing', async () => {
  const refusal = (name: string) => ({
    status: 400,
    text: JSON.stringify({ __type: `aws#${name}`, message: `x-amz-security-token:${CREDENTIALS.sessionToken}` }),
  });
  const names = [
    'InvalidSignatureException',
    'ThrottlingException',
    'AccessDeniedException',
    'InvalidSignatureException',
  ];
  const ofProxy = { status: 403, text: '<html>' };
  const responses = [...names.map(refusal), ofProxy, ofProxy];
  const { shared, written } = await start(900_000, () => responses.shift() ?? RENEWED);
  await vi.advanceTimersByTimeAsync(20_000);
  const line = (afterMs: number, httpStatusCode: number, name?: string) => ({
    error: { name, $metadata: { httpStatusCode } },
    level: 'WARN',
    message: expect.stringContaining('was refused'),
    timestamp: new Date(START + afterMs).toISOString(),
    service: 'job',
  });
  expect(written.map((text) => JSON.parse(text))).toEqual([
    line(10_000, 400, 'InvalidSignatureException'),
    line(12_000, 400, 'AccessDeniedException'),
    line(14_000, 403),
  ]);
  expect(written.join('')).toMatch(/^(.+\n){3}$/);
  expect(written.join('')).not.toContain(CREDENTIALS.sessionToken);
  expect(shared[SHARED.backupRenewed]).toBe(16_000);
});
