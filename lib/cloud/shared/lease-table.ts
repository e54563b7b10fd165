/** The table of the elections, as it should be in production: recoverable, protected, its records never deleted. */

import {
  AttributeType,
  Billing,
  type ITable,
  type ITableV2,
  MultiRegionConsistency,
  StreamViewType,
  TableEncryptionV2,
  TableV2,
} from 'aws-cdk-lib/aws-dynamodb';
import type { AddToResourcePolicyResult, PolicyDocument, PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { Annotations, type CfnResource, RemovalPolicy } from 'aws-cdk-lib/core';
import { DYNAMODB_TABLEV2_RESOURCE_POLICY_PER_REPLICA } from 'aws-cdk-lib/cx-api';
import type { Construct } from 'constructs';
import { REPLICAS_EXIST } from '../rules/metadata.js';
import { refusal } from './errors.js';
import { ExistingLeaseTable, type ExistingTableOptions } from './existing-table.js';
import { type ILeaseTable, LeaseTableBase, type SharedSettings } from './lease-table-grants.js';
import { checkRegionKnown, checkRegions, type MultiRegion } from './regions.js';
import { problemsOf, protectRecords } from './table-rules.js';

/** How a {@link LeaseTable} is made. Every property is optional. */
export interface LeaseTableProps {
  /** Its name. Default: CloudFormation makes one. */
  readonly tableName?: string;
  /**
   * Makes it a strongly consistent table of three Regions: an election goes on when a Region is lost. Such tables have
   * no transactions: fence with `stamp()`, not `check()`. Default: only the stack's Region.
   */
  readonly multiRegion?: MultiRegion;
  /**
   * The key with which it is encrypted at rest. Default: the one that DynamoDB owns. The records are not secret, this key
   * costs nothing, and heartbeats do not depend on KMS. With `TableEncryptionV2.awsManagedKey()` CloudTrail shows the uses;
   * `TableEncryptionV2.customerManagedKey(key)` is your own key.
   */
  readonly encryption?: TableEncryptionV2;
  /** What happens to it when it is removed from the stack. Default `RETAIN`: without the records the fencing tokens are lost. */
  readonly removalPolicy?: RemovalPolicy;
  /** Whether it cannot be deleted until this is switched off. Default: `true`, unless `removalPolicy` is `DESTROY`. */
  readonly deletionProtection?: boolean;
  /** Whether it can be restored to any second of the last 35 days. Default `true`. */
  readonly pointInTimeRecovery?: boolean;
  /**
   * The settings of the parts that all its elections share: the publisher, the watchdog, the dead letters. Default: those of
   * the first election, if it is in the same stack.
   */
  readonly shared?: SharedSettings;
}

const KNOWN = [
  'tableName',
  'multiRegion',
  'encryption',
  'removalPolicy',
  'deletionProtection',
  'pointInTimeRecovery',
  'shared',
];

/**
 * The DynamoDB table of the elections (`pk`, `sk`, on demand, with a stream of both images).
 *
 * @example
 * const leases = new LeaseTable(this, 'Leases');
 * leases.grantCandidate(service.taskDefinition.taskRole, 'billing');
 */
export class LeaseTable extends LeaseTableBase {
  /** The table itself, for what this construct does not offer. A time to live or an ordinary replica is refused. */
  readonly table: TableV2;
  /** Whether it is a strongly consistent global table, which has no transactions. */
  readonly multiRegion: boolean;
  readonly isNew = true;
  readonly shared: SharedSettings;
  protected readonly replicas: ITableV2[];
  readonly #otherPolicies: readonly PolicyDocument[];

  /**
   * An existing table, with the key `pk` and `sk` (both strings). Pass `multiRegion` if it is a strongly consistent one,
   * so that grants cover all its Regions. What this app knows of it is checked like a new table.
   */
  static fromTable(
    scope: Construct,
    id: string,
    table: ITable | ITableV2,
    options: ExistingTableOptions = {},
  ): ILeaseTable {
    return new ExistingLeaseTable(scope, id, table, options);
  }

  constructor(scope: Construct, id: string, props: LeaseTableProps = {}) {
    super(scope, id);
    this.#checkKnown(props);
    const { multiRegion, removalPolicy = RemovalPolicy.RETAIN } = props;
    if (multiRegion) checkRegions(this, multiRegion);
    if (props.encryption?.tableKey) checkRegionKnown(this, 'a table with a key of your own');
    this.multiRegion = multiRegion !== undefined;
    this.shared = props.shared ?? {};
    // Without this flag CDK copies the policy to each replica, and CloudFormation refuses it where the replica is new.
    this.node.setContext(DYNAMODB_TABLEV2_RESOURCE_POLICY_PER_REPLICA, true);
    const others = (multiRegion?.replicas ?? []).map((region) => ({
      region,
      resourcePolicy: multiRegion?.protectReplicas ? protectRecords() : undefined,
    }));
    this.#otherPolicies = others.flatMap(({ resourcePolicy }) => resourcePolicy ?? []);
    this.table = new TableV2(this, 'Table', {
      tableName: props.tableName,
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      billing: Billing.onDemand(),
      dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
      encryption: props.encryption ?? TableEncryptionV2.dynamoOwnedKey(),
      pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: props.pointInTimeRecovery ?? true },
      deletionProtection: props.deletionProtection ?? removalPolicy !== RemovalPolicy.DESTROY,
      removalPolicy,
      resourcePolicy: protectRecords(),
      ...(multiRegion && {
        multiRegionConsistency: MultiRegionConsistency.STRONG,
        replicas: others,
        witnessRegion: multiRegion.witness,
      }),
    });
    this.replicas = [this.table, ...others.map(({ region }) => this.table.replica(region))];
    if (multiRegion) this.#sayHowReplicasAreProtected(multiRegion);
    this.node.addValidation({ validate: () => problemsOf(this.table, this.multiRegion) });
  }

  protected override addToResourcePolicy(statement: PolicyStatement): AddToResourcePolicyResult {
    for (const policy of this.#otherPolicies) policy.addStatements(statement.copy());
    const added = super.addToResourcePolicy(statement);
    return { ...added, statementAdded: this.#otherPolicies.length === this.replicas.length - 1 };
  }

  #sayHowReplicasAreProtected({ replicas, protectReplicas }: MultiRegion): void {
    if (protectReplicas) {
      (this.table.node.defaultChild as CfnResource).addMetadata(REPLICAS_EXIST, true);
      return;
    }
    Annotations.of(this).addWarningV2(
      'tenure:unprotected-replicas',
      `The replicas in ${replicas.join(', ')} have no policy yet that keeps records from being deleted: CloudFormation refuses ` +
        'one in the deployment that creates them. Once they exist, set `multiRegion.protectReplicas` to true and deploy again.',
    );
  }

  /** JavaScript, or a cast, can pass what the types do not have. For the two that matter, the error says why not. */
  #checkKnown(props: object): void {
    const unknown = Object.keys(props).filter((key) => !KNOWN.includes(key));
    if (unknown.length === 0) return;
    const why = unknown.includes('timeToLiveAttribute')
      ? 'A lease table has no time to live: it would delete records, and after that the term and every fencing token start again at 1.'
      : unknown.includes('replicas')
        ? "A lease table must be no ordinary global table: that checks conditions on one Region's copy, so there would be two leaders. Use `multiRegion`."
        : `Known are: ${KNOWN.join(', ')}.`;
    throw refusal(this, `unknown property ${unknown.map((key) => `\`${key}\``).join(', ')} of a LeaseTable. ${why}`);
  }
}
