/** `npm start -- --cell`: stock ZooKeeper clients elect a leader, while a gateway and the leader are killed. */
import { anySet } from '../../base/latch.js';
import { createTable } from '../../dynamo/table.js';
import type { Stage } from '../stage.js';
import { runTour } from '../tour.js';
import { CellGroup } from './cell-group.js';
import { CellLogReader } from './log-reader.js';
import { CELL_TOUR } from './tour.js';

/** @returns true, because every failure is thrown */
export async function showCell(stage: Stage): Promise<boolean> {
  const { endpoint, client, name: cell, signal, log, print, options, isLive } = stage;
  const tableName = `${stage.tableName}-cells`;
  await createTable({ client, tableName, stream: false });
  const reader = new CellLogReader({ tableName, client, name: cell });
  const group = new CellGroup({ endpoint, tableName, cell, timings: options.timings, reader, signal });
  const page = isLive ? await openPage(stage, group) : undefined;
  try {
    if (page) log(`console: ${page.url}`);
    await runTour(CELL_TOUR, { group, reader, leaders: [], log, print });
    if (page) {
      log(`The gateways keep running, so you can connect your own clients to ${group.servers}. Press Ctrl-C to stop.`);
      await anySet(signal);
    }
    return true;
  } finally {
    await page?.close();
    await group.close();
    reader.close();
  }
}

async function openPage({ client, title }: Stage, group: CellGroup) {
  const { openCellConsole } = await import('../../console/cell-source.js');
  const { zookeeperProtocol: protocol } = await import('../../zookeeper/protocol.js');
  const { cell, tableName } = group.options;
  return openCellConsole({
    protocol,
    cell,
    tableName,
    client,
    title,
    watchesAt: (gateway) => group.watchesAt(gateway),
  });
}
