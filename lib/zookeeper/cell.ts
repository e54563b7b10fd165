/** The cell of a gateway: ZooKeeper's tree, on a table or in memory. */

import { programBeside } from '../base/thread.js';
import { type CellUse, cellInMemory, type OpenCell, openCell, openCellInMemory } from '../cell/options.js';
import type { CellListener } from '../cell/types.js';
import { openPokes } from '../gateway/notifications.js';
import type { GatewayOptions } from '../gateway/options.js';
import { zookeeper } from './machine/machine.js';
import type { Tree } from './machine/tree.js';
import type { AnyCommand, Result, TreeEvent } from './machine/types.js';

export type TreeCell = OpenCell<Tree, AnyCommand, Result, TreeEvent>;

export const SNAPSHOT_PROGRAM = programBeside(import.meta.url, 'snapshot-program');

/** @throws TenureError `BadOption`; a permanent failure of the table, such as `TableMissing` */
export async function openTree(options: GatewayOptions, listener: CellListener<TreeEvent>): Promise<TreeCell> {
  const { name = 'main', leaseMs, pollMs, table, memory = cellInMemory(), report = () => {} } = options;
  let opened: TreeCell | undefined;
  const pokes = await openPokes(name, options, (slot) => opened?.cell.poke(slot));
  const use: CellUse<Tree, AnyCommand, Result, TreeEvent> = {
    machine: zookeeper,
    listener,
    report,
    pokes,
    snapshotProgram: SNAPSHOT_PROGRAM,
  };
  const cellOptions = { name, leaseMs, pollMs };
  try {
    opened = await (table ? openCell({ ...cellOptions, ...table }, use) : openCellInMemory(cellOptions, memory, use));
  } catch (error) {
    pokes?.close();
    throw error;
  }
  const { cell, close } = opened;
  return { cell, close: () => close().finally(() => pokes?.close()) };
}
