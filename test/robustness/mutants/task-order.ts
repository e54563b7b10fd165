/** Mutants of the order in which waiting tasks start. */
import { at, type Mutant } from './mutant.js';

const queue = at('lib/tasks/workforce/run/task-queue.ts');
const turnIn = (where: string) => ({ scenario: `old tasks get their turn in ${where}` });

export const TASK_ORDER_MUTANTS: readonly Mutant[] = [
  {
    number: 910,
    name: "a worker takes another's tasks from the end of its query, however old the first ones are",
    breaks: 'L10',
    patches: [
      queue('tasks.sort((a, b) => this.#compare(a, b))', 'tasks.sort((a, b) => a.due.priority - b.due.priority)'),
    ],
    by: turnIn('the lane of a busy worker'),
  },
  {
    number: 911,
    name: "a worker's own tasks always go first in a lane that it shares",
    breaks: 'L10',
    patches: [
      queue(
        'tasks.sort((a, b) => this.#compare(a, b))',
        'tasks.sort((a, b) => Number(b.isOwn) - Number(a.isOwn) || this.#compare(a, b))',
      ),
    ],
    by: turnIn('a lane that a busy worker shares'),
  },
  {
    number: 912,
    name: 'a lane that has fallen behind is queried only in its turn',
    breaks: 'L10',
    patches: [queue('new Set(this.#laggingLanes())', 'new Set<number>()')],
    by: turnIn('more lanes than a worker queries in a poll'),
  },
  {
    number: 913,
    name: "another worker's old task counts as much newer than it is",
    breaks: 'L10',
    patches: [queue('WAIT_STEP ** (steps - 1)', 'WAIT_STEP ** (steps - 5)')],
    by: turnIn('a backlog that has built up beside a busy worker'),
  },
];
