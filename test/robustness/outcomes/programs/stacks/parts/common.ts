/** The properties that several constructs have: those of their functions, and those of their monitoring. */
import { LambdaAction, SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { Key } from 'aws-cdk-lib/aws-kms';
import { RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { RemovalPolicy } from 'aws-cdk-lib/core';
import { option, type Settings } from '../options.js';
import { nameOf, type Site, shared, usersFunction, vpcOf } from './kind.js';

export const FUNCTION_OPTIONS = {
  namePrefix: option(0.2, ['acme', 'prod']),
  encrypted: option(0.1, [true]),
  inVpc: option(0.05, [true]),
  rolePath: option(0.05, ['/service/']),
  logRetention: option(0.1, [RetentionDays.ONE_WEEK, RetentionDays.ONE_YEAR]),
  removalPolicy: option(0.15, [RemovalPolicy.DESTROY, RemovalPolicy.RETAIN]),
};

export function functionProps({ stack }: Site, settings: Settings<typeof FUNCTION_OPTIONS>) {
  const { namePrefix, encrypted, inVpc, rolePath, logRetention, removalPolicy } = settings;
  const encryptionKey = encrypted && shared(stack, 'Key', (scope, id) => new Key(scope, id));
  return { namePrefix, encryptionKey, vpc: inVpc && vpcOf(stack), rolePath, logRetention, removalPolicy };
}

export const ALARM_OPTIONS = {
  monitoring: option(0.08, [false]),
  notify: option(0.7, ['topic', 'topic', 'topic', 'SnsAction', 'LambdaAction']),
  runbook: option(0.1, ['https://wiki.example.com/alarms#']),
};

function notification({ id, stack, otherStack }: Site, notify: Settings<typeof ALARM_OPTIONS>['notify']) {
  if (notify === undefined) return {};
  // The function's permission names the alarm, so CDK cannot put the two in different stacks.
  if (notify === 'LambdaAction') return { actions: new LambdaAction(usersFunction(stack, `${id}Chat`)) };
  const topic = shared(otherStack, 'Pager', (scope, topicId) => new Topic(scope, topicId));
  return notify === 'topic' ? { topic } : { actions: new SnsAction(topic) };
}

/** @param own the construct's other monitoring options */
export function monitoringProps<T extends object>(site: Site, settings: Settings<typeof ALARM_OPTIONS>, own: T) {
  return settings.monitoring ?? { ...notification(site, settings.notify), runbook: settings.runbook, ...own };
}

export const DASHBOARD_OPTIONS = {
  dashboard: option(0.2, [false, 'named']),
  series: option(0.25, ['name', 'table', 'both']),
};

export function dashboardProps(site: Site, { dashboard, series }: Settings<typeof DASHBOARD_OPTIONS>) {
  return { dashboard: dashboard === 'named' ? { name: nameOf(site) } : dashboard, series };
}
