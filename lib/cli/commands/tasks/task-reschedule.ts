/** `tenure task reschedule <pool> <key>`: changes the due time or the priority of a waiting task. */
import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import type { Priority, TaskView } from '../../../workforce/index.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { parseCount } from '../../option-values.js';
import { KEY_HELP, POOL_HELP, parseDelayMs, withPool } from './pool.js';

interface RescheduleFlags {
  readonly delay?: string;
  readonly priority?: Priority;
}

export function registerReschedule(task: Command, toAction: ToAction): void {
  task
    .command('reschedule')
    .summary('change when a waiting task starts')
    .description(
      'Changes the due time or the priority of a task that is waiting, also between its tries. Exits with 3 if the ' +
        'task is running, has finished or does not exist. A task of an ordered group cannot be rescheduled.',
    )
    .argument('<pool>', POOL_HELP)
    .argument('<key>', KEY_HELP)
    .option('--delay <duration>', 'start this long from now; 0s for at once (default: unchanged)')
    .option('--priority <number>', '1 to 3; lower runs first (default: unchanged)', parseCount(1, 3))
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure task reschedule shop/sums order-17 --delay 2h\n' +
        '  $ tenure task reschedule shop/sums order-17 --delay 0s --priority 1',
    )
    .action(toAction(reschedule));
}

function reschedule(call: CommandCall<RescheduleFlags>): Promise<number> {
  const { args, options, print, note, json } = call;
  const key = args[1]!;
  const { delay, priority } = options;
  if (delay === undefined && priority === undefined)
    throw usage('Say what to change: pass --delay, as in --delay 2h or --delay 0s, or --priority, or both.');
  const delayMs = delay === undefined ? undefined : parseDelayMs('--delay', delay);
  return withPool(call, async ({ pool, title }) => {
    const rescheduled = await pool.reschedule(key, { delayMs, priority });
    if (options.json) json({ key, rescheduled });
    else if (rescheduled) print(`Rescheduled ${key} in ${title}.`);
    else note(refusalOf(title, key, await pool.get(key)));
    return rescheduled ? EXIT.done : EXIT.nobody;
  });
}

function refusalOf(title: string, key: string, task: TaskView | undefined): string {
  if (task === undefined) return `${title} has no task ${show(key)}. It may have expired.`;
  const why =
    task.state === 'open'
      ? 'it is running. Only waiting tasks can be rescheduled.'
      : `it is ${task.state}. To use its key again, submit it with --replace.`;
  return `${key} in ${title} was not rescheduled: ${why}`;
}
