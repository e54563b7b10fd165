/** Polls for the results of tasks, and reads at once when their ends are announced. */

import { sleep } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { JsonText } from '../../../base/json-text.js';
import { anySet, firstOf, type ReadonlyLatch } from '../../../base/latch.js';
import type { PoolContext } from '../pool/context.js';
import { untilAnswered } from '../pool/requests.js';
import { batchesOf, checkList } from '../store/batches.js';
import { MAX_READ_BATCH, type TaskReads, type TaskRecord, type TaskState } from '../store/task-record.js';
import { EndWatch } from './end-watch.js';
import { checkTaskKey } from './submission.js';

/** The outcome of a task. */
export interface TaskResult<Result = unknown> {
  /** The task's key. */
  readonly key: string;
  /** How the task has ended. */
  readonly state: Exclude<TaskState, 'open'>;
  /** The value returned by the handler or passed to `task.fence.complete()`, if the task is `done`. */
  readonly value?: Result;
  /** Why it is `failed` or `dead`, or why the value of a `done` task could not be stored. A `cancelled` task keeps its last error. */
  readonly error?: string | undefined;
  /** The number of its failed tries. */
  readonly tries: number;
}

type OnOpen = (task: TaskRecord) => Promise<void> | undefined;

/**
 * Yields results in the order of `keys`.
 * @param onOpen called whenever a poll finds the awaited task open
 */
export async function* resultsOf(
  context: PoolContext,
  keys: Iterable<string>,
  stop: ReadonlyLatch,
  raw: boolean,
  onOpen: OnOpen,
): AsyncGenerator<TaskResult> {
  for (const batch of batchesOf(checkList('`keys`', keys), MAX_READ_BATCH)) {
    for (const key of batch) checkTaskKey('key', key);
    const found: TaskReads = new Map();
    const watch = new EndWatch(context, batch, stop);
    try {
      for (const [at, key] of batch.entries()) {
        if (isOpen(found, key)) {
          const over = firstOf(stop); // do not wait for a read in flight
          const waiting = untilEnded(context, found, watch, batch.slice(at), stop, onOpen);
          await Promise.race([waiting, anySet(over)]).finally(over.release);
        }
        if (stop.isSet) return;
        yield ended(context.pool, key, found.get(key), raw);
      }
    } finally {
      watch.close();
    }
  }
}

const isOpen = (found: TaskReads, key: string): boolean => {
  const task = found.get(key);
  return !found.has(key) || (task !== undefined && 'state' in task && task.state === 'open');
};

/**
 * Reads all keys once, then polls only the first until it has ended, since its result is yielded next. After news from
 * the watch, it reads all of them again, and consistently, because a replica may not have their ends yet.
 */
async function untilEnded(
  context: PoolContext,
  found: TaskReads,
  watch: EndWatch,
  keys: readonly string[],
  stop: ReadonlyLatch,
  onOpen: OnOpen,
): Promise<void> {
  const { clock, pollMs } = context.cluster;
  const first = keys[0]!;
  for (let isPoll = false; !stop.isSet; isPoll = true) {
    const hasNews = watch.takeNews();
    const wanted = isPoll && !hasNews ? [first] : keys.filter((key) => isOpen(found, key));
    const eventual = !hasNews && wanted.every((key) => found.has(key));
    const read = async () => (stop.isSet ? [] : context.tasks.readAll(wanted, { eventual }));
    for (const [key, task] of (await untilAnswered(context, stop, read, 10 * pollMs)) ?? []) {
      if (task !== undefined || !eventual) found.set(key, task); // a replica may not have it yet
    }
    watch.foundEnded(wanted.filter((key) => !isOpen(found, key)));
    const task = found.get(first) as TaskRecord | undefined;
    if (isPoll && task !== undefined) watch.foundByPoll(task);
    if (!isOpen(found, first)) return;
    if (task !== undefined) {
      watch.foundOpen(task);
      await onOpen(task);
    }
    await sleep(clock, pollMs, stop, watch.news);
  }
}

function ended(pool: string, key: string, task: TaskRecord | TenureError | undefined, raw: boolean): TaskResult {
  if (task === undefined) {
    const message = `Pool ${show(pool)} has no task ${show(key)}. Ended tasks are kept for their \`retentionMs\`, by default a week.`;
    throw new TenureError('BadOption', message, { details: { key } });
  }
  if (task instanceof TenureError) throw task;
  const { state, result, error, tries } = task;
  return {
    key,
    state: state as TaskResult['state'],
    ...(result !== undefined && { value: raw ? new JsonText(result) : JSON.parse(result) }),
    ...(error !== undefined && { error }),
    tries,
  };
}
