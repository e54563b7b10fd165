/** A unit test of a pool's handler, which needs no table. */
// #region testing-handler
import type { Task } from 'tenure/workforce';
import { expect, test } from 'vitest';

// In production: pool.work(me, sum)
function sum({ payload, signal }: Pick<Task<number[]>, 'payload' | 'signal'>): number {
  signal.throwIfAborted();
  return payload.reduce((total, n) => total + n, 0);
}

test('the handler adds, unless its task is lost', () => {
  expect(sum({ payload: [1, 2], signal: new AbortController().signal })).toBe(3);
  expect(() => sum({ payload: [1, 2], signal: AbortSignal.abort() })).toThrow();
});
// #endregion
