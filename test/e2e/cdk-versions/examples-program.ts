/**
 * Synthesises the examples with the aws-cdk-lib of the project that it is copied into. Each app goes into a folder of `assemblies`.
 * It is one process for all apps, because the CDK's validator takes seconds to start.
 */
import assert from 'node:assert/strict';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { App, CfnResource, Stack } from 'aws-cdk-lib';
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { Cluster, ContainerImage, FargateService, FargateTaskDefinition, Secret } from 'aws-cdk-lib/aws-ecs';
import { EventBus } from 'aws-cdk-lib/aws-events';
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Secret as StoredSecret } from 'aws-cdk-lib/aws-secretsmanager';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { AwsSolutionsChecks } from 'cdk-nag';
import { ScheduledJob, ServerlessElection } from 'tenure/cloud';
import * as elections from '../../../examples/cdk-app.js';
import { OrdersStack } from '../../../examples/ecs-service/stack.js';
import { withEtcd } from '../../../examples/etcd/stack.js';
import { OrderLocksStack } from '../../../examples/order-locks/stack.js';
import { BillingServiceStack } from '../../../examples/production/stack.js';
import { withDns, withEureka, withRegistry } from '../../../examples/registry/stack.js';
import { ScaledWorkersStack } from '../../../examples/scaled-workers/stack.js';
import { StatementsStack } from '../../../examples/scheduled/stack.js';
import { shopCluster } from '../../../examples/workforce/stack.js';
import { withCloudMap, withGateways, withSidecar } from '../../../examples/zookeeper/stack.js';

const ASSEMBLIES = resolve('assemblies');
const env = { account: '123456789012', region: 'us-east-1' };
const image = ContainerImage.fromRegistry('public.ecr.aws/example/app');

/** A stack with an ECS service, which most examples are added to. */
function serviceStack(app: App, id: string) {
  const stack = new Stack(app, id, { env });
  const vpc = new Vpc(stack, 'Vpc');
  const cluster = new Cluster(stack, 'Cluster', { vpc });
  const taskDefinition = new FargateTaskDefinition(stack, 'Task', { cpu: 1_024, memoryLimitMiB: 4_096 });
  const container = taskDefinition.addContainer('app', { image });
  const service = new FargateService(stack, 'Service', {
    cluster,
    taskDefinition,
    minHealthyPercent: 100,
    circuitBreaker: { rollback: true },
  });
  return { stack, vpc, cluster, container, service };
}

function addElections(app: App): void {
  new elections.BillingStack(app, 'Billing', { env });
  new OrdersStack(app, 'Orders', { env });
  new OrderLocksStack(app, 'OrderLocks', { env });
  new StatementsStack(app, 'Statements', { env });
  elections.threeRegions(new Stack(app, 'Global', { env }));

  const { stack, vpc, cluster, service } = serviceStack(app, 'Platform');
  const table = new TableV2(stack, 'Table', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
  });
  elections.reminders(stack, table);
  elections.ownFunction(stack);
  elections.several(new Stack(app, 'Several', { env }), table);
  elections.ownParts(stack, {
    bus: EventBus.fromEventBusName(stack, 'Bus', 'mine'),
    key: new Key(stack, 'Key'),
    vpc,
    boundary: ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'mine'),
  });
  const shared = new ServerlessElection(stack, 'Shared', { election: 'billing', crashRelease: true });
  elections.join(stack, shared, service.taskDefinition);
  const topic = new Topic(stack, 'Alarms');
  new BillingServiceStack(app, 'Production', { env, cluster, container: { image }, topic });
}

/** Without an environment, the family's ARN has names such as `AWS::Partition`, which older CDKs refuse to acknowledge. */
function addJobInOtherStack(app: App): Stack {
  const shop = new Stack(app, 'Shop');
  const taskDefinition = new FargateTaskDefinition(shop, 'Task');
  taskDefinition.addContainer('app', { image });
  const work = { taskDefinition, cluster: new Cluster(shop, 'Cluster') };
  const jobs = new Stack(app, 'Jobs');
  new ScheduledJob(jobs, 'Cleanup', { job: 'cleanup', work, schedule: '@daily' });
  return jobs;
}

function addCluster(app: App): void {
  const { stack, cluster, service } = serviceStack(app, 'Cluster');
  new ScaledWorkersStack(app, 'ScaledWorkers', { env, cluster, image });
  shopCluster(stack, service, service, service.taskDefinition.taskRole);
}

function addCells(app: App): void {
  const cells = {
    Etcd: withEtcd,
    Gateways: withGateways,
    CloudMap: withCloudMap,
    Consul: withRegistry,
    Eureka: withEureka,
  };
  for (const [id, addCell] of Object.entries(cells)) {
    const { stack, vpc, service, container } = serviceStack(app, id);
    addCell(stack, vpc, service, container, new StoredSecret(stack, 'Token'));
  }
  const sidecar = serviceStack(app, 'Sidecar');
  withSidecar(sidecar.stack, sidecar.service, sidecar.container);
  const dns = serviceStack(app, 'Dns');
  withDns(dns.stack, dns.vpc, dns.service, Secret.fromSecretsManager(new StoredSecret(dns.stack, 'Token')));
}

/** An election beside an alarm of the user's own, which has a misspelt property. */
function addMistake(app: App): void {
  const stack = new Stack(app, 'Mistake', { env });
  new ServerlessElection(stack, 'Billing', { election: 'billing' });
  new CfnResource(stack, 'Misspelt', {
    type: 'AWS::CloudWatch::Alarm',
    properties: { ComparisonOperator: 'LessThanThreshold', EvaluationPeriods: 1, Treshold: 1 },
  });
}

const examples = new App({ outdir: resolve(ASSEMBLIES, 'stacks') });
addElections(examples);
addCluster(examples);
addCells(examples);
const jobs = addJobInOtherStack(examples);
examples.synth();
const { violations } = new AwsSolutionsChecks(jobs).validateScope(jobs);
assert.doesNotMatch(violations.map(({ ruleName }) => ruleName).join(), /IAM5/, "cdk-nag reports a job's family");

const mistaken = new App({ outdir: resolve(ASSEMBLIES, 'mistake') });
addMistake(mistaken);
try {
  mistaken.synth();
} catch (error) {
  if ((error as Error).name !== 'ValidationFailed') throw error;
}

// These create their own app, which is synthesised when the process ends.
for (const name of ['container-job', 'function-job', 'scheduled-job']) {
  const file = new URL(`../../../examples/${name}/app.ts`, import.meta.url);
  process.env.CDK_OUTDIR = resolve(ASSEMBLIES, name);
  process.chdir(dirname(fileURLToPath(file)));
  await import(file.href);
}
