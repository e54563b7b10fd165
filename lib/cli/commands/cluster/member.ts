/** `tenure member down|draining|up <cluster> <id>`: an operator sets the status of a member, or takes that back. */
import type { Command } from 'commander';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';

const SUMMARIES = {
  down: 'have callers leave a member out',
  draining: 'the same, with the word for one that is to end its work',
  up: 'take that back: the member speaks for itself again',
} as const;

type Said = keyof typeof SUMMARIES;

interface MemberOptions {
  readonly why?: string;
}

export function registerMember(program: Command, toAction: ToAction): void {
  const member = program
    .command('member')
    .summary('set the status of a member, as an operator')
    .description(
      'Sets the status of a member, whatever it says itself. `discover` then leaves it out, its lanes go to others, and watchers ' +
        'see the change. The process is not touched: it stays a member. The status belongs to the id, so it also holds after a restart.',
    );
  for (const status of Object.keys(SUMMARIES) as Said[]) {
    const command = member
      .command(status)
      .summary(SUMMARIES[status])
      .description(`Sets a status: ${SUMMARIES[status]}.`)
      .argument('<cluster>', 'the name of the cluster')
      .argument('<id>', 'the id of the member: `tenure members` shows it')
      .addHelpText(
        'after',
        `\nExamples:\n  $ tenure member ${status} shop web-1${status === 'up' ? '' : " --why 'its disk is full'"}`,
      )
      .action(toAction<MemberOptions>((call) => override(call, status)));
    if (status !== 'up') command.option('--why <text>', 'for the next operator: `tenure members` shows it');
  }
}

async function override(
  { words, connection, options, print, note, json }: CommandCall<MemberOptions>,
  status: Said,
): Promise<number> {
  const [name, id] = words as [string, string];
  await using cluster = await connection.cluster(name);
  await cluster.override(id, status === 'up' ? undefined : status, { why: options.why });
  const member = (await cluster.members()).find((one) => one.id === id);
  if (options.json) json({ id, status: member?.status ?? null, override: status === 'up' ? null : status });
  else if (status === 'up') print(`The status of ${id} in ${name} is its own again.`);
  else print(`${id} in ${name} is ${status}. To take that back: tenure member up ${name} ${id}`);
  if (member === undefined) note(`tenure: ${name} has no member ${id} at present.`);
  return EXIT.done;
}
