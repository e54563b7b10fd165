/** The task table. It is separate from the lease table, so that a flood of tasks cannot slow heartbeats. */
import { type ITable, type ITableV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Construct } from 'constructs';
import { TABLES } from '../../names/tables.js';
import { synthesisError } from '../shared/errors.js';
import { type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { shapeOf } from '../shared/table-rules.js';

const INDEX = TABLES.tasks.index.name;

/** Creates the table. Its TTL deletes finished tasks after their retention. */
export const makeWorkTable = (scope: Construct, props: KeyedTableProps): TableV2 =>
  new TableV2(scope, 'Work', keyedTable(scope, TABLES.tasks, props));

/** Rejects a table that cannot hold tasks, as far as this app can tell. */
export function checkWorkTable(scope: Construct, table: ITable | ITableV2, leases: ILeaseTable): ITable | ITableV2 {
  if (table === leases.table) {
    throw synthesisError(
      scope,
      '`workTable` must not be the table of the members: a flood of tasks would slow their heartbeats.',
    );
  }
  scope.node.addValidation({
    validate: () => {
      const shape = shapeOf(table);
      const has = shape?.GlobalSecondaryIndexes?.some(({ IndexName }) => IndexName === INDEX);
      if (shape === undefined || has) return [];
      return [
        `A task table needs an index \`${INDEX}\` with the key lane (HASH, S) and due (RANGE, S), but this one has none.`,
      ];
    },
  });
  return table;
}
