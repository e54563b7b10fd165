/** The commands of `tenure cell` that look after a cell that is there. */
import type { Command } from 'commander';
import type { Upkeep } from '../../../gateway/upkeep.js';
import type { ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { parseCount } from '../../option-values.js';
import { checkCellTable } from './misplaced-cell.js';

interface Flags {
  readonly cell: string;
  readonly mb?: number;
  readonly skip?: number;
}

const MB = 1_000_000;

/** No other command has use for it. */
const upkeep = () => import('../../../gateway/upkeep.js');

export function registerUpkeep(cell: Command, toAction: ToAction): void {
  function register<T extends object>(
    name: string,
    summary: string,
    work: (place: Upkeep, flags: Flags) => Promise<T>,
    words: (done: T) => string,
  ): Command {
    const command = cell.command(name).description(summary).requiredOption('--cell <name>', 'the cell');
    command.addHelpText('after', `\nExamples:\n  $ tenure cell ${name} --cell shop`);
    return command.action(
      toAction<Flags>(async (call) => {
        const { options, connection, print, note, json } = call;
        const { tableName } = connection;
        await checkCellTable(call, options.cell);
        const report = ({ message }: Error) => note(`tenure: ${message}`);
        const done = await work({ name: options.cell, tableName, client: connection.client, report }, options);
        if (options.json) json(done);
        else print(words(done));
        return EXIT.done;
      }),
    );
  }

  register(
    'upgrade',
    'switch to the newest rules, once all gateways know them',
    async (place) => (await upkeep()).upgrade(place),
    ({ version }) => `The cell is at version ${version}.`,
  );
  register(
    'quota',
    'show or set how large the tree may grow',
    async (place, { mb }) => (await upkeep()).quota(place, mb && mb * MB),
    ({ usedBytes, quotaBytes }) => `The tree takes ${(usedBytes / MB).toFixed(1)} of ${quotaBytes / MB} MB.`,
  ).option('--mb <n>', 'the new quota', parseCount(1, 100_000));
  register(
    'restore',
    'for a table from a backup: end all sessions, and skip the numbers given out since',
    async (place, { skip }) => (await upkeep()).restore(place, skip!),
    ({ zxid }) => `All sessions have ended, and zxids go on from ${zxid}. Start the gateways.`,
  ).option('--skip <n>', 'more than the commands since the backup', parseCount(1, 2 ** 31 - 1), 1_000_000_000);
}
