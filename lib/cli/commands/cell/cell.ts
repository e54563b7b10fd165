/** `tenure cell`: the commands that import into a cell and maintain it. */
import { type Command, Option } from 'commander';
import type { MaintenanceOptions } from '../../../cells/gateway/maintenance.js';
import type { CommandCall, ToAction } from '../../command.js';
import { parseCount } from '../../option-values.js';
import { addDeleteCommand } from './delete.js';
import { addLimitsCommand } from './etcd-limits.js';
import { addPasswdCommand } from './etcd-passwd.js';
import { addExportCommand } from './export.js';
import { addHistoryCommands } from './history.js';
import { addImageCommand } from './image.js';
import { addImportCommand } from './import.js';
import { addListCommand } from './list.js';
import { addMaintenanceCommand, type Output, skipOption } from './protocol-cli.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOf, protocolOption } from './protocols.js';
import type { RepairFlags } from './repair.js';
import { addUndoCommand } from './undo.js';
import { type BudgetFlags, ownBudgetOption } from './write-budget.js';

const MB = 1_000_000;

export function registerCell(program: Command, toAction: ToAction): void {
  const cell = program
    .command('cell')
    .summary('list, import into and maintain cells')
    .description('Lists, imports into and maintains cells: the replicated stores that gateways serve.');
  addListCommand(cell, toAction);
  addImportCommand(cell, toAction);
  addExportCommand(cell, toAction);
  addMaintenanceCommand(cell, toAction, {
    name: 'quota',
    summary: 'show or set the size limit of the data',
    run: quota,
  })
    .option('--mb <n>', 'the new quota', parseCount(1, 100_000))
    .addOption(ownProtocolOption());
  addLimitsCommand(cell, toAction);
  addPasswdCommand(cell, toAction);
  addMaintenanceCommand(cell, toAction, {
    name: 'upgrade',
    summary: 'switch to the latest state machine version, once all gateways support it',
    run: upgrade,
  }).addOption(ownProtocolOption());
  addMaintenanceCommand(cell, toAction, {
    name: 'repair',
    summary: 'replace a damaged item, or continue a cell whose table was lost from the memory of its gateways',
    run: async ({ name }, call: CommandCall<RepairFlags>) => (await import('./repair.js')).repair(name, call),
  })
    .addOption(
      new Option('--list', 'only list the states that gateways have saved after they lost their table').conflicts([
        'from',
        'discard',
      ]),
    )
    .addOption(
      new Option('--discard <id>', 'only delete this saved state; stop its gateway first').conflicts([
        'from',
        'dryRun',
      ]),
    )
    .option('--dry-run', 'only print the plan: the candidates, what is kept, and what ends')
    .option(
      '--accept-loss',
      'follow a plan that ends leases or leaves newer data unused, or discard what may be the only copy; without it, the command asks',
    )
    .option('--from <id>', 'continue from this saved state, and discard the cell or backup that has taken its name')
    .addOption(
      skipOption(
        'more than the increase of the zxid, revision or index since the saved state; the default grows with its age. If the sessions go on, at most 1000000 are skipped',
      ),
    )
    .addOption(ownBudgetOption())
    .addOption(ownProtocolOption());
  addMaintenanceCommand(cell, toAction, {
    name: 'restore',
    summary: 'after restoring a backup: end all sessions or leases, and skip the numbers issued since the backup',
    run: restore,
  })
    .addOption(skipOption('more than the increase of the zxid, revision or index since the backup'))
    .option(
      '--accept-loss',
      'continue although the log has a gap, or a gateway has saved a later state; without it, the command says what would be lost',
    )
    .addOption(ownBudgetOption())
    .addOption(ownProtocolOption());
  addDeleteCommand(cell, toAction);
  addHistoryCommands(cell, toAction);
  addUndoCommand(cell, toAction);
  addImageCommand(cell, toAction);
}

/** These commands create no cell. */
const ownProtocolOption = (): Option =>
  Object.assign(protocolOption(), {
    description: "the cell's protocol; needed only if its head item and the copy are lost",
  });

type Call<Flags = unknown> = CommandCall<ProtocolFlags & Flags>;

const cliOf = async (call: Call, name: string) => PROTOCOL_CLIS[await protocolOf(call, name)];

async function quota(options: MaintenanceOptions, call: Call<{ readonly mb?: number }>): Promise<Output> {
  const { mb } = call.options;
  const cli = await cliOf(call, options.name);
  const result = await cli.quota(options, mb && mb * MB);
  return { result, text: cli.formatQuota(`${(result.usedBytes / MB).toFixed(1)} of ${result.quotaBytes / MB} MB`) };
}

async function upgrade(options: MaintenanceOptions, call: Call): Promise<Output> {
  const { machine } = await (await cliOf(call, options.name)).load();
  const result = await (await import('../../../cells/gateway/maintenance.js')).upgrade(machine, options);
  return { result, text: `The cell is at version ${result.version}.` };
}

async function restore(
  options: MaintenanceOptions,
  call: Call<BudgetFlags & { readonly skip: number; readonly acceptLoss?: boolean }>,
): Promise<Output> {
  const { giveUpLaterStates, repairOrSkip } = await import('./repair.js');
  const acceptsLoss = call.options.acceptLoss === true;
  const discardStates = await giveUpLaterStates(options.name, call, acceptsLoss);
  const lost = await repairOrSkip(options.name, call, acceptsLoss);
  if (lost !== undefined) call.note(`tenure: ${lost.text}`);
  const { result, text } = await (await cliOf(call, options.name)).restore(options, call.options.skip);
  await discardStates();
  return { result: { ...result, ...(lost && { lost: lost.result }) }, text: `${text} Start the gateways.` };
}
