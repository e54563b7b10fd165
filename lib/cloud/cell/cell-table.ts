/** A cell's table, with production defaults, and the permissions that a gateway needs on it. */
import { type ITable, type ITableV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { CELL_ROLES } from '../../names/access.js';
import { TABLES } from '../../names/tables.js';
import { combine } from '../shared/grants.js';
import { grantOnTable, type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';

/** Creates the table. A cell needs neither a TTL nor a stream. */
export const makeCellTable = (scope: Construct, props: KeyedTableProps): TableV2 =>
  new TableV2(scope, 'Table', keyedTable(scope, TABLES.cells, props));

/** Lets `grantee` act as a gateway of this cell, and of no other cell in the table. */
export const grantCell = (scope: Construct, table: ITable | ITableV2, cell: string, grantee: IGrantable): Grant =>
  combine(CELL_ROLES.gateway(cell).map((access) => grantOnTable(scope, table, grantee, access)));
