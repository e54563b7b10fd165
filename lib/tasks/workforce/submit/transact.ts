/** Submits tasks within the application's own transaction. */
import { show, TenureError } from '../../../base/errors.js';
import { badOption } from '../../../base/option-checks.js';
import { MAX_TRANSACTION_ITEMS } from '../../../dynamo/transaction.js';
import type { PoolContext } from '../pool/context.js';
import { ringing, waitForHint } from '../pool/requests.js';
import { type TaskWrite, taskWrite } from '../store/task-fence.js';
import { submitIfFree } from '../store/task-store.js';
import { inLane, type ListedTask, type ResolvedTask, resolveEach } from './submission.js';

export async function transact<T>(
  context: PoolContext,
  tasks: Iterable<ListedTask>,
  commit: (writes: TaskWrite[], keys: string[]) => PromiseLike<T>,
): Promise<T> {
  const { tableName, pool, cluster, doorbell, waker } = context;
  if (typeof commit !== 'function') throw badOption('`commit`', 'a function that sends the transaction', commit);
  const byKey = resolveForTransaction(context, tasks);
  const placed = await Promise.all([...byKey.values()].map((task) => inLane(context, task)));
  const scope = { tableName, pool, cluster: cluster.name };
  const writes = placed.map((submission) => taskWrite(scope, submission.due.key, submitIfFree(scope, submission)));
  const lanes = placed.map(({ lane }) => lane);
  const immediate = placed.filter(({ due }) => due.isImmediate);
  if (immediate.length > 0) waker.readPlanAhead();
  // The doorbell stays out of the transaction, or all submitters would conflict. The first ring covers a crash after
  // the commit. The second covers a slow commit, and sends nothing after a quick one.
  const result = await ringing(context, lanes, async () => commit(writes, [...byKey.keys()]));
  const hints = [doorbell.ring(lanes), ...immediate.map(({ lane, due }) => waker.announce({ lane, due }))];
  await waitForHint(context, Promise.allSettled(hints));
  return result;
}

function resolveForTransaction(context: PoolContext, tasks: Iterable<ListedTask>): Map<string, ResolvedTask> {
  const byKey = new Map<string, ResolvedTask>();
  for (const task of resolveEach(context, tasks)) {
    const index = byKey.size;
    const refusal = (why: string) =>
      new TenureError('BadOption', `Task ${index} of the list: ${why}`, { details: { index } });
    if (task.replace || task.submission.ordered)
      throw refusal(`transact() does not support \`${task.replace ? 'replace' : 'ordered'}\`. Use submit() for it.`);
    if (byKey.has(task.key)) throw refusal(`the key ${show(task.key)} is listed twice. Give each task its own.`);
    if (index === MAX_TRANSACTION_ITEMS)
      throw refusal(`a transaction has at most ${MAX_TRANSACTION_ITEMS} items, including yours. Split the list.`);
    byKey.set(task.key, task);
  }
  return byKey;
}
