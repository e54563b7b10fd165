/** `tenure tasks <pool>` and `tenure task show|wait|cancel <pool> <key>`. */
import type { Command } from 'commander';
import { formatDuration, formatTime } from '../../../base/durations.js';
import { show } from '../../../base/errors.js';
import { plainText } from '../../../base/plain-text.js';
import type { TaskView } from '../../../workforce/overview.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { parseCount } from '../../option-values.js';
import { asTable, MAX_COLUMN_CHARS, shortened } from '../../output/style.js';
import { POOL_HELP, withPool } from './pool.js';
import { printResults, type WaitFlags } from './task-results.js';

const KEY_HELP = 'the task key, as printed by `tenure submit`';

export function registerTasks(program: Command, toAction: ToAction): void {
  program
    .command('tasks')
    .summary('list the open tasks of a pool')
    .description(
      "Lists open tasks in the order in which they will start. It reads each lane's index, never the whole table.",
    )
    .argument('<pool>', POOL_HELP)
    .option('--limit <number>', 'the maximum number of tasks to list, up to 1000 (default: 50)', parseCount(1, 1000))
    .option('--most <number>', 'deprecated: use --limit', parseCount(1, 1000), 50)
    .option('--dead', 'list the dead tasks of the last week instead')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure tasks shop/sums\n  $ tenure tasks shop/sums --dead\n  $ tenure tasks shop/sums --limit 1000 --json | jq -r '.[] | select(.tries > 2) | .key'`,
    )
    .action(toAction(list));
  const task = program
    .command('task')
    .summary('show, wait for or cancel a task')
    .description('Acts on individual tasks. A finished task is kept for a week.');
  task
    .command('show')
    .summary('show a task')
    .description('Shows the state, tries, worker and payload of a task, and its result or last error.')
    .argument('<pool>', POOL_HELP)
    .argument('<key>', KEY_HELP)
    .addHelpText('after', '\nExamples:\n  $ tenure task show shop/sums order-17')
    .action(toAction(showOne));
  task
    .command('wait')
    .summary('wait for the results of tasks')
    .description(
      'Waits until the tasks finish, and prints the key, state, and result or error of each. Exits with 5 unless ' +
        'all succeeded.',
    )
    .argument('<pool>', POOL_HELP)
    .argument('<key...>', KEY_HELP)
    .option('--timeout <duration>', 'how long to wait (default: no limit)')
    .addHelpText('after', '\nExamples:\n  $ tenure task wait shop/sums order-17 order-18 --timeout 10m')
    .action(toAction<WaitFlags>((call) => withPool(call, (opened) => printResults(call, opened, call.args.slice(1)))));
  task
    .command('cancel')
    .summary('cancel a task')
    .description('Cancels a task. A worker that is running it is not interrupted, but its result is rejected.')
    .argument('<pool>', POOL_HELP)
    .argument('<key>', KEY_HELP)
    .addHelpText('after', '\nExamples:\n  $ tenure task cancel shop/sums order-17')
    .action(toAction(cancel));
}

const HEAD = ['KEY', 'STATE', 'FOR', 'PRIORITY', 'FAILED', 'DEATHS', 'WORKER', 'ERROR'];

interface ListFlags {
  readonly limit?: number;
  readonly most: number;
  readonly dead?: boolean;
}

function list(call: CommandCall<ListFlags>): Promise<number> {
  const { options, print, note, json, style } = call;
  return withPool(call, async ({ pool, title }) => {
    const { deadTasks, openTasks } = await import('../../../workforce/overview.js');
    const limit = options.limit ?? options.most;
    const { tasks, isMore, malformed } = await (options.dead ? deadTasks : openTasks)(pool.context, limit);
    if (options.json) json(tasks);
    else if (tasks.length === 0) note(`No task is ${options.dead ? 'dead' : 'open'} in ${title}.`);
    else for (const line of asTable(HEAD, tasks.map(row), style)) print(line);
    if (isMore)
      note(`tenure: there are more than ${limit}: --limit lists up to 1000, and \`tenure lanes\` counts open tasks.`);
    for (const line of shortened(malformed.map(({ message }) => message))) note(`tenure: ${line}`);
    return malformed.length > 0 ? EXIT.failed : EXIT.done;
  });
}

/** A task's displayed state, and the time spent in it. For a delayed task, the time remaining. */
function progressOf({ state, worker, dueAt = 0 }: TaskView): [string, string] {
  if (state !== 'open') return [state, '-'];
  const lateMs = Date.now() - dueAt;
  if (worker !== undefined) return ['running', formatDuration(Math.max(0, lateMs))];
  return lateMs < 0 ? ['delayed', `${formatDuration(-lateMs)} more`] : ['waiting', formatDuration(lateMs)];
}

function row(task: TaskView): string[] {
  const { key, priority, tries, deaths, worker, error } = task;
  const texts = [worker ?? '-', error ?? '-'].map((text) => plainText(text, MAX_COLUMN_CHARS));
  return [
    plainText(key, MAX_COLUMN_CHARS),
    ...progressOf(task),
    ...[priority ?? '-', tries || '-', deaths || '-'].map(String),
    ...texts,
  ];
}

function showOne(call: CommandCall<object>): Promise<number> {
  const { args, options, print, note, json } = call;
  return withPool(call, async ({ pool, title }) => {
    const { describeTask } = await import('../../../workforce/overview.js');
    const { checkTaskKey } = await import('../../../workforce/tasks/submission.js');
    const task = await describeTask(pool.context, checkTaskKey('key', args[1]));
    if (options.json) json(task ?? null);
    else if (task === undefined) note(`${title} has no task ${show(args[1])}. Finished tasks are kept for a week.`);
    else for (const line of linesOf(task)) print(line);
    return task === undefined ? EXIT.nobody : EXIT.done;
  });
}

function linesOf(task: TaskView): string[] {
  const { key, state, dueAt, worker, tries, deaths, payload, value, error } = task;
  const [how, forMs] = progressOf(task);
  const facts: [string, string | undefined][] = [
    ['state', state === 'open' ? `${how}, ${forMs}` : state],
    ['due', dueAt === undefined ? undefined : formatTime(dueAt)],
    ['worker', worker],
    ['failed', tries > 0 ? `${tries} times` : undefined],
    ['deaths', deaths > 0 ? `${deaths} workers died running it, or lost it` : undefined],
    ['payload', JSON.stringify(payload)],
    ['result', value === undefined ? undefined : JSON.stringify(value)],
    ['error', error],
  ];
  return [
    plainText(key),
    ...facts.flatMap(([name, text]) => (text === undefined ? [] : [`  ${name.padEnd(9)}${plainText(text, 1000)}`])),
  ];
}

function cancel(call: CommandCall<object>): Promise<number> {
  const { args, options, print, note, json } = call;
  const key = args[1]!;
  return withPool(call, async ({ pool, title }) => {
    const cancelled = await pool.cancel(key);
    if (options.json) json({ key, cancelled });
    else if (cancelled) print(`Cancelled ${key} in ${title}.`);
    else note(`${key} in ${title} has already finished or does not exist: nothing was cancelled.`);
    return cancelled ? EXIT.done : EXIT.nobody;
  });
}
