/** An election that another app has deployed, for candidates of this one. */

import { TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { type IQueue, Queue } from 'aws-cdk-lib/aws-sqs';
import { StringParameter } from 'aws-cdk-lib/aws-ssm';
import { Fn, Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import type { Order } from '../../names/succession.js';
import { candidateEnvironment } from '../shared/environment.js';
import { checkName } from '../shared/errors.js';
import { ExistingLeaseTable } from '../shared/existing-table.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { resolveTimings, type Timings } from '../shared/timings.js';
import { ElectionBase } from './election-base.js';

/** What is known of an election of another app. Its timings must be those with which it was deployed. */
export interface ElectionAttributes extends Timings {
  /** The office. */
  readonly election: string;
  /** Its table: `LeaseTable.fromTable(...)`. */
  readonly table: ILeaseTable;
  /** The queue of its death notices. Default: its candidates here send none. */
  readonly noticeQueue?: IQueue;
  /** Its order of succession. Default: no roster. */
  readonly succession?: Order;
}

/** Where an election's own app has written what candidates need: see `ServerlessElection.shareAt`. */
export interface ElectionParameter {
  /** The office. */
  readonly election: string;
  /** The name of the parameter in Systems Manager, e.g. `/tenure/billing`. */
  readonly parameterName: string;
  /** The key of table and queue, if they have one. */
  readonly encryptionKey?: IKey;
}

/** The order of the values in the parameter. After the first two, they are the variables of a candidate. */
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
const BETWEEN = '|';

/** Writes what {@link joinByParameter} reads. A variable that is empty counts as not set. */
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
  // Without notices it names a queue that does not exist, so that the grant of it is harmless.
  const noQueue = Stack.of(scope).formatArn({ service: 'sqs', resource: 'tenure-without-notices' });
  const values = [table.tableArn, noticeQueue?.queueArn ?? noQueue, ...VARIABLES.map((name) => variables[name] ?? '')];
  return new StringParameter(scope, 'Parameter', {
    parameterName,
    description: `Tenure, election ${election}: what candidates of other apps need`,
    stringValue: values.join(BETWEEN),
  });
}

/** An election by its attributes, or by its parameter. */
export class JoinedElection extends ElectionBase {
  readonly election: string;
  readonly table: ILeaseTable;
  protected readonly variables: Record<string, string>;
  protected readonly noticeQueue: IQueue | undefined;
  protected readonly hasRoster: boolean;

  constructor(scope: Construct, id: string, given: ElectionAttributes | ElectionParameter) {
    super(scope, id);
    this.election = checkName(this, 'an election', given.election);
    if ('parameterName' in given) {
      const read = StringParameter.valueForStringParameter(this, given.parameterName);
      const value = (at: number) => Fn.select(at, Fn.split(BETWEEN, read));
      const { encryptionKey } = given;
      const table = TableV2.fromTableAttributes(this, 'Table', { tableArn: value(0), encryptionKey });
      this.table = new ExistingLeaseTable(this, 'Leases', table, {});
      this.noticeQueue = Queue.fromQueueAttributes(this, 'Notices', {
        queueArn: value(1),
        queueUrl: value(2 + VARIABLES.indexOf(ENVIRONMENT.noticeQueue)),
        keyArn: encryptionKey?.keyArn,
        fifo: false,
      });
      // Whether there is a roster is known at deployment only. The grant is of this election's own.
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
}
