/** The template of a `ScheduledJob` whose work is a container, and what it refuses. */
import { Duration, type Stack } from 'aws-cdk-lib';
import { Annotations, Match } from 'aws-cdk-lib/assertions';
import {
  Cluster,
  ContainerImage,
  Ec2TaskDefinition,
  FargateTaskDefinition,
  LaunchType,
  LogDrivers,
} from 'aws-cdk-lib/aws-ecs';
import { expect, test } from 'vitest';
import { type ContainerWork, ScheduledJob, type ScheduledJobProps } from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const image = ContainerImage.fromRegistry('export');
const SPOT = [{ capacityProvider: 'FARGATE_SPOT', weight: 1 }];

function jobWith(work: Partial<ContainerWork> = {}, props: Partial<ScheduledJobProps> = {}, stack = makeStack()) {
  const taskDefinition = new FargateTaskDefinition(stack, 'Task');
  taskDefinition.addContainer('export', { image, logging: LogDrivers.awsLogs({ streamPrefix: 'job' }) });
  taskDefinition.addContainer('sidecar', { image, essential: false });
  const given = {
    taskDefinition,
    cluster: new Cluster(stack, 'Cluster', { enableFargateCapacityProviders: true }),
    ...work,
  };
  const job = new ScheduledJob(stack, 'Export', { job: 'export', schedule: '@daily', work: given, ...props });
  return { stack, job, taskDefinition };
}

function settingsOf(stack: Stack) {
  const template = new Synthesised(stack);
  return JSON.parse(template.text(template.environment('Export/Job/Function').TENURE_JOB_CONTAINER));
}

test('the timeout and the grants belong to the task, and the logs are an output', () => {
  const { stack, job, taskDefinition } = jobWith({ capacityProviderStrategies: SPOT }, { timeout: Duration.days(2) });
  const { launch, ...settings } = settingsOf(stack);
  expect(settings).toMatchObject({ name: 'export', timeoutMs: 172_800_000 });
  expect([launch.capacityProviderStrategy, launch.launchType]).toEqual([SPOT, undefined]);
  expect(JSON.stringify(launch.networkConfiguration)).toMatch(/Private.*TaskSecurityGroup.*DISABLED/);
  expect([job.function.timeout!.toSeconds(), job.grantPrincipal]).toEqual([120, taskDefinition.taskRole]);
  expect(JSON.stringify(new Synthesised(stack).json.Outputs)).toMatch(/ContainerLogs.*TaskexportLogGroup/);
  Annotations.fromStack(stack).hasNoWarning('*', Match.stringLikeRegexp('tenure:'));
});

test('the role can start only that task definition, and stop only its own tasks', () => {
  const template = new Synthesised(jobWith().stack);
  const statements = Object.values(template.of('AWS::IAM::Policy'))
    .flatMap(({ Properties }) => Properties.PolicyDocument.Statement)
    .map((statement) => JSON.stringify(statement));
  const about = (action: string) => statements.filter((text) => text.includes(action));
  expect(about('ecs:RunTask')).toEqual([expect.stringMatching(/"ecs:cluster".*"Resource":{"Ref":"Task\w+"}}$/)]);
  expect(about('iam:PassRole')).toEqual([expect.stringMatching(/"Resource":\[[^*]*ExecutionRole[^*]*$/)]);
  expect(about('ecs:StopTask')).toEqual([expect.stringMatching(/aws:ResourceTag\/tenure:job.*"\/export"/)]);
});

test('a task on EC2 needs no network, and an essential sidecar gets a warning', () => {
  const stack = makeStack();
  const taskDefinition = new Ec2TaskDefinition(stack, 'OnEc2');
  for (const name of ['proxy', 'export']) taskDefinition.addContainer(name, { image, memoryLimitMiB: 64 });
  jobWith({ taskDefinition, containerName: 'export' }, {}, stack);
  const { name, launch } = settingsOf(stack);
  expect([name, launch.launchType, launch.networkConfiguration]).toEqual(['export', 'EC2', undefined]);
  Annotations.fromStack(stack).hasWarning('*', Match.stringLikeRegexp('essential: false'));
});

test('a misspelt property fails the synthesis', () => {
  const { stack } = jobWith({ comand: ['export'] } as object);
  expect(() => Annotations.fromStack(stack)).toThrow('Did you mean `work.command`?');
});

test.each<[object, Partial<ScheduledJobProps>, RegExp]>([
  [{ entry: 'report.ts' }, {}, /both `entry` and `taskDefinition`/],
  [{ taskDefinition: 'export:1' }, {}, /must be a TaskDefinition/],
  [{ cluster: undefined }, {}, /must be an ECS cluster/],
  [{ containerName: 'sidecar' }, {}, /essential container.*export.*sidecar/],
  [{ command: 'export --all' }, {}, /`work.command` must be like/],
  [{ environment: { TENURE_TERM: '1' } }, {}, /has TENURE_TERM/],
  [{ launchType: LaunchType.FARGATE, capacityProviderStrategies: SPOT }, {}, /takes only one/],
  [{}, { timeout: Duration.seconds(30) }, /`timeout`.*at least 1 minute/],
  [{}, { leaseMs: 90_000 }, /`leaseMs`.*at most 60000/],
])('refuses bad properties %#', (work, props, message) => {
  expect(() => jobWith(work, props)).toThrow(message);
});
