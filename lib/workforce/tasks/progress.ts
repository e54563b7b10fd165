/** Stores the progress that a handler reports: the latest value, at most once per poll. */
import { sleep } from '../../base/clock.js';
import { encodeJson } from '../../base/json-text.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import type { PoolContext } from '../context.js';
import { MAX_PROGRESS_BYTES } from './dynamodb.js';
import type { TaskRecord } from './store.js';
import type { TaskFence } from './task-fence.js';

/** Returns a handler's `progress` function, which stores nothing once one of `until` is set. */
export function progressReporter(
  { tasks, cluster }: PoolContext,
  { key, attempt }: TaskRecord,
  fence: TaskFence,
  ...until: readonly ReadonlyLatch[]
): (value: unknown) => void {
  let latest: string | undefined;
  let stored: string | undefined;
  let isStoring = false;
  const store = async () => {
    isStoring = true;
    while (stored !== latest) {
      // Waiting first spares short tasks the write, which could also conflict with the handler's transaction.
      await sleep(cluster.clock, cluster.pollMs, ...until);
      if (fence.completes || until.some(({ isSet }) => isSet)) return;
      const progress = latest!;
      try {
        if (!(await tasks.progress(key, attempt!, progress)).applied) return;
        stored = progress;
      } catch {
        // It is sent again, and the write of the outcome reports a persistent failure.
      }
    }
    isStoring = false;
  };
  return (value) => {
    latest = encodeJson('The progress', value, MAX_PROGRESS_BYTES) ?? 'null';
    if (!isStoring) void store();
  };
}
