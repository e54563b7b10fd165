/** `tenure lock ls [name]`: lists the held locks of the table. */

import type { Command } from 'commander';
import { formatDuration } from '../../../base/durations.js';
import { show } from '../../../base/errors.js';
import { isLockName } from '../../../names/locks.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { clearProgress, withProgress } from '../../output/progress.js';
import { asTable } from '../../output/style.js';
import { jsonText, outputDrained, writeOut } from '../../output/terminal.js';
import type { ScanTally } from '../../scan.js';
import { lastHolder, stateText } from './leases.js';
import { type HeldLease, heldLeases } from './table-scan.js';

/** So many rows are kept in memory, to be sorted and aligned. */
const BATCH_ROWS = 1_000;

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

async function list({ args, connection, options, print, note, style }: CommandCall<object>): Promise<number> {
  const name = args.at(0);
  if (name !== undefined && !isLockName(name)) {
    throw usage(`A lock's name must be 1 to 48 letters, digits, ".", "_" or "-", but is ${show(name)}.`);
  }
  const tally: ScanTally = { items: 0, readUnits: 0 };
  let listed = 0;
  let exitCode: number = EXIT.done;
  const leases = heldLeases(connection, name, tally, ({ message }) => {
    clearProgress();
    note(`tenure: ${message}`);
    exitCode = EXIT.failed;
  });
  const printAll = async (): Promise<void> => {
    for await (const batch of inBatches(leases)) {
      batch.sort((a, b) => b.heldMs - a.heldMs);
      clearProgress();
      if (options.json) writeOut(`${listed === 0 ? '[' : ','}${batch.map(jsonText).join(',')}\n`);
      else for (const line of asTable(HEAD, batch.map(rowOf), style).slice(listed === 0 ? 0 : 1)) print(line);
      listed += batch.length;
      await outputDrained();
    }
  };
  await withProgress(() => `Scanning: ${amountRead(tally)} so far`, printAll);
  // After a failure the array stays open, so that no program takes a part of the list for the whole.
  if (options.json) writeOut(listed === 0 ? '[]\n' : ']\n');
  note(`Scanned ${amountRead(tally)} in ${connection.title}, and found ${counted(listed, 'holder')}.`);
  return exitCode;
}

async function* inBatches(leases: AsyncIterable<HeldLease>): AsyncGenerator<HeldLease[]> {
  const batch: HeldLease[] = [];
  for await (const lease of leases) {
    batch.push(lease);
    if (batch.length === BATCH_ROWS) yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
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

/** A local engine may report no read units. */
const amountRead = ({ items, readUnits }: ScanTally): string =>
  `${counted(items, 'item')}${readUnits > 0 ? ` (${counted(readUnits, 'read unit')})` : ''}`;

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;
