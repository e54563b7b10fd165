import { expect, test } from 'vitest';
import { planWait } from '../../../lib/recipes/wait-plan.js';

const free = { freeInMs: 0, graceMs: 0 };
const held = { freeInMs: 900, graceMs: 0 };
const mine = { ...free, isNext: true };
const promised = { ...free, graceMs: 400 };
const revoked = { ...held, isRevoked: true };

test.each([
  ['takes a free lease', [held, promised, revoked, free], { do: 'take', lease: free }],
  ['prefers the one on which it is next', [free, mine], { do: 'take', lease: mine }],
  ['takes a revoked one if none is free', [held, revoked], { do: 'take', lease: revoked }],
  [
    "waits out another's place in the queue rather than a revoked lease",
    [revoked, promised],
    { do: 'wait', dueMs: 400 },
  ],
  ['waits for the holder even if it is next', [{ ...held, isNext: true }], { do: 'wait', dueMs: 900 }],
])('a waiter %s', (_, leases, plan) => {
  expect(planWait(leases)).toEqual(plan);
});
