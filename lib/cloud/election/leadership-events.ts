/** Changes of office on an event bus: the table's stream, a publisher, the bus (protocol, section 8). */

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
import { checkName, refusal } from '../shared/errors.js';
import { makeFunction } from '../shared/function.js';
import { type FunctionSettings, physicalName, settingsOf } from '../shared/function-settings.js';
import { grantSend, grantTableKey } from '../shared/grants.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { permit } from '../shared/permit.js';
import { deadLetters } from '../shared/queues.js';
import { streamProblemsOf } from '../shared/table-rules.js';

/** How {@link LeadershipEvents} are made. */
export interface LeadershipEventsProps extends FunctionSettings {
  /** Where the elections are. It must have a stream of new and old images. */
  readonly table: ILeaseTable;
  /** The one election whose changes are published. Default: all elections of the table. */
  readonly election?: string;
  /** The bus on which they are published. Default: one of its own. */
  readonly bus?: IEventBus;
  /** Where records go that are malformed, or could not be published. Default: a queue of its own. */
  readonly deadLetterQueue?: IQueue;
}

/**
 * Puts `Leader Elected`, `Leader Resigned`, `Leader Expired` and `Leader Revoked` on a bus, at least once each. The bus
 * promises no order. Each event carries `(election, term, beat)`, by which consumers put events in order and drop
 * duplicates.
 *
 * @example
 * const events = new LeadershipEvents(this, 'OfficeEvents', { table });
 * new Rule(this, 'NewLeader', { eventBus: events.bus, eventPattern: { detailType: ['Leader Elected'] }, targets });
 */
export class LeadershipEvents extends Construct {
  /** The bus on which changes are published. */
  readonly bus: IEventBus;
  /** Where records go that could not be published. */
  readonly deadLetterQueue: IQueue;
  /** The publisher. */
  readonly function: LambdaFunction;
  /** Its log group, with one line for each change of office. */
  readonly logGroup: ILogGroup;

  constructor(scope: Construct, id: string, props: LeadershipEventsProps) {
    super(scope, id);
    const { table, election, encryptionKey, namePrefix } = props;
    if (election !== undefined) checkName(this, 'an election', election);
    const { tableStreamArn } = table;
    if (tableStreamArn === undefined) {
      throw refusal(
        this,
        'changes of office are read from the stream of the table, but no stream of this table is known: switch it on with new and ' +
          'old images, and name it (`TableV2.fromTableAttributes(..., { tableStreamArn })`).',
      );
    }
    this.node.addValidation({ validate: () => streamProblemsOf(table.table) });
    this.deadLetterQueue = deadLetters(this, props, props.deadLetterQueue);
    this.bus =
      (props.bus && checkBus(this, props.bus)) ??
      new EventBus(this, 'Bus', {
        eventBusName: physicalName(this, namePrefix, 'office', 256) ?? ownName(this),
        description: `Tenure: changes of office${election ? ` of election ${election}` : ''}`,
        kmsKey: encryptionKey,
      });
    const publisher = makeFunction(this, 'Publisher', {
      ...settingsOf(props),
      file: 'publisher',
      description: `Tenure: publishes changes of office on the event bus${election ? `, election ${election}` : ''}`,
      environment: {
        ...(election !== undefined && { [ENVIRONMENT.election]: election }),
        [ENVIRONMENT.bus]: this.bus.eventBusName,
        [ENVIRONMENT.deadLetterQueue]: this.deadLetterQueue.queueUrl,
      },
      timeout: Duration.seconds(30),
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
    // From the oldest on a new table: a change before this mapping was made must not be missed. On a table with a past, that
    // would publish a whole day again.
    this.#read(tableStreamArn, election, table.isNew ? StartingPosition.TRIM_HORIZON : StartingPosition.LATEST);
  }

  #read(tableStreamArn: string, election: string | undefined, startingPosition: StartingPosition): void {
    new EventSourceMapping(this, 'Changes', {
      target: this.function,
      eventSourceArn: tableStreamArn,
      startingPosition,
      // Ten events are one call to the bus. They are taken as they come, with no window to wait for more.
      batchSize: 10,
      // One at a time for each shard: a shard holds all changes of an election, so they stay in order.
      parallelizationFactor: 1,
      reportBatchItemFailures: true,
      // The defaults retry for ever, and block all elections of the shard in the meantime.
      retryAttempts: 10,
      bisectBatchOnError: true,
      maxRecordAge: Duration.hours(1),
      // Not CDK's SqsDlq, which grants more than sending.
      onFailure: { bind: () => ({ destination: this.deadLetterQueue.queueArn }) },
      filters: [
        FilterCriteria.filter({ dynamodb: changesOfOffice(election) }),
        ...(election === undefined ? [FilterCriteria.filter({ dynamodb: CHANGES_OF_MEMBERS })] : []),
      ],
    });
  }
}

/**
 * A name for the bus, which CloudFormation does not make. CDK's own is made of the place in the app alone, and would be the
 * same in another deployment of that app; the name of a stack is unique in its account and Region.
 */
const ownName = (scope: Construct): string => `${Aws.STACK_NAME}-${scope.node.addr.slice(-8)}`;

/** Rules that wake candidates are on the bus, and must be where the functions are. */
function checkBus(scope: Construct, bus: IEventBus): IEventBus {
  const { account, region } = Stack.of(scope);
  const isElsewhere = [
    [bus.env.account, account],
    [bus.env.region, region],
  ].some(([one, other]) => !Token.isUnresolved(one) && !Token.isUnresolved(other) && one !== other);
  if (!isElsewhere) return bus;
  throw refusal(
    scope,
    `the bus must be in the account and Region of the stack (${account}, ${region}), because the rules on it wake candidates; ` +
      `but it is in ${bus.env.account}, ${bus.env.region}. Leave out \`bus\`, and forward from the new one by a rule whose ` +
      'target is your bus (`EventBus` of aws-events-targets).',
  );
}

/** Only a write that changes the office has a `transition`: heartbeats never wake the publisher. */
function changesOfOffice(election: string | undefined): object {
  return {
    Keys: {
      ...(election !== undefined && { pk: { S: FilterRule.isEqual(`election#${election}`) } }),
      sk: { S: FilterRule.isEqual('leader') },
    },
    NewImage: { transition: { S: FilterRule.exists() } },
  };
}

/** The log of a cluster: heartbeats of its members do not touch it. */
const CHANGES_OF_MEMBERS = {
  Keys: { pk: { S: FilterRule.beginsWith('cluster#') }, sk: { S: FilterRule.beginsWith('slot#') } },
};
