/** The grants of a lease table, shared by new tables and existing ones. */
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IEventBus } from 'aws-cdk-lib/aws-events';
import type {
  AddToResourcePolicyResult,
  Grant,
  IGrantable,
  IResourceWithPolicyV2,
  PolicyStatement,
} from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Construct, type IConstruct } from 'constructs';
import { checkName } from './errors.js';
import type { FunctionSettings } from './function-settings.js';
import { grantTableKey } from './grants.js';
import { permit } from './permit.js';

const READS = ['dynamodb:GetItem', 'dynamodb:Query'];

/** How the parts are made that all elections of a table share: its publisher, its watchdog, and its queue of dead letters. */
export interface SharedSettings extends FunctionSettings {
  /** The bus on which changes of office are published. Default: one of its own. */
  readonly bus?: IEventBus;
  /** Where messages and events go that could not be handled. Default: a queue of its own. */
  readonly deadLetterQueue?: IQueue;
  /** By what part of a lease a clock may err: the same for all elections of the table. Default 0.01. */
  readonly drift?: number;
}

/** The table of the elections, made by `new LeaseTable` or named by `LeaseTable.fromTable`. */
export interface ILeaseTable extends IConstruct {
  /** The table itself. */
  readonly table: ITable | ITableV2;
  /** Its name. */
  readonly tableName: string;
  /** Its ARN, in the stack's Region. */
  readonly tableArn: string;
  /** The stream of its changes; `undefined` if an existing table has none, or if its stream is not known here. */
  readonly tableStreamArn: string | undefined;
  /** Whether it is a strongly consistent global table, which has no transactions. */
  readonly multiRegion: boolean;
  /** Whether it is made by `new LeaseTable`: its stream is then read from its first change. */
  readonly isNew: boolean;
  /** The settings of the parts that its elections share. */
  readonly shared: SharedSettings;
  /**
   * Lets `grantee` stand for `electionName`, or for every election if that is left out: `GetItem`, `UpdateItem`, and
   * `ConditionCheckItem` for its own transactions under `fence.check()`; in every Region of the table. Nothing else: a
   * candidate can neither delete a record nor replace it.
   */
  grantCandidate(grantee: IGrantable, electionName?: string): Grant;
  /**
   * Lets `grantee` stand on the roster of `electionName`, or of every election (`succession`): `Query`, `UpdateItem` and
   * `DeleteItem` on the roster's own items, which are in another partition than the record.
   */
  grantRoster(grantee: IGrantable, electionName?: string): Grant;
  /** Lets `grantee` read the roster of `electionName`, or of every election: `Query`. */
  grantReadRoster(grantee: IGrantable, electionName?: string): Grant;
  /** Lets `grantee` read the leader of `electionName`, or of every election: `GetItem`. */
  grantObserve(grantee: IGrantable, electionName?: string): Grant;
  /** Lets `grantee` remove a leader from office: `GetItem` and `UpdateItem`. For operators and for proof of death. */
  grantRevoke(grantee: IGrantable, electionName?: string): Grant;
  /**
   * Lets `grantee` do this with the items of these partitions alone, in every Region of the table: for what else is in it, such as
   * clusters.
   * @param keys partition keys; one that ends with `*` stands for all that begin so
   */
  grantItems(grantee: IGrantable, actions: string[], keys: string[]): Grant;
}

/** One Region's table, as a resource of grants. */
interface Replica {
  readonly tableArn: string;
  readonly encryptionKey?: IKey;
}

/** What every lease table does, new or existing. */
export abstract class LeaseTableBase extends Construct implements ILeaseTable {
  abstract readonly table: ITable | ITableV2;
  abstract readonly multiRegion: boolean;
  abstract readonly isNew: boolean;
  abstract readonly shared: SharedSettings;
  /** The table of each Region. Grants name them all, because CDK's own `grant()` covers only the first. */
  protected abstract readonly replicas: readonly Replica[];

  get tableName(): string {
    return this.table.tableName;
  }

  get tableArn(): string {
    return this.table.tableArn;
  }

  get tableStreamArn(): string | undefined {
    return this.table.tableStreamArn;
  }

  grantCandidate(grantee: IGrantable, electionName?: string): Grant {
    const actions = ['dynamodb:GetItem', 'dynamodb:UpdateItem', 'dynamodb:ConditionCheckItem'];
    return this.#grant(grantee, actions, electionName);
  }

  grantRoster(grantee: IGrantable, electionName?: string): Grant {
    const actions = ['dynamodb:Query', 'dynamodb:UpdateItem', 'dynamodb:DeleteItem'];
    return this.#grant(grantee, actions, electionName, 'roster');
  }

  grantReadRoster(grantee: IGrantable, electionName?: string): Grant {
    return this.#grant(grantee, ['dynamodb:Query'], electionName, 'roster');
  }

  grantObserve(grantee: IGrantable, electionName?: string): Grant {
    return this.#grant(grantee, ['dynamodb:GetItem'], electionName);
  }

  grantRevoke(grantee: IGrantable, electionName?: string): Grant {
    return this.#grant(grantee, ['dynamodb:GetItem', 'dynamodb:UpdateItem'], electionName);
  }

  grantItems(grantee: IGrantable, actions: string[], keys: string[]): Grant {
    const use = actions.every((action) => READS.includes(action)) ? 'read' : 'write';
    for (const { encryptionKey } of this.replicas) grantTableKey(encryptionKey, grantee, use);
    return permit({
      scope: this,
      grantee,
      actions,
      resourceArns: this.replicas.map((replica) => replica.tableArn),
      conditions: onItemsOf(keys),
      resource: { env: this.table.env, addToResourcePolicy: (statement) => this.addToResourcePolicy(statement) },
      selfArns: ['*'], // its own ARN in its own policy would be a cycle
    });
  }

  /** Adds to the table's own policy, in each Region. */
  protected addToResourcePolicy(statement: PolicyStatement): AddToResourcePolicyResult {
    const table: ITable & Partial<IResourceWithPolicyV2> = this.table;
    return table.addToResourcePolicy?.(statement) ?? { statementAdded: false };
  }

  #grant(
    grantee: IGrantable,
    actions: string[],
    electionName?: string,
    items: 'election' | 'roster' = 'election',
  ): Grant {
    const name = electionName === undefined ? '*' : checkName(this, 'an election', electionName);
    return this.grantItems(grantee, actions, [`${items}#${name}`]);
  }
}

/**
 * The condition that only items with these partition keys are requested. `LeadingKeys` is the partition key of the requested items, and
 * every request of the granted actions has it: IAM itself keeps the elections, and all else, apart.
 */
export function onItemsOf(keys: readonly string[]): Record<string, Record<string, readonly string[]>> {
  const operator = keys.some((key) => key.endsWith('*')) ? 'StringLike' : 'StringEquals';
  return { [`ForAllValues:${operator}`]: { 'dynamodb:LeadingKeys': keys } };
}
