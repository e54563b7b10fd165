/** `tenure task cancel <pool> [key]`: cancels one task, or all waiting tasks of a pool or a group. */
import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import type { CommandCall, ToAction } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { addRules, type Rule } from '../../option-rules.js';
import { withProgress } from '../../output/progress.js';
import { shortened } from '../../output/style.js';
import { terminationSignal } from '../../process/termination.js';
import { KEY_HELP, type OpenPool, POOL_HELP, withPool } from './pool.js';
import { reportAction } from './task-action.js';

interface CancelFlags {
  readonly all?: boolean;
  readonly group?: string;
  readonly yes?: boolean;
}

const RULES: readonly Rule[] = [
  { ignored: ['--yes'], without: ['--all', '--group'], reason: 'without --all or --group' },
];

export function registerCancel(task: Command, toAction: ToAction): void {
  const command = task
    .command('cancel')
    .summary('cancel a task, or all waiting tasks')
    .description(
      'Cancels a task. A worker that is running it is told to stop, and its result is rejected. With --all or ' +
        '--group, it counts the waiting tasks, asks, and cancels those. The tasks of a dead worker count as waiting. ' +
        'Running tasks and those that arrive later are left alone. If it is interrupted, it exits with 4, and can be ' +
        'run again.',
    )
    .argument('<pool>', POOL_HELP)
    .argument('[key]', KEY_HELP)
    .option('--all', 'cancel all waiting tasks, due or not')
    .option('--group <name>', 'cancel all waiting tasks of this group')
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure task cancel shop/sums order-17\n  $ tenure task cancel shop/sums --all\n' +
        '  $ tenure task cancel shop/sums --group account-7 --yes',
    )
    .action(toAction(cancel));
  addRules(command, RULES);
}

function cancel(call: CommandCall<CancelFlags>): Promise<number> {
  const { all, group } = call.options;
  const key = call.args[1];
  const isBulk = all === true || group !== undefined;
  if (key === undefined) {
    if (!isBulk) throw usage('Name the task to cancel, or pass --all or --group to cancel all waiting tasks.');
    return withPool(call, (opened) => cancelWaiting(call, opened));
  }
  if (isBulk) throw usage(`${all ? '--all' : '--group'} cancels many tasks, so it cannot be combined with a key.`);
  return withPool(call, async (opened) => reportAction(call, opened, key, 'cancelled', await opened.pool.cancel(key)));
}

const tasks = (count: number, kind: string): string =>
  `${count.toLocaleString('en-US')} ${kind} ${count === 1 ? 'task' : 'tasks'}`;

async function cancelWaiting(call: CommandCall<CancelFlags>, { pool, title, lookedIn }: OpenPool): Promise<number> {
  const { options, print, note, json } = call;
  const { group } = options;
  const { BulkCancellation } = await import('../../../tasks/workforce/operator/cancel-all.js');
  const bulk = new BulkCancellation(pool.context, group);
  const place = group === undefined ? title : `group ${show(group)} of ${title}`;
  await withProgress(
    () => `Counting: ${tasks(bulk.waiting, 'waiting')} so far`,
    () => bulk.find(),
  );
  const found = tasks(bulk.waiting, 'waiting');
  if (bulk.waiting > 0 && !options.yes) {
    note(`Found ${found} and ${tasks(bulk.running, 'running')} in ${place}.`);
    const question = `Cancel ${found}? A cancelled task cannot be retried.`;
    if (!(await confirmed('Cancelling all waiting tasks', question))) throw new Failure('No task was cancelled.');
  }
  const signal = terminationSignal();
  const progress = () => `Cancelled ${bulk.cancelled.toLocaleString('en-US')} of ${found}`;
  let isComplete = false;
  try {
    await withProgress(progress, () => bulk.cancel(signal));
    isComplete = true;
  } catch (error) {
    if (error !== signal.reason) throw error;
  } finally {
    const { waiting, cancelled, running, malformed } = bulk;
    if (options.json)
      json({ pool: title, group, waiting, cancelled, running, malformed: malformed.length, isComplete });
    else print(`${progress()} in ${place}.${running > 0 ? ` Left ${tasks(running, 'started')} alone.` : ''}`);
  }
  if (bulk.waiting === 0 && !options.json) print(lookedIn);
  if (!isComplete) throw new Failure('Interrupted. To cancel the rest, run the command again.', EXIT.timedOut);
  for (const line of shortened(bulk.malformed.map(({ message }) => message))) note(`tenure: ${line}`);
  if (bulk.malformed.length > 0) throw new Failure('Malformed tasks were not cancelled.');
  return EXIT.done;
}
