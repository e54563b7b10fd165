/** Stores the progress that a handler reports: the latest value, at most once per poll. */
import { sleep } from '../../../base/clock.js';
import { encodeJson } from '../../../base/json-text.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import type { TaskFence } from '../store/task-fence.js';
import type { TaskRecord } from '../store/task-record.js';
import { MAX_PROGRESS_BYTES } from '../store/task-store.js';

/** Returns a handler's `progress` function, which stores nothing once `until` is set. */
export function progressReporter(
  context: PoolContext,
  { key, attempt }: TaskRecord,
  fence: TaskFence,
  until: ReadonlyLatch,
): (value: unknown) => void {
  let latest: string | undefined;
  let stored: string | undefined;
  let isStoring = false;
  const { clock, pollMs } = context.cluster;
  const write = async () => {
    const progress = latest!;
    if (fence.completes || until.isSet || !(await context.tasks.progress(key, attempt!, progress)).applied)
      return false;
    stored = progress;
    return true;
  };
  const store = async () => {
    isStoring = true;
    while (stored !== latest) {
      // Waiting first spares short tasks the write, which could also conflict with the handler's transaction.
      await sleep(clock, pollMs, until);
      // The write of the outcome reports a permanent failure.
      if (!(await untilAnswered(context, until, write, pollMs).catch(() => false))) return;
    }
    isStoring = false;
  };
  return (value) => {
    latest = encodeJson('The progress', value, MAX_PROGRESS_BYTES) ?? 'null';
    if (!isStoring) void store();
  };
}
