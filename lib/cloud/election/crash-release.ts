/** Revokes a leader whose ECS task has stopped, without waiting for a long lease to expire. */

import type { ICluster } from 'aws-cdk-lib/aws-ecs';
import { Rule } from 'aws-cdk-lib/aws-events';
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets';
import type { Function as Handler } from 'aws-cdk-lib/aws-lambda';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Duration } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { tableEnvironment } from '../shared/environment.js';
import { checkName } from '../shared/errors.js';
import { makeFunction, retryUntilHandled } from '../shared/function.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';
import { grantKeyToEventBridge, grantSend } from '../shared/grants.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { deadLetters } from '../shared/queues.js';
import { checkTableReach } from '../shared/table-reach.js';
import { checkDrift } from '../shared/timings.js';
import { type Known, warnOfUnknownProps } from '../shared/unknown-props.js';
import { WATCHDOG } from './watchdog.js';

/** Properties of {@link CrashRelease}. */
export interface CrashReleaseProps extends FunctionSettings {
  /** The name of the election. */
  readonly election: string;
  /** The lease table. */
  readonly table: ILeaseTable;
  /** The ECS cluster whose tasks are candidates. Default: every cluster of the account in this Region. */
  readonly cluster?: ICluster;
  /** The maximum clock drift, as a fraction of the lease. It must match the candidates'. Default 0.01. */
  readonly drift?: number;
  /** The queue for malformed and undeliverable events. Default: a new queue. */
  readonly deadLetterQueue?: IQueue;
}

const CRASH_RELEASE: Known<CrashReleaseProps> = { ...WATCHDOG, cluster: true };

/**
 * Releases the lease when ECS reports that the leader's task has stopped. That is about 24 s after the container's exit,
 * so it shortens a failover only with a lease of 30 s or more. The default lease of 10 s has expired by then.
 *
 * It recognises the leader by its id, so tasks must keep the default id of `Election.fromEnvironment()`, which contains
 * the task id.
 *
 * @example
 * new CrashRelease(this, 'CrashRelease', { election: 'billing', table, cluster });
 */
export class CrashRelease extends Construct {
  /** The queue for malformed and undeliverable events. */
  readonly deadLetterQueue: IQueue;
  /** The function that revokes the leader. */
  readonly function: Handler;
  /** The rule that invokes the function when a task stops. */
  readonly rule: Rule;

  constructor(scope: Construct, id: string, props: CrashReleaseProps) {
    super(scope, id);
    warnOfUnknownProps(this, props, CRASH_RELEASE);
    const { table, cluster } = props;
    const election = checkName(this, 'an election', props.election);
    const drift = checkDrift(this, props.drift);
    this.deadLetterQueue = deadLetters(this, props, props.deadLetterQueue);
    this.function = makeFunction(this, 'Undertaker', {
      ...settingsOf(props),
      file: 'crash-release',
      part: `${election}-undertaker`,
      description: `Tenure, election ${election}: revokes a leader whose ECS task has stopped`,
      environment: {
        ...tableEnvironment(table, drift),
        [ENVIRONMENT.election]: election,
        [ENVIRONMENT.deadLetterQueue]: this.deadLetterQueue.queueUrl,
      },
      timeout: Duration.seconds(15),
      memorySize: 256,
      async: retryUntilHandled(this.deadLetterQueue),
    });
    checkTableReach(this.function, table);
    table.grantRevoke(this.function, election);
    grantSend(this.deadLetterQueue, this.function);
    grantKeyToEventBridge(this.deadLetterQueue);
    this.rule = new Rule(this, 'TaskStopped', {
      description: `Tenure, election ${election}: invokes the crash release function when an ECS task has stopped`,
      eventPattern: {
        source: ['aws.ecs'],
        detailType: ['ECS Task State Change'],
        detail: { lastStatus: ['STOPPED'], ...(cluster && { clusterArn: [cluster.clusterArn] }) },
      },
      targets: [
        // Keeps EventBridge's default of retrying for a day: a stopped task stays stopped, so the event never goes
        // stale.
        new LambdaFunction(this.function, { deadLetterQueue: this.deadLetterQueue }),
      ],
    });
  }
}
