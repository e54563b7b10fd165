/** What operators do to a cell. Each takes part for a moment, as a gateway without clients. */

import { show, TenureError } from '../base/errors.js';
import type { Entry } from '../cell/batch.js';
import { type CellPlace, findHead, titleOf } from '../cell/dynamodb.js';
import { type CellOptions, type CellTable, observeCell, openCell } from '../cell/options.js';
import type { TreeCell } from '../zookeeper/cell.js';
import { zookeeper } from '../zookeeper/machine/machine.js';
import type { AnyCommand } from '../zookeeper/machine/types.js';

export interface Upkeep extends CellOptions, CellTable {
  /** A request has failed, and is sent again. */
  readonly report: (error: TenureError) => void;
}

type Order = <T>(entry: Entry<AnyCommand>) => Promise<T>;

/** Checks for a cell without creating it, as opening would. */
export async function cellExists(place: CellPlace): Promise<boolean> {
  return (await findHead(place)) !== undefined;
}

/** Takes the cell to the highest version that this code knows. @throws TenureError `BadOption` while an older gateway takes part */
export function upgrade(options: Upkeep): Promise<{ version: number }> {
  return takingPart(options, async ({ fold }, order) => {
    const { version } = zookeeper;
    if (fold.version < version && fold.behind(version).length === 0) await order({ do: 'upgrade', version });
    if (fold.version === version) return { version };
    const older = fold.behind(version).map(({ pokedAt }) => pokedAt ?? 'one without an address');
    throw new TenureError(
      'BadOption',
      `Some gateways do not know version ${version}: ${older.join(', ')}. Update them first.`,
    );
  });
}

/** Reads the quota of the tree, after it was set to `bytes` if they are given. @throws TenureError `BadOption` for a cell of version 1 */
export function quota(options: Upkeep, bytes?: number): Promise<{ usedBytes: number; quotaBytes: number }> {
  return takingPart(options, async ({ fold, state }, order) => {
    if (fold.version < 2)
      throw new TenureError('BadOption', 'A cell of version 1 has no quota. Run `tenure cell upgrade` first.');
    if (bytes !== undefined) await order({ do: 'run', session: 0, command: { do: 'quota', bytes } });
    return { usedBytes: state.weight, quotaBytes: state.quota };
  });
}

/** For a table that is from a backup. @throws TenureError `BadOption` if a sequence number has no room for `skip` */
export function restore(options: Upkeep, skip: number): Promise<{ zxid: number }> {
  return takingPart(options, async ({ fold }, order) => {
    if (await order({ do: 'restore', skip })) return { zxid: fold.index };
    throw new TenureError(
      'BadOption',
      `Sequence numbers end at 2147483647, and one cannot skip ${skip}. Nothing was changed. Choose a smaller --skip.`,
    );
  });
}

async function takingPart<T>(options: Upkeep, work: (cell: TreeCell['cell'], order: Order) => Promise<T>): Promise<T> {
  const { name, tableName, report } = options;
  const found = await observeCell(options, zookeeper); // to open it would make a cell of a mistyped name
  if (!found) throw new TenureError('BadOption', `There is no ${titleOf(name)} in table ${show(tableName)}.`);
  found.close();
  let lost = () => {};
  const listener = { events: () => {}, sessionLost: () => {}, hangUp: () => lost() };
  const { cell, close } = await openCell(options, { machine: zookeeper, listener, report });
  const order: Order = (entry) =>
    new Promise((resolve, reject) => {
      lost = () =>
        reject(
          new TenureError(
            'RequestFailed',
            'The command was cut off from the cell, and may have taken effect. Run it again.',
          ),
        );
      cell.order<never>(entry, (outcome) => (outcome.ok ? resolve(outcome.value) : lost()));
    });
  return work(cell, order).finally(close);
}
