/** Says in sentences what a task is doing or waiting for, and what an operator can do about it. */
import { formatDuration } from '../../../base/durations.js';
import { isTenureError, show } from '../../../base/errors.js';
import { isSuspect, mayBeLastStart } from '../blame/blame.js';
import type { PoolContext } from '../pool/context.js';
import { withRetries } from '../pool/requests.js';
import type { TaskRecord } from '../store/task-record.js';
import { taskAhead } from './operations.js';
import { unlessDenied } from './overview.js';
import { type PoolWorkers, readWorkers, watchWorkers } from './worker-liveness.js';

const ISOLATION =
  'It may also wait for other tasks that were lost repeatedly, because their last two starts run apart.';
const RESTART = 'The task starts again once a live worker takes it over.';

/** @param mayWait whether to wait for a worker's next heartbeat if its last seems old */
export async function explain(context: PoolContext, key: string, { mayWait = false } = {}): Promise<string> {
  const read = () => withRetries(context, () => context.tasks.read(key));
  const task = await read();
  if (task === undefined) return `There is no task ${show(key)}. It may have expired.`;
  const { state, worker, retries } = task;
  const title = `Task ${show(key)}`;
  const history = retries === undefined ? '' : ` again, after retry ${retries}`;
  if (state === 'failed' || state === 'dead') return `${title} is ${state}${history}. To run it again, retry it.`;
  if (state !== 'open') return `${title} is ${state}. To run it again, replace it.`;
  if (worker === undefined) {
    const obstacles = [...delayOf(context, task), ...(await obstaclesOf(context, task))];
    if (obstacles.length > 0) return obstacles.join(' ');
  }
  const isInDoubt = ({ counts, of }: PoolWorkers) =>
    worker === undefined ? counts.live === 0 && counts.unconfirmed > 0 : of(worker).is === 'unconfirmed';
  const workers = await (mayWait ? watchWorkers(context, isInDoubt) : readWorkers(context)).catch(unlessDenied);
  // A worker that has finished the task and left meanwhile has not died with it.
  const now = await read();
  if (now?.state !== 'open' || now.attempt !== task.attempt) return explain(context, key);
  if (worker !== undefined) return describeRun(context, task, workers);
  return `${title} is due, and ${awaitedWorker(workers)}${isolationOf(task)}`;
}

function delayOf({ cluster }: PoolContext, task: TaskRecord): string[] {
  const { key, due, tries, claims } = task;
  if (due!.isReached(cluster.clock.now().wall)) return [];
  const failures = tries === 1 ? 'a failed try' : `${tries} failed tries`;
  const causes = [...(tries > 0 ? [failures] : []), ...(mayBeLastStart(task) ? [lostStarts(claims)] : [])];
  const why = causes.length === 0 ? '' : `, as a backoff after ${causes.join(' and ')}`;
  return [`Task ${show(key)} waits until ${new Date(due!.at).toISOString()}${why}. To run it now, reschedule it.`];
}

const isolationOf = (task: TaskRecord): string =>
  isSuspect({ ...task, claims: task.claims + 1 }) ? ` ${ISOLATION}` : '';

const lostStarts = (count: number): string => (count === 1 ? 'a lost start' : `${count} lost starts`);

/** The waits with which guardians delay a start that may be the task's last. */
function lastStartOf(task: TaskRecord, { savedMs = 0, isCrashing }: Partial<PoolWorkers['takeover']>): string {
  const totalMs = (task.savedMs ?? 0) + savedMs;
  const waits = [
    ...(totalMs > 0 ? [`for the ${formatDuration(totalMs)} that guardians may have saved`] : []),
    ...(isCrashing ? ["until the pool's crashes have stopped"] : []),
  ];
  if (waits.length === 0 || !mayBeLastStart({ ...task, claims: task.claims + 1 })) return '';
  return ` That start may be its last, so it first waits ${waits.join(', and ')}.`;
}

/** The next step for a task whose worker is gone. */
function restartOf(task: TaskRecord, takeover: Partial<PoolWorkers['takeover']>): string {
  const saved = lastStartOf(task, takeover);
  if (!mayBeLastStart(task)) return RESTART + saved + isolationOf(task);
  return (
    `After ${lostStarts(task.claims)}, with \`maxDeaths\` ${task.maxDeaths}, a live worker waits up to four leases ` +
    `before it starts the task again or gives it up as dead.${saved}${isolationOf(task)}`
  );
}

function awaitedWorker(workers: PoolWorkers | undefined): string {
  if (workers === undefined || workers.counts.ready > 0) return 'waits for a worker with a free slot.';
  const { live, unconfirmed, dead } = workers.counts;
  if (live > 0)
    return "waits for a worker. The pool's workers take no tasks: each is closing, or its status is not `up`.";
  if (unconfirmed > 0)
    return "waits for a worker. The last heartbeats of the pool's workers seem old: they have stopped, or a clock is wrong.";
  if (dead > 0) return "waits for a worker. The pool's workers are all dead, so start one.";
  return 'waits for a worker. The pool has no worker now. Start one, unless a Lambda worker is invoked each minute.';
}

async function describeRun(context: PoolContext, task: TaskRecord, workers: PoolWorkers | undefined): Promise<string> {
  const title = `Task ${show(task.key)}`;
  const { is, id, silentMs = 0, pausedMs = 0 } = workers?.of(task.worker!) ?? { is: 'unknown' };
  const name = id === undefined ? 'its worker' : `its worker ${show(id)}`;
  const silence = formatDuration(silentMs);
  const restart = restartOf(task, workers?.takeover ?? {});
  if (pausedMs > 0) {
    const pause = `The pool has just taken over from another crash, so it waits at least ${formatDuration(pausedMs)} more.`;
    return `${title} was running, but ${name} has crashed. ${pause} ${restart}`;
  }
  if (is === 'gone') return `${title} was running, but ${name} is dead or has lost its lease. ${restart}`;
  if (is === 'dead')
    return `${title} was running, but ${name} is dead: it has sent no heartbeat for ${silence}. ${restart}`;
  if (is === 'unconfirmed') {
    const doubt = 'Either the worker has stopped, and another must take the task over, or a clock is wrong.';
    return `${title} has started, but the last heartbeat of ${name} is dated ${silence} ago. ${doubt}`;
  }
  const liveness = is === 'live' ? `Its worker ${show(id)} is alive.` : "Its worker's heartbeats cannot be read.";
  return [`${title} is running.`, liveness, ...(await awaitedChild(context, task)), 'Wait for it, or cancel it.'].join(
    ' ',
  );
}

async function awaitedChild(context: PoolContext, task: TaskRecord): Promise<string[]> {
  const child = await withRetries(context, () => context.awaited.of(task));
  if (child === undefined) return [];
  const title = `task ${show(child.key)}`;
  if (child.pool !== context.fullName) return [`Its handler last waited for ${title} of pool ${show(child.pool)}.`];
  const isOpen = (await withRetries(context, () => context.tasks.read(child.key)))?.state === 'open';
  return isOpen ? [`Its handler waits for the result of ${title}.`] : [];
}

/**
 * Why an operator's action was refused, or has no effect yet; undefined if nothing holds it back. A failed read only
 * costs the reason, because the action's outcome is known.
 */
export async function reasonOf(context: PoolContext, key: string, isApplied: boolean): Promise<string | undefined> {
  try {
    return await (isApplied ? whyHeldBack(context, key) : explain(context, key));
  } catch (error) {
    if (isTenureError(error)) return undefined;
    throw error;
  }
}

async function whyHeldBack(context: PoolContext, key: string): Promise<string | undefined> {
  const task = await context.tasks.read(key);
  if (task?.state === 'cancelled' && task.ordered && (await context.groups.firstKey(task.group!)) === key)
    return `Ordered group ${show(task.group)} continues once the handler of task ${show(key)} has returned.`;
  if (task?.state !== 'open' || task.attempt !== undefined) return undefined;
  return (await obstaclesOf(context, task)).join(' ') || undefined;
}

async function obstaclesOf(context: PoolContext, task: TaskRecord): Promise<string[]> {
  const title = `Task ${show(task.key)}`;
  const obstacles: string[] = [];
  const ahead = await taskAhead(context, task);
  if (ahead !== undefined) {
    const remedy =
      (await withRetries(context, () => context.tasks.read(ahead)))?.state === 'cancelled'
        ? 'That task is cancelled, and the group continues once its handler has returned.'
        : 'The group continues once that task has ended or is cancelled.';
    obstacles.push(`${title} waits behind ${show(ahead)} in ordered group ${show(task.group)}. ${remedy}`);
  }
  const { pausedAt } = await withRetries(context, () => context.doorbell.read({ consistent: true }));
  if (pausedAt !== undefined) obstacles.push(`${title} cannot start while the pool is paused.`);
  return obstacles;
}
