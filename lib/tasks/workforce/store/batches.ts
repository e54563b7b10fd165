/** Helpers for processing lists in batches. */
import { badOption } from '../../../base/option-checks.js';

/** @throws TenureError `BadOption` */
export function checkList<T>(what: string, all: Iterable<T>): Iterable<T> {
  if (typeof all !== 'object' || !all?.[Symbol.iterator]) throw badOption(what, 'a list', all);
  return all;
}

export function* batchesOf<T>(all: Iterable<T>, size: number): Generator<T[], void, undefined> {
  let batch: T[] = [];
  for (const one of all) {
    batch.push(one);
    if (batch.length < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Like `Promise.all`, but rejects only after all have settled. */
export async function settleAll(all: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(all);
  await Promise.all(all);
}
