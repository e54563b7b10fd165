/** A pool of a cluster, as `shop/sums` names it on a command line. The pool's plan knows the table of its tasks. */

import { isTenureError, show } from '../../../base/errors.js';
import type { Cluster, ClusterOptions } from '../../../cluster/index.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import type { Workforce } from '../../../workforce/index.js';
import type { CommandCall } from '../../command.js';
import { Failure, usage } from '../../failure.js';
import { createCommandOf, defaultTable } from '../../tables.js';

export interface OpenPool {
  /** As it was named. */
  readonly title: string;
  readonly cluster: Cluster;
  readonly pool: Workforce;
}

export interface PoolFlags {
  /** Of a pool that was never used: it is made then. */
  readonly tasksTable?: string;
}

export const POOL_HELP = 'the cluster and the pool, as in shop/sums';
export const TASKS_TABLE_HELP = 'for a pool that was never used: the table of its tasks (default: TENURE_WORK_TABLE)';

/**
 * Opens the pool that the first word names, and closes it when `use` has ended.
 * @throws Failure if it was never used, and no table is named for it
 */
export async function withPool(
  { words, connection, warn }: CommandCall<object>,
  use: (opened: OpenPool) => Promise<number>,
  { tasksTable, ...ofCluster }: PoolFlags & Pick<ClusterOptions, 'leaseMs'> = {},
): Promise<number> {
  const title = words[0]!;
  const [clusterName, name, ...rest] = title.split('/');
  if (!clusterName || !name || rest.length > 0) {
    throw usage(`The pool must be named with its cluster, as in shop/sums, but is ${show(title)}.`);
  }
  const { Workforce, listPools } = await import('../../../workforce/index.js'); // few commands have use for it
  await using cluster = await connection.cluster(clusterName, ofCluster);
  const known = (await listPools(cluster)).find((pool) => pool.name === name);
  const tableName = known?.tableName ?? tasksTable;
  if (tableName === undefined) {
    throw usage(
      `Pool ${show(name)} was never used in cluster ${show(clusterName)}. \`tenure pools ${clusterName}\` shows which were. ` +
        `For a new one, name the table of its tasks: --tasks-table ${defaultTable('tasks')}`,
    );
  }
  if (tasksTable !== undefined && plainTableName(tasksTable) !== plainTableName(tableName)) {
    warn(
      `--tasks-table or TENURE_WORK_TABLE names ${show(tasksTable)}, which has no effect: ${title} already keeps its tasks in ` +
        `table ${show(tableName)}.`,
    );
  }
  await using pool = new Workforce({ cluster, name, tableName });
  try {
    return await use({ title, cluster, pool });
  } catch (error) {
    if (!isTenureError(error, 'TableMissing') || !error.message.includes(show(tableName))) throw error;
    const remedy = `Make it with \`${createCommandOf('tasks', tableName)}\`.`;
    throw new Failure(`There is no table ${show(tableName)} ${connection.place} for the tasks of ${title}. ${remedy}`);
  }
}
