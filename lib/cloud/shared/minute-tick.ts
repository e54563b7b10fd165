/** The minute tick: EventBridge Scheduler wakes functions once a minute, whatever was lost (protocol, section 8). */

import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import {
  CfnScheduleGroup,
  ContextAttribute,
  type IScheduleGroup,
  type IScheduleTarget,
  Schedule,
  ScheduleExpression,
  ScheduleGroup,
  ScheduleTargetInput,
} from 'aws-cdk-lib/aws-scheduler';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Aws, Duration, Fn, Stack } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { checkName } from './errors.js';
import { MAX_EVENT_AGE } from './function.js';
import { type FunctionSettings, physicalName } from './function-settings.js';
import { grantSend } from './grants.js';
import { permit } from './permit.js';

/** How a {@link MinuteTick} is made. */
export interface MinuteTickProps
  extends Pick<FunctionSettings, 'encryptionKey' | 'permissionsBoundary' | 'rolePath' | 'namePrefix'> {
  /** The election whose functions it wakes. */
  readonly election: string;
  /** Where ticks go that cannot be delivered at all (a deleted function, a missing permission). */
  readonly deadLetterQueue: IQueue;
}

/**
 * What a function is sent. It is written out, because AWS documents "an empty event" for a schedule without an input, and a
 * heartbeater takes that for a call by hand.
 */
const TICK = {
  id: ContextAttribute.executionId,
  source: 'aws.scheduler',
  'detail-type': 'Scheduled Event',
  time: ContextAttribute.scheduledTime,
  resources: [ContextAttribute.scheduleArn],
  detail: {},
};

/**
 * Wakes functions of one election once a minute: a schedule for each, all in one group, with one role that may invoke these
 * functions and nothing else. A tick is tried once and is void after a minute, because the next one has come by then.
 *
 * @example
 * const tick = new MinuteTick(this, 'Tick', { election: 'billing', deadLetterQueue });
 * tick.wake(heartbeater);
 */
export class MinuteTick extends Construct {
  /** The group of the schedules, which goes with the stack. */
  readonly group: IScheduleGroup;
  /** The role in which EventBridge Scheduler invokes the functions. Only schedules of this group can use it. */
  readonly role: Role;
  readonly #props: MinuteTickProps;
  readonly #schedules: Schedule[] = [];

  constructor(scope: Construct, id: string, props: MinuteTickProps) {
    super(scope, id);
    this.#props = props;
    const election = checkName(this, 'an election', props.election);
    const name = physicalName(this, props.namePrefix, `${election}-ticks`, 64) ?? ownName(this, election);
    // Not CDK's own group, which would stay when the stack is deleted.
    this.group = ScheduleGroup.fromScheduleGroupName(this, 'Ticks', new CfnScheduleGroup(this, 'Group', { name }).ref);
    this.role = new Role(this, 'Role', {
      description: `Tenure, election ${election}: EventBridge Scheduler wakes its functions`,
      assumedBy: new ServicePrincipal('scheduler.amazonaws.com', {
        conditions: {
          // The group, and not a schedule: that is what EventBridge Scheduler names.
          StringEquals: { 'aws:SourceAccount': Stack.of(this).account, 'aws:SourceArn': this.group.scheduleGroupArn },
        },
      }),
      permissionsBoundary: props.permissionsBoundary,
      path: props.rolePath,
    });
    grantSend(props.deadLetterQueue, this.role);
  }

  /** The schedules, one for each function. */
  get schedules(): readonly Schedule[] {
    return this.#schedules;
  }

  /** Wakes the function of a heartbeater, or of any other construct that has one. Its schedule is made within that. */
  wake(one: Construct & { readonly function: IFunction }): Schedule {
    const { functionArn } = one.function;
    permit({ scope: this, grantee: this.role, actions: ['lambda:InvokeFunction'], resourceArns: [functionArn] });
    const schedule = new Schedule(one, 'Tick', {
      schedule: ScheduleExpression.rate(Duration.minutes(1)),
      scheduleGroup: this.group,
      description: `Tenure, election ${this.#props.election}: wakes ${one.node.path} once a minute`,
      key: this.#props.encryptionKey,
      target: this.#target(functionArn),
    });
    // It fires as soon as it is there. Without the role's permissions, its first tick would be a dead letter.
    schedule.node.addDependency(this.role);
    this.#schedules.push(schedule);
    return schedule;
  }

  /** Not CDK's own target, whose role could invoke each version and alias as well. */
  #target(arn: string): IScheduleTarget {
    return {
      bind: () => ({
        arn,
        role: this.role,
        input: ScheduleTargetInput.fromObject(TICK),
        deadLetterConfig: { arn: this.#props.deadLetterQueue.queueArn },
        retryPolicy: { maximumRetryAttempts: 0, maximumEventAgeInSeconds: MAX_EVENT_AGE.toSeconds() },
      }),
    };
  }
}

/**
 * A name for the group, of 64 characters at most. CDK's own is made of the place in the app alone, and would be the same in
 * another deployment of that app; the id of a stack is its own.
 */
function ownName(scope: Construct, election: string): string {
  const stackId = Fn.select(0, Fn.split('-', Fn.select(2, Fn.split('/', Aws.STACK_ID))));
  return Fn.join('-', [election.slice(0, 46), scope.node.addr.slice(-8), stackId]);
}
