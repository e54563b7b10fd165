/** `tenure transfer <election> --to <candidate>`: hands leadership to a chosen candidate. */

import type { Command } from 'commander';
import { formatDuration } from '../../../base/durations.js';
import type { Election } from '../../../election/election.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { shortened } from '../../output/style.js';
import { changeLine } from './leader-state.js';
import { outcomePrinter, pollLeader } from './operator-command.js';

interface TransferOptions {
  readonly to: string;
  readonly why: string;
  readonly timeout?: string;
}

export function registerTransfer(program: Command, toAction: ToAction): void {
  program
    .command('transfer')
    .summary('hand leadership to a chosen candidate')
    .description(
      'Challenges the leader in favour of a candidate, and waits until that candidate leads. The lease is ' +
        'reserved for it for two heartbeats, after which any standby can take it. If the election has a roster, a ' +
        'candidate that is not on it is refused before the leader is asked.',
    )
    .argument('<election>', 'the election name')
    .requiredOption('--to <candidate>', 'the id of the next leader')
    .option('--why <text>', 'the reason, shown to the leader and by status; at most 64 bytes', 'transfer')
    .option('--timeout <duration>', 'how long to wait (default: two leases plus three heartbeats)')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure transfer billing --to worker-2\n  $ tenure transfer billing --to worker-2 --why 'worker-1 is drained'`,
    )
    .action(toAction(transfer));
}

async function transfer(call: CommandCall<TransferOptions>): Promise<number> {
  const { to, why, timeout } = call.options;
  const limitMs = timeout === undefined ? undefined : parseDurationMs('--timeout', timeout);
  await using election = call.connection.election(call.args[0]!);
  const printOutcome = outcomePrinter(call, 'transferred');
  const before = await election.leader();
  if (before.holder === to) {
    printOutcome('transferred', before, `${to} already leads ${election.name}, in term ${before.term}.`);
    return EXIT.done;
  }
  if (before.holder === undefined) {
    printOutcome('nobody', before, `${election.name} has no leader: ${changeLine(before)}.`);
    return EXIT.nobody;
  }
  const others = await describeStandbysUnless(election, to);
  if (others !== undefined) {
    printOutcome(
      'does not stand',
      before,
      `${to} is not a candidate for ${election.name}. ${others} Nothing was changed.`,
    );
    return EXIT.nobody;
  }
  const { challenged, status } = await election.challenge({ why, to });
  if (!challenged) {
    printOutcome('changed', status, `The leader has just changed: ${changeLine(status)}. Try again.`);
    return EXIT.nobody;
  }
  const timeoutMs = limitMs ?? 2 * (before.leaseMs ?? 0) + 3 * (before.renewMs ?? 0);
  let now = status;
  const after = await pollLeader(election, timeoutMs, (read) => {
    now = read;
    return read.term > before.term && read.holder !== undefined;
  });
  if (after?.holder === to) {
    printOutcome('transferred', after, `${to} leads ${election.name} in term ${after.term}, after ${before.holder}.`);
    return EXIT.done;
  }
  const waited = after === undefined ? ` after ${formatDuration(timeoutMs)}` : '';
  printOutcome('not transferred', now, `${to} does not lead ${election.name}${waited}: ${changeLine(now)}.`);
  return EXIT.timedOut;
}

/** A sentence that lists the standbys, or undefined if `to` is on the roster or there is no roster. */
async function describeStandbysUnless(election: Election, to: string): Promise<string | undefined> {
  const roster = (await election.roster().catch(() => [])).filter(({ present }) => present);
  if (roster.length === 0 || roster.some(({ id }) => id === to)) return undefined;
  const standbys = roster.filter(({ leads }) => !leads).map(({ id }) => id);
  return standbys.length === 0 ? 'There are no standbys.' : `Standbys: ${shortened(standbys).join(', ')}.`;
}
