/** An operator's changes to one open task. */
import { show } from '../../../base/errors.js';
import { badOption, checkKeys } from '../../../base/option-checks.js';
import type { PoolContext } from '../pool/context.js';
import { ringing, updateGroupOf, withRetries } from '../pool/requests.js';
import { Due } from '../store/due.js';
import { expiresAt } from '../store/policy.js';
import type { TaskRecord } from '../store/task-record.js';
import { dueAfter, type RescheduleOptions } from '../submit/submission.js';

export async function cancel(context: PoolContext, key: string): Promise<boolean> {
  const { tasks, cluster, retentionMs, waker, ends } = context;
  const seen = await tasks.read(key);
  const ending = { expiresAt: expiresAt(cluster.clock.now().wall, seen?.retentionMs ?? retentionMs) };
  const task = seen?.state === 'open' ? (await tasks.cancel(seen, ending)).task : seen;
  if (task?.state !== 'cancelled') return false;
  for (const worker of waker.local) worker.cancelled(key);
  ends.announce(key);
  await updateGroupOf(context, task, seen?.state === 'open' ? key : undefined);
  return true;
}

/** Moves a waiting task in the index. */
export async function reschedule(context: PoolContext, key: string, options: RescheduleOptions): Promise<boolean> {
  checkKeys('reschedule()', options, ['delayMs', 'priority']);
  const { tasks, cluster } = context;
  const { delayMs, priority } = options;
  if (delayMs === undefined && priority === undefined)
    throw badOption('The options of reschedule()', 'an object with `delayMs` or `priority`', options);
  const wanted = dueAfter(cluster.clock.now().wall, key, options);
  let task = await withRetries(context, () => tasks.read(key));
  while (task?.state === 'open' && task.attempt === undefined) {
    await updateGroupOf(context, task); // the tasks before it may have just ended
    const ahead = await taskAhead(context, task);
    const { by } = task;
    if (ahead !== undefined) {
      task = await withRetries(context, () => tasks.read(key));
      if (task?.state !== 'open' || task.by !== by) continue; // the group has passed it meanwhile
      const first = `that of the first task of ordered group ${show(task.group)}, which is ${show(ahead)}`;
      throw badOption('`key`', `${first} (the others keep their order)`, key);
    }
    const from = task.due!;
    const { at, delay } = delayMs === undefined ? from : wanted;
    const to = Due.of(priority ?? from.priority, at, key, delay);
    if (to.equals(from)) return true;
    // The item does not say which lane an older release put it in.
    const lanes = task.ordered ? [] : [...Array(await withRetries(context, context.ensureLanes)).keys()];
    task = (await withRetries(context, () => ringing(context, lanes, () => tasks.reschedule(from, to)))).task;
    // If the response was lost, a worker may have claimed the task before the retry. Only a move lets it start so early.
    const now = cluster.clock.now().wall;
    const isClaimed = task?.by === by && task.attempt !== undefined;
    if (isClaimed && to.isReached(now) && !from.isReached(now)) return true;
    if (!to.equals(task?.due)) continue;
    await updateGroupOf(context, task!);
    return true;
  }
  return false;
}

/** The key of the first task of an ordered task's group, if that is another. */
export async function taskAhead(
  context: PoolContext,
  { key, group, ordered }: TaskRecord,
): Promise<string | undefined> {
  const first = ordered ? await withRetries(context, () => context.groups.firstKey(group!)) : undefined;
  return first === key ? undefined : first;
}
