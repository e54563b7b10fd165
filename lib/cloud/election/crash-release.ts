/** Revokes a leader as soon as its ECS task has stopped, and not when the lease has run out. */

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
import { makeFunction, untilHandled } from '../shared/function.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';
import { grantSend, letEventsUseKey } from '../shared/grants.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { deadLetters } from '../shared/queues.js';
import { checkDrift } from '../shared/timings.js';

/** How a {@link CrashRelease} is made. */
export interface CrashReleaseProps extends FunctionSettings {
  /** The election whose leaders it removes from office. */
  readonly election: string;
  /** Where the elections are. */
  readonly table: ILeaseTable;
  /** The cluster whose tasks are candidates. Default: every cluster of the account, in this Region. */
  readonly cluster?: ICluster;
  /** By what part of a lease a clock may err; the same as that of the candidates. Default 0.01. */
  readonly drift?: number;
  /** Where events go that are malformed or cannot be delivered. Default: a queue of its own. */
  readonly deadLetterQueue?: IQueue;
}

/**
 * Failover in seconds for candidates that are ECS tasks. It identifies a leader by its id, so tasks must keep the id that
 * names their task, which `Election.fromEnvironment()` makes if no id is set.
 *
 * @example
 * new CrashRelease(this, 'ProofOfDeath', { election: 'billing', table, cluster });
 */
export class CrashRelease extends Construct {
  /** Where events go that are malformed or cannot be delivered. */
  readonly deadLetterQueue: IQueue;
  /** The undertaker: the function that revokes. */
  readonly function: Handler;
  /** The rule that calls the undertaker when a task has stopped. */
  readonly rule: Rule;

  constructor(scope: Construct, id: string, props: CrashReleaseProps) {
    super(scope, id);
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
      async: untilHandled(this.deadLetterQueue),
    });
    table.grantRevoke(this.function, election);
    grantSend(this.deadLetterQueue, this.function);
    letEventsUseKey(this.deadLetterQueue);
    this.rule = new Rule(this, 'TaskStopped', {
      description: `Tenure, election ${election}: calls the undertaker when an ECS task has stopped`,
      eventPattern: {
        source: ['aws.ecs'],
        detailType: ['ECS Task State Change'],
        detail: { lastStatus: ['STOPPED'], ...(cluster && { clusterArn: [cluster.clusterArn] }) },
      },
      targets: [
        // Tried for a day, as EventBridge does by itself: a task that has stopped stays stopped, so its event is never too old.
        new LambdaFunction(this.function, { deadLetterQueue: this.deadLetterQueue }),
      ],
    });
  }
}
