/** `tenure challenge` and `tenure resign`: ask the leader to step down. Every leader yields to an operator. */

import type { Command } from 'commander';
import { formatDuration } from '../../../base/durations.js';
import type { LeaderStatus } from '../../../candidate/leader-status.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { addRules, needs } from '../../option-rules.js';
import { parseDurationMs } from '../../option-values.js';
import { changeLine } from './leader-state.js';
import { outcomePrinter, pollLeader } from './operator-command.js';

interface ChallengeOptions {
  readonly why?: string;
  readonly wait?: boolean;
  readonly timeout?: string;
}

export function registerChallenge(program: Command, toAction: ToAction): void {
  const command = program
    .command('challenge')
    .summary('ask the leader to step down')
    .description(
      'Asks the leader to step down. It sees the request at its next heartbeat, stops its work, and releases the ' +
        'lease when the following heartbeat is due. It then stays out of the election for one lease.',
    )
    .argument('<election>', 'the election name')
    .option('--why <text>', 'the reason, shown to the leader and by status; at most 64 bytes', 'operator')
    .option('--wait', 'wait until the term has ended')
    .option('--timeout <duration>', "how long to wait (default: the leader's lease plus one heartbeat)")
    .addHelpText('after', `\nExamples:\n  $ tenure challenge billing\n  $ tenure challenge billing --why deploy --wait`)
    .action(toAction<ChallengeOptions>((call) => challenge(call, call.options)));
  addRules(command, [needs('--wait', '--timeout')]);
}

/** Sends the challenge and, if requested, waits for the term to end. */
async function challenge(
  call: CommandCall<ChallengeOptions>,
  { why, wait = false, timeout }: ChallengeOptions,
): Promise<number> {
  const limitMs = timeout === undefined ? undefined : parseDurationMs('--timeout', timeout);
  await using election = call.connection.election(call.args[0]!);
  const before = await election.leader();
  const printOutcome = outcomePrinter(call, 'asked', 'ended');
  if (before.holder === undefined) {
    printOutcome('nobody', before, `${election.name} has no leader: ${changeLine(before)}.`);
    return EXIT.nobody;
  }
  const { challenged, status } = await election.challenge({ why });
  if (!challenged) {
    printOutcome(
      'changed',
      status,
      `The leader of ${election.name} has just changed: ${changeLine(status)}. Try again.`,
    );
    return EXIT.nobody;
  }
  const leader = `${before.holder}, leader of ${election.name} in term ${before.term},`;
  if (!wait) {
    printOutcome('asked', status, `${leader} was asked to step down.`);
    return EXIT.done;
  }
  const timeoutMs = limitMs ?? (before.leaseMs ?? 0) + (before.renewMs ?? 0);
  const hasEnded = ({ term, holder }: LeaderStatus) => term !== before.term || holder !== before.holder;
  const after = await pollLeader(election, timeoutMs, hasEnded);
  if (after === undefined) {
    printOutcome(
      'timed out',
      status,
      `${leader} was asked to step down, but still leads after ${formatDuration(timeoutMs)}.`,
    );
    return EXIT.timedOut;
  }
  printOutcome('ended', after, `${leader} stepped down: ${changeLine(after)}.`);
  return EXIT.done;
}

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
