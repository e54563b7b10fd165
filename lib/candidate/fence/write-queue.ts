/**
 * The queue of a fence's writes. DynamoDB cancels a transaction while another request uses any of its items, and all
 * transactions and checkpoints of a holder use the fence's item. So they are sent one at a time, in order.
 */
import { setMaxListeners } from 'node:events';
import { realClock, sleep } from '../../base/clock.js';
import { anySet, Latch, onceSet, type ReadonlyLatch } from '../../base/latch.js';

/** By fence, resolves when all calls so far have ended. It is absent while there are none. */
const queues = new WeakMap<object, Promise<void>>();
const closed = new WeakSet<object>();

/**
 * Calls `send` when the earlier calls of all these fences have ended.
 * @param signal rejects the call with its reason, and lets the next one start. `send` must then send nothing more
 */
export function enqueue(
  fences: readonly object[],
  send: (aborted: ReadonlyLatch) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  const aborted = new Latch();
  const unsubscribe = signal && setOnAbort(aborted, signal);
  const earlier = Promise.all(fences.map((fence) => queues.get(fence)));
  const outcome = Promise.race([
    anySet(aborted).then(() => signal?.throwIfAborted()),
    earlier.then(() => send(aborted)),
  ]);
  const ended: Promise<void> = Promise.allSettled([earlier, outcome]).then(() => {
    for (const fence of fences) if (queues.get(fence) === ended) queues.delete(fence);
  });
  for (const fence of fences) queues.set(fence, ended);
  return outcome.finally(unsubscribe);
}

export const hasQueuedWrites = (fence: object): boolean => queues.has(fence);

/** Identifies the last entry of these fences' queues. Undefined if they are empty, or end in different entries. */
export function lastInQueue(fences: readonly object[]): object | undefined {
  const [last, ...others] = fences.map((fence) => queues.get(fence));
  return others.every((other) => other === last) ? last : undefined;
}

/** Whether the fence's writes must send no further request. */
export const isClosed = (fence: object): boolean => closed.has(fence);

/** Closes the queue when it is empty, or after `limitMs`. Calls that are made meanwhile count too. */
export async function closeQueue(fence: object, limitMs: number): Promise<void> {
  if (queues.has(fence)) {
    const emptied = new Latch();
    void whenEmpty(fence).then(() => emptied.set());
    await sleep(realClock, limitMs, emptied);
  }
  closed.add(fence);
}

async function whenEmpty(fence: object): Promise<void> {
  while (queues.has(fence)) await queues.get(fence);
}

/** The calls that share a signal also share a listener, because Node searches all listeners whenever one is added. */
const subscribers = new WeakMap<AbortSignal, { readonly latches: Set<Latch>; readonly unsubscribe: () => void }>();

/** Sets the latch when the signal aborts. Returns a function that unsubscribes. */
export function setOnAbort(latch: Latch, signal: AbortSignal): () => void {
  if (signal.aborted) latch.set();
  const shared = subscribers.get(signal) ?? subscribe(signal);
  subscribers.set(signal, shared);
  shared.latches.add(latch);
  return () => {
    shared.latches.delete(latch);
    if (shared.latches.size > 0) return;
    shared.unsubscribe();
    subscribers.delete(signal);
  };
}

function subscribe(signal: AbortSignal) {
  setMaxListeners(0, signal); // the SDK adds a listener for each fence's request in flight
  const latches = new Set<Latch>();
  const unsubscribe = onceSet(signal, () => {
    for (const latch of latches) latch.set();
  });
  return { latches, unsubscribe };
}
