/** A function's credentials come from its variables or, in long-lived environments, from an endpoint. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterEach, expect, test, vi } from 'vitest';
import { defaultProvider } from '../../../lambda/shared/credentials.js';
import { until } from '../../support/until.js';

afterEach(() => vi.unstubAllEnvs());

const ROLE = { AWS_ACCESS_KEY_ID: 'AKIA', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'token' };
const given = (variables: Record<string, string | undefined>) => {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
};

test('credentials come from the variables that Lambda sets', async () => {
  given({ ...ROLE, AWS_CONTAINER_CREDENTIALS_FULL_URI: undefined });
  expect(await defaultProvider()()).toEqual({ accessKeyId: 'AKIA', secretAccessKey: 'secret', sessionToken: 'token' });
});

test('without them, the error names the missing variables and the fix', async () => {
  given({ AWS_ACCESS_KEY_ID: undefined, AWS_CONTAINER_CREDENTIALS_FULL_URI: undefined });
  await expect(defaultProvider()()).rejects.toThrow(/needs AWS_ACCESS_KEY_ID .* pass `credentials` to the client/);
});

test('a client refreshes credentials shortly before they expire, and not earlier', async () => {
  const asked: (string | undefined)[] = [];
  let lifeMs = 1_000; // a client refreshes minutes before expiry, so these last for one request
  const server = createServer((request, response) => {
    asked.push(request.headers.authorization);
    const Expiration = new Date(Date.now() + lifeMs).toISOString();
    const keys = { AccessKeyId: `key-${asked.length}`, SecretAccessKey: 'secret', Token: 'token', Expiration };
    response.end(JSON.stringify(keys));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  given({
    ...ROLE,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://127.0.0.1:${port}/credentials`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN: 'let me in',
  });
  const client = new DynamoDBClient({ region: 'eu-west-1', credentials: defaultProvider() });
  try {
    const key = async () => (await client.config.credentials()).accessKeyId;
    const first = await key();
    lifeMs = 3_600_000;
    await until('a new key', async () => (await key()) !== first);
    const second = await key();
    expect(await key()).toBe(second);
    expect(new Set(asked)).toEqual(new Set(['let me in']));
  } finally {
    client.destroy();
    server.close();
  }
});
