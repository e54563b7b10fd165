/** The library's clients, when the token in the credentials file is replaced. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, vi } from 'vitest';
import { acquireClient } from '../../../lib/dynamo/client.js';
import { sendCommand } from '../../../lib/dynamo/send.js';
import { signedRequest } from '../../../lib/dynamo/signed-request.js';
import { sqsTimerSender } from '../../../lib/election/timers/sqs-queue.js';
import { rotatingKeys } from '../../support/rotating-keys.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';

const REFUSED = { name: 'ExpiredTokenException' };

async function working(scene: Scene, ownClient?: () => DynamoDBClient, env: NodeJS.ProcessEnv = {}) {
  const keys = await rotatingKeys(scene, env.AWS_PROFILE);
  for (const [name, value] of Object.entries({ ...keys.env, ...env })) vi.stubEnv(name, value);
  scene.afterwards(() => vi.unstubAllEnvs());
  const { tableName } = scene.table;
  const handle = acquireClient({ tableName, requestTimeoutMs: 61_000, client: ownClient?.() });
  scene.afterwards(() => handle.release());
  const get = () => new GetItemCommand({ TableName: tableName, Key: { pk: { S: 'a' }, sk: { S: 'b' } } });
  const read = () => sendCommand(handle.client, get());
  await read();
  return { keys, sdk: handle.sdk!, get, read };
}

test('the default client takes each new token, also for pre-signed requests', async ({ scene }) => {
  const { keys, sdk, get, read } = await working(scene);
  for (const token of ['second', 'third']) {
    keys.rotate(token);
    await until('an accepted read', read);
    const before = keys.seen.length;
    await read();
    expect(keys.seen.slice(before)).toEqual([token]);
    expect(JSON.stringify(await signedRequest(sdk, (sender) => sender.send(get())))).toContain(token);
  }
});

const OTHER_PROFILE = '[other]\naws_access_key_id=local\naws_secret_access_key=x\naws_session_token=other\n';

test.for([
  ['a named profile', { AWS_PROFILE: 'orders' }],
  ['the default profile', {}],
  ['the environment', { AWS_ACCESS_KEY_ID: 'local', AWS_SECRET_ACCESS_KEY: 'x', AWS_SESSION_TOKEN: 'first' }],
] as const)('keys from %s are read from there again after AWS_PROFILE has changed', async ([, env], { scene }) => {
  const { keys, read } = await working(scene, undefined, env);
  vi.stubEnv('AWS_PROFILE', 'other');
  vi.stubEnv('AWS_SESSION_TOKEN', 'second');
  keys.rotate('second');
  appendFileSync(keys.file, OTHER_PROFILE);
  await until('new keys', () => read().catch(() => keys.seen.includes('other')));
  expect(new Set(keys.seen)).toEqual(new Set(['first', 'second']));
});

test('a profile that is set before the first request counts, also for a later refresh', async ({ scene }) => {
  const keys = await rotatingKeys(scene, 'orders');
  appendFileSync(keys.file, OTHER_PROFILE);
  for (const [name, value] of Object.entries(keys.env)) vi.stubEnv(name, value);
  scene.afterwards(() => vi.unstubAllEnvs());
  const { tableName } = scene.table;
  const handle = acquireClient({ tableName, requestTimeoutMs: 61_000 });
  scene.afterwards(() => handle.release());
  vi.stubEnv('AWS_PROFILE', 'orders');
  await sendCommand(
    handle.client,
    new GetItemCommand({ TableName: tableName, Key: { pk: { S: 'a' }, sk: { S: 'b' } } }),
  );
  vi.stubEnv('AWS_PROFILE', 'other');
  expect(await handle.sdk!.config.credentials({ forceRefresh: true })).toMatchObject({ sessionToken: 'first' });
});

test("a half-written file does not switch a client to the host's role", async ({ scene }) => {
  const { keys, get, read } = await working(scene);
  keys.rotate('second');
  writeFileSync(keys.file, '[default]\naws_access_key_id=local\n');
  await expect(read()).rejects.toMatchObject(REFUSED);
  await until('a second reload', () => read().catch(() => keys.seen.filter((one) => one === 'role').length > 1));
  keys.rotate('second');
  vi.stubEnv('AWS_SDK_UA_APP_ID', 'later'); // in the same environment, it would share the first client
  const later = acquireClient({ tableName: scene.table.tableName, requestTimeoutMs: 62_000 });
  scene.afterwards(() => later.release());
  await sendCommand(later.client, get());
  await until('an accepted read', read);
  expect(keys.seen).not.toContain('host');
});

test("a half-written file does not stay in the SDK's cache for the application's later clients", async ({ scene }) => {
  const { keys, read } = await working(scene);
  const tokenOfNewClient = async () => (await new DynamoDBClient({}).config.credentials()).sessionToken;
  keys.rotate('second');
  writeFileSync(keys.file, '');
  await expect(read()).rejects.toMatchObject(REFUSED);
  await until('the reload', () => keys.seen.includes('role'));
  keys.rotate('second');
  await until('the whole file', async () => (await tokenOfNewClient()) === 'second');
});

test("the application's client keeps its credentials", async ({ scene }) => {
  const { keys, read } = await working(scene, () => new DynamoDBClient({}));
  keys.rotate('second');
  await expect(read()).rejects.toMatchObject(REFUSED);
  await expect(read()).rejects.toMatchObject(REFUSED);
});

test('the client for expiry timers takes a new token', async ({ scene }) => {
  const { keys } = await working(scene);
  // An agent of its own class keeps this test from sharing an SQS client with others.
  const tableClient = new DynamoDBClient({ requestHandler: { httpsAgent: new (class extends Agent {})() } });
  const send = sqsTimerSender(`${keys.env.AWS_ENDPOINT_URL_SQS}/1/timers`, tableClient);
  await send({} as never, 0);
  keys.rotate('second');
  await until('an accepted timer', () => send({} as never, 0).then(() => true));
  expect(keys.seen.at(-1)).toBe('second');
});
