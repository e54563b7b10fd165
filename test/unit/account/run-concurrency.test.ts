/** How many parts `npm run e2e -- --aws` runs at once. */
import { expect, test } from 'vitest';
import { readPace, runAtPace } from '../../e2e/aws/account/concurrency.js';

const allows = (ConcurrentExecutions: number, UnreservedConcurrentExecutions: number) => async () => ({
  AccountLimit: { ConcurrentExecutions, UnreservedConcurrentExecutions },
});

test.each([
  ['the usual quota', allows(1_000, 1_000), [1, 2, 3]],
  ["a new account's quota", allows(10, 10), [1, 1, 1]],
  ['a quota that is mostly reserved', allows(100, 10), [1, 1, 1]],
  ['a quota that cannot be read', () => Promise.reject(new Error('denied')), [1, 1, 1]],
])('with %s', async (_, send, expected) => {
  let running = 0;
  const run = async () => {
    const atStart = ++running;
    await Promise.resolve();
    running -= 1;
    return atStart;
  };
  expect(await runAtPace(await readPace({ send }), [run, run, run])).toEqual(expected);
});
