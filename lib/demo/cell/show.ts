/** What `npm start -- --cell` shows: ZooKeeper's own clients on a table, while a gateway and a leader are killed. */
import { createTable } from '../../index.js';
import type { LocalPage, Stage } from '../stage.js';
import { CellCensus } from './log-reader.js';
import { CellTour } from './tour.js';

/** @returns true: what went wrong is thrown */
export async function showCell(stage: Stage): Promise<boolean> {
  const { engine, client, name: cell, signal, say, options, isLive } = stage;
  const tableName = `${stage.tableName}-cells`;
  await createTable({ client, tableName, stream: false });
  const census = new CellCensus({ tableName, client, name: cell });
  const title = (line: string) => console.log(`\n${line}`);
  const { leaseMs } = options.timings;
  const tour = new CellTour({ endpoint: engine.endpoint, tableName, cell, leaseMs, census, say, title, signal });
  let page: LocalPage | undefined;
  try {
    if (isLive) {
      const watchesAt = (gateway: number) => tour.watchesAt(gateway);
      page = await stage.openPages.ofCell({ cell, tableName, client, title: stage.title, watchesAt });
      say(`the cell, as it goes: ${page.url}`);
    }
    await tour.run();
    if (page) {
      say(`The gateways go on, for your own clients too: ${tour.servers}. Ctrl-C ends all.`);
      await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    }
    return true;
  } finally {
    await page?.close();
    await tour.close();
    census.close();
  }
}
