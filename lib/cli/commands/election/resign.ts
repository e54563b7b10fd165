/** `tenure resign <election>`: has the leader resign, and waits until it has. Nobody can resign for another: it is asked. */
import type { Command } from 'commander';
import type { ToAction } from '../../command.js';
import { type ChallengeOptions, challenge } from './challenge.js';

export function registerResign(program: Command, toAction: ToAction): void {
  program
    .command('resign')
    .summary('ask the leader to step down, and wait until it has')
    .description('The same as `tenure challenge --wait`. An unresponsive leader keeps its lease: see `tenure revoke`.')
    .argument('<election>', 'the election name')
    .option('--why <text>', 'the reason, shown to the leader and by status; at most 64 bytes', 'resign')
    .option('--timeout <duration>', "how long to wait (default: the leader's lease plus one heartbeat)")
    .addHelpText('after', `\nExamples:\n  $ tenure resign billing\n  $ tenure resign billing --timeout 1m`)
    .action(toAction<ChallengeOptions>((call) => challenge(call, { ...call.options, wait: true })));
}
