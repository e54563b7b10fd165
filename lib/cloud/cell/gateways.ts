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
import type { ProtocolDescription, ProtocolPort } from '../../names/protocols.js';

/** Where a gateway says whether it serves. */
export const ADMIN_PORT = 8080;

interface GatewaysProps {
  readonly vpc: IVpc;
  readonly vpcSubnets?: SubnetSelection;
  readonly cluster?: ICluster;
  readonly ports: ProtocolDescription['ports'];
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
  /** The target group of the protocol's default port. */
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
    this.targets = props.ports.map((port) => this.#listen(containerName, port))[0]!;
    const { connections } = this.service;
    connections.allowInternally(Port.allUdp(), 'Gateways tell each other that they have written');
    for (const port of [...props.ports.map(({ port }) => port), ADMIN_PORT])
      connections.allowFrom(this.loadBalancer, Port.tcp(port));
    this.#acknowledge();
  }

  #listen(containerName: string, { id, port }: ProtocolPort): NetworkTargetGroup {
    const { service, loadBalancer } = this;
    const listener = loadBalancer.addListener(id, { port });
    return listener.addTargets('Gateways', {
      port,
      targets: [service.loadBalancerTarget({ containerName, containerPort: port })],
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
