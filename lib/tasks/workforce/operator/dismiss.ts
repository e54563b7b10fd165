/**
 * Takes failed and dead tasks out of the index, from which all lists, counts and alarms of such tasks come. The write is
 * conditional on the task's `by`, so it never hides a task that has been retried or replaced since it was read.
 */
import type { TenureError } from '../../../base/errors.js';
import type { PoolContext } from '../pool/context.js';
import { withRetries } from '../pool/requests.js';
import { settleAll } from '../store/batches.js';
import type { RetryableState, TaskRecord } from '../store/task-record.js';
import { listedTasks } from './listed-tasks.js';

/** Options of `Workforce.dismiss`. */
export interface DismissOptions {
  /**
   * Dismiss only if the task has been retried exactly this often, as `get()` reports. The call then cannot hide a later
   * failure that you have not seen. Default: any number.
   */
  readonly retries?: number;
}

/** The result of `Workforce.dismissAll`. */
export interface Dismissed {
  /** The number of tasks that were dismissed. */
  readonly dismissed: number;
  /** One error per malformed task, which was left as it is. */
  readonly malformed: readonly TenureError[];
}

export async function dismissTask(context: PoolContext, key: string, options: DismissOptions): Promise<boolean> {
  const task = await withRetries(context, () => context.tasks.read(key));
  if (task?.state !== 'failed' && task?.state !== 'dead') return false;
  if (options.retries !== undefined && options.retries !== (task.retries ?? 0)) return false;
  return dismiss(context, task);
}

export async function dismissAll(
  context: PoolContext,
  state: RetryableState,
  signal?: AbortSignal,
): Promise<Dismissed> {
  const result = { dismissed: 0, malformed: [] as TenureError[] };
  const dismissAndCount = async (task: TaskRecord) => {
    if (await dismiss(context, task)) result.dismissed += 1;
  };
  for await (const { tasks, malformed } of listedTasks(context, state, signal)) {
    result.malformed.push(...malformed);
    await settleAll(tasks.map(dismissAndCount));
  }
  return result;
}

async function dismiss(context: PoolContext, task: TaskRecord): Promise<boolean> {
  return (await withRetries(context, () => context.tasks.dismiss(task))).applied;
}
