/** `tenure cell delete`: removes all items of a cell that no gateway serves. */

import type { Command } from 'commander';
import { advisedForCell } from '../../../base/advised-command.js';
import { realClock } from '../../../base/clock.js';
import { show } from '../../../base/errors.js';
import { commandPace } from '../../../cells/cell/writing/command-pace.js';
import type { Pace } from '../../../cells/cell/writing/pace.js';
import type { Item } from '../../../dynamo/item.js';
import { scanItems } from '../../../dynamo/scan.js';
import type { CommandCall, ToAction } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { withProgress } from '../../output/progress.js';
import { checkCellTable } from './misplaced-cell.js';
import { type BudgetFlags, ownBudgetOption } from './write-budget.js';

interface DeleteFlags extends BudgetFlags {
  readonly cell: string;
  readonly yes?: boolean;
  readonly acceptLoss?: boolean;
}

export function addDeleteCommand(cell: Command, toAction: ToAction): void {
  cell
    .command('delete')
    .summary('delete a cell that no gateway serves, with its log and snapshots')
    .description(
      'Deletes all items of a cell, and refuses while a gateway serves it. If it is interrupted, gateways refuse the cell until ' +
        'it has been run again. It scans the table for the items of earlier cells of that name, if it may.',
    )
    .requiredOption('--cell <name>', 'the name of the cell')
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .option('--accept-loss', 'also delete a state that a gateway has saved after it lost its table')
    .addOption(ownBudgetOption())
    .addHelpText('after', '\nExamples:\n  $ tenure cell delete --cell shop')
    .action(toAction(remove));
}

async function remove(call: CommandCall<DeleteFlags>): Promise<number> {
  const { options, connection, print, json } = call;
  const { client, tableName } = connection;
  const name = options.cell;
  const place = { client, tableName, name };
  const { checkName } = await import('../../../cells/cell/storage/place.js');
  const { itemsOf } = await import('../../../cells/cell/storage/dynamodb.js');
  const { pendingRescues } = await import('../../../cells/cell/recovery/rescue.js');
  const { deleteCell } = await import('../../../cells/cell/storage/delete.js');
  const { refuseIfServed } = await import('./repair.js');
  checkName(name); // a `#` would match the keys of another cell
  await checkCellTable(call, name, 'refuse');
  const title = `cell ${show(name)} in table ${show(tableName)}`;
  if ((await itemsOf(place)).length === 0 && (await strayItems(call).next()).done) throw usage(`There is no ${title}.`);
  const question = `Delete ${title} ${connection.place}, with all its data and history?`;
  if (!options.yes && !(await confirmed('Deleting a cell', question))) throw new Failure('Cancelled.');
  // After the question, which may have been open for long.
  if (!options.acceptLoss && (await pendingRescues(place)).length > 0) {
    throw new Failure(
      `A gateway that lost its table has saved a state of ${title}, which may be the only current copy. Keep it running, and ` +
        `run ${advisedForCell('repair')}. To delete that state too, stop the gateway and add --accept-loss. Nothing was deleted.`,
    );
  }
  await refuseIfServed(call, place, 'Nothing was deleted.');

  let writes = 0;
  const paced = commandPace(realClock, options.writeBudget);
  const pace: Pace = {
    ...paced,
    run(request, writeUnits) {
      if (writeUnits !== undefined) writes += 1;
      return paced.run(request, writeUnits);
    },
  };
  await withProgress(
    () => `Deleting the cell: ${writes} items`,
    () => deleteCell(place, () => strayItems(call), pace),
  );
  if (options.json) json({ cell: name, deleted: true });
  else print(`Deleted ${title}.`);
  return EXIT.done;
}

async function* strayItems({ options: { cell }, connection, warn }: CommandCall<DeleteFlags>): AsyncGenerator<Item> {
  const { client, tableName } = connection;
  try {
    yield* scanItems(client, tableName, { prefix: [`log#${cell}#`, `snap#${cell}#`] });
  } catch (error) {
    if ((error as Error).name !== 'AccessDeniedException') throw error;
    warn(
      `Earlier cells named ${show(cell)} may have left items. To delete those too, run the command with dynamodb:Scan on table ${show(tableName)}.`,
    );
  }
}
