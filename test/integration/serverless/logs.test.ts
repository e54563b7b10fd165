/** The shipped functions log no secrets. They run on a real engine, with a fake queue and bus. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { DynamoDBStreamEvent, SQSEvent } from 'aws-lambda';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { sealOf } from '../../../lib/election/timers/expiry-timer.js';
import { ENVIRONMENT } from '../../../lib/names/environment.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { AT, LeaseFixture, ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const md5 = (body: string) => createHash('md5').update(body).digest('hex');

/** Accepts every message and event, with the responses of SQS and EventBridge. */
const cloud = createServer(async (request, response) => {
  const { MessageBody = '', Entries = [] } = JSON.parse(await text(request));
  const isQueue = String(request.headers['x-amz-target']).startsWith('AmazonSQS');
  const message = { MessageId: 'm', MD5OfMessageBody: md5(MessageBody) };
  const events = { FailedEntryCount: 0, Entries: Entries.map(() => ({ EventId: 'e' })) };
  response.setHeader('content-type', 'application/x-amz-json-1.1');
  response.end(JSON.stringify(isQueue ? message : events));
});

beforeAll(async () => {
  cloud.listen(0, '127.0.0.1');
  await once(cloud, 'listening');
});
afterAll(() => {
  cloud.close();
  vi.unstubAllEnvs();
});

test('neither a timer key nor an owner token is logged, whatever the input', async () => {
  const table = await freshTable();
  const stage = new LeaseFixture(table);
  const url = `http://127.0.0.1:${(cloud.address() as AddressInfo).port}`;
  const environment = {
    AWS_REGION: 'eu-west-1',
    AWS_ACCESS_KEY_ID: 'x',
    AWS_SECRET_ACCESS_KEY: 'x',
    AWS_ENDPOINT_URL_DYNAMODB: table.endpoint,
    AWS_ENDPOINT_URL_SQS: url,
    AWS_ENDPOINT_URL_EVENTBRIDGE: url,
    [ENVIRONMENT.table]: table.tableName,
    [ENVIRONMENT.bus]: 'bus',
    [ENVIRONMENT.deadLetterQueue]: `${url}/1/dead`,
  };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  const logged: string[] = [];
  for (const stream of [process.stdout, process.stderr]) {
    vi.spyOn(stream, 'write').mockImplementation((chunk) => {
      logged.push(String(chunk));
      return true;
    });
  }
  try {
    const watchdog = await import('../../../lambda/watchdog.js');
    const publisher = await import('../../../lambda/publisher.js');
    const ownership = ownershipOf('a', 1, 'secret-attempt');
    const mark = sealOf('secret-key', { term: 1, beat: 0 });
    await stage.store.create({ ownership, mark, declare: TERM_SETTINGS, at: AT });
    const leader = await stage.item();

    const notice = { election: stage.name, key: 'secret-key' };
    const messages = [notice, { ...notice, more: 1 }, { ...notice, election: '#' }].map((body, index) => ({
      messageId: `${index}`,
      body: JSON.stringify(body),
      attributes: { SentTimestamp: '0', ApproximateFirstReceiveTimestamp: '60000' },
    }));
    expect(await watchdog.handler({ Records: messages } as unknown as SQSEvent)).toEqual({ batchItemFailures: [] });
    expect((await stage.store.read())?.reason).toBe('expired');

    const corrupt = { ...leader, leaseMs: { S: 'long' } };
    const images = [leader, corrupt, { ...leader, challenger: { M: { attempt: { S: 'secret-attempt' } } } }, undefined];
    const changes = images.map((NewImage) => ({ dynamodb: { Keys: { pk: leader?.pk }, NewImage } }));
    const batch = { Records: changes } as unknown as DynamoDBStreamEvent;
    expect(await publisher.handler(batch)).toEqual({ batchItemFailures: [] });
  } finally {
    vi.restoreAllMocks();
  }
  const all = logged.join('');
  expect(all).toContain('Leader Elected');
  expect(all).toContain('must be a whole number');
  expect(all).not.toContain('secret-');
});
