/**
 * `tenure submit <cluster>/<pool> [payload]`: submits one task, or one per line of a file, and optionally waits for the
 * results.
 */
import { type Command, InvalidArgumentError } from 'commander';
import { show } from '../../../base/errors.js';
import { JsonText } from '../../../base/json-text.js';
import type { Priority, SubmitOptions, Submitted } from '../../../tasks/workforce/index.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { addRules, needs, type Rule } from '../../option-rules.js';
import { parseCount, parseDurationMs } from '../../option-values.js';
import { shortened } from '../../output/style.js';
import { ProgressLine } from '../../output/terminal.js';
import { terminationSignal } from '../../process/termination.js';
import { requestedTasksTable } from '../../tables.js';
import type { Match } from './known-tasks.js';
import { type OpenPool, POOL_HELP, type PoolFlags, TASKS_TABLE_HELP, withPool } from './pool.js';
import type { InputFlags, InputTask } from './task-input.js';
import { printResults, type WaitFlags } from './task-results.js';

interface SubmitFlags extends PoolFlags, WaitFlags, InputFlags {
  readonly group?: string;
  readonly ordered?: boolean;
  readonly priority?: Priority;
  readonly delay?: string;
  readonly maxTries?: number;
  readonly maxDeaths?: number;
  readonly backoff?: string;
  readonly backoffFactor?: number;
  readonly backoffMax?: string;
  readonly retention?: string;
  readonly replace?: boolean;
  readonly wait?: boolean;
}

interface Input {
  readonly tasks: readonly InputTask[];
  /** The options of every task. */
  readonly common: SubmitOptions;
}

type Counts = Record<'read' | 'created' | 'existing' | 'conflicts', number>;

const BATCH_SIZE = 100;

const RULES: readonly Rule[] = [
  needs('--wait', '--timeout'),
  {
    ignored: ['--replace'],
    without: ['--key', '--key-field'],
    reason: 'without --key or --key-field: the task would be added beside the one that it should replace',
    refuse: true,
  },
];

export function registerSubmit(program: Command, toAction: ToAction): void {
  const command = program
    .command('submit')
    .summary('submit tasks to a pool')
    .description(
      'Submits a task and prints its key. With --key the command is idempotent: each key has one task and one ' +
        'result. A known key with a different payload is a conflict: nothing is submitted, and the exit code is 6.\n\n' +
        'With --replace, a task that is waiting or has finished gives way to the new one, so repeating the command ' +
        'runs the task again. A running task stays; if its payload differs, the exit code is 6.\n\n' +
        'With --file each line is a task, and the keys are KEY-1, KEY-2 and so on; blank lines do not count. The ' +
        'file is JSON Lines in UTF-8 or UTF-16. Nothing is submitted unless every line is valid. Standard error ' +
        'shows how many tasks were read, new and already there.\n\n' +
        'The tasks carry the trace context in TRACEPARENT and TRACESTATE, if they are set.',
    )
    .argument('<pool>', POOL_HELP)
    .argument('[payload]', 'JSON, so a string needs quotes: \'"hello"\' (default: standard input)')
    .option('--file <path>', 'submit one task per line; - for standard input')
    .option('--key <text>', 'the idempotency key (default: random)')
    .option(
      '--key-field <name>',
      'take each key from this field of the payload, such as id or order.id; --key is then a prefix',
    )
    .option('--replace', 'replace a waiting or finished task that has the key')
    .option('--group <text>', 'the group of the tasks; they run concurrently, on any worker, unless --ordered')
    .option('--ordered', 'with --group: run the tasks one by one, in submission order')
    .option('--priority <number>', '1 to 3; lower runs first (default: 2)', parseCount(1, 3))
    .option('--delay <duration>', 'delay the start by this long')
    .option('--max-tries <number>', 'fail permanently after this many failed tries (default: 5)', parseCount(1, 100))
    .option('--backoff <duration>', 'the delay after the first failed try (default: 1s)')
    .option(
      '--backoff-factor <number>',
      'multiply each further delay by this, 1 to 100 (default: 3, or 2 with --max-tries or another backoff flag)',
      parseFactor,
    )
    .option('--backoff-max <duration>', 'the longest delay between tries (default: 5m)')
    .option('--retention <duration>', 'keep the finished task and its key for this long, 1m to 366d (default: 7d)')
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
  $ tenure submit shop/sums '[1, 2, 4]' --key order-17 --replace
  $ tenure submit shop/sums --file orders.jsonl --key import-7
  $ tenure submit shop/mail --file customers.jsonl --key welcome --key-field id
  $ list=$(seq 1 100) && printf '%s\\n' "$list" | tenure submit shop/squares --file - --key n --wait --json | jq .value`,
    )
    .action(toAction(submit));
  addRules(command, RULES);
}

async function submit(call: CommandCall<SubmitFlags>): Promise<number> {
  const { args, options, warn } = call;
  // Validated first, because an error after submitting would hide the keys.
  if (options.wait && options.timeout !== undefined) parseDurationMs('--timeout', options.timeout);
  const { inheritedTraceContext, readTasks } = await import('./task-input.js'); // loaded lazily
  const common = { ...submitOptionsOf(options), ...inheritedTraceContext(warn) };
  const tasks = await readTasks(args[1], options, warn);
  const stop = terminationSignal();
  const tasksTable = requestedTasksTable(options.tasksTable);
  return withPool(call, (opened) => submitTo(call, opened, { tasks, common }, stop), { tasksTable });
}

function parseFactor(text: string): number {
  if (/^\d+(\.\d+)?$/.test(text) && Number(text) >= 1 && Number(text) <= 100) return Number(text);
  throw new InvalidArgumentError('It must be a number from 1 to 100, such as 1.5.');
}

function submitOptionsOf(flags: SubmitFlags): SubmitOptions {
  const { group, ordered, priority, maxTries, maxDeaths, backoffFactor: factor, replace } = flags;
  const ms = (flag: string, text: string | undefined) => (text === undefined ? undefined : parseDurationMs(flag, text));
  const initialMs = ms('--backoff', flags.backoff);
  const maxMs = ms('--backoff-max', flags.backoffMax);
  const backoff = (initialMs ?? maxMs ?? factor) === undefined ? undefined : { initialMs, factor, maxMs };
  const delayMs = ms('--delay', flags.delay);
  const retentionMs = ms('--retention', flags.retention);
  return { group, ordered, priority, delayMs, maxTries, maxDeaths, backoff, retentionMs, replace };
}

async function submitTo(
  call: CommandCall<SubmitFlags>,
  opened: OpenPool,
  input: Input,
  stop: AbortSignal,
): Promise<number> {
  const { options, print, note, json } = call;
  const { tasks, matches } = await compareWithPool(options, opened, input.tasks, stop);
  const conflicts = tasks.filter((_, at) => matches[at] === 'conflict');
  const counts = { read: tasks.length, created: 0, existing: 0 };
  const keys: string[] = [];
  if (conflicts.length > 0) counts.existing = matches.filter((match) => match === 'same').length;
  else {
    for await (const [task, submitted] of submitEach(call, opened, { ...input, tasks }, matches, stop)) {
      if (submitted.conflict) {
        conflicts.push(task);
        continue;
      }
      counts[submitted.created ? 'created' : 'existing'] += 1;
      keys.push(submitted.key);
      if (options.replace && !submitted.created && options.file === undefined && !options.json)
        note(`tenure: ${submitted.key} is running with the same payload, and was not replaced.`);
      if (options.wait) continue;
      if (options.json) json(submitted);
      else print(submitted.key);
    }
  }
  if (options.file !== undefined) reportCounts(call, { ...counts, conflicts: conflicts.length });
  if (conflicts.length > 0) return reportConflicts(call, conflicts, counts.created);
  const exitCode = options.wait ? await printResults(call, opened, keys, stop) : EXIT.done;
  return keys.length < tasks.length ? EXIT.timedOut : exitCode;
}

/** Finds the tasks of a file that the pool already has. A single task is compared by the write that submits it. */
async function compareWithPool(
  { file, key, keyField, replace }: SubmitFlags,
  { pool: { context } }: OpenPool,
  given: readonly InputTask[],
  stop: AbortSignal,
): Promise<{ tasks: readonly InputTask[]; matches: Match[] }> {
  if (file === undefined || (key ?? keyField) === undefined) return { tasks: given, matches: [] };
  const { matchesOf, withEarlierNumbering } = await import('./known-tasks.js');
  const tasks = keyField === undefined ? await withEarlierNumbering(context, given, key!) : given;
  if (replace) return { tasks, matches: repeatsIn(tasks) };
  const matches: Match[] = [];
  const progress = new ProgressLine();
  try {
    for await (const match of matchesOf(context, tasks)) {
      if (stop.aborted) break;
      if (matches.push(match) % BATCH_SIZE === 0) progress.show(matches.length, tasks.length, 'keys checked');
    }
  } finally {
    progress.clear();
  }
  return { tasks, matches };
}

/** A line that repeats an earlier one must not replace that line's task, which may have run already. */
function repeatsIn(tasks: readonly InputTask[]): Match[] {
  const seen = new Set<string | undefined>();
  return tasks.map(({ key }) => {
    const match = seen.has(key) ? 'same' : 'new';
    seen.add(key);
    return match;
  });
}

/**
 * Submits the tasks in order, until `stop` aborts or another submitter causes a conflict. A running task does not stop
 * the replacement of the others.
 */
async function* submitEach(
  { note }: CommandCall<SubmitFlags>,
  { pool }: OpenPool,
  { tasks, common }: Input,
  matches: readonly Match[],
  stop: AbortSignal,
): AsyncGenerator<[InputTask, Submitted]> {
  const progress = new ProgressLine();
  const ifRepeated = common.replace
    ? ' Running the command again replaces those too, even if they have finished.'
    : ' It is safe to run the command again: submitted tasks are kept.';
  const again = tasks[0]?.key === undefined ? '' : ifRepeated;
  const send = async (some: readonly InputTask[]) => {
    const listed = some.map(({ json, key }) => ({ payload: new JsonText(json), key, ...common }));
    // A list waits if the one before it has overdrawn the table, so even a file's last task goes as a list.
    if (tasks.length > 1 || listed.length === 0) return pool.submitAll(listed);
    const { payload, ...options } = listed[0]!;
    return [await pool.submit(payload, options)];
  };
  let done = 0;
  try {
    while (done < tasks.length && !stop.aborted) {
      const some = tasks.slice(done, done + BATCH_SIZE);
      const isKnown = (at: number) => matches[done + at] === 'same';
      const sent = await send(some.filter((_, at) => !isKnown(at)));
      const hasConflict = sent.some(({ conflict }) => conflict);
      progress.clear();
      for (const [at, task] of some.entries())
        yield [task, isKnown(at) ? { key: task.key!, created: false } : sent.shift()!];
      if (hasConflict && !common.replace) return;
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

function reportCounts({ options, note }: CommandCall<SubmitFlags>, counts: Counts): void {
  const { read, created, existing, conflicts } = counts;
  const message =
    `${read} ${read === 1 ? 'task' : 'tasks'} read: ${created} ${options.replace ? 'new or replaced' : 'new'}, ${existing} already there` +
    `${conflicts > 0 ? `, ${conflicts} in conflict` : ''}.`;
  note(options.json ? JSON.stringify({ at: Date.now(), event: 'summary', ...counts, message }) : `tenure: ${message}`);
}

function reportConflicts(
  { options, note, json }: CommandCall<SubmitFlags>,
  conflicts: readonly InputTask[],
  created: number,
): number {
  const isFile = options.file !== undefined;
  if (options.json)
    for (const { key, line } of conflicts) json({ key, created: false, conflict: true, ...(isFile && { line }) });
  const lines = conflicts.map(
    ({ key, line }) =>
      `Conflict${isFile ? ` in line ${line}` : ''}: the key ${show(key)} already has a ${options.replace ? 'running ' : ''}task with a different payload.`,
  );
  for (const line of shortened(lines)) note(`tenure: ${line}`);
  const partly = options.replace ? 'Those tasks were left out' : 'Submitting stopped';
  note(`tenure: ${created === 0 ? 'Nothing was submitted' : partly}. ${remedyOf(options)}`);
  return EXIT.conflict;
}

function remedyOf({ replace, file, keyField }: SubmitFlags): string {
  if (replace) return 'A running task cannot be replaced: wait for it or cancel it, and then submit it again.';
  return file !== undefined && keyField === undefined
    ? 'Keys follow the order of the lines, so add new tasks at the end of the file, or submit only those with ' +
        'another --key. For a file that will be edited, use --key-field from the start.'
    : 'Give the new payload another key, or pass --replace to replace the task that has this one.';
}
