/** Resolves the name of the table for every command, from the flags, the environment and the defaults. */
import { show } from '../base/errors.js';
import { isTableName } from '../dynamo/table-name.js';
import { ENVIRONMENT } from '../names/environment.js';
import type { TableKind } from '../names/tables.js';
import { usage } from './failure.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The flags that decide which table a command uses. */
export interface TableFlags {
  /** `--table`, if it is on the command line. */
  readonly table?: string | undefined;
  readonly cell?: string;
  readonly cells?: boolean;
  readonly tasks?: boolean;
}

export const DEFAULT_TABLE = 'tenure';

export function tableKindOf({ cell, cells, tasks }: TableFlags): TableKind {
  if (cell !== undefined || cells) return 'cells';
  return tasks ? 'tasks' : 'elections';
}

/** The table that a command uses: `--table` names it exactly, whatever its kind. */
export function tableNameOf(flags: TableFlags, env: Environment = process.env): string {
  return flags.table === undefined ? defaultTable(tableKindOf(flags), env) : checkTableName('--table', flags.table);
}

/** The table of a kind without `--table`. */
export function defaultTable(kind: TableKind, env: Environment = process.env): string {
  const elections = fromVariable(ENVIRONMENT.table, env) ?? DEFAULT_TABLE;
  if (kind === 'cells') return `${elections}-cells`;
  return kind === 'tasks' ? (fromVariable(ENVIRONMENT.workTable, env) ?? `${elections}-work`) : elections;
}

/** The requested tasks table for a pool. There is no default, so that a mistyped pool name does not create a pool. */
export function requestedTasksTable(flag: string | undefined, env: Environment = process.env): string | undefined {
  return flag === undefined ? fromVariable(ENVIRONMENT.workTable, env) : checkTableName('--tasks-table', flag);
}

/** The command that creates a table of this kind, without `tenure` and the table's flags. */
export const createWordsOf = (kind: TableKind): string => `table create${kind === 'elections' ? '' : ` --${kind}`}`;

function fromVariable(variable: string, env: Environment): string | undefined {
  const name = env[variable];
  // An empty TENURE_TABLE is an error: falling back to the default could start a second election of the same name.
  if (name === undefined || (name === '' && variable !== ENVIRONMENT.table)) return undefined;
  return checkTableName(variable, name);
}

/** @param source the flag or variable that gave the name */
export function checkTableName(source: string, name: string): string {
  if (isTableName(name)) return name;
  const expected = 'the name of a table (3 to 255 letters, digits, ".", "_" or "-") or its ARN';
  throw usage(`${source} must be ${expected}, but is ${show(name)}.`);
}
