/** Parts of apps with a container job, and what their synthesis reports. */
import type { App, Stack } from 'aws-cdk-lib';
import {
  ContainerImage,
  FargateTaskDefinition,
  type FargateTaskDefinitionProps,
  LogDrivers,
} from 'aws-cdk-lib/aws-ecs';
import { ScheduledJob, type ScheduledJobProps } from '../../../lib/cloud/index.js';

export const image = ContainerImage.fromRegistry('export');

export function addTask(stack: Stack, props: FargateTaskDefinitionProps = {}): FargateTaskDefinition {
  const taskDefinition = new FargateTaskDefinition(stack, 'Task', props);
  taskDefinition.addContainer('export', { image, logging: LogDrivers.awsLogs({ streamPrefix: 'job' }) });
  return taskDefinition;
}

export const addJob = (stack: Stack, work: ScheduledJobProps['work']): ScheduledJob =>
  new ScheduledJob(stack, 'Export', { job: 'export', schedule: '@daily', monitoring: false, work });

/** The ids of Tenure's warnings on a job. */
export function warningsOf(job: ScheduledJob): string[] {
  (job.node.root as App).synth();
  return job.node.metadata
    .filter(({ type }) => type === 'aws:cdk:warning')
    .flatMap(({ data }) => /\[ack: tenure:(.*)\]/.exec(data)?.[1] ?? []);
}
