/** `tenure brake release <cluster>`: the silent members are dead, an operator says, however many they are. */
import type { Command } from 'commander';
import { showMs } from '../../../base/durations.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { terminationSignal } from '../../process/termination.js';

export function registerBrake(program: Command, toAction: ToAction): void {
  const brake = program
    .command('brake')
    .summary('the brake of a cluster: many members are silent at once')
    .description(
      'If many members of a cluster fall silent at once, as a rule the network has failed and not they: the brake keeps them as ' +
        'members for a while.',
    );
  brake
    .command('release')
    .summary('expire all silent members now')
    .description(
      'Watches the members for one lease, and then expires all that sent no heartbeat in that time. A member that lives is never ' +
        'expired. Use it if you know that the silent members are dead. Ctrl-C before the end expires none.',
    )
    .argument('<cluster>', 'the name of the cluster')
    .addHelpText('after', '\nExamples:\n  $ tenure brake release shop')
    .action(toAction(release));
}

async function release({ words, connection, options, print, note, json }: CommandCall<object>): Promise<number> {
  await using cluster = await connection.cluster(words[0]!);
  const signal = terminationSignal();
  note(`tenure: The members of ${cluster.name} are watched for one lease.`);
  const began = performance.now();
  const expired = await cluster.releaseBrake({ signal });
  const ids = expired.map(({ id }) => id);
  const isInterrupted = signal.aborted && ids.length === 0;
  if (options.json) json({ expired: ids });
  else if (isInterrupted) note('tenure: Interrupted: no member was expired.');
  else if (ids.length === 0) print('No member is silent: none was expired.');
  else print(`After ${showMs(performance.now() - began)} without a heartbeat, these were expired: ${ids.join(', ')}.`);
  return isInterrupted ? EXIT.timedOut : EXIT.done;
}
