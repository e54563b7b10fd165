/** A cell's table, with production defaults, and the permissions that a gateway needs on it. */
import { type ITable, type ITableV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable, IResourceWithPolicyV2 } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { grantTableKey } from '../shared/grants.js';
import { type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';
import { onItemsOf } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';

/** Every action that a gateway uses. It deletes only old snapshots. */
const ACTIONS = ['GetItem', 'Query', 'PutItem', 'UpdateItem', 'DeleteItem'].map((action) => `dynamodb:${action}`);

/** Creates the table. A cell needs neither a TTL nor a stream. */
export const makeCellTable = (scope: Construct, props: KeyedTableProps): TableV2 =>
  new TableV2(scope, 'Table', keyedTable(scope, props));

/** Lets `grantee` act as a gateway of this cell, and of no other cell in the table. */
export function grantCell(scope: Construct, table: ITable | ITableV2, cell: string, grantee: IGrantable): Grant {
  grantTableKey(table.encryptionKey, grantee, 'write');
  const owner: ITable & Partial<IResourceWithPolicyV2> = table;
  return permit({
    scope,
    grantee,
    actions: ACTIONS,
    resourceArns: [table.tableArn],
    conditions: onItemsOf([`cell#${cell}`, `log#${cell}#*`, `snap#${cell}#*`]),
    resource: {
      env: table.env,
      addToResourcePolicy: (statement) => owner.addToResourcePolicy?.(statement) ?? { statementAdded: false },
    },
    selfArns: ['*'], // the table's ARN in its own policy would be a dependency cycle
  });
}
