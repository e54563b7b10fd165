/** Publishes leadership changes from the table's stream to an event bus. */

import { EventBus, type IEventBus } from 'aws-cdk-lib/aws-events';
import {
  EventSourceMapping,
  FilterCriteria,
  FilterRule,
  type Function as LambdaFunction,
  StartingPosition,
} from 'aws-cdk-lib/aws-lambda';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Aws, Duration, Stack, Token } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { PUBLISHER_TIMEOUT_S } from '../../names/heartbeaters.js';
import { checkName, synthesisError } from '../shared/errors.js';
import { makeFunction } from '../shared/function.js';
import { FUNCTION_SETTINGS, type FunctionSettings, physicalName, settingsOf } from '../shared/function-settings.js';
import { grantKeyToBus, grantSend, grantTableKey } from '../shared/grants.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';
import { deadLetters } from '../shared/queues.js';
import { streamProblemsOf } from '../shared/table-rules.js';
import { type Known, warnOfUnknownProps } from '../shared/unknown-props.js';

/** Properties of {@link LeadershipEvents}. */
export interface LeadershipEventsProps extends FunctionSettings {
  /** The lease table. It needs a stream with new and old images. */
  readonly table: ILeaseTable;
  /** Publishes only this election's changes. Default: all elections of the table. */
  readonly election?: string;
  /** The event bus. Default: a new bus. */
  readonly bus?: IEventBus;
  /** The queue for records that are malformed or could not be published. Default: a new queue. */
  readonly deadLetterQueue?: IQueue;
}

const LEADERSHIP_EVENTS: Known<LeadershipEventsProps> = {
  election: true,
  table: true,
  bus: true,
  deadLetterQueue: true,
  ...FUNCTION_SETTINGS,
};

/**
 * Publishes `Leader Elected`, `Leader Resigned`, `Leader Expired` and `Leader Revoked` to an event bus. Delivery is at
 * least once and unordered, so consumers should order and deduplicate events by `(election, term, beat)`.
 *
 * @example
 * const events = new LeadershipEvents(this, 'Events', { table });
 * new Rule(this, 'NewLeader', { eventBus: events.bus, eventPattern: { detailType: ['Leader Elected'] }, targets });
 */
export class LeadershipEvents extends Construct {
  /** The event bus. */
  readonly bus: IEventBus;
  /** The queue for records that could not be published. */
  readonly deadLetterQueue: IQueue;
  /** The publisher function. */
  readonly function: LambdaFunction;
  /** The publisher's log group, with one line per leadership change. */
  readonly logGroup: ILogGroup;

  constructor(scope: Construct, id: string, props: LeadershipEventsProps) {
    super(scope, id);
    warnOfUnknownProps(this, props, LEADERSHIP_EVENTS);
    const { table, election } = props;
    if (election !== undefined) checkName(this, 'an election', election);
    const { tableStreamArn } = table;
    if (tableStreamArn === undefined) {
      throw synthesisError(
        this,
        'leadership events are read from the stream of the table, which is not known here. Enable it with new and ' +
          'old images, and pass its ARN (`TableV2.fromTableAttributes(..., { tableStreamArn })`).',
      );
    }
    this.node.addValidation({ validate: () => streamProblemsOf(table.table) });
    this.deadLetterQueue = deadLetters(this, props, props.deadLetterQueue);
    this.bus = props.bus ? checkBus(this, props.bus) : makeBus(this, props);
    const publisher = makeFunction(this, 'Publisher', {
      ...settingsOf(props),
      file: 'publisher',
      description: `Tenure: publishes leadership events to the event bus${election ? `, election ${election}` : ''}`,
      environment: {
        ...(election !== undefined && { [ENVIRONMENT.election]: election }),
        [ENVIRONMENT.metricTable]: table.tableName,
        [ENVIRONMENT.bus]: this.bus.eventBusName,
        [ENVIRONMENT.deadLetterQueue]: this.deadLetterQueue.queueUrl,
      },
      timeout: Duration.seconds(PUBLISHER_TIMEOUT_S),
      memorySize: 256,
    });
    this.function = publisher;
    this.logGroup = publisher.logGroup;
    permit({
      scope: this,
      grantee: publisher,
      actions: ['dynamodb:DescribeStream', 'dynamodb:GetRecords', 'dynamodb:GetShardIterator', 'dynamodb:ListStreams'],
      resourceArns: [tableStreamArn],
    });
    grantTableKey(table.table.encryptionKey, publisher, 'read');
    permit({ scope: this, grantee: publisher, actions: ['events:PutEvents'], resourceArns: [this.bus.eventBusArn] });
    grantSend(this.deadLetterQueue, publisher);
    // A new table is read from the start, so that changes made before the mapping exists are not missed. On an existing
    // table that would republish a whole day.
    this.#read(tableStreamArn, election, table.isNew ? StartingPosition.TRIM_HORIZON : StartingPosition.LATEST);
  }

  #read(tableStreamArn: string, election: string | undefined, startingPosition: StartingPosition): void {
    new EventSourceMapping(this, 'Changes', {
      target: this.function,
      eventSourceArn: tableStreamArn,
      startingPosition,
      // No batching window: records are delivered as they arrive.
      batchSize: 10,
      // One batch at a time per shard. A shard holds all changes of an election, so they stay in order.
      parallelizationFactor: 1,
      reportBatchItemFailures: true,
      // The default retries forever, which blocks every election on the shard.
      retryAttempts: 10,
      bisectBatchOnError: true,
      maxRecordAge: Duration.hours(1),
      // CDK's `SqsDlq` would grant more than `sqs:SendMessage`.
      onFailure: { bind: () => ({ destination: this.deadLetterQueue.queueArn }) },
      filters: [
        FilterCriteria.filter({ dynamodb: leadershipFilter(election) }),
        ...(election === undefined ? [FilterCriteria.filter({ dynamodb: MEMBERSHIP_FILTER })] : []),
      ],
    });
  }
}

function makeBus(scope: Construct, { election, encryptionKey, namePrefix }: LeadershipEventsProps): EventBus {
  const eventBusName = physicalName(scope, namePrefix, 'office', 256) ?? defaultBusName(scope);
  if (encryptionKey) grantKeyToBus(scope, encryptionKey, eventBusName);
  const description = `Tenure: leadership events${election ? ` of election ${election}` : ''}`;
  return new EventBus(scope, 'Bus', { eventBusName, description, kmsKey: encryptionKey });
}

/**
 * A name for the bus, since CloudFormation does not generate one. CDK's default derives from the construct path and
 * collides when the app is deployed twice. A stack name is unique in its account and Region.
 */
const defaultBusName = (scope: Construct): string => `${Aws.STACK_NAME}-${scope.node.addr.slice(-8)}`;

/** The rules that invoke candidates are on the bus, so it must be in the functions' account and Region. */
function checkBus(scope: Construct, bus: IEventBus): IEventBus {
  const { account, region } = Stack.of(scope);
  const isElsewhere = [
    [bus.env.account, account],
    [bus.env.region, region],
  ].some(([one, other]) => !Token.isUnresolved(one) && !Token.isUnresolved(other) && one !== other);
  if (!isElsewhere) return bus;
  throw synthesisError(
    scope,
    `the bus must be in the account and Region of the stack (${account}, ${region}), because its rules invoke the candidates, ` +
      `but it is in ${bus.env.account}, ${bus.env.region}. Omit \`bus\`, and forward events from the new bus with a rule whose ` +
      'target is your bus (`EventBus` of aws-events-targets).',
  );
}

/** Only a write that changes leadership has a `transition`, so heartbeats never invoke the publisher. */
function leadershipFilter(election: string | undefined): object {
  return {
    Keys: {
      ...(election !== undefined && { pk: { S: FilterRule.isEqual(`election#${election}`) } }),
      sk: { S: FilterRule.isEqual('leader') },
    },
    NewImage: { transition: { S: FilterRule.exists() } },
  };
}

/** Matches a cluster's membership log, which heartbeats do not write to. */
const MEMBERSHIP_FILTER = {
  Keys: { pk: { S: FilterRule.beginsWith('cluster#') }, sk: { S: FilterRule.beginsWith('slot#') } },
};
