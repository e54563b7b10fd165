/** A text that an import leaves beside a cell, for the next import. Gateways do not read it. */
import { realClock } from '../../base/clock.js';
import { isTransient } from '../../base/errors.js';
import { systemRandom } from '../../base/random.js';
import { retry } from '../../base/retry.js';
import { toItem } from '../../dynamo/item.js';
import { type CellPlace, FORMAT, getItem, keyIn, putItem } from '../cell/storage/place.js';

export interface ImportNote {
  read(): Promise<string | undefined>;
  write(text: string): Promise<void>;
}

/** The import itself may be using up the table's capacity. */
const TRIES = 20;
const MAX_DELAY_MS = 5_000;

function retried<T>(send: () => Promise<T>): Promise<T | undefined> {
  const shouldRetry = (error: unknown, failures: number): boolean => {
    if (!isTransient(error) || failures >= TRIES) throw error;
    return true;
  };
  return retry({ clock: realClock, random: systemRandom }, send, { maxDelayMs: MAX_DELAY_MS, shouldRetry });
}

export function noteInTable(place: CellPlace): ImportNote {
  const key = keyIn(place, 'import');
  return {
    read: async () => (await retried(() => getItem(place, key)))?.note?.S,
    write: (note) => retried(() => putItem(place, { ...key, ...toItem({ format: FORMAT, note }) })),
  };
}

const inMemory = new WeakMap<object, string>();

/** @param stores those of a cell in memory */
export const noteInMemory = (stores: object): ImportNote => ({
  read: async () => inMemory.get(stores),
  write: async (note) => void inMemory.set(stores, note),
});
