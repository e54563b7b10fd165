/** `tenure console [election...]`: serves the live web console. */

import type { Command } from 'commander';
import { isUnreadable } from '../../../base/errors.js';
import type { ReadHistory } from '../../../console/earlier-terms.js';
import type { CellCatalog } from '../../../console/watched-cells.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { parsePort } from '../../option-values.js';
import { tableFlags } from '../../output/command-lines.js';
import { explainError } from '../../output/explain-error.js';
import { untilTerminated } from '../../process/termination.js';
import { checkTableName } from '../../tables.js';
import { checkCellTable } from '../cell/misplaced-cell.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOption, protocolOrDefault } from '../cell/protocols.js';
import { versionsAtChanges } from '../election/leader-changes.js';
import { cellCatalog, discover } from './console-discovery.js';

interface ConsoleFlags extends ProtocolFlags {
  readonly port: number;
  readonly cell?: string;
  readonly cellsTable?: readonly string[];
}

export function registerConsole(program: Command, toAction: ToAction): void {
  program
    .command('console')
    .summary('serve a live view of elections, jobs, locks, pools and cells')
    .description(
      'Serves the web console on 127.0.0.1 until Ctrl-C. Its overview leads to each election, job, lock, pool and cell. ' +
        'Each URL that it prints has a token, without which nothing is shown. The first allows changing leaders and ' +
        "operating jobs, locks, pools and tasks, and the second is read-only. Earlier terms come from the table's stream, as for `tenure history`.",
    )
    .argument(
      '[election...]',
      'election names (default: all, by a table scan every 30 s, or less often in a table of over 3 MB)',
    )
    .option('--port <number>', 'the port to listen on; 0 for a free port', parsePort, 7655)
    .option('--cell <name>', 'show only this cell: its gateways, and its tree, keys, sessions, leases or services')
    .option(
      '--cells-table <name>',
      'a table in which to look for cells; repeatable (default, without election names: TABLE-cells and TABLE)',
      (name: string, earlier: readonly string[] = []) => [...earlier, name],
    )
    .addOption(protocolOption())
    .addHelpText('after', '\nExamples:\n  $ tenure console\n  $ tenure console billing\n  $ tenure console --cell shop')
    .action(toAction(serve));
}

async function serve(call: CommandCall<ConsoleFlags>): Promise<number> {
  const { args, connection, options, print, json } = call;
  const { client, tableName } = connection;
  if (options.cell !== undefined) return serveCell(call, options.cell);
  const cells = cellsOf(call);
  const found = await readableNames(call).catch((error: unknown) => onlyCells(call, cells, error));
  // Loaded lazily, to keep the start-up of other commands short.
  const { pageUrl, startConsole, tableSource } = await import('../../../console/console.js');
  const elections = args.length > 0 ? args : () => discover(connection);
  const history: ReadHistory = (names, signal) =>
    versionsAtChanges(connection, names, signal).catch((error: unknown) => {
      if (error instanceof Failure) return explainError(error, connection).message;
      throw error;
    });
  const flags = tableFlags({ ...options, table: tableName });
  const source = tableSource({ tableName, client, elections, history, cells, tableFlags: flags });
  const page = await startConsole({ source, port: options.port });
  const overviewUrl = pageUrl(page.url, 'overview.html');
  const terminated = untilTerminated(); // before printing: a parent that reads the address may send SIGTERM at once
  if (options.json) json({ url: page.url, viewUrl: page.viewUrl, overviewUrl, elections: found });
  else {
    print(page.url);
    print(`Ctrl-C stops it. Read-only view: ${page.viewUrl}`);
    print(`Overview of elections, jobs, locks, pools and cells: ${overviewUrl}`);
  }
  await terminated;
  await page.close();
  return EXIT.done;
}

/** Earlier releases put imported cells into the elections table. With election names, nothing is scanned unasked. */
function cellsOf({ args, connection, options }: CommandCall<ConsoleFlags>): CellCatalog | undefined {
  const named = options.cellsTable?.map((name) => checkTableName('--cells-table', name));
  if (named === undefined && args.length > 0) return undefined;
  return cellCatalog(connection, named ?? [`${connection.tableName}-cells`, connection.tableName]);
}

/** Lets the console start without the elections table if there are cells to show. @throws `error` otherwise */
async function onlyCells(
  { args, connection, warn }: CommandCall<ConsoleFlags>,
  cells: CellCatalog | undefined,
  error: unknown,
): Promise<string[]> {
  const { message, permanent } = explainError(error, connection);
  if (cells === undefined || args.length > 0 || !permanent) throw error;
  const others = cells.tableNames.filter((name) => name !== connection.tableName);
  const found = await Promise.all(others.map((name) => cells.namesIn(name).catch(() => [])));
  if (found.flat().length === 0) throw error;
  warn(`The console shows only cells for now. ${message}`);
  return [];
}

/** The elections to show at first. Fails fast if the table cannot be read, and needs no scan if they are named. */
async function readableNames({ args, connection }: CommandCall<ConsoleFlags>): Promise<readonly string[]> {
  if (args[0] === undefined) return (await discover(connection)).elections;
  await using election = connection.election(args[0]);
  await election.leader().catch((error: unknown) => {
    if (!isUnreadable(error)) throw error; // the page shows a malformed record
  });
  return args;
}

async function serveCell(call: CommandCall<ConsoleFlags>, cell: string): Promise<number> {
  const { args, connection, options, print, json } = call;
  if (args.length > 0) throw usage('--cell cannot be combined with election names.');
  if (options.cellsTable) throw usage('--cell cannot be combined with --cells-table. Name its table with --table.');
  const { client, tableName } = connection;
  await checkCellTable(call, cell);
  const { openCellConsole } = await import('../../../console/cell-source.js');
  const protocol = await PROTOCOL_CLIS[await protocolOrDefault(call, cell)].load();
  const { url, close } = await openCellConsole({ protocol, cell, tableName, client, port: options.port });
  const terminated = untilTerminated(); // before printing: a parent that reads the address may send SIGTERM at once
  if (options.json) json({ url });
  else print(url);
  await terminated;
  await close();
  return EXIT.done;
}
