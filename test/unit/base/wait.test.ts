/** A call of `wait` ends on an abort in the same way in tests and in production. */
import { setTimeout as nodeWait } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { type Wait, wait } from '../../../lib/index.js';
import { TestWorld } from '../../../lib/testing/index.js';

const HOUR_MS = 3_600_000;
const OWN: [string, Wait][] = [
  ['tenure', wait],
  ['tenure/testing', new TestWorld().candidate('a').wait],
];

describe.each([...OWN, ['node:timers/promises', nodeWait as Wait] as const])("Node's form, from %s", (_, sleep) => {
  test.each(['before', 'during'])('rejects on an abort %s the wait', async (when) => {
    const stop = new AbortController();
    if (when === 'before') stop.abort('deploy');
    const waiting = sleep(HOUR_MS, undefined, { signal: stop.signal });
    stop.abort('deploy');
    await expect(waiting).rejects.toMatchObject({ name: 'AbortError', code: 'ABORT_ERR', cause: 'deploy' });
  });
});

describe.each(OWN)('from %s', (_, sleep) => {
  test('a signal in second place resolves the wait early', async () => {
    const stop = new AbortController();
    const waiting = sleep(HOUR_MS, stop.signal);
    stop.abort();
    await expect(waiting).resolves.toBeUndefined();
  });

  const { signal } = new AbortController();
  test.each([
    [[1, { signal }], 'wait(ms, undefined, { signal })'],
    [[1, undefined, signal], 'wait(ms, undefined, { signal })'],
    [[1, undefined, { signal: 'stop' }], 'an AbortSignal'],
    [['1s'], 'a number of ms'],
  ])('rejects the arguments %o', async (args, message) => {
    await expect(Reflect.apply(sleep, undefined, args)).rejects.toThrow(message);
  });
});

test('without an abort, the wait lasts for its time and resolves with the value', async () => {
  const world = new TestWorld();
  const { signal } = new AbortController();
  const ended = world
    .candidate('a')
    .wait(HOUR_MS, 'value', { signal })
    .then((value) => [value, world.nowMs]);
  await world.pass(2 * HOUR_MS);
  expect(await ended).toEqual(['value', HOUR_MS]);
  expect(await wait(1, 'value', { signal })).toBe('value');
});
