import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RefusedKeys } from '../../../lib/cli/refused-keys.js';

const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const response = (name: string) => Object.assign(new Error(), { name, $metadata: { httpStatusCode: 400 } });
const FAILURES: Record<string, Error> = {
  r: response('ExpiredTokenException'),
  t: response('ThrottlingException'),
  u: new Error('connect ECONNREFUSED'),
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

// One letter for each minute: accepted, refused, throttled, or unreachable.
test.for([
  ['five minutes of refusals', true, 'arrrrrr', KEYS],
  ['four minutes', false, 'arrrrr', KEYS],
  ['a success among them', false, 'rrrrrarrrrr', KEYS],
  ['another response among them', false, 'rrrrrtrrrrr', KEYS],
  ['an outage between two refusals', false, 'ruuuuuur', KEYS],
  ['a lost request among them', true, 'rrrrurrr', KEYS],
  ['a profile', false, 'rrrrrrr', { ...KEYS, AWS_PROFILE: 'work' }],
  ['no keys in the environment', false, 'rrrrrrr', {}],
] as const)('%s: giving up is %s', async ([, givesUp, minutes, env]) => {
  const keys = new RefusedKeys(env);
  const stop = vi.fn();
  keys.onGiveUp(stop);
  const observer = keys.observer({ onAccepted: () => {}, onFailed: async () => {} });
  for (const outcome of minutes) {
    if (outcome === 'a') observer.onAccepted();
    else await observer.onFailed(FAILURES[outcome]);
    vi.advanceTimersByTime(60_000);
  }
  expect(stop).toHaveBeenCalledTimes(givesUp ? 1 : 0);
});
