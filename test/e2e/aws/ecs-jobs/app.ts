/** A test app: container jobs that succeed, fail and time out. Its settings are `stackName` and `emulated`. */
import { App, CfnOutput, Duration, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2';
import { Cluster, ContainerImage, FargateTaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { LeaseTable, ScheduledJob } from '../../../../lib/cloud/index.js';
import { ON_REQUEST } from '../account/on-request.js';

const SCRIPTS = {
  succeeds: 'test "$TENURE_ELECTION" = succeeds && test "$TENURE_TERM" -gt 0',
  fails: 'exit 3',
  hangs: 'sleep 840',
};

const app = new App();
const stack = new Stack(app, app.node.getContext('stackName'));
const removalPolicy = RemovalPolicy.DESTROY;
const vpc = new Vpc(stack, 'Vpc', {
  maxAzs: 2,
  subnetConfiguration: [{ name: 'Public', subnetType: SubnetType.PUBLIC }],
  // Its custom resource would leave a log group behind.
  restrictDefaultSecurityGroup: false,
});
const cluster = new Cluster(stack, 'Cluster', { vpc });
const table = new LeaseTable(stack, 'Jobs', { stream: false, removalPolicy });

for (const [job, script] of Object.entries(SCRIPTS)) {
  const taskDefinition = new FargateTaskDefinition(stack, `${job}Task`);
  taskDefinition.addContainer('work', {
    image: ContainerImage.fromRegistry('public.ecr.aws/docker/library/busybox:stable'),
  });
  const { family, taskRole } = taskDefinition;
  const task = job === 'hangs' ? { family, taskRole, containerName: 'work' } : { taskDefinition };
  const made = new ScheduledJob(stack, job, {
    job,
    work: { ...task, cluster, assignPublicIp: true, command: ['sh', '-c', `sleep 10; ${script}`] },
    schedule: ON_REQUEST,
    ...(job === 'hangs' && { timeout: Duration.seconds(90) }),
    table,
    removalPolicy,
  });
  if (app.node.tryGetContext('emulated') === 'true') {
    // The emulator takes the cluster for the resource of every request to ECS. AWS takes the task definition or the task.
    const actions = ['ecs:RunTask', 'ecs:DescribeTasks', 'ecs:StopTask'];
    made.function.addToRolePolicy(new PolicyStatement({ actions, resources: [cluster.clusterArn] }));
  }
}
new CfnOutput(stack, 'Table', { value: table.tableName });
