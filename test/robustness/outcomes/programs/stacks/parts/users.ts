/** The user's own constructs, which join Tenure's or watch their alarms. */
import { Alarm, AlarmRule, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { ContainerImage, FargateService, FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import type { Duration } from 'aws-cdk-lib/core';
import type { Connectable } from 'tenure/cloud';
import { option } from '../options.js';
import { type Built, ecsOf, kind, minutes, nameOf, type Site, usersFunction } from './kind.js';

function connected({ uses }: Site, target: Connectable, invokedEvery?: Duration): Built {
  for (const { connect } of uses) connect!(target, { invokedEvery });
  return {};
}

export const connectedFunction = kind(
  { behindQueue: option(0.2, [true]), invokedEveryMinutes: option(0.3, [5, 1_440]) },
  (site, { behindQueue, invokedEveryMinutes }) => {
    const fn = usersFunction(site.stack, site.id);
    if (behindQueue) fn.addEventSource(new SqsEventSource(new Queue(site.stack, `${site.id}Queue`)));
    return connected(site, fn, minutes(invokedEveryMinutes));
  },
);

export const connectedTask = kind({ asService: option(0.3, [true]) }, (site, { asService }) => {
  const { stack, id } = site;
  const taskDefinition = new FargateTaskDefinition(stack, id);
  taskDefinition.addContainer('app', { image: ContainerImage.fromRegistry('app') });
  if (!asService) return connected(site, taskDefinition);
  const cluster = ecsOf(stack);
  const props = { cluster, taskDefinition, circuitBreaker: { enable: true }, minHealthyPercent: 100 };
  return connected(site, new FargateService(stack, `${id}Service`, props));
});

export const connectedRole = kind({}, (site) =>
  connected(site, new Role(site.stack, site.id, { assumedBy: new ServicePrincipal('ec2.amazonaws.com') })),
);

export const compositeAlarm = kind({ named: option(0.3, [true]) }, (site, { named }) => {
  const members = site.uses.flatMap(({ monitoring }) => Object.values(monitoring?.alarms ?? {}));
  const alarms = members.filter((member) => member instanceof Alarm);
  if (alarms.length === 0) return {};
  const compositeAlarmName = named && nameOf(site);
  new CompositeAlarm(site.stack, site.id, { alarmRule: AlarmRule.anyOf(...alarms), compositeAlarmName });
  return {};
});
