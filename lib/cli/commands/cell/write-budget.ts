/** The write budget of a command that writes much to a cell. */
import { Option } from 'commander';
import { WRITE_BUDGET_RANGE } from '../../../names/limits.js';
import type { CommandCall } from '../../command.js';
import { parseCount } from '../../option-values.js';
import { PROTOCOL_CLIS, storedProtocol } from './protocols.js';
import type { Store } from './store.js';

export interface BudgetFlags {
  readonly writeBudget?: number;
}

const optionWith = (help: string): Option =>
  new Option('--write-budget <units>', help).argParser(parseCount(...WRITE_BUDGET_RANGE)).env('TENURE_WRITE_BUDGET');

/** For a command that shares the budget with running gateways. */
export const budgetOption = (): Option =>
  optionWith('keep the whole cell to this many write units a second (default: the budget of its gateways)');

/** For a command that counts only its own writes. */
export const ownBudgetOption = (): Option => optionWith('keep to this many write units a second (default: no limit)');

/** Gateways count every member's writes against their budget, so a command that exceeded it would starve their clients. */
export async function writeBudgetOf({ options, note }: CommandCall<BudgetFlags>, place: Store) {
  if (options.writeBudget !== undefined) return options.writeBudget;
  const protocol = await storedProtocol(place, place.name);
  if (protocol === undefined) return undefined;
  const { storedCell } = await import('../../../cells/cell/history/stored.js');
  const { announcedBudget } = await import('../../../cells/cell/history/log-end.js');
  const budget = await announcedBudget(await storedCell(place, (await PROTOCOL_CLIS[protocol].load()).machine));
  if (budget !== undefined) note(`Keeping to the gateways' write budget of ${budget} units a second.`);
  return budget;
}
