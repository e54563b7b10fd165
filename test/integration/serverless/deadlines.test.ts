/** Requests to SQS and EventBridge, with the real SDK and a server that stalls. Timers are fake, so no test waits. */
import { createHash } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { busOf } from '../../../lambda/shared/bus.js';
import { deadLettersOf } from '../../../lambda/shared/dead-letters.js';
import { sqsTimerSender } from '../../../lib/election/timers/sqs-queue.js';
import { engineEnv } from '../../../lib/local/engine/client.js';

const requests = new EventEmitter();
/** The body of a successful response to the latest request. The SQS client verifies its checksum. */
let success: string;
const server = createServer(async (request, response) => {
  const { MessageBody = '' } = JSON.parse(await text(request));
  success = JSON.stringify({ MD5OfMessageBody: createHash('md5').update(MessageBody).digest('hex') });
  requests.emit('next', response);
});
const logger = { info() {}, warn() {}, error() {} };
let url: string;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
});
beforeEach(() => {
  const environment = { ...engineEnv(url), AWS_ENDPOINT_URL: url, TENURE_DEAD_LETTER_QUEUE_URL: `${url}/1/dead` };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true); // a dead letter writes a metric
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const nextRequest = async (): Promise<ServerResponse> => (await once(requests, 'next'))[0];

/** Sends the next request half of a response, and lets its deadline pass. Resolves when the client has hung up. */
async function stall(request: Promise<ServerResponse>): Promise<void> {
  const response = await request;
  const closed = once(response, 'close');
  await new Promise((resolve) => response.writeHead(200, { 'content-length': 2 }).write('{', resolve));
  // Let the client receive the headers, which end the SDK's own timeout.
  for (let turn = 0; turn < 10; turn += 1) await new Promise(setImmediate);
  vi.advanceTimersByTime(3_000);
  await closed;
}

describe.each<[string, () => Promise<void>]>([
  ['an event', () => busOf('bus', logger)({ type: 'Leader Elected', detail: { at: 0 } })],
  ['a dead letter', () => deadLettersOf('test', logger)('input', 'a reason')],
  ['an expiry timer', () => sqsTimerSender(`${url}/1/timers`)({ election: 'e', key: 'k' }, 10)],
])('%s whose response stalls after its headers', (_, send) => {
  /** Starts sending, stalls the first request, and returns the second. */
  async function start(): Promise<{ outcome: Promise<unknown>; second: Promise<ServerResponse> }> {
    const first = nextRequest();
    const outcome = send().catch((error) => error);
    const second = first.then(nextRequest);
    await stall(first);
    return { outcome, second };
  }

  test('is sent again', async () => {
    const { outcome, second } = await start();
    (await second).end(success);
    expect(await outcome).toBeUndefined();
  });

  test('fails if it stalls again', async () => {
    const { outcome, second } = await start();
    await stall(second);
    expect(await outcome).toMatchObject({ name: 'TimeoutError' });
  });
});

test.each<[string, (response: ServerResponse) => void]>([
  ['connection is reset', (response) => response.socket?.resetAndDestroy()],
  ['entry fails', (response) => response.end(JSON.stringify({ Entries: [{ ErrorCode: 'InternalFailure' }] }))],
])('an event whose %s is sent again at once', async (_, fail) => {
  vi.useRealTimers();
  const first = nextRequest();
  const sending = busOf('bus', logger)({ type: 'Leader Elected', detail: { at: 0 } });
  const second = first.then(nextRequest);
  fail(await first);
  await Promise.all([sending, second.then((response) => response.end(success))]);
  expect((await second).writableEnded).toBe(true);
});
