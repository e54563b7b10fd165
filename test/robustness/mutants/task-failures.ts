/** Mutants of failed tasks: explicit retries, results that cannot be stored, and parents of a closing pool. */
import { at, type Mutant } from './mutant.js';

const tasks = at('lib/tasks/workforce/store/task-store.ts');
const redrive = at('lib/tasks/workforce/operator/redrive.ts');
const claim = at('lib/tasks/workforce/run/task-try.ts');
const wait = at('lib/tasks/workforce/submit/parent-wait.ts');

const TWICE = { scenario: 'a retry lands a second time after its task has failed again' };
const PARENT = { scenario: 'the only pool closes while a handler awaits a task that has not started' };

export const TASK_FAILURE_MUTANTS: readonly Mutant[] = [
  {
    number: 490,
    name: 'a delayed retry opens a task that has failed again',
    breaks: 'S16',
    patches: [tasks("is('by', seen.by), ", '')],
    by: TWICE,
  },
  {
    number: 491,
    name: 'a retry keeps the claim of the earlier run',
    breaks: 'S16',
    patches: [tasks("['attempt', 'worker', 'error',", "['worker', 'error',")],
    by: { scenario: 'a dead task is retried, and results of its first run land late' },
  },
  {
    number: 492,
    name: 'a retried task leaves its ordered group',
    breaks: 'S23',
    patches: [redrive('const { key, group, ordered, priority', 'const ordered = false; const { key, group, priority')],
    by: { scenario: 'a retried task of an ordered group runs after those that were submitted meanwhile' },
  },
  {
    number: 493,
    name: 'a retried task keeps its TTL',
    breaks: 'L7',
    patches: [tasks("'progress', 'expiresAt',", "'progress',")],
    by: TWICE,
  },
  {
    number: 494,
    name: 'a retry does not recognize its own write in a refusal',
    breaks: 'it is retried',
    patches: [redrive('.task?.by === by;', '.applied;')],
    by: { scenario: 'a retry whose response is lost reports that it applied' },
  },
  {
    number: 495,
    name: 'a result that cannot be stored is a failed try',
    breaks: 'it ran once',
    patches: [
      claim(
        'const { message, cause } =',
        "return this.#record({ ending: { is: 'threw', error } }); const { message, cause } =",
      ),
    ],
    by: { scenario: 'a handler returns a value that cannot be stored' },
  },
  {
    number: 496,
    name: 'a parent fails because its pool closes',
    breaks: 'the parent is handed back',
    patches: [wait('this.parent.isInterrupted = true;', '')],
    by: PARENT,
  },
  {
    number: 497,
    name: 'a closing pool waits for a task that only it could run',
    breaks: 'the pool has closed',
    patches: [wait('if (idleMs < PATIENCE.polls * pollMs) return;', 'if (idleMs < 1e9) return;')],
    by: PARENT,
  },
];
