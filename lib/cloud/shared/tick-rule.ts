/** The minute tick as a scheduled rule, behind the deprecated `ReElection.tickRules` and `StandbyCounter.rule`. */

import { Rule, Schedule as RuleSchedule } from 'aws-cdk-lib/aws-events';
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import type { CfnSchedule, Schedule } from 'aws-cdk-lib/aws-scheduler';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Duration } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { MAX_EVENT_AGE } from './function.js';
import { grantKeyToEventBridge } from './grants.js';

/** A rule that fires once a minute. */
export function tickRule(scope: Construct, id: string, description: string): Rule {
  return new Rule(scope, id, { schedule: RuleSchedule.rate(Duration.minutes(1)), description });
}

/** Invokes a function through `rule` and disables its schedule. With both, it would run twice a minute. */
export function moveTick(schedule: Schedule, rule: Rule, handler: IFunction, deadLetterQueue: IQueue): void {
  (schedule.node.defaultChild as CfnSchedule).state = 'DISABLED';
  grantKeyToEventBridge(deadLetterQueue);
  rule.addTarget(new LambdaFunction(handler, { retryAttempts: 0, maxEventAge: MAX_EVENT_AGE, deadLetterQueue }));
}
