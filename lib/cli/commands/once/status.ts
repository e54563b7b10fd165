/** `tenure once status <name> <key>`. */
import type { Command } from 'commander';
import { formatTime } from '../../../base/durations.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { jsonKeyOption, type LockFlags } from '../lock/lock-argument.js';
import { idOf, onceOf, remedies, resolveCommand, titleOf } from './keys.js';

export function registerOnceStatus(once: Command, toAction: ToAction): void {
  once
    .command('status')
    .summary('show whether the work is running, done, or of unknown outcome')
    .description(
      'Shows the last try of a key, by a strongly consistent read. It never shows the result. Exits with 0 if the ' +
        'work is done, with 3 if the next caller would run it, and otherwise with 5.',
    )
    .argument('<name>', 'the kind of work')
    .argument('<key>', 'the piece of work')
    .addOption(jsonKeyOption())
    .addHelpText('after', '\nExamples:\n  $ tenure once status charges order-17')
    .action(toAction(status));
}

async function status(call: CommandCall<LockFlags>): Promise<number> {
  const { options, connection, print, json } = call;
  const id = idOf(call);
  const found = await onceOf(call, id).status();
  if (options.json) json({ ...id, ...(found ?? { state: 'none' }) });
  else if (found === undefined)
    print(`No try is stored for ${titleOf(id)} in ${connection.title}, so the next caller runs the work.`);
  else {
    const { state, token, changedAt } = found;
    const what = state === 'done' ? 'finished' : 'started';
    print(
      `${state}: the work for ${titleOf(id)} was ${what} by ${found.id} at ${formatTime(changedAt)}, with token ${token}.`,
    );
    if (state === 'unknown') for (const line of remedies(options, id, token)) print(line);
    if (found.lacksResult)
      print(`Its result could not be stored. Store one in place of JSON: ${resolveCommand(options, id, token)}`);
  }
  if (found === undefined) return EXIT.nobody;
  return found.state === 'done' ? EXIT.done : EXIT.notDone;
}
