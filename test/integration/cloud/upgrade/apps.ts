/** CDK apps of several stacks, written against release 0.1. They take CDK and Tenure as arguments, to run with either release. */
import type * as Cdk from 'aws-cdk-lib';
import type * as Cloud from '../../../../lib/cloud/index.js';

/** The part of a CloudFormation template that decides whether an update is accepted. */
export interface StackTemplate {
  readonly Resources: Record<string, { readonly Type: string; readonly Properties?: Record<string, unknown> }>;
  readonly Outputs?: Record<string, { readonly Value: unknown; readonly Export?: { readonly Name: string } }>;
}

/** Templates by stack name, in the order in which `cdk deploy --all` deploys them. */
export type Templates = Record<string, StackTemplate>;

type Define = (cdk: typeof Cdk, cloud: typeof Cloud, stack: (id: string) => Cdk.Stack) => Cloud.ServerlessElection[];

const SMALL = { candidates: 0, monitoring: false } as const;

function taskIn(cdk: typeof Cdk, stack: Cdk.Stack): Cdk.aws_ecs.FargateTaskDefinition {
  const task = new cdk.aws_ecs.FargateTaskDefinition(stack, 'Task');
  task.addContainer('app', { image: cdk.aws_ecs.ContainerImage.fromRegistry('app') });
  return task;
}

export const APPS = {
  'a task in another stack campaigns': (cdk, cloud, stack) => {
    const billing = new cloud.ServerlessElection(stack('Shared'), 'Billing', { election: 'billing', ...SMALL });
    billing.connect(taskIn(cdk, stack('Service')));
    return [billing];
  },
  'another stack watches two elections of one table': (cdk, cloud, stack) => {
    const [shared, service] = [stack('Shared'), stack('Service')];
    const table = new cloud.LeaseTable(shared, 'Leases');
    return ['billing', 'mail'].map((name) => {
      const election = new cloud.ServerlessElection(shared, name, { election: name, table, ...SMALL });
      new cdk.aws_events.Rule(service, `${name}-changed`, {
        eventBus: election.bus,
        eventPattern: { source: ['tenure'] },
      });
      election.deadLetterQueue
        .metricApproximateNumberOfMessagesVisible()
        .createAlarm(service, `${name}-dead-letters`, { threshold: 1, evaluationPeriods: 1 });
      return election;
    });
  },
  'the table has a stack of its own': (cdk, cloud, stack) => {
    const table = new cloud.LeaseTable(stack('Data'), 'Leases');
    const billing = new cloud.ServerlessElection(stack('Shared'), 'Billing', { election: 'billing', table, ...SMALL });
    billing.connect(taskIn(cdk, stack('Service')));
    return [billing];
  },
} satisfies Record<string, Define>;

/** @param amend called with each election before synthesis */
export function synthesize(
  cdk: typeof Cdk,
  cloud: typeof Cloud,
  define: Define,
  amend: (election: Cloud.ServerlessElection) => void = () => {},
): Templates {
  const app = new cdk.App({ context: { 'aws:cdk:bundling-stacks': [] } });
  const env = { account: '111111111111', region: 'us-east-1' };
  for (const election of define(cdk, cloud, (id) => new cdk.Stack(app, id, { env }))) amend(election);
  // A cloud assembly lists its stacks in dependency order.
  return Object.fromEntries(app.synth().stacks.map(({ stackName, template }) => [stackName, template]));
}
