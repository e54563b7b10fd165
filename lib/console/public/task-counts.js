/** Words and links for a pool's failed and dead tasks, which the cluster page and the tasks page share. */

/** A count, which is a lower bound if the console stopped counting. */
export const countOf = (counts, state) => `${counts[state].toLocaleString('en-US')}${counts.isMore[state] ? '+' : ''}`;

/** Such as "3 failed tasks and 1 dead task", or an empty string if there are none. */
export function describeFailures(counts) {
  return ['failed', 'dead']
    .filter((state) => counts?.[state] > 0)
    .map((state) => `${countOf(counts, state)} ${state} ${counts[state] === 1 ? 'task' : 'tasks'}`)
    .join(' and ');
}

export const tasksUrl = (params) => `tasks.html?${new URLSearchParams(params)}`;
