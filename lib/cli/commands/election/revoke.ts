/** `tenure revoke <election> --term N`: removes an unresponsive leader. */

import { createInterface } from 'node:readline/promises';
import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import { visible } from '../../../base/plain-text.js';
import type { LeaderStatus } from '../../../election/leader-status.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { changeLine } from './leader-state.js';
import { outcomePrinter } from './operator-command.js';

interface RevokeOptions {
  readonly term: string;
  readonly dead?: boolean;
  readonly yes?: boolean;
}

const WITHOUT_PROOF = 'No candidate takes over until its lease has expired.';
const WITH_PROOF =
  'A standby can take over immediately. If the process is in fact running, there will be two leaders, and only ' +
  'fencing protects your data.';

export function registerRevoke(program: Command, toAction: ToAction): void {
  program
    .command('revoke')
    .summary('remove an unresponsive leader')
    .description(
      'Ends the given term. Naming the term prevents removing a later leader by mistake. A live leader stops at ' +
        `its next heartbeat. ${WITHOUT_PROOF}\n\n` +
        'Use --dead only if the process can never run again, for example because its host is gone. Being ' +
        `unresponsive is not proof. ${WITH_PROOF} --dead also applies to a term that is already revoked.`,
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
  const { options, connection, words } = call;
  const { dead = false } = options;
  const term = termOf(options.term);
  await using election = connection.election(words[0]!);
  const before = await election.leader();
  const answer = outcomePrinter(call, 'revoked');
  // --dead may follow an earlier revoke, which has already cleared the holder.
  const holder = before.holder ?? (dead && before.reason === 'revoked' ? before.previous : undefined);
  if (before.term !== term || holder === undefined) {
    answer('not in office', before, `Nothing was revoked: ${notInOffice(term, before)}.`);
    return EXIT.nobody;
  }
  const meaning = dead ? WITH_PROOF : WITHOUT_PROOF;
  if (!options.yes && !(await confirmed(`Revoke ${holder}, leader of ${election.name} in term ${term}? ${meaning}`))) {
    answer('kept', before, 'Cancelled.');
    return EXIT.failed;
  }
  const { revoked, office } = await election.revoke({ term, holder, dead });
  if (!revoked) {
    answer('not in office', office, `Nothing was revoked: ${notInOffice(term, office)}.`);
    return EXIT.nobody;
  }
  answer('revoked', office, `Revoked ${holder} in term ${term} of ${election.name}. ${meaning}`);
  return EXIT.done;
}

function termOf(text: string): number {
  const term = /^\d+$/.test(text) ? Number(text) : 0;
  if (Number.isSafeInteger(term) && term > 0) return term;
  throw usage(`--term must be a positive integer, as shown by \`tenure status\`, but is ${show(text)}.`);
}

const notInOffice = (term: number, office: LeaderStatus) => `term ${term} is not active; ${changeLine(office)}`;

async function confirmed(question: string): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw usage('Revoking needs confirmation, but standard input is not a terminal: add --yes.');
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await lines.question(`${visible(question)} [y/N] `)).trim());
  } finally {
    lines.close();
  }
}
