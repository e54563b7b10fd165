/**
 * Orders a process's unconditional writes of one configuration. Each write needs the version before it, so concurrent ones
 * would all be refused but one, again and again.
 */
import type { RecipeContext } from './context.js';

/** The version that the last queued write leaves. It rejects if that write, or one before it, has failed. */
const byClient = new WeakMap<object, Map<string, Promise<number>>>();

/**
 * After a failure, the waiting writes all go at once, so that an outage does not make each wait for the timeouts of the others.
 * @param write receives the version that the write before it has left, if there was one
 */
export function queueWrite<T extends { readonly current: { readonly version: number } | undefined }>(
  { clock, givenClient, tableName, name }: RecipeContext,
  write: (version: number | undefined) => Promise<T>,
): Promise<T> {
  const owner = givenClient ?? clock; // another client may lead to a table of the same name in another Region
  const queues = byClient.get(owner) ?? new Map<string, Promise<number>>();
  const key = `${tableName} ${name}`;
  const before = queues.get(key);
  const result = before === undefined ? write(undefined) : before.then(write, () => write(undefined));
  const version = Promise.all([before, result]).then(([, { current }]) => current?.version ?? 0);
  byClient.set(owner, queues.set(key, version));
  const leave = (): void => {
    if (queues.get(key) === version) queues.delete(key);
  };
  version.then(leave, leave);
  return result;
}
