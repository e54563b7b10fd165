/** The table of the tasks, as it should be in production. It is another than that of the leases: a flood of tasks must slow no heartbeat. */
import { AttributeType, type ITable, type ITableV2, ProjectionType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable, IResourceWithPolicyV2 } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { refusal } from '../shared/errors.js';
import { grantTableKey } from '../shared/grants.js';
import { type KeyedTableProps, keyedTable } from '../shared/keyed-table.js';
import { type ILeaseTable, onItemsOf } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';
import { shapeOf } from '../shared/table-rules.js';

/** The index of open tasks, by lane and by when they are due. */
const INDEX = 'open';

/** Makes the table. Tasks that have ended leave it a week later, by their time to live. */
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

/** Refuses a table that cannot hold tasks, as far as this app knows it. */
export function checkWorkTable(scope: Construct, table: ITable | ITableV2, leases: ILeaseTable): ITable | ITableV2 {
  if (table === leases.table) {
    throw refusal(
      scope,
      '`workTable` must be another table than that of the members: many tasks would slow their heartbeats.',
    );
  }
  scope.node.addValidation({
    validate: () => {
      const shape = shapeOf(table);
      const has = shape?.GlobalSecondaryIndexes?.some(({ IndexName }) => IndexName === INDEX);
      if (shape === undefined || has) return [];
      return [
        `A table of tasks needs an index \`${INDEX}\` with the key lane (HASH, S) and due (RANGE, S), but this one has none.`,
      ];
    },
  });
  return table;
}

/** The tasks of one pool, as a resource of grants. */
export class Tasks {
  readonly #keys: string;

  constructor(
    private readonly scope: Construct,
    private readonly table: ITable | ITableV2,
    cluster: string,
    pool: string,
  ) {
    this.#keys = `${cluster}#${pool}#*`;
  }

  /** Lets `grantee` do this with them. */
  grant(grantee: IGrantable, actions: string[]): Grant {
    return this.#grant(grantee, actions, this.table.tableArn, `task#${this.#keys}`);
  }

  /** Lets `grantee` see which of them are open. */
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
      selfArns: ['*'], // its own ARN in its own policy would be a cycle
    });
  }
}
