/** Gateways on Fargate, behind a load balancer of their network. */

import { type IVpc, Port, SecurityGroup, type SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import {
  Cluster,
  type ContainerDefinition,
  ContainerInsights,
  CpuArchitecture,
  FargateService,
  FargateTaskDefinition,
  type ICluster,
  OperatingSystemFamily,
} from 'aws-cdk-lib/aws-ecs';
import { NetworkLoadBalancer, type NetworkTargetGroup, Protocol } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { Duration, Validations } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';

/** ZooKeeper's own. */
export const ZOOKEEPER_PORT = 2181;
/** Where a gateway says whether it serves. */
export const ADMIN_PORT = 8080;

interface GatewaysProps {
  readonly vpc: IVpc;
  readonly vpcSubnets?: SubnetSelection;
  readonly cluster?: ICluster;
  readonly count: number;
  readonly cpu: number;
  readonly memoryLimitMiB: number;
  /** Adds the container of a gateway. */
  readonly addGateway: (task: FargateTaskDefinition) => ContainerDefinition;
}

/** Made by `Cell`. */
export class Gateways extends Construct {
  /** How many there should be. */
  readonly count: number;
  readonly service: FargateService;
  readonly taskDefinition: FargateTaskDefinition;
  readonly loadBalancer: NetworkLoadBalancer;
  readonly targets: NetworkTargetGroup;

  /** @internal */
  constructor(scope: Construct, id: string, props: GatewaysProps) {
    super(scope, id);
    const { vpc, vpcSubnets, count, cpu, memoryLimitMiB } = props;
    this.count = count;
    this.taskDefinition = new FargateTaskDefinition(this, 'Task', {
      cpu,
      memoryLimitMiB,
      runtimePlatform: { cpuArchitecture: CpuArchitecture.ARM64, operatingSystemFamily: OperatingSystemFamily.LINUX },
    });
    const { containerName } = props.addGateway(this.taskDefinition);
    this.service = new FargateService(this, 'Service', {
      cluster: props.cluster ?? new Cluster(this, 'Cluster', { vpc, containerInsightsV2: ContainerInsights.ENABLED }),
      taskDefinition: this.taskDefinition,
      desiredCount: count,
      minHealthyPercent: 100,
      circuitBreaker: { rollback: true },
      vpcSubnets,
    });
    this.loadBalancer = new NetworkLoadBalancer(this, 'LoadBalancer', {
      vpc,
      vpcSubnets,
      // When the gateway of one zone is lost, clients of that zone reach another at once.
      crossZoneEnabled: true,
      securityGroups: [new SecurityGroup(this, 'Clients', { vpc, description: 'Who may connect to the cell' })],
    });
    this.targets = this.#listen(containerName);
    this.#acknowledge();
  }

  #listen(containerName: string): NetworkTargetGroup {
    const { service, loadBalancer } = this;
    const listener = loadBalancer.addListener('ZooKeeper', { port: ZOOKEEPER_PORT });
    const targets = listener.addTargets('Gateways', {
      port: ZOOKEEPER_PORT,
      targets: [service.loadBalancerTarget({ containerName, containerPort: ZOOKEEPER_PORT })],
      // ZooKeeper's access by address looks at the client's own.
      preserveClientIp: true,
      deregistrationDelay: Duration.seconds(10),
      healthCheck: {
        protocol: Protocol.HTTP,
        port: `${ADMIN_PORT}`,
        path: '/health',
        interval: Duration.seconds(5),
        timeout: Duration.seconds(4), // AWS rejects the default, 6 s, with this interval
        healthyThresholdCount: 2,
        unhealthyThresholdCount: 2,
      },
    });
    service.connections.allowInternally(Port.allUdp(), 'Gateways tell each other that they have written');
    for (const port of [ZOOKEEPER_PORT, ADMIN_PORT]) service.connections.allowFrom(loadBalancer, Port.tcp(port));
    return targets;
  }

  #acknowledge(): void {
    Validations.of(this.loadBalancer).acknowledge({
      id: 'AwsSolutions-ELB2',
      reason:
        'A network load balancer logs only connections that it decrypts, and it decrypts none here: the log would stay empty. ' +
        'The flow logs of the network have the connections.',
    });
  }
}
