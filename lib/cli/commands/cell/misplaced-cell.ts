/** Finds a cell that is in the elections table, where earlier releases of `cell import` and `console --cell` put and read it by default. */
import { isTenureError, isTransient, show } from '../../../base/errors.js';
import type { CommandCall } from '../../command.js';
import { usage } from '../../failure.js';
import { explainError } from '../../output/explain-error.js';
import { defaultTable } from '../../tables.js';

/**
 * Call it before a cell is opened, because opening creates an empty cell if there is none. With `--table` it checks nothing.
 * @param ifInBoth for a cell of this name in both tables: refuse where the wrong choice would destroy data
 * @throws Failure that names the table and the flag that opens it
 */
export async function checkCellTable(
  { options, connection, warn }: CommandCall<object>,
  name: string,
  ifInBoth: 'warn' | 'refuse' = 'warn',
): Promise<void> {
  if (options.table !== undefined) return;
  const { client, tableName: own } = connection;
  const other = defaultTable('elections');
  const { cellExists } = await import('../../../cells/gateway/maintenance.js');
  const isIn = (tableName: string): Promise<boolean> =>
    cellExists({ client, tableName, name }).catch((error: unknown) => {
      if (isTenureError(error, 'TableMissing') || isTenureError(error, 'WrongKey')) return false;
      throw error;
    });
  const [inOwn, inOther] = await Promise.allSettled([isIn(own), isIn(other)]);
  const cell = `Cell ${show(name)}`;
  if (inOther.status === 'rejected') {
    // A gateway's role need not reach the elections table. That matters only if the cell may be about to be created.
    const mayBeCreated = inOwn.status === 'fulfilled' ? !inOwn.value : isTransient(inOwn.reason);
    if (!mayBeCreated) return;
    const { message } = explainError(inOther.reason, {
      tableName: other,
      place: connection.place,
      flags: connection.flags,
    });
    warn(
      `${cell} was not found in table ${show(own)}. If an earlier release imported it into table ${show(other)}, open it with ` +
        `--table ${other}. That table could not be checked: ${message}`,
    );
    return;
  }
  if (!inOther.value) return;
  if (inOwn.status === 'rejected') throw inOwn.reason;
  if (!inOwn.value) {
    throw usage(
      `${cell} is in table ${show(other)}, and not in ${show(own)}, the default for cells. Open it with --table ${other}. ` +
        `For a new, empty cell of that name, use --table ${own}.`,
    );
  }
  const both = `${cell} exists in both table ${show(own)} and table ${show(other)}, where earlier releases imported by default.`;
  if (ifInBoth === 'refuse') throw usage(`${both} Choose one: --table ${own} or --table ${other}.`);
  warn(`${both} Using ${show(own)}; open the other with --table ${other}.`);
}
