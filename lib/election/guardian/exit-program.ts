/**
 * The thread that sends the releases while the main thread waits in its last listener of `exit`. It runs as a string:
 * after a change, run `npm run programs`.
 */
import { threadId, workerData } from 'node:worker_threads';
import { EXIT_STATE, type ExitOrders } from './crash-orders.js';
import { deliver } from './delivery.js';

const { orders, endedThreads, state, statuses } = workerData as ExitOrders;

function finish(outcome: number): void {
  Atomics.store(state, 0, outcome);
  Atomics.notify(state, 0);
}

async function releaseAll(): Promise<void> {
  await Promise.allSettled(orders.map(async (one, index) => Atomics.store(statuses, index, await deliver(one))));
  finish(EXIT_STATE.sent);
}

// Node numbers a process's threads from 1, including those that other threads and the module loader start.
if (threadId === endedThreads + 1) void releaseAll();
else finish(EXIT_STATE.otherThread);
