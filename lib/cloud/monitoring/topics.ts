/**
 * Lets CloudWatch publish alarms to a topic. A custom topic policy, such as one that enforces TLS, blocks that by
 * default.
 */

import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { type ITopic, TopicPolicy } from 'aws-cdk-lib/aws-sns';
import { Aspects, type IAspect, Stack, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';
import { synthesisError } from '../shared/errors.js';
import { grantKeyToService, isDefinedInApp } from '../shared/grants.js';
import { warnAtSynthesis } from '../shared/resolving.js';

const CLOUDWATCH = 'cloudwatch.amazonaws.com';
/** The accounts that each topic already allows. */
const ALLOWED_ACCOUNTS = processWide('open-topics', () => new WeakMap<ITopic, Set<string>>());

/**
 * Allows alarms in the account of `scope` to use the topic and its key. Warns about changes that only the topic's owner
 * can make.
 */
export function allowAlarms(scope: IConstruct, topic: ITopic): void {
  const { account, region } = Stack.of(scope);
  if (!Token.isUnresolved(region) && !Token.isUnresolved(topic.env.region) && topic.env.region !== region) {
    throw synthesisError(
      scope,
      `an alarm can only be sent to a topic of its own Region, ${region}, but ${topic.node.path} is in ${topic.env.region}.`,
    );
  }
  const accounts = ALLOWED_ACCOUNTS.get(topic) ?? new Set<string>();
  ALLOWED_ACCOUNTS.set(topic, accounts);
  if (accounts.has(account)) return;
  accounts.add(account);
  const conditions = { StringEquals: { 'aws:SourceAccount': account } };
  const statement = new PolicyStatement({
    sid: `LetAlarmsIn${accounts.size > 1 ? accounts.size : ''}`,
    principals: [new ServicePrincipal(CLOUDWATCH)],
    actions: ['sns:Publish'],
    resources: [topic.topicArn],
    conditions,
  });
  if (isDefinedInApp(topic)) Aspects.of(topic).add(new AddToPolicy(statement));
  else {
    warnAtSynthesis(
      scope,
      'tenure:imported-topic',
      (json) =>
        'The policy of an imported topic cannot be changed from here. If the topic has a custom policy that does not let ' +
        `CloudWatch publish, its owner must add: ${json(statement.toStatementJson())}`,
    );
  }
  grantKeyToService(topic.masterKey, CLOUDWATCH, ['kms:Decrypt', 'kms:GenerateDataKey*'], conditions);
}

/**
 * Adds the statement if the topic has a policy at synthesis. A topic without one keeps SNS's default policy, which
 * allows the account's alarms and other access that its owner may rely on.
 */
class AddToPolicy implements IAspect {
  readonly #statement: PolicyStatement;

  constructor(statement: PolicyStatement) {
    this.#statement = statement;
  }

  visit(node: IConstruct): void {
    if (node instanceof TopicPolicy) node.document.addStatements(this.#statement);
  }
}
