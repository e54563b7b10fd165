/** Words for the state of a whole pool, which the overview and the tasks page share. */

import { describeFailures, isPaused } from './task-counts.js';
import { span } from './units.js';

const PROBLEMS = {
  noWorker: 'Tasks are waiting, and there is no worker',
  deadWorkers: 'Tasks are waiting, and all workers are dead',
  stalled: 'Tasks are waiting, and no worker takes them',
  behind: 'Tasks have been waiting for over 15 minutes',
};

const plural = (n, noun, isMore) =>
  `${n.toLocaleString('en-US')}${isMore ? '+' : ''} ${noun}${n === 1 && !isMore ? '' : 's'}`;

export const describeFailingLanes = (n) => plural(n, 'failing lane');

/** `status` is the mark. A pause explains why tasks wait, so it hides that problem. */
export function poolStatus({ counts, paused, activity, runsShards, failingLanes = 0 }) {
  if (runsShards) return shardsStatus(activity.workers, failingLanes);
  const failures = describeFailures(counts);
  const problem = isPaused(paused) ? undefined : PROBLEMS[activity?.problem];
  const status = failures || problem ? 'down' : isPaused(paused) ? 'draining' : 'up';
  if (isPaused(paused)) return { status, text: `Paused${failures && `, with ${failures}`}` };
  if (problem) return { status, text: `${problem}${failures && `. Also ${failures}`}` };
  return { status, text: failures || 'No failed or dead tasks' };
}

function shardsStatus({ live }, failingLanes) {
  if (live === 0) return { status: 'down', text: 'No worker owns its lanes' };
  if (failingLanes > 0) return { status: 'down', text: describeFailingLanes(failingLanes) };
  return { status: 'up', text: 'No lane is failing' };
}

function describeWorkers({ live, ready, unconfirmed, dead }) {
  const others = [
    live > ready && `${live - ready} of them taking no tasks`,
    unconfirmed > 0 && `${unconfirmed} with an old heartbeat`,
    dead > 0 && `${dead} dead`,
  ];
  return [live === 0 ? 'No live worker' : plural(live, 'live worker'), ...others.filter(Boolean)].join(', ');
}

/** Whole sentences about the workers and the backlog. */
export function describeActivity({ workers, due, isMore, oldestMs }, runsShards) {
  if (runsShards) return `${describeWorkers(workers)}.`;
  const backlog = due === 0 ? 'No task is due.' : `${plural(due, 'task', isMore)} due or running.`;
  const oldest = oldestMs === undefined ? '' : ` The oldest has waited for ${span(oldestMs)}.`;
  return `${describeWorkers(workers)}. ${backlog}${oldest}`;
}
