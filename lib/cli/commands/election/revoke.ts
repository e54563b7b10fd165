/** `tenure revoke <election> --term N`: removes an unresponsive leader. */

import type { Command } from 'commander';
import { advisedFlags } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import type { LeaderStatus } from '../../../candidate/leader-status.js';
import type { CommandCall, ToAction } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, usage } from '../../failure.js';
import { changeLine } from './leader-state.js';
import { outcomePrinter } from './operator-command.js';

interface RevokeOptions {
  readonly term: string;
  readonly dead?: boolean;
  readonly yes?: boolean;
}

const PLAIN_EFFECT = 'No candidate takes over until its lease has expired.';
const DEAD_EFFECT =
  'A standby can take over immediately. If the process is in fact running, there will be two leaders, and only ' +
  'fencing protects your data.';

export function registerRevoke(program: Command, toAction: ToAction): void {
  program
    .command('revoke')
    .summary('remove an unresponsive leader')
    .description(
      'Ends the given term. Naming the term prevents removing a later leader by mistake. A live leader stops at ' +
        `its next heartbeat. ${PLAIN_EFFECT}\n\n` +
        'Use --dead only if the process can never run again, for example because its host is gone. Being ' +
        `unresponsive is not proof. ${DEAD_EFFECT} --dead also applies to a term that is already revoked.`,
    )
    .argument('<election>', 'the election name')
    .requiredOption('--term <number>', "the leader's term, as shown by `tenure status`")
    .option('--dead', 'confirm that the leader can never run again')
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure revoke billing --term 7\n  $ tenure revoke billing --term 7 --dead --yes`,
    )
    .action(toAction(revoke));
}

async function revoke(call: CommandCall<RevokeOptions>): Promise<number> {
  const { options, connection, args } = call;
  const { dead = false } = options;
  const term = termOf(options.term, '--term', 'tenure status');
  await using election = connection.election(args[0]!);
  const before = await election.leader();
  const printOutcome = outcomePrinter(call, 'revoked');
  // --dead may follow an earlier revoke, which has already cleared the holder.
  const holder = before.holder ?? (dead && before.reason === 'revoked' ? before.previous : undefined);
  if (before.term !== term || holder === undefined) {
    printOutcome('not in office', before, `Nothing was revoked: ${termNotActive(term, before)}.`);
    return EXIT.nobody;
  }
  const meaning = dead ? DEAD_EFFECT : PLAIN_EFFECT;
  if (
    !options.yes &&
    !(await confirmed('Revoking', `Revoke ${holder}, leader of ${election.name} in term ${term}? ${meaning}`))
  ) {
    printOutcome('kept', before, 'Cancelled.');
    return EXIT.failed;
  }
  const { revoked, status } = await election.revoke({ term, holder, dead });
  if (!revoked) {
    printOutcome('not in office', status, `Nothing was revoked: ${termNotActive(term, status)}.`);
    return EXIT.nobody;
  }
  printOutcome('revoked', status, `Revoked ${holder} in term ${term} of ${election.name}. ${meaning}`);
  return EXIT.done;
}

/** @param shownBy the command that shows the value of this flag */
export function termOf(text: string, flag: string, shownBy: string): number {
  const term = /^\d+$/.test(text) ? Number(text) : 0;
  if (Number.isSafeInteger(term) && term > 0) return term;
  throw usage(`${flag} must be a positive integer, as shown by \`${shownBy}${advisedFlags()}\`, but is ${show(text)}.`);
}

const termNotActive = (term: number, status: LeaderStatus) => `term ${term} is not active; ${changeLine(status)}`;
