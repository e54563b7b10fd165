/** The use of a pool whose plan was written by release 0.15, which stores none. */
import { expect, test } from 'vitest';
import { nextUse } from '../../../../../lib/tasks/workforce/lanes/pool-use.js';

const ACKS = { tasks: { hasTasks: false }, shards: {} };

test.each([
  { gone: 'tasks', ready: 'shards', use: 'tasks' },
  { gone: 'shards', ready: 'shards', use: 'shards' },
  // The workers of tasks of an early release look like owners of shards.
  { gone: 'shards', ready: 'tasks', use: 'tasks' },
])('after a worker of $gone, a new one of $ready finds a pool of $use', ({ gone, ready, use }) => {
  const acks = new Map([
    ['gone', ACKS[gone]],
    ['new', ACKS[ready]],
  ]);
  expect(nextUse({ lanes: [{ owner: 'gone' }] } as never, acks, ['new'])).toBe(use);
});
