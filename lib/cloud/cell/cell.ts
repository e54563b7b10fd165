/** A cell with all of its parts: ZooKeeper's clients connect to it, and no server of it holds data. */

import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Connections, type IConnectable, type IVpc, Port, type SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import {
  type ContainerDefinition,
  ContainerImage,
  type ICluster,
  LogDrivers,
  type TaskDefinition,
} from 'aws-cdk-lib/aws-ecs';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Duration, type RemovalPolicy, Validations } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { DEFAULT_PROTOCOL, PROTOCOLS, type ProtocolDescription, type ProtocolName } from '../../names/protocols.js';
import { checkName, checkWhole, refusal } from '../shared/errors.js';
import { letLogsUseKey } from '../shared/function.js';
import { problemsOfCellTable } from '../shared/table-rules.js';
import { grantCell, makeCellTable } from './cell-table.js';
import { gatewayImage } from './gateway-image.js';
import { ADMIN_PORT, Gateways } from './gateways.js';
import { CellMonitoring, type CellMonitoringOptions } from './monitoring.js';

/** How a {@link Cell} is made. Only `cell` is needed. */
export interface CellProps {
  /** Its name: 1 to 64 letters, digits, `.`, `_`, `-`. */
  readonly cell: string;
  /** The protocol that the gateways serve. It cannot change once the cell exists. Default `'zookeeper'`. */
  readonly protocol?: ProtocolName;
  /**
   * The network in which gateways run, behind a load balancer that only this network reaches. It must let them reach DynamoDB, best by a
   * gateway endpoint, which is free. Default: none run by themselves. Add one to each of your tasks by `addSidecar()`.
   */
  readonly vpc?: IVpc;
  /** Which of its subnets. Default: the private ones. */
  readonly vpcSubnets?: SubnetSelection;
  /** How many gateways run: 1 to 100. Default 2. One is enough to serve; with two, clients go on at once when one is lost. */
  readonly gateways?: number;
  /** The ECS cluster of the gateways. Default: one of their own. */
  readonly cluster?: ICluster;
  /** The processor of each gateway, in units of which 1024 are a whole one. Default 256. */
  readonly cpu?: number;
  /** The memory of each gateway, in MB: each holds the whole tree. Default 512. */
  readonly memoryLimitMiB?: number;
  /** How long a silent gateway is believed, in ms: 500 to 60 000. Default 3 000. No session's time-out is shorter. */
  readonly leaseMs?: number;
  /** An existing table with the key `pk` and `sk`, both text: several cells can share one. Default: one of its own. */
  readonly table?: ITable | ITableV2;
  /** The image of the gateways: its entry point is the command line `tenure`. Default: one that is built from this package by Docker. */
  readonly image?: ContainerImage;
  /** A key of your own for the table and the logs. Default: keys that AWS owns. */
  readonly encryptionKey?: IKey;
  /** How long logs are kept. Default: two weeks. */
  readonly logRetention?: RetentionDays;
  /** Tunes the dashboard and the alarms. `false`: neither. Default: both, with alarms that are sent nowhere. */
  readonly monitoring?: CellMonitoringOptions | false;
  /** What happens to the table and the logs when they are removed from the stack. Default: `RETAIN`, and the table is protected. */
  readonly removalPolicy?: RemovalPolicy;
}

const SIGN_IN = {
  id: 'AwsSolutions-IAM5[Resource::*]',
  reason:
    'ECS signs in to the registry of the image by ecr:GetAuthorizationToken, which AWS allows on all resources or on none. Only that ' +
    'action is allowed on any resource.',
};

/**
 * A cell on AWS: a table, and gateways that speak ZooKeeper's protocol. No gateway is special: run as many as the clients need, and
 * replace any of them at any time.
 *
 * @throws Error at synthesis, for what could not work; it names the construct, what was expected, what came, what to do
 * @example
 * const coordination = new Cell(this, 'Coordination', { cell: 'shop', vpc });
 * coordination.connections.allowDefaultPortFrom(service);
 * container.addEnvironment('ZOOKEEPER', coordination.connectString!);
 */
export class Cell extends Construct implements IConnectable {
  /** Its name. */
  readonly cell: string;
  /** Where the state is. */
  readonly table: ITable | ITableV2;
  /** Who may connect to the load balancer: at first nobody. `allowDefaultPortFrom(service)` lets a service in. */
  readonly connections: Connections;
  /** The service, the load balancer and their parts; `undefined` without `vpc`. */
  readonly gateways: Gateways | undefined;
  /** The alarms and the dashboard; `undefined` if there are none. */
  readonly monitoring: CellMonitoring | undefined;
  readonly #props: CellProps;
  readonly #protocol: ProtocolDescription;
  readonly #leaseMs: number;
  #image: ContainerImage | undefined;

  constructor(scope: Construct, id: string, props: CellProps) {
    super(scope, id);
    const { cell, vpc, gateways: count = 2, leaseMs = 3_000, monitoring } = props;
    this.cell = checkName(this, 'a cell', cell);
    this.#protocol = checkProtocol(this, props.protocol ?? DEFAULT_PROTOCOL);
    const { ports } = this.#protocol;
    this.#props = props;
    this.#image = props.image;
    this.#leaseMs = checkWhole(this, 'leaseMs', leaseMs, 500, 60_000);
    checkWhole(this, 'gateways', count, 1, 100);
    this.table = props.table ?? makeCellTable(this, props);
    this.node.addValidation({ validate: () => problemsOfCellTable(this.table) });
    if (vpc) {
      const { vpcSubnets, cluster, cpu = 256, memoryLimitMiB = 512 } = props;
      const size = { count, cpu, memoryLimitMiB };
      const addGateway = (task: TaskDefinition) => this.#addGateway(task, '0.0.0.0');
      this.gateways = new Gateways(this, 'Gateways', { vpc, vpcSubnets, cluster, ports, ...size, addGateway });
    }
    const { securityGroups } = this.gateways?.loadBalancer.connections ?? {};
    this.connections = new Connections({ securityGroups, defaultPort: Port.tcp(ports[0].port) });
    if (monitoring === false) return;
    this.monitoring = new CellMonitoring(this, 'Monitoring', {
      ...monitoring,
      cell,
      table: this.table,
      gateways: this.gateways,
    });
  }

  /** What clients are given as their servers, e.g. `name.elb.eu-west-1.amazonaws.com:2181`; `undefined` without `vpc`. */
  get connectString(): string | undefined {
    return this.gateways && `${this.gateways.loadBalancer.loadBalancerDnsName}:${this.#protocol.ports[0].port}`;
  }

  /**
   * Adds a gateway to a task of your own: its containers connect to `127.0.0.1:2181`, and no load balancer is needed. Let them wait for
   * it: `container.addContainerDependencies({ container: sidecar, condition: ContainerDependencyCondition.HEALTHY })`.
   *
   * @returns the container of the gateway
   */
  addSidecar(task: TaskDefinition): ContainerDefinition {
    return this.#addGateway(task, '127.0.0.1');
  }

  /** Lets `grantee` run a gateway of this cell, wherever it runs. It is then trusted with all that is in the cell. */
  grantGateway(grantee: IGrantable): Grant {
    return grantCell(this, this.table, this.cell, grantee);
  }

  #addGateway(task: TaskDefinition, host: string): ContainerDefinition {
    const { cell, table } = this;
    const { ports } = this.#protocol;
    this.grantGateway(task.taskRole);
    Validations.of(task.obtainExecutionRole()).acknowledge(SIGN_IN);
    const options = {
      table: table.tableName,
      cell,
      lease: `${this.#leaseMs}ms`,
      host,
      ...Object.fromEntries(ports.map(({ flag, port }) => [flag, `${port}`])),
      admin: `${ADMIN_PORT}`,
    };
    const url = `http://127.0.0.1:${ADMIN_PORT}/health`;
    const isHealthy = `fetch('${url}').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))`;
    return task.addContainer('gateway', {
      image: this.#gatewayImage(),
      command: ['serve', '--emf', ...Object.entries(options).flatMap(([name, value]) => [`--${name}`, value])],
      essential: true,
      readonlyRootFilesystem: true,
      portMappings: [...ports.map(({ port }) => port), ADMIN_PORT].map((containerPort) => ({ containerPort })),
      healthCheck: {
        command: ['CMD', 'node', '-e', isHealthy],
        interval: Duration.seconds(10),
        startPeriod: Duration.seconds(60),
      },
      logging: LogDrivers.awsLogs({ streamPrefix: 'gateway', logGroup: this.#logGroup() }),
    });
  }

  #gatewayImage(): ContainerImage {
    this.#image ??= ContainerImage.fromDockerImageAsset(gatewayImage(this, this.#protocol));
    return this.#image;
  }

  #logGroup(): LogGroup {
    const { logRetention = RetentionDays.TWO_WEEKS, removalPolicy, encryptionKey } = this.#props;
    const present = this.node.tryFindChild('Logs') as LogGroup | undefined;
    if (present) return present;
    if (encryptionKey) letLogsUseKey(this, encryptionKey);
    return new LogGroup(this, 'Logs', { retention: logRetention, removalPolicy, encryptionKey });
  }
}

function checkProtocol(scope: Construct, name: ProtocolName): ProtocolDescription {
  if (Object.hasOwn(PROTOCOLS, name)) return PROTOCOLS[name];
  const expected = Object.keys(PROTOCOLS).join(', ');
  throw refusal(scope, `\`protocol\` must be one of ${expected}, but is ${JSON.stringify(name)}.`);
}
