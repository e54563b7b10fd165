/**
 * Work that grows with the state, as a generator that yields after each slice. The scheduler runs other clients and the
 * cell's heartbeats in between, so the state may change at every `yield`: read from a view that does not.
 *
 * Declare such generators in the module, or as methods. Each one that is declared anew for a request gets its own prototype and
 * hidden class, which only a major garbage collection frees.
 */
import type { Scheduler } from './scheduler.js';

/** A slice should take well below a millisecond. */
export type Sliced<T> = Generator<void, T, void>;

/** The number of cheap steps in a slice, such as visiting or comparing a key. */
export const SLICE_ITEMS = 1_000;

/** Runs all slices now. */
export function runAtOnce<T>(work: Iterator<unknown, T>): T {
  for (;;) {
    const next = work.next();
    if (next.done) return next.value;
  }
}

/**
 * Runs the slices as a runnable of the scheduler. The first ones may run inside this call.
 * @param startsLight lets the first slice overtake the busy runnables, for work that usually has no other
 */
export function runInSlices<T>(scheduler: Scheduler, work: Sliced<T>, { startsLight = false } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const runnable = {
      isReady: true,
      isLight: startsLight,
      step() {
        runnable.isLight = false;
        try {
          const next = work.next();
          if (!next.done) return;
          resolve(next.value);
        } catch (error) {
          reject(error);
        }
        runnable.isReady = false;
      },
    };
    scheduler.wake(runnable);
  });
}

export function* eachInSlices<T>(items: Iterable<T>, visit: (item: T) => void): Sliced<void> {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (++count % SLICE_ITEMS === 0) yield;
  }
}

/**
 * A stable merge sort. It returns a new list.
 * @param sliceItems lower it if comparisons are expensive
 */
export function* sortInSlices<T>(
  items: readonly T[],
  order: (a: T, b: T) => number,
  sliceItems = SLICE_ITEMS,
): Sliced<T[]> {
  if (items.length <= Math.ceil(sliceItems / 4)) return items.toSorted(order);
  const half = items.length >>> 1;
  const left = yield* sortInSlices(items.slice(0, half), order, sliceItems);
  yield;
  const right = yield* sortInSlices(items.slice(half), order, sliceItems);
  if (order(left.at(-1)!, right[0]!) <= 0) return left.concat(right);
  const merged = new Array<T>(items.length);
  for (let l = 0, r = 0; l + r < items.length;) {
    if ((l + r) % sliceItems === 0) yield;
    const isLeft = r === right.length || (l < left.length && order(left[l]!, right[r]!) <= 0);
    merged[l + r] = isLeft ? left[l++]! : right[r++]!;
  }
  return merged;
}
