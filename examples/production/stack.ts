/** The service of the production guide on Fargate, with its table, permissions and alarms. */
import { Stack, type StackProps } from 'aws-cdk-lib';
import {
  type ContainerDefinitionOptions,
  FargateService,
  FargateTaskDefinition,
  type ICluster,
  LogDrivers,
} from 'aws-cdk-lib/aws-ecs';
import type { ITopic } from 'aws-cdk-lib/aws-sns';
import type { Construct } from 'constructs';
import { ServerlessElection } from 'tenure/cloud';

interface BillingProps extends StackProps {
  readonly cluster: ICluster;
  /** The service's image, and the variables and secrets with which it reaches PostgreSQL. */
  readonly container: ContainerDefinitionOptions;
  /** Receives the alarms. It needs a confirmed subscription. */
  readonly topic: ITopic;
}

export class BillingServiceStack extends Stack {
  constructor(scope: Construct, id: string, { cluster, container, topic, ...props }: BillingProps) {
    super(scope, id, props);
    // #region production-stack
    const billing = new ServerlessElection(this, 'Billing', {
      election: 'billing',
      candidates: 0, // no Lambda candidates, only the service's tasks
      monitoring: { topic, alarms: { noLeader: {}, noStandby: {} } },
    });

    const task = new FargateTaskDefinition(this, 'Task');
    task.addContainer('billing', { ...container, logging: LogDrivers.awsLogs({ streamPrefix: 'billing' }) });
    billing.connect(task); // sets the environment, and grants a candidate's permissions
    const report = ServerlessElection.fromAttributes(this, 'Report', {
      election: 'billing-report',
      table: billing.table,
    });
    report.grantCandidate(task.taskRole);

    new FargateService(this, 'Service', {
      cluster,
      taskDefinition: task,
      desiredCount: 2, // a leader and a standby
      minHealthyPercent: 100, // a deploy starts new tasks before it stops old ones
      circuitBreaker: { rollback: true },
    });
    // #endregion
  }
}
