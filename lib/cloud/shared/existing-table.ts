/** An existing table, used as a lease table. */

import { type ITable, type ITableV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { show, synthesisError } from './errors.js';
import { LeaseTableBase, SHARED, type SharedSettings } from './lease-table-grants.js';
import { MULTI_REGION, type MultiRegion } from './regions.js';
import { placeOf } from './table-reach.js';
import { problemsOf } from './table-rules.js';
import { type Known, warnOfUnknownProps } from './unknown-props.js';

/** Facts about an existing table that CDK cannot discover. */
export interface ExistingTableOptions {
  /** The table's other Regions, if it is a strongly consistent global table. Default: a single Region. */
  readonly multiRegion?: MultiRegion;
  /** The settings of the parts that all elections of the table share. Default: those of the first election. */
  readonly shared?: SharedSettings;
}

const EXISTING_TABLE: Known<ExistingTableOptions> = { multiRegion: MULTI_REGION, shared: SHARED };

/** Created by `LeaseTable.fromTable()`. */
export class ExistingLeaseTable extends LeaseTableBase {
  readonly multiRegion: boolean;
  readonly isNew = false;
  readonly shared: SharedSettings;
  protected readonly replicas: readonly { readonly tableArn: string; readonly encryptionKey?: IKey }[];

  constructor(
    scope: Construct,
    id: string,
    readonly table: ITable | ITableV2,
    options: ExistingTableOptions,
  ) {
    super(scope, id);
    warnOfUnknownProps(this, options, EXISTING_TABLE);
    const { multiRegion, shared = {} } = options;
    this.shared = shared;
    this.multiRegion = multiRegion !== undefined;
    if (multiRegion !== undefined && !(Array.isArray(multiRegion.replicas) && multiRegion.replicas.length > 0)) {
      throw synthesisError(
        this,
        `\`multiRegion.replicas\` must name the table's other Regions, but is ${show(multiRegion.replicas)}.`,
      );
    }
    this.replicas = [table, ...(multiRegion?.replicas ?? []).map((region) => this.#replica(region))];
    this.node.addValidation({ validate: () => problemsOf(table, this.multiRegion) });
  }

  #replica(region: string): { readonly tableArn: string; readonly encryptionKey?: IKey } {
    // A replica has the same account and name. One defined in this app also knows its key.
    if (this.table instanceof TableV2) return this.table.replica(region);
    const { account } = placeOf(this.table);
    return {
      tableArn: Stack.of(this).formatArn({
        service: 'dynamodb',
        region,
        account,
        resource: 'table',
        resourceName: this.table.tableName,
      }),
    };
  }
}
