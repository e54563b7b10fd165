/** `tenure history <election>`: the leadership changes that are still in the table's stream. */
import type { Command } from 'commander';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { inColumns } from '../../output/style.js';
import { allChanges, changeJson, changeRow } from './leader-changes.js';

export function registerHistory(program: Command, toAction: ToAction): void {
  program
    .command('history')
    .summary('list the leadership changes of the last 24 hours')
    .description(
      "Lists the leadership changes of the last 24 hours, in order. It reads the table's whole stream, including " +
        'the heartbeats of all elections, so it can be slow.\n\n' +
        'The stream must have new and old images, as the CDK app and `tenure table create` configure it. Global ' +
        'tables are not supported: their stream allows only one reader, the event publisher.',
    )
    .argument('<election>', 'the election name')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure history billing\n  $ tenure history billing --json | jq 'map(select(.failoverMs)) | length'`,
    )
    .action(toAction(history));
}

async function history({ args, connection, options, print, note, json }: CommandCall<object>): Promise<number> {
  const name = args[0]!;
  await using election = connection.election(name); // validates the name
  const { events, malformed } = await allChanges(connection, election.name);
  if (options.json) json(events.map(changeJson));
  else if (events.length === 0) note(`The stream has no leadership change of ${name} in the last 24 hours.`);
  else for (const line of inColumns(events.map(changeRow))) print(line);
  if (malformed > 0) note(`tenure: Skipped ${malformed} malformed stream records.`);
  return EXIT.done;
}
