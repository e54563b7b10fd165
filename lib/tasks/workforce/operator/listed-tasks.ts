/** Walks through the list of failed or dead tasks, for an action on all of them. */
import { TenureError } from '../../../base/errors.js';
import type { PoolContext } from '../pool/context.js';
import { readEach, withRetries } from '../pool/requests.js';
import type { Due } from '../store/due.js';
import { isDismissed, MAX_READ_BATCH, type RetryableState, type TaskRecord } from '../store/task-record.js';

interface Batch {
  readonly tasks: readonly TaskRecord[];
  readonly malformed: readonly TenureError[];
}

/** Yields the tasks that are listed in this state now, oldest first, and each at most once. */
export async function* listedTasks(
  context: PoolContext,
  state: RetryableState,
  signal: AbortSignal | undefined,
): AsyncGenerator<Batch> {
  const { tasks } = context;
  const [newest] = await withRetries(context, () => tasks.page(state, { max: 1, lastFirst: true }));
  if (newest === undefined) return;
  // The index lags, so a task may have been dismissed since, or have been retried and ended again.
  const isListed = (task: TaskRecord) => task.state === state && !isDismissed(task) && (task.due?.at ?? 0) <= newest.at;
  const seen = new Set<string>(); // a task may fail again on a worker whose clock is behind
  for (let after: Due | undefined; ;) {
    signal?.throwIfAborted();
    const page = await withRetries(context, () => tasks.page(state, { after, max: MAX_READ_BATCH }));
    const entries = page.filter(({ at }) => at <= newest.at);
    const keys = [...new Set(entries.map(({ key }) => key))].filter((key) => !seen.has(key));
    for (const key of keys) seen.add(key);
    const found = await readEach(context, keys);
    const all = keys.flatMap((key) => found.get(key) ?? []);
    yield {
      tasks: all.filter((task): task is TaskRecord => !(task instanceof TenureError) && isListed(task)),
      malformed: all.filter((task) => task instanceof TenureError),
    };
    if (entries.length < MAX_READ_BATCH) return;
    after = page.at(-1);
  }
}
