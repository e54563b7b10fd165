/**
 * `tenure submit <cluster>/<pool> [payload]`: submits one task, or one per line of a file, and optionally waits for the
 * results.
 */
import type { Command } from 'commander';
import type { Priority, SubmitOptions, Submitted } from '../../../workforce/index.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { parseCount, parseDurationMs } from '../../option-values.js';
import { ProgressLine } from '../../output/terminal.js';
import { terminationSignal } from '../../process/termination.js';
import { requestedTasksTable } from '../../tables.js';
import { type OpenPool, POOL_HELP, type PoolFlags, TASKS_TABLE_HELP, withPool } from './pool.js';
import type { InputFlags } from './task-input.js';
import { printResults, type WaitFlags } from './task-results.js';

interface SubmitFlags extends PoolFlags, WaitFlags, InputFlags {
  readonly group?: string;
  readonly ordered?: boolean;
  readonly priority?: Priority;
  readonly delay?: string;
  readonly maxTries?: number;
  readonly maxDeaths?: number;
  readonly wait?: boolean;
}

type Task = { readonly payload: unknown } & SubmitOptions;

const BATCH_SIZE = 100;

export function registerSubmit(program: Command, toAction: ToAction): void {
  program
    .command('submit')
    .summary('submit tasks to a pool')
    .description(
      'Submits a task and prints its key. With --key the command is idempotent: each key has one task and one ' +
        'result. With --file the keys are KEY-1, KEY-2 and so on, and nothing is submitted unless every line is ' +
        'valid JSON.',
    )
    .argument('<pool>', POOL_HELP)
    .argument('[payload]', 'JSON, so a string needs quotes: \'"hello"\' (default: standard input)')
    .option('--file <path>', 'submit one task per line; - for standard input')
    .option('--key <text>', 'the idempotency key (default: random)')
    .option(
      '--key-field <name>',
      'take each key from this field of the payload, such as id or order.id; --key is then a prefix',
    )
    .option('--group <text>', 'run all tasks of this group on one worker at a time')
    .option('--ordered', 'with --group: run the tasks one by one, in submission order')
    .option('--priority <number>', '1 to 3; lower runs first (default: 2)', parseCount(1, 3))
    .option('--delay <duration>', 'delay the start by this long')
    .option('--max-tries <number>', 'fail permanently after this many failed tries (default: 5)', parseCount(1, 100))
    .option(
      '--max-deaths <number>',
      'mark the task dead after this many workers have died running it (default: 5)',
      parseCount(2, 100),
    )
    .option('--wait', 'print the results instead of the keys; Ctrl-C stops waiting, but not the tasks')
    .option('--timeout <duration>', 'how long to wait (default: no limit)')
    .option('--tasks-table <name>', TASKS_TABLE_HELP)
    .addHelpText(
      'after',
      `
Examples:
  $ tenure submit shop/sums '[1, 2, 3]' --key order-17 --wait
  $ tenure submit shop/sums --file orders.jsonl --key import-7
  $ seq 1 100 | tenure submit shop/squares --file - --wait --json | jq .value`,
    )
    .action(toAction(submit));
}

async function submit(call: CommandCall<SubmitFlags>): Promise<number> {
  const { options, print, json } = call;
  // Validated first, because an error after submitting would hide the keys.
  if (options.wait && options.timeout !== undefined) parseDurationMs('--timeout', options.timeout);
  const tasks = await tasksOf(call);
  const stop = terminationSignal();
  const submitAll = async (opened: OpenPool) => {
    const keys: string[] = [];
    for await (const submitted of submitEach(call, opened, tasks, stop)) {
      keys.push(submitted.key);
      if (options.wait) continue;
      if (options.json) json(submitted);
      else print(submitted.key);
    }
    if (options.wait) return printResults(call, opened, keys, stop);
    return keys.length < tasks.length ? EXIT.timedOut : EXIT.done;
  };
  return withPool(call, submitAll, { tasksTable: requestedTasksTable(options.tasksTable) });
}

/** Submits the tasks in order, until `stop` aborts. */
async function* submitEach(
  { options, note }: CommandCall<SubmitFlags>,
  { pool }: OpenPool,
  tasks: readonly Task[],
  stop: AbortSignal,
): AsyncGenerator<Pick<Submitted, 'key'>> {
  // A batch does not report which tasks already existed, which --json prints.
  const isBatched = tasks.length > 1 && (options.wait || !options.json);
  const progress = new ProgressLine();
  const again = options.key === undefined ? '' : ' It is safe to run the command again: submitted tasks are kept.';
  let done = 0;
  try {
    while (done < tasks.length && !stop.aborted) {
      const some = tasks.slice(done, done + BATCH_SIZE);
      const submitted = isBatched
        ? (await pool.scatter(some)).map((key) => ({ key }))
        : await Promise.all(some.map(({ payload, ...task }) => pool.submit(payload, task)));
      progress.clear();
      yield* submitted;
      done += some.length;
      if (tasks.length > done) progress.show(done, tasks.length, 'tasks submitted');
    }
  } catch (error) {
    progress.clear();
    if (tasks.length > 1) note(`tenure: At least ${done} of ${tasks.length} tasks were submitted.${again}`);
    throw error;
  }
  progress.clear();
  if (done < tasks.length) note(`tenure: Interrupted: ${done} of ${tasks.length} tasks were submitted.${again}`);
}

/** Reads and validates all tasks before any is submitted. */
async function tasksOf({ args: [, payload], options, warn }: CommandCall<SubmitFlags>): Promise<Task[]> {
  const { group, ordered, priority, delay, maxTries, maxDeaths } = options;
  const delayMs = delay === undefined ? undefined : parseDurationMs('--delay', delay);
  const common = { group, ordered, priority, delayMs, maxTries, maxDeaths };
  const { readTasks } = await import('./task-input.js'); // loaded lazily
  const tasks = await readTasks(payload, options, warn);
  return tasks.map(({ json, key }) => ({ payload: JSON.parse(json), key, ...common }));
}
