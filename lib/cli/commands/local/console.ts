/** `tenure console [election...]`: elections in the browser, as they go. */
import type { Command } from 'commander';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { parsePort } from '../../option-values.js';
import { untilTerminated } from '../../process/termination.js';
import { checkCellTable } from '../cell/misplaced-cell.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOption } from '../cell/protocols.js';
import { electionNames } from '../election/table-scan.js';

interface ConsoleFlags extends ProtocolFlags {
  readonly port: number;
  readonly cell?: string;
}

export function registerConsole(program: Command, toAction: ToAction): void {
  program
    .command('console')
    .summary('elections in the browser, as they go')
    .description(
      'Serves a page on this machine that shows who leads, what is left of the lease, who comes next and what happened ' +
        'before, until Ctrl-C. The whole address, with its token, allows to challenge and revoke; without the token the page ' +
        'only shows. Without an election: all of the table, which is scanned for new ones every 30 s.',
    )
    .argument('[election...]', 'the names of elections; all if left out')
    .option('--port <number>', 'where it listens on 127.0.0.1; 0 for a free one', parsePort, 7655)
    .option('--cell <name>', 'show this cell instead: its tree, sessions and gateways')
    .addOption(protocolOption())
    .addHelpText('after', '\nExamples:\n  $ tenure console billing\n  $ tenure console --cell shop')
    .action(toAction(serve));
}

async function serve(call: CommandCall<ConsoleFlags>): Promise<number> {
  const { words, connection, options, print, json } = call;
  const { client, tableName } = connection;
  if (options.cell !== undefined) return serveCell(call, options.cell);
  const found = await electionNames(client, tableName); // what cannot be read at all ends the command
  // Loaded here: no other command has use for a server.
  const { startConsole, tableSource } = await import('../../../console/console.js');
  const elections = words.length > 0 ? words : () => electionNames(client, tableName);
  const page = await startConsole({ source: tableSource({ tableName, client, elections }), port: options.port });
  if (options.json) json({ url: page.url, viewUrl: page.viewUrl, elections: words.length > 0 ? words : found });
  else {
    print(page.url);
    print(`Ctrl-C ends it. To look on without the buttons: ${page.viewUrl}`);
  }
  await untilTerminated();
  await page.close();
  return EXIT.done;
}

async function serveCell(call: CommandCall<ConsoleFlags>, cell: string): Promise<number> {
  const { words, connection, options, print, json } = call;
  if (words.length > 0) throw usage('--cell shows a cell, and no elections: leave one of them out.');
  const { client, tableName } = connection;
  await checkCellTable(call, cell);
  const { openCellConsole } = await import('../../../console/cell-source.js');
  const protocol = await PROTOCOL_CLIS[options.protocol].load();
  const { url, close } = await openCellConsole({ protocol, cell, tableName, client, port: options.port });
  if (options.json) json({ url });
  else print(url);
  await untilTerminated();
  await close();
  return EXIT.done;
}
