import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { reloadingClient } from '../../../lib/dynamo/credential-reload.js';

const KEYS = { accessKeyId: 'id', secretAccessKey: 'secret' };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The seconds at which a client reloads, while one of its requests fails in each. */
async function reloadTimes(name: string, reload: () => Promise<typeof KEYS>): Promise<number[]> {
  const times: number[] = [];
  let second = -1;
  const { sendPolicy } = reloadingClient(() => {
    if (second < 0) return { config: { credentials: async () => KEYS } };
    times.push(second);
    return { config: { credentials: reload } };
  });
  for (second = 0; second <= 60; second += 1) {
    const failing = sendPolicy.credentials.onFailed(Object.assign(new Error(), { name }));
    await vi.advanceTimersByTimeAsync(1_000);
    await failing;
  }
  return times;
}

test('refusals reload the credentials at a limited rate', async () => {
  expect(await reloadTimes('ExpiredTokenException', async () => KEYS)).toEqual([0, 1, 3, 7, 15, 25, 35, 45, 55]);
});

test('a provider that hangs blocks no request, and is tried again after a minute', async () => {
  expect(await reloadTimes('ExpiredTokenException', () => new Promise(() => {}))).toEqual([0, 60]);
});

test.for(['ThrottlingException', 'AccessDeniedException'])('%s reloads nothing', async (name) => {
  expect(await reloadTimes(name, async () => KEYS)).toEqual([]);
});

test.for([
  ['TimeoutError', 'first', 'No response'],
  ['CredentialsProviderError', 'second', 'Could not load credentials from any providers'],
])(
  'after a first request with a %s, the client keeps the %s profile',
  async ([name, kept, message], { onTestFinished }) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const { config, sendPolicy } = reloadingClient(() => ({ config: { credentials: async () => KEYS } }));
    vi.stubEnv('AWS_PROFILE', 'first');
    sendPolicy.credentials.onSending();
    await sendPolicy.credentials.onFailed(Object.assign(new Error(message), { name }));
    vi.stubEnv('AWS_PROFILE', 'second');
    sendPolicy.credentials.onSending();
    vi.stubEnv('AWS_PROFILE', 'third');
    sendPolicy.credentials.onAccepted();
    expect(config.profile).toBe(kept);
  },
);
