/** `tenure member down|draining|up <cluster> <id>`: sets or clears an operator's override of a member's status. */

import type { Command } from 'commander';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { commandLine } from '../../output/command-lines.js';

const SUMMARIES = {
  down: 'mark a member as down',
  draining: 'mark a member as draining',
  up: 'clear the override',
} as const;

type StatusArgument = keyof typeof SUMMARIES;

interface MemberOptions {
  readonly why?: string;
}

export function registerMember(program: Command, toAction: ToAction): void {
  const member = program
    .command('member')
    .summary('override the status of a member')
    .description(
      'Overrides the status that a member reports. Discovery then skips it, its lanes are reassigned, and ' +
        'watchers see the change. The process keeps running and stays a member. The override belongs to the id, so ' +
        'it survives a restart.',
    );
  for (const status of Object.keys(SUMMARIES) as StatusArgument[]) {
    const command = member
      .command(status)
      .summary(SUMMARIES[status])
      .description(status === 'up' ? 'Clears the override.' : `Marks a member as ${status}.`)
      .argument('<cluster>', 'the cluster name')
      .argument('<id>', 'the member id, as shown by `tenure members`')
      .addHelpText(
        'after',
        `\nExamples:\n  $ tenure member ${status} shop web-1${status === 'up' ? '' : " --why 'its disk is full'"}`,
      )
      .action(toAction<MemberOptions>((call) => override(call, status)));
    if (status !== 'up') command.option('--why <text>', 'the reason, shown by `tenure members`');
  }
}

async function override(
  { args, connection, options, print, note, json }: CommandCall<MemberOptions>,
  status: StatusArgument,
): Promise<number> {
  const [name, id] = args as [string, string];
  await using cluster = await connection.cluster(name);
  await cluster.override(id, status === 'up' ? undefined : status, { why: options.why });
  const member = (await cluster.members()).find((one) => one.id === id);
  if (options.json) json({ id, status: member?.status ?? null, override: status === 'up' ? null : status });
  else if (status === 'up') print(`Cleared the override of ${id} in ${name}.`);
  else print(`${id} in ${name} is ${status}. To undo: ${commandLine(options, 'member up', [name, id])}`);
  if (member === undefined) note(`tenure: ${name} currently has no member ${id} in ${connection.title}.`);
  return EXIT.done;
}
