/** An election that another app deployed, imported so that this app's candidates can join it. */

import { TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { type IQueue, Queue } from 'aws-cdk-lib/aws-sqs';
import { StringParameter } from 'aws-cdk-lib/aws-ssm';
import { Annotations, Fn, Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import type { Order } from '../../names/succession.js';
import { candidateEnvironment } from '../shared/environment.js';
import { checkName } from '../shared/errors.js';
import { ExistingLeaseTable } from '../shared/existing-table.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { resolveTimings, TIMINGS, type Timings } from '../shared/timings.js';
import { type Known, warnOfUnknownProps } from '../shared/unknown-props.js';
import { ElectionBase } from './election-base.js';

/** The attributes of another app's election. The timings must match those it was deployed with. */
export interface ElectionAttributes extends Timings {
  /** The name of the election. */
  readonly election: string;
  /** The lease table, from `LeaseTable.fromTable()`. */
  readonly table: ILeaseTable;
  /** The queue of expiry timers. Default: this app's candidates send none. */
  readonly noticeQueue?: IQueue;
  /** The order of succession. Default: no roster. */
  readonly succession?: Order;
}

const ELECTION_ATTRIBUTES: Known<ElectionAttributes> = {
  election: true,
  table: true,
  noticeQueue: true,
  succession: true,
  ...TIMINGS,
};

/** The SSM parameter that another app wrote with `ServerlessElection.shareAt()`. */
export interface ElectionParameter {
  /** The name of the election. */
  readonly election: string;
  /** The name of the parameter, such as `/tenure/billing`. */
  readonly parameterName: string;
  /** The KMS key of the table and the queue, if any. */
  readonly encryptionKey?: IKey;
}

const ELECTION_PARAMETER: Known<ElectionParameter> = {
  election: true,
  parameterName: true,
  encryptionKey: true,
};

/** The parameter holds the table's ARN, the queue's ARN, and then these variables in this order. */
const VARIABLES = [
  ENVIRONMENT.table,
  ENVIRONMENT.noticeQueue,
  ENVIRONMENT.leaseMs,
  ENVIRONMENT.renewMs,
  ENVIRONMENT.stepDownMs,
  ENVIRONMENT.requestTimeoutMs,
  ENVIRONMENT.drift,
  ENVIRONMENT.multiRegion,
  ENVIRONMENT.succession,
];
const SEPARATOR = '|';

/** Writes the parameter that {@link ImportedElection} reads. An empty variable counts as unset. */
export function writeParameter(
  scope: Construct,
  parameterName: string,
  {
    election,
    table,
    noticeQueue,
    variables,
  }: Omit<ElectionAttributes, keyof Timings> & { variables: Record<string, string> },
): StringParameter {
  // Without expiry timers, name a queue that does not exist, so that granting access to it is harmless.
  const noQueue = Stack.of(scope).formatArn({ service: 'sqs', resource: 'tenure-without-notices' });
  const values = [table.tableArn, noticeQueue?.queueArn ?? noQueue, ...VARIABLES.map((name) => variables[name] ?? '')];
  return new StringParameter(scope, 'Parameter', {
    parameterName,
    description: `Tenure, election ${election}: settings for candidates in other apps`,
    stringValue: values.join(SEPARATOR),
  });
}

/** An election imported from its attributes or its parameter. */
export class ImportedElection extends ElectionBase {
  readonly election: string;
  readonly table: ILeaseTable;
  protected readonly variables: Record<string, string>;
  protected readonly noticeQueue: IQueue | undefined;
  protected readonly hasRoster: boolean;

  constructor(scope: Construct, id: string, given: ElectionAttributes | ElectionParameter) {
    super(scope, id);
    warnOfUnknownProps(this, given, 'parameterName' in given ? ELECTION_PARAMETER : ELECTION_ATTRIBUTES);
    this.election = checkName(this, 'an election', given.election);
    if ('parameterName' in given) {
      const read = StringParameter.valueForStringParameter(this, given.parameterName);
      const value = (at: number) => Fn.select(at, Fn.split(SEPARATOR, read));
      const { encryptionKey } = given;
      const table = TableV2.fromTableAttributes(this, 'Table', { tableArn: value(0), encryptionKey });
      this.table = new ExistingLeaseTable(this, 'Leases', table, {});
      this.noticeQueue = Queue.fromQueueAttributes(this, 'Notices', {
        queueArn: value(1),
        queueUrl: value(2 + VARIABLES.indexOf(ENVIRONMENT.noticeQueue)),
        keyArn: encryptionKey?.keyArn,
        fifo: false,
      });
      // Whether there is a roster is known only at deployment. The grant covers only this election's roster.
      this.hasRoster = true;
      const variables = VARIABLES.map((name, at) => [name, value(2 + at)]);
      this.variables = { [ENVIRONMENT.election]: this.election, ...Object.fromEntries(variables) };
      return;
    }
    this.table = given.table;
    this.noticeQueue = given.noticeQueue;
    this.hasRoster = given.succession !== undefined;
    this.variables = candidateEnvironment({ ...given, timings: resolveTimings(this, given), given });
  }

  protected prefer(): void {
    Annotations.of(this).addWarningV2(
      'tenure:imported-heartbeaters',
      `The heartbeaters of the imported election ${this.election} cannot be told to yield from here. If it has any, ` +
        "set `yieldTo: 'priority'` on its ServerlessElection, or a function that leads will keep the lease.",
    );
  }
}
