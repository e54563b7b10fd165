/** The table of a cell, as it should be in production, and what a gateway does with it. */
import { type ITable, type ITableV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable, IResourceWithPolicyV2 } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { grantTableKey } from '../shared/grants.js';
import { type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';
import { onItemsOf } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';

/** All that a gateway sends. It deletes old snapshots, and nothing else. */
const ACTIONS = ['GetItem', 'Query', 'PutItem', 'UpdateItem', 'DeleteItem'].map((action) => `dynamodb:${action}`);

/** Makes the table. It has no time to live and no stream: a cell needs neither. */
export const makeCellTable = (scope: Construct, props: KeyedTableProps): TableV2 =>
  new TableV2(scope, 'Table', keyedTable(scope, props));

/** Lets `grantee` be a gateway of this cell, and of no other in the table. */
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
    selfArns: ['*'], // its own ARN in its own policy would be a cycle
  });
}
