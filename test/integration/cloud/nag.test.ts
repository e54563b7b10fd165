/** cdk-nag (AwsSolutions) and CloudFormation's rules find nothing, in the default app and with every option enabled. */
import { type App, RemovalPolicy, type Stack, Validations } from 'aws-cdk-lib';
import { FlowLogDestination, FlowLogTrafficType, Vpc } from 'aws-cdk-lib/aws-ec2';
import { Cluster, ContainerImage, ContainerInsights, FargateTaskDefinition, LogDrivers } from 'aws-cdk-lib/aws-ecs';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Function as LambdaFunction, Runtime, RuntimeFamily } from 'aws-cdk-lib/aws-lambda';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { AwsSolutionsChecks, HIPAASecurityChecks, NIST80053R5Checks } from 'cdk-nag';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import {
  JobAlarms,
  LeaseApi,
  LeaseTable,
  OnceAlarms,
  ScheduledJob,
  ServerlessElection,
} from '../../../lib/cloud/index.js';
import { makeApp, makeDemo, makeStack, Synthesised, withNag } from './template.js';

// Only this file validates templates against CloudFormation's rules. Findings are errors, as in cdk.json.
beforeAll(() => {
  vi.stubEnv('CDK_VALIDATION', undefined);
  vi.stubEnv('CDK_CONTEXT_JSON', JSON.stringify({ '@aws-cdk/core:validateAgainstDefaultRules': true }));
});
afterAll(() => {
  vi.unstubAllEnvs();
});

/** One stack with every option enabled. */
function everything(app?: App) {
  const stack = makeStack({ region: 'eu-west-1', app, id: 'Everything' });
  const vpc = new Vpc(stack, 'Vpc', {
    maxAzs: 2,
    restrictDefaultSecurityGroup: false,
    flowLogs: { all: { destination: FlowLogDestination.toCloudWatchLogs(), trafficType: FlowLogTrafficType.REJECT } },
  });
  const cluster = new Cluster(stack, 'Cluster', { vpc, containerInsightsV2: ContainerInsights.ENABLED });
  const election = new ServerlessElection(stack, 'Election', {
    election: 'demo',
    candidates: 7,
    vpc,
    encryptionKey: new Key(stack, 'Key', { enableKeyRotation: true }),
    crashRelease: { cluster },
    succession: 'seniority',
    removalPolicy: RemovalPolicy.DESTROY,
  });
  const task = new FargateTaskDefinition(stack, 'Task');
  election.connect(task);
  new LeaseTable(stack, 'Locks', { stream: false, expireLocks: true }).grantLock(task.taskRole, 'orders');
  task.addContainer('app', {
    image: ContainerImage.fromRegistry('app'),
    logging: LogDrivers.awsLogs({ streamPrefix: 'app' }),
  });
  return stack;
}

const JOB = { job: 'report', work: { entry: 'examples/scheduled-job/report.ts' }, schedule: '@daily' };

function job(app: App) {
  const stack = makeStack({ app, id: 'Job' });
  const { table } = new ScheduledJob(stack, 'Report', JOB);
  new JobAlarms(stack, 'Charges', { job: 'charges', table });
  const keys = new LeaseTable(stack, 'Keys', { stream: false, expireLocks: true, onceIndex: true });
  new OnceAlarms(stack, 'Refunds', { name: 'refunds', table: keys });
  new LeaseApi(stack, 'RefundsApi', { table: keys, once: 'refunds' });
  const vpc = Vpc.fromVpcAttributes(stack, 'Vpc', {
    vpcId: 'vpc-12345678',
    availabilityZones: ['eu-west-1a'],
    privateSubnetIds: ['subnet-12345678'],
  });
  const taskDefinition = new FargateTaskDefinition(stack, 'Task');
  const logging = LogDrivers.awsLogs({ streamPrefix: 'job' });
  taskDefinition.addContainer('export', { image: ContainerImage.fromRegistry('export'), logging });
  const work = {
    taskDefinition,
    cluster: Cluster.fromClusterAttributes(stack, 'Cluster', { clusterName: 'jobs', vpc }),
  };
  new ScheduledJob(stack, 'Export', { ...JOB, job: 'export', work });
  const existing = LambdaFunction.fromFunctionName(stack, 'Existing', 'send-invoices');
  new ScheduledJob(stack, 'Invoices', { ...JOB, job: 'invoices', work: { function: existing } });
  return stack;
}

/** App settings by stack name. */
const SETTINGS = {
  AsItStands: {},
  DutyWithoutNotices: { mode: 'scheduled', notices: 'off', removal: 'destroy', crashRelease: false },
  ThreeRegions: { region: 'us-east-1', multiRegion: { replicas: ['us-east-2'], witness: 'us-west-2' } },
  AllKindsOfCandidates: { ecs: true, leaseApi: true },
  MailedAlarms: { alarmEmail: 'somebody@example.com' },
};

// Runs first and uses one app, because the validator is rebuilt for each new resource type, which dominates the run
// time.
test('the default app, its variants, a job, and an election with every option pass', () => {
  const app = makeApp();
  const stacks = [
    ...Object.entries(SETTINGS).map(([id, settings]) => makeDemo(settings, { app, id })),
    everything(app),
    job(app),
  ];
  withNag(stacks[0]!);
  expect(() => {
    for (const stack of stacks) new Synthesised(stack);
  }).not.toThrow();
});

test.each([
  ['HIPAA.Security', HIPAASecurityChecks],
  ['NIST.800.53.R5', NIST80053R5Checks],
] as const)('the stricter pack %s finds nothing, with a network, a key, a topic, and `nagPacks`', (name, Pack) => {
  const make = (nagPacks: [typeof name] | []) => {
    const stack = makeStack({ region: 'eu-west-1' });
    const encryptionKey = new Key(stack, 'Key', { enableKeyRotation: true });
    const strict = {
      vpc: Vpc.fromVpcAttributes(stack, 'Vpc', {
        vpcId: 'vpc-12345678',
        availabilityZones: ['eu-west-1a'],
        privateSubnetIds: ['subnet-12345678'],
      }),
      encryptionKey,
      monitoring: { topic: new Topic(stack, 'Pager', { enforceSSL: true, masterKey: encryptionKey }) },
      nagPacks,
    };
    new ServerlessElection(stack, 'Election', { election: 'demo', candidates: 1, crashRelease: true, ...strict });
    const { table } = new ScheduledJob(stack, 'Report', { ...JOB, ...strict });
    const { monitoring, ...settings } = strict;
    new JobAlarms(stack, 'Charges', { job: 'charges', table, ...monitoring, ...settings });
    const imported = LeaseTable.fromTable(stack, 'Keys', table.table);
    new OnceAlarms(stack, 'Refunds', { name: 'refunds', table: imported, ...monitoring, ...settings });
    Validations.of(stack.node.root).addPlugins(new Pack(stack.node.root));
    return stack;
  };
  expect(() => new Synthesised(make([name]))).not.toThrow();
  expect(() => new Synthesised(make([]))).toThrow();
});

/** The construct paths at which each rule is acknowledged. */
function acknowledged(stack: Stack): Record<string, string[]> {
  const found: Record<string, string[]> = {};
  (stack.node.root as App).synth(); // container findings are acknowledged during synthesis
  for (const { node } of stack.node.findAll()) {
    for (const { data } of node.metadata.filter(({ type }) => type === Validations.ACKNOWLEDGED_RULES_METADATA_KEY)) {
      for (const [id, reason] of Object.entries(data as Record<string, string>)) {
        if (!id.includes('AwsSolutions')) continue; // added by CDK itself
        const rule = id.replace('Annotation::', '');
        found[rule] = [...(found[rule] ?? []), node.path.replace(/^[^/]*\//, '')];
        expect(reason.length, reason).toBeGreaterThan(60);
      }
    }
  }
  return found;
}

test('each acknowledgement has a reason and covers only its cause', () => {
  const functions = [
    'Election/Leases/Shared/OfficeEvents/Publisher',
    'Election/Leases/Shared/Watchdog/Watchdog',
    ...['A', 'B', 'C', 'D', 'E', 'F', 'G'].map((letter) => `Election/Heartbeater${letter}/Heartbeater`),
    'Election/RollCall/RollCall',
    'Election/ProofOfDeath/Undertaker',
  ];
  expect(acknowledged(everything())).toEqual({
    'AwsSolutions-ECS2': ['Task'],
    'AwsSolutions-IAM5[Resource::*]': functions.map((path) => `${path}/Role`),
    'AwsSolutions-L1': functions.map((path) => `${path}/Function`),
    'AwsSolutions-SQS3': ['Election/Leases/Shared/DeadLetters'],
  });
  expect(acknowledged(makeDemo({ monitoring: false }))).toEqual({
    'AwsSolutions-L1': expect.toSatisfy((paths: string[]) => paths.every((path) => path.endsWith('/Function'))),
    'AwsSolutions-SQS3': ['Election/Leases/Shared/DeadLetters'],
  });
});

test('when the CDK knows a newer runtime, only runtimes that the user has chosen are reported', () => {
  const newer = new Runtime('nodejs98.x', RuntimeFamily.NODEJS); // it adds itself to `Runtime.ALL`
  onTestFinished(() => void Runtime.ALL.splice(Runtime.ALL.indexOf(newer), 1));
  const stack = makeStack();
  new ScheduledJob(stack, 'Unset', JOB);
  new ScheduledJob(stack, 'Older', { ...JOB, job: 'older', functionProps: { runtime: Runtime.NODEJS_24_X } });
  new ScheduledJob(stack, 'Pinned', { ...JOB, job: 'pinned', functionProps: { runtime: Runtime.NODEJS_26_X } });
  const { violations } = new AwsSolutionsChecks(stack).validateScope(stack);
  const reported = violations
    .filter(({ ruleName }) => ruleName === 'AwsSolutions-L1')
    .flatMap(({ violatingResources }) => violatingResources.map(({ constructPath }) => constructPath!.split('/')[1]));
  expect(reported).toEqual(['Older', 'Pinned']);
});

test('cdk-nag really runs: it reports a queue that allows plain HTTP', () => {
  const stack = makeStack();
  new Queue(stack, 'Plain');
  expect(() => new Synthesised(withNag(stack))).toThrow();
});
