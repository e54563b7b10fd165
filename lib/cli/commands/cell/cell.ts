/** `tenure cell`: the maintenance commands that every cell has, and those of each protocol. */
import type { Command } from 'commander';
import type { MaintenanceOptions } from '../../../gateway/maintenance.js';
import type { ToAction } from '../../command.js';
import { parseCount } from '../../option-values.js';
import { addMaintenanceCommand } from './protocol-cli.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOption } from './protocols.js';

export function registerCell(program: Command, toAction: ToAction): void {
  const cell = program
    .command('cell')
    .summary('import into and maintain a cell')
    .description('Imports into and maintains a cell: the replicated store that gateways serve.');
  for (const protocol of Object.values(PROTOCOL_CLIS)) protocol.addCommands?.(cell, toAction);
  addMaintenanceCommand(cell, toAction, {
    name: 'upgrade',
    summary: 'switch to the latest state machine version, once all gateways support it',
    run: upgrade,
    format: ({ version }) => `The cell is at version ${version}.`,
  }).addOption(protocolOption());
  addMaintenanceCommand(cell, toAction, {
    name: 'restore',
    summary: 'after restoring a backup: end all sessions, and skip the numbers issued since the backup',
    run: restore,
    format: ({ zxid }) => `All sessions have ended, and zxids go on from ${zxid}. Start the gateways.`,
  })
    .option(
      '--skip <n>',
      'more than the number of commands since the backup',
      parseCount(1, 2 ** 31 - 1),
      1_000_000_000,
    )
    .addOption(protocolOption());
}

async function upgrade(options: MaintenanceOptions, { protocol }: ProtocolFlags): Promise<{ version: number }> {
  const { machine } = await PROTOCOL_CLIS[protocol].load();
  return (await import('../../../gateway/maintenance.js')).upgrade(machine, options);
}

async function restore(
  options: MaintenanceOptions,
  { protocol, skip }: ProtocolFlags & { readonly skip: number },
): Promise<{ zxid: number }> {
  const { machine } = await PROTOCOL_CLIS[protocol].load();
  return (await import('../../../gateway/maintenance.js')).restore(machine, options, skip);
}
