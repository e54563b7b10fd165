/** Opens the pool that an argument such as `shop/sums` names. The pool's plan records its tasks table. */

import { advised } from '../../../base/advised-command.js';
import { isTenureError, show } from '../../../base/errors.js';
import { quoted } from '../../../base/shell.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import type { Cluster, ClusterOptions } from '../../../tasks/cluster/index.js';
import type { Workforce } from '../../../tasks/workforce/index.js';
import { YEAR_MS } from '../../../tasks/workforce/store/policy.js';
import type { CommandCall } from '../../command.js';
import { Failure, usage } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { createWordsOf, defaultTable } from '../../tables.js';

export interface OpenPool {
  /** The argument as given. */
  readonly title: string;
  readonly cluster: Cluster;
  readonly pool: Workforce;
  /** A sentence that names the tasks table, for a command that finds nothing. */
  readonly lookedIn: string;
}

export interface PoolFlags {
  /** The table for a new pool, which is then created. */
  readonly tasksTable?: string;
}

export const POOL_HELP = 'the cluster and pool, as in shop/sums';
export const KEY_HELP = 'the task key, as printed by `tenure submit`';
export const TASKS_TABLE_HELP = 'the tasks table for a new pool (default: TENURE_WORK_TABLE)';

/** Parses the delay of a task. */
export function parseDelayMs(option: string, text: string): number {
  const delayMs = parseDurationMs(option, text);
  if (delayMs > YEAR_MS) throw usage(`${option} must be at most 366d, but is ${show(text)}.`);
  return delayMs;
}

/**
 * Opens the pool that the first argument names, and closes it when `use` settles.
 * @param flags only for a command that can create a pool
 * @throws Failure if the pool does not exist and no tasks table is given
 */
export async function withPool(
  { args, connection, warn }: CommandCall<object>,
  use: (opened: OpenPool) => Promise<number>,
  flags?: PoolFlags & Pick<ClusterOptions, 'leaseMs'>,
): Promise<number> {
  const { tasksTable, ...ofCluster } = flags ?? {};
  const title = args[0]!;
  const [clusterName, name, ...rest] = title.split('/');
  if (!clusterName || !name || rest.length > 0) {
    throw usage(`The pool must be named with its cluster, as in shop/sums, but is ${show(title)}.`);
  }
  const { Workforce, tasksTableOf } = await import('../../../tasks/workforce/workforce.js'); // loaded lazily
  await using cluster = await connection.cluster(clusterName, ofCluster);
  const tableName = (await tasksTableOf(cluster, name)) ?? tasksTable;
  if (tableName === undefined) {
    const remedy = flags ? ` To create it, name its tasks table: --tasks-table ${defaultTable('tasks')}` : '';
    throw usage(
      `Pool ${show(name)} does not exist in cluster ${show(clusterName)} of ${connection.title}: ` +
        `see ${advised(`pools ${quoted(clusterName)}`)}.${remedy}`,
    );
  }
  if (tasksTable !== undefined && plainTableName(tasksTable) !== plainTableName(tableName)) {
    warn(
      `--tasks-table or TENURE_WORK_TABLE names ${show(tasksTable)}, which has no effect: ${title} already keeps ` +
        `its tasks in table ${show(tableName)}.`,
    );
  }
  await using pool = new Workforce({ cluster, name, tableName });
  try {
    return await use({ title, cluster, pool, lookedIn: `Looked in table ${tableName} ${connection.place}.` });
  } catch (error) {
    if (!isTenureError(error, 'TableMissing') || !error.message.includes(`table ${show(tableName)}`)) throw error;
    const remedy = `Create it with ${advised(createWordsOf('tasks'), { table: tableName })}.`;
    throw new Failure(`There is no table ${show(tableName)} ${connection.place} for the tasks of ${title}. ${remedy}`);
  }
}
