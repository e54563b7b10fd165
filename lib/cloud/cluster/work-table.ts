/** The task table. It is separate from the lease table, so that a flood of tasks cannot slow heartbeats. */
import { AttributeType, type ITable, type ITableV2, ProjectionType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable, IResourceWithPolicyV2 } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { synthesisError } from '../shared/errors.js';
import { grantTableKey } from '../shared/grants.js';
import { type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';
import { type ILeaseTable, onItemsOf } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';
import { shapeOf } from '../shared/table-rules.js';

/** The index of open tasks, by lane and due time. */
const INDEX = 'open';

/** Creates the table. Its TTL deletes finished tasks after a week. */
export function makeWorkTable(scope: Construct, props: KeyedTableProps): TableV2 {
  const text = (name: string) => ({ name, type: AttributeType.STRING });
  return new TableV2(scope, 'Work', {
    ...keyedTable(scope, props),
    globalSecondaryIndexes: [
      { indexName: INDEX, partitionKey: text('lane'), sortKey: text('due'), projectionType: ProjectionType.KEYS_ONLY },
    ],
    timeToLiveAttribute: 'expiresAt',
  });
}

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

/** Grants access to the tasks of one pool. */
export class TaskGrants {
  readonly #keys: string;

  constructor(
    private readonly scope: Construct,
    private readonly table: ITable | ITableV2,
    cluster: string,
    pool: string,
  ) {
    this.#keys = `${cluster}#${pool}#*`;
  }

  /** Allows these actions on the pool's tasks. */
  grant(grantee: IGrantable, actions: string[]): Grant {
    return this.#grant(grantee, actions, this.table.tableArn, `task#${this.#keys}`);
  }

  /** Allows querying the pool's open tasks. */
  grantOpen(grantee: IGrantable): Grant {
    return this.#grant(grantee, ['dynamodb:Query'], `${this.table.tableArn}/index/${INDEX}`, `lane#${this.#keys}`);
  }

  #grant(grantee: IGrantable, actions: string[], arn: string, keys: string): Grant {
    const { scope } = this;
    const table: ITable & Partial<IResourceWithPolicyV2> = this.table;
    grantTableKey(table.encryptionKey, grantee, actions.includes('dynamodb:UpdateItem') ? 'write' : 'read');
    return permit({
      ...{ scope, grantee, actions, resourceArns: [arn], conditions: onItemsOf([keys]) },
      resource: {
        env: table.env,
        addToResourcePolicy: (statement) => table.addToResourcePolicy?.(statement) ?? { statementAdded: false },
      },
      selfArns: ['*'], // the table's ARN in its own policy would be a dependency cycle
    });
  }
}
