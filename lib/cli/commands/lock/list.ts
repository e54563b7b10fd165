/** `tenure lock ls [name]`: lists the held locks of the table. */

import type { Command } from 'commander';
import { formatDuration } from '../../../base/durations.js';
import { lastHolder, stateText } from '../../../recipes/operator/leases.js';
import { type HeldLease, heldLeases } from '../../../recipes/operator/table-scan.js';
import type { CommandCall, ToAction } from '../../command.js';
import { checkLockName } from './lock-argument.js';
import { printScan } from './scan-output.js';

/** The key is last, because it can be long. */
const HEAD = ['NAME', 'PART', 'HOLDER', 'TOKEN', 'AGE', 'STATE', 'KEY'];

export function registerLockList(lock: Command, toAction: ToAction): void {
  lock
    .command('ls')
    .alias('list')
    .summary('list the locks that are held')
    .description(
      'Lists each holder of a lock with its key, its token and the time since it acquired the lock. One that has ' +
        'crashed or was revoked stays listed until the lock is next taken. Each 1,000 rows are sorted, oldest first.\n\n' +
        'It scans the whole table, also with a name, and says on standard error how much it has read. The scan is ' +
        'eventually consistent, so confirm a row with `tenure lock status`.',
    )
    .argument('[name]', 'only the locks of this name (default: all)')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure lock ls orders
  $ tenure lock ls --json | jq '.[] | select(.heldMs > 60000) | .key'`,
    )
    .action(toAction(list));
}

function list(call: CommandCall<object>): Promise<number> {
  const name = call.args[0] === undefined ? undefined : checkLockName(call.args[0]);
  return printScan<HeldLease>(call, {
    scan: (tally, onMalformed) => heldLeases(call.connection, name, tally, onMalformed),
    noun: 'holder',
    compare: (a, b) => b.heldMs - a.heldMs,
    head: HEAD,
    cellsOf: rowOf,
  });
}

const rowOf = (lease: HeldLease): string[] => [
  lease.name,
  lease.part,
  lastHolder(lease),
  String(lease.token),
  formatDuration(lease.heldMs),
  stateText(lease),
  lease.key === undefined ? '-' : JSON.stringify(lease.key),
];
