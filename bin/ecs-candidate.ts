/** The app's setting `ecs`: a Fargate task that campaigns with `tenure run`. */
import { type RemovalPolicy, Validations } from 'aws-cdk-lib';
import { SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2';
import {
  AwsLogDriverMode,
  Cluster,
  ContainerImage,
  ContainerInsights,
  CpuArchitecture,
  FargateService,
  FargateTaskDefinition,
  LinuxParameters,
  LogDrivers,
} from 'aws-cdk-lib/aws-ecs';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { SIGN_IN } from '../lib/cloud/cell/gateway-container.js';
import { gatewayImage } from '../lib/cloud/cell/gateway-image.js';
import type { IElection } from '../lib/cloud/index.js';

interface EcsCandidateProps {
  readonly election: IElection;
  /** Default: that of `tenure run`. */
  readonly leaseMs: number | undefined;
  /** Whether the functions hand over to the task, and lead only while it is down. */
  readonly isPreferred: boolean;
  /** Applies to the log group. */
  readonly removalPolicy: RemovalPolicy;
}

/** The leader's command. Replace it, and the image, with your own. */
const WORK = ['sh', '-c', 'while echo "working in term $TENURE_TERM"; do sleep 5; done'];
/** Above that of the functions, which is 0. */
const PRIORITY = 1;

export class EcsCandidate extends Construct {
  /** The candidate's id. It is fixed, so that a command can name it. */
  readonly candidate: string;

  constructor(scope: Construct, id: string, { election, leaseMs, isPreferred, removalPolicy }: EcsCandidateProps) {
    super(scope, id);
    const { table, election: name } = election;
    this.candidate = `${name}-ecs`;
    const task = new FargateTaskDefinition(this, 'Task', {
      cpu: 256,
      memoryLimitMiB: 512,
      runtimePlatform: { cpuArchitecture: CpuArchitecture.ARM64 },
    });
    const lease = leaseMs === undefined ? [] : ['--lease', `${leaseMs}ms`];
    const priority = isPreferred ? ['--priority', `${PRIORITY}`] : [];
    const logGroup = new LogGroup(this, 'Logs', { retention: RetentionDays.TWO_WEEKS, removalPolicy });
    task.addContainer('candidate', {
      image: ContainerImage.fromDockerImageAsset(gatewayImage(this, 'ARM64')),
      // `tenure run` takes flags, and ignores most of the variables that `connect()` would set.
      command: ['run', name, '--table', table.tableName, '--id', this.candidate, ...lease, ...priority, '--', ...WORK],
      readonlyRootFilesystem: true,
      linuxParameters: new LinuxParameters(this, 'Init', { initProcessEnabled: true }),
      logging: LogDrivers.awsLogs({ streamPrefix: 'candidate', logGroup, mode: AwsLogDriverMode.NON_BLOCKING }),
    });
    if (isPreferred) election.connect(task.taskRole, { priority: PRIORITY });
    else table.grantCandidate(task.taskRole, name);
    Validations.of(task.obtainExecutionRole()).acknowledge(SIGN_IN);

    new FargateService(this, 'Service', {
      cluster: this.#makeCluster(),
      taskDefinition: task,
      assignPublicIp: true, // in place of a NAT gateway; the security group admits nothing
      // An update stops the task before it starts the next, because they have the same id.
      desiredCount: 1,
      minHealthyPercent: 0,
      maxHealthyPercent: 100,
      circuitBreaker: { rollback: true },
    });
  }

  #makeCluster(): Cluster {
    const vpc = new Vpc(this, 'Vpc', {
      maxAzs: 2,
      subnetConfiguration: [{ name: 'Public', subnetType: SubnetType.PUBLIC }],
      // Nothing uses that group, and the function that restricts it would leave its log group behind.
      restrictDefaultSecurityGroup: false,
    });
    Validations.of(vpc).acknowledge({
      id: 'AwsSolutions-VPC7',
      reason: 'The only task accepts no connections, and calls only AWS.',
    });
    const cluster = new Cluster(this, 'Cluster', { vpc, containerInsightsV2: ContainerInsights.DISABLED });
    Validations.of(cluster).acknowledge({
      id: 'AwsSolutions-ECS4',
      reason: "The alarms and the dashboard read the election's table, not the cluster's metrics.",
    });
    return cluster;
  }
}
