/** The console of one cell: a page that shows it, and no buttons. */
import type { CellTable } from '../cell/options.js';
import type { AnyProtocol } from '../gateway/protocol.js';
import { type Console, startConsole } from './console.js';
import { type ConsoleSource, ImpossibleAction } from './console-source.js';
import { WatchedCell, type WatchesAt } from './watched-cell.js';

export interface CellSourceOptions extends CellTable {
  readonly protocol: AnyProtocol;
  readonly cell: string;
  /** For the page's head. Default: the table's name. */
  readonly title?: string;
  /** Default: no watches are shown. The log has neither them, nor the port at which a gateway tells of them. */
  readonly watchesAt?: WatchesAt;
}

/** Starts it. Its `viewUrl` is that of the cell's page. @param options.port default: a free one */
export async function openCellConsole({
  port = 0,
  ...options
}: CellSourceOptions & { readonly port?: number }): Promise<Console> {
  const started = await startConsole({ source: cellSource(options), port });
  const url = `${started.viewUrl}cell.html`;
  return { ...started, url, viewUrl: url };
}

function cellSource({
  protocol,
  cell,
  tableName,
  client,
  watchesAt,
  title = `table ${tableName}`,
}: CellSourceOptions): ConsoleSource {
  const watched = new WatchedCell(protocol, { name: cell, tableName, client }, watchesAt);
  return {
    title,
    actions: [],
    cell: watched,
    start() {},
    async act() {
      throw new ImpossibleAction('A cell has no buttons: its own clients change it.');
    },
    async close() {
      watched.close();
    },
  };
}
