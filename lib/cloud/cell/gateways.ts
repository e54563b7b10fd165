/** Gateways on Fargate, behind an internal network load balancer. */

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
import { Duration, Lazy, Token, Validations } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import type { ProtocolDescription, ProtocolPort } from '../../names/protocols.js';
import { allowInternally } from '../shared/outbound-rules.js';
import type { Placement } from './gateway-container.js';
import { HEALTHY_STATUSES, START_PERIOD, STARTED } from './health-check.js';
import { PEER_PORTS } from './peers.js';

/** The port of a standalone gateway's admin endpoint. */
const ADMIN_PORT = 8080;

/**
 * AWS's recommended minimum. A load balancer keeps sending new connections to a target for some time after its
 * deregistration, and ECS stops the task when this delay ends.
 */
const DEREGISTRATION_DELAY = Duration.seconds(120);

interface GatewaysProps {
  readonly vpc: IVpc;
  readonly vpcSubnets?: SubnetSelection;
  readonly assignPublicIp?: boolean;
  readonly cluster?: ICluster;
  readonly ports: ProtocolDescription['ports'];
  readonly count: number;
  readonly cpu: number;
  readonly memoryLimitMiB: number;
  /** Adds the gateway's container. */
  readonly addGateway: (task: FargateTaskDefinition, placement: Placement) => ContainerDefinition;
}

/** A cell's Fargate service and load balancer. Created by `Cell`. */
export class Gateways extends Construct {
  /** The desired number of gateways. */
  readonly count: number;
  readonly service: FargateService;
  readonly taskDefinition: FargateTaskDefinition;
  readonly loadBalancer: NetworkLoadBalancer;
  /** The target group of the protocol's default port. */
  readonly targets: NetworkTargetGroup;

  /** @internal */
  constructor(scope: Construct, id: string, props: GatewaysProps) {
    super(scope, id);
    const { vpc, vpcSubnets, count, cpu, memoryLimitMiB, assignPublicIp = hasPublicSubnet(vpc, vpcSubnets) } = props;
    this.count = count;
    this.taskDefinition = new FargateTaskDefinition(this, 'Task', {
      cpu,
      memoryLimitMiB,
      runtimePlatform: { cpuArchitecture: CpuArchitecture.ARM64, operatingSystemFamily: OperatingSystemFamily.LINUX },
    });
    const { containerName } = props.addGateway(this.taskDefinition, {
      suffix: '',
      host: '0.0.0.0',
      loadBalancerName: Lazy.string({ produce: () => this.loadBalancer.loadBalancerDnsName }),
      ports: Object.fromEntries(props.ports.map(({ flag, port }) => [flag, port])),
      adminPort: ADMIN_PORT,
      peerPort: PEER_PORTS.first,
      healthPath: STARTED,
      memoryMiB: memoryLimitMiB,
      // No heap flags can be derived from a token, but Node sees a container's own limit.
      memoryLimitMiB: Token.isUnresolved(memoryLimitMiB) ? memoryLimitMiB : undefined,
    });
    this.service = new FargateService(this, 'Service', {
      cluster: props.cluster ?? new Cluster(this, 'Cluster', { vpc, containerInsightsV2: ContainerInsights.ENABLED }),
      taskDefinition: this.taskDefinition,
      desiredCount: count,
      minHealthyPercent: 100,
      healthCheckGracePeriod: START_PERIOD,
      circuitBreaker: { rollback: true },
      // Without a selection, a public address would make CDK prefer the public subnets.
      vpcSubnets: vpcSubnets ?? {},
      assignPublicIp,
    });
    this.loadBalancer = new NetworkLoadBalancer(this, 'LoadBalancer', {
      vpc,
      // A load balancer takes one subnet in each zone. The zone of a subnet that is given by its id is unknown.
      vpcSubnets: vpcSubnets?.subnets ? vpcSubnets : { ...vpcSubnets, onePerAz: true },
      // If a zone loses its gateway, its clients reach another zone at once.
      crossZoneEnabled: true,
      // Changing the description would replace the security group.
      securityGroups: [new SecurityGroup(this, 'Clients', { vpc, description: 'Who may connect to the cell' })],
    });
    this.targets = props.ports.map((port) => this.#listen(containerName, port))[0]!;
    const { connections } = this.service;
    // Gateways of earlier releases listen on any free port.
    allowInternally(connections, Port.allUdp(), 'Gateways notify each other of writes');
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
      // ZooKeeper's `ip` ACLs need the client's own address, and for Consul it is the client's node.
      preserveClientIp: true,
      deregistrationDelay: DEREGISTRATION_DELAY,
      // Not readiness: ECS replaces a task that fails this check. A gateway without a lease turns clients away at once.
      healthCheck: {
        protocol: Protocol.HTTP,
        port: `${ADMIN_PORT}`,
        path: STARTED,
        healthyHttpCodes: HEALTHY_STATUSES.join(','),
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
        'A network load balancer logs only TLS connections that it terminates, and this one terminates none. ' +
        'VPC flow logs record the connections.',
    });
  }
}

/** A public subnet has no NAT gateway, so a task there needs a public address to pull its image and reach the table. */
function hasPublicSubnet(vpc: IVpc, selection: SubnetSelection | undefined): boolean {
  const { subnetIds } = vpc.selectSubnets(selection);
  return vpc.publicSubnets.some(({ subnetId }) => subnetIds.includes(subnetId));
}
