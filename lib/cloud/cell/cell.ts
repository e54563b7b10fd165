/** A complete cell: a table that holds all state, and stateless gateways that clients connect to. */

import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Connections, type IConnectable, type IVpc, Port, type SubnetSelection } from 'aws-cdk-lib/aws-ec2';
import { type ContainerDefinition, ContainerImage, type ICluster, type TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Lazy, type RemovalPolicy, Stack, Token } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { WRITE_BUDGET_RANGE } from '../../names/limits.js';
import type { MetricSeries } from '../../names/metrics.js';
import { DEFAULT_PROTOCOL, PROTOCOLS, type ProtocolDescription, type ProtocolName } from '../../names/protocols.js';
import { MONITOR } from '../monitoring/monitor.js';
import { checkInteger, checkName, show, synthesisError } from '../shared/errors.js';
import { grantKeyToLogs } from '../shared/function.js';
import { grantKeyToLogWriter } from '../shared/grants.js';
import { checkTableReach } from '../shared/table-reach.js';
import { problemsOfCellTable } from '../shared/table-rules.js';
import { type Known, warnOfUnknownOptions, warnOfUnknownProps } from '../shared/unknown-props.js';
import { grantCell, makeCellTable } from './cell-table.js';
import type { CellCloudMapOptions } from './cloud-map.js';
import { BALANCER_DNS_PORT } from './dns.js';
import { type CellEtcdOptions, etcdSettings } from './etcd.js';
import { addGatewayContainer, type Placement, type ProtocolSettings } from './gateway-container.js';
import { type Architecture, gatewayImage } from './gateway-image.js';
import { DEFAULT_MEMORY_MIB, defaultCpu } from './gateway-memory.js';
import { Gateways } from './gateways.js';
import { CellMonitoring, type CellMonitoringOptions } from './monitoring.js';
import { Peers } from './peers.js';
import { type CellRegistryOptions, REGISTRY, registrySettings } from './registry.js';
import { guardSidecar, pinArchitecture, placeSidecar, SIDECAR, type SidecarOptions } from './sidecar.js';
import { TLS } from './tls.js';
import { type CellZooKeeperOptions, ZOOKEEPER, zooKeeperSettings } from './zookeeper.js';

/** Properties of {@link Cell}. Only `cell` is required. */
export interface CellProps {
  /** The name of the cell: 1 to 64 letters, digits, `.`, `_` or `-`. */
  readonly cell: string;
  /**
   * The protocol that the gateways serve: `'registry'` is Consul's and Eureka's. It cannot change once the cell exists.
   * Default `'zookeeper'`.
   */
  readonly protocol?: ProtocolName;
  /** ZooKeeper's settings, such as session timeouts and SASL users. Default: ZooKeeper's defaults, without users. */
  readonly zookeeper?: CellZooKeeperOptions;
  /** The settings of the protocol `'etcd'`, such as TLS. Default: etcd's defaults, without TLS. */
  readonly etcd?: CellEtcdOptions;
  /** The settings of the protocol `'registry'`. With `vpc`, its `token` is required. Default: both APIs, without TLS. */
  readonly registry?: CellRegistryOptions;
  /**
   * The VPC in which standalone gateways run. It needs access to DynamoDB, ideally through a free
   * gateway endpoint. Default: no standalone gateways; add one to each of your tasks with `addSidecar()`.
   */
  readonly vpc?: IVpc;
  /**
   * Puts the gateways behind an internal network load balancer. With `false`, clients find them by a Cloud Map name.
   * That costs less, but a client must resolve the name again when it reconnects:
   * see [the clients](../../../docs/cells/deploy.md#without-a-load-balancer). Default `true`.
   */
  readonly loadBalancer?: boolean;
  /**
   * The Cloud Map name of the gateways. Together with a load balancer, it lets clients move from one to the other.
   * Default: with `loadBalancer: false`, a name in a new private namespace, and otherwise none.
   */
  readonly cloudMap?: CellCloudMapOptions;
  /** The subnets to run in. Default: the private subnets, or the public ones if the VPC has no others. */
  readonly vpcSubnets?: SubnetSelection;
  /**
   * Gives each gateway a public address, for its own requests to AWS. Its security group admits nobody from the internet.
   * Default: only in public subnets, where a gateway could otherwise not pull its image.
   */
  readonly assignPublicIp?: boolean;
  /** The number of gateways, from 1 to 100. One is enough to serve; with two, clients fail over at once. Default 2. */
  readonly gateways?: number;
  /** The ECS cluster for the gateways. Default: a new cluster. */
  readonly cluster?: ICluster;
  /**
   * Turns on Container Insights in the new cluster. It costs about $11 a month, and neither the alarms nor the dashboard read it.
   * Default `true` with a load balancer, and otherwise `false`.
   */
  readonly containerInsights?: boolean;
  /**
   * The CPU of each gateway, in units of 1/1024 vCPU. Default 512, or 256 with less than 1 024 MiB. With 256, a cell near the
   * default quota answers slowly under heavy load, and a gateway has little time left to renew its lease.
   */
  readonly cpu?: number;
  /**
   * The memory of each gateway in MiB, from which its heap is sized. Every gateway holds the entire state, and a second copy
   * while it takes a snapshot. Default 1 024; for a sidecar in a task that has a memory size, that size.
   */
  readonly memoryLimitMiB?: number;
  /**
   * The time after which an unresponsive gateway is evicted, from 500 to 60 000 ms. It is also the minimum session
   * timeout. Default 3 000.
   */
  readonly leaseMs?: number;
  /**
   * The write units a second that the whole cell may use on average, snapshots included: at least 10. Gateways keep to it by
   * batching, so it caps the bill and raises the latency of a busy cell. Default: no limit.
   */
  readonly writeBudget?: number;
  /** An existing table with the string keys `pk` and `sk`. Several cells can share one. Default: a new table. */
  readonly table?: ITable | ITableV2;
  /** The gateways' image, whose entry point must be the `tenure` CLI, with `node` on its path. Default: built from this package with Docker. */
  readonly image?: ContainerImage;
  /**
   * The base of the default image, such as a newer `node:26-slim` by its digest. It needs `node` on its path and a user
   * `node`. Default: the release of Node that this version of Tenure was tested on, which gets no security updates.
   */
  readonly baseImage?: string;
  /** A customer managed key for the table and the logs. Default: AWS owned keys. */
  readonly encryptionKey?: IKey;
  /** The retention of logs. Default: two weeks. */
  readonly logRetention?: RetentionDays;
  /** Settings of the dashboard and the alarms, or `false` for neither. Default: both, without notifications. */
  readonly monitoring?: CellMonitoringOptions | false;
  /** The removal policy of the table and the logs. Default: `RETAIN`, with deletion protection on the table. */
  readonly removalPolicy?: RemovalPolicy;
}

const CELL: Known<CellProps> = {
  cell: true,
  protocol: true,
  zookeeper: ZOOKEEPER,
  etcd: { tls: TLS, hostName: true, progressIntervalMs: true },
  registry: REGISTRY,
  vpc: true,
  loadBalancer: true,
  cloudMap: { namespace: true, name: true },
  vpcSubnets: true,
  assignPublicIp: true,
  gateways: true,
  cluster: true,
  containerInsights: true,
  cpu: true,
  memoryLimitMiB: true,
  leaseMs: true,
  writeBudget: true,
  table: true,
  image: true,
  baseImage: true,
  encryptionKey: true,
  logRetention: true,
  monitoring: { ...MONITOR, alarms: true },
  removalPolicy: true,
};

/** Turns each protocol's own properties into flags and secrets of its gateways. */
const SETTINGS: Readonly<
  Record<ProtocolName, (scope: Construct, leaseMs: number, props: CellProps) => ProtocolSettings>
> = {
  zookeeper: (scope, leaseMs, props) => zooKeeperSettings(scope, leaseMs, props.zookeeper),
  etcd: (scope, _, props) => etcdSettings(scope, props.etcd),
  registry: (scope, _, props) => registrySettings(scope, props.vpc !== undefined, props.registry),
};

/** A client divides its session timeout by the number of addresses, and spends that long on each attempt to connect. */
const CONNECT_ATTEMPTS = 3;

/**
 * A cell on AWS: a table, and gateways for the clients of ZooKeeper, of etcd, or of Consul and Eureka. Gateways are
 * interchangeable, so you can run as many as the clients need and replace any of them at any time.
 *
 * @throws Error at synthesis if the configuration cannot work. The message names the construct, the problem and the fix
 * @example
 * const coordination = new Cell(this, 'Coordination', { cell: 'shop', vpc });
 * coordination.connections.allowDefaultPortFrom(service);
 * container.addEnvironment('ZOOKEEPER', coordination.connectString!);
 */
export class Cell extends Construct implements IConnectable {
  /** The name of the cell. */
  readonly cell: string;
  /** The table that holds the cell's state. */
  readonly table: ITable | ITableV2;
  /** Network access to the standalone gateways, which is closed by default. `allowDefaultPortFrom(service)` opens the ports of their APIs. */
  readonly connections: Connections;
  /** The gateways' service, with its load balancer or Cloud Map name. `undefined` without `vpc`. */
  readonly gateways: Gateways | undefined;
  /** Metrics, alarms and the dashboard. `undefined` if disabled. */
  readonly monitoring: CellMonitoring | undefined;
  readonly #props: CellProps;
  readonly #ports: ProtocolDescription['ports'];
  readonly #settings: ProtocolSettings;
  readonly #peers = new Peers(Stack.of(this));
  #hasGateways = false;
  #hasOtherGateways = false;

  constructor(scope: Construct, id: string, props: CellProps) {
    super(scope, id);
    warnOfUnknownProps(this, props, CELL);
    const { cell, protocol = DEFAULT_PROTOCOL, vpc, gateways: count = 2, leaseMs = 3_000, monitoring } = props;
    this.cell = checkName(this, 'a cell', cell);
    const description = checkProtocol(this, protocol, props);
    this.#props = props;
    checkInteger(this, 'leaseMs', leaseMs, 500, 60_000);
    checkInteger(this, 'gateways', count, 1, 100);
    if (props.writeBudget !== undefined) checkInteger(this, 'writeBudget', props.writeBudget, ...WRITE_BUDGET_RANGE);
    checkAccess(this, props);
    checkContainerInsights(this, props);
    this.table = props.table ?? makeCellTable(this, props);
    const { flags, ...settings } = SETTINGS[protocol](this, leaseMs, props);
    const { ports = description.ports } = settings;
    this.#ports = ports;
    this.#settings = { ...settings, flags: { table: this.table.tableName, cell, lease: `${leaseMs}ms`, ...flags } };
    this.node.addValidation({ validate: () => problemsOfCellTable(this.table) });
    if (vpc) {
      const { vpcSubnets, assignPublicIp, cluster, memoryLimitMiB = DEFAULT_MEMORY_MIB } = props;
      const { cpu = defaultCpu(memoryLimitMiB) } = props;
      const { loadBalancer: hasLoadBalancer = true, cloudMap = hasLoadBalancer ? undefined : {} } = props;
      const { containerInsights = hasLoadBalancer } = props;
      const network = { vpc, vpcSubnets, assignPublicIp, ports, dnsPort: settings.dnsPort, hasLoadBalancer, cloudMap };
      const size = { count, cpu, memoryLimitMiB };
      const addGateway = (task: TaskDefinition, placement: Placement) =>
        this.#addGateway(task, placement, () => 'ARM64');
      this.gateways = new Gateways(this, 'Gateways', {
        cell,
        cluster,
        containerInsights,
        ...network,
        ...size,
        addGateway,
      });
      this.allowPeers(this.gateways.service);
    }
    const securityGroups = this.#entrances().flatMap(({ connections }) => connections.securityGroups);
    // The load balancer listens on no port in between, and a gateway only on that of DNS.
    const defaultPort = ports.length > 1 ? Port.tcpRange(ports[0].port, ports.at(-1)!.port) : Port.tcp(ports[0].port);
    this.connections = new Connections({ securityGroups, defaultPort });
    if (monitoring === false) return;
    this.monitoring = new CellMonitoring(this, 'Monitoring', {
      ...monitoring,
      cell,
      protocol,
      table: this.table,
      gateways: this.gateways,
      emitted: () => this.#series(),
    });
  }

  /** The address of the load balancer or the Cloud Map name, such as `name.elb.eu-west-1.amazonaws.com:2181`. `undefined` without `vpc`. */
  get address(): string | undefined {
    return this.gateways && `${this.gateways.hostName}:${this.#ports[0].port}`;
  }

  /**
   * The URL for etcd's or Consul's clients, such as `http://name.elb.eu-west-1.amazonaws.com:2379`. etcd's gateways advertise it
   * in the member list. `undefined` without `vpc`, and if the cell serves neither.
   */
  get endpoint(): string | undefined {
    const clientHost = this.gateways?.hostName;
    const ports = Object.fromEntries(this.#ports.map(({ flag, port }) => [flag, port]));
    return clientHost && this.#settings.urlAt?.({ clientHost, ports });
  }

  /**
   * The host and port for Eureka's clients, whose service URL is `http://tenure:TOKEN@ADDRESS/eureka/`. `undefined` without
   * `vpc`, and if the cell does not serve Eureka.
   */
  get eurekaAddress(): string | undefined {
    const { eurekaPort } = this.#settings;
    return eurekaPort === undefined ? undefined : this.gateways && `${this.gateways.hostName}:${eurekaPort}`;
  }

  /** The host and port that answer Consul's DNS names. `undefined` without `vpc` or `registry.dns`. */
  get dnsAddress(): string | undefined {
    const port = this.#entrances()[0]?.dnsPort;
    return port === undefined ? undefined : `${this.gateways!.hostName}:${port}`;
  }

  /**
   * The connect string for ZooKeeper's clients: {@link address} three times, separated by commas. With one address, a client would
   * spend its whole session timeout on a lost gateway that the load balancer or Cloud Map has not noticed yet. `undefined` without
   * `vpc`.
   */
  get connectString(): string | undefined {
    return this.address && Array(CONNECT_ATTEMPTS).fill(this.address).join(',');
  }

  /**
   * Adds a gateway to your own Linux task in the network mode `awsvpc` or `host`, whose containers then connect to
   * `127.0.0.1:2181`, or port 2379 for etcd, 8500 for Consul and 8761 for Eureka. Make them wait for it:
   * `container.addContainerDependencies({ container: sidecar, condition: ContainerDependencyCondition.HEALTHY })`. It is healthy
   * once it has joined the cell, and stays so during an outage of the table. Pass the task's service to {@link allowPeers}.
   *
   * @returns the gateway's container
   */
  addSidecar(task: TaskDefinition, options: SidecarOptions = {}): ContainerDefinition {
    warnOfUnknownOptions(this, options, SIDECAR);
    if (options.leaveOnTerminate && this.#props.protocol !== 'registry')
      throw synthesisError(
        this,
        "`leaveOnTerminate` is for Consul's nodes. Set `protocol: 'registry'`, or remove the option.",
      );
    const { memoryLimitMiB } = this.#props;
    const { dnsPort } = this.#settings;
    const placement = placeSidecar(this, task, dnsPort ? [...this.#ports, dnsPort] : this.#ports, {
      ...options,
      memoryLimitMiB,
    });
    const sidecar = this.#addGateway(task, placement, () => pinArchitecture(this, task, options.cpuArchitecture));
    guardSidecar(this, sidecar, placement);
    return sidecar;
  }

  /**
   * Lets the sidecars of these services reach each other, those of earlier calls, and the standalone gateways, on TCP
   * and UDP ports 21820 to 21829. Without it the cell works, but costs more and writes more slowly. For tasks in the
   * network mode `host`, pass their Auto Scaling group.
   */
  allowPeers(...services: IConnectable[]): void {
    for (const service of services) this.#peers.add(service);
  }

  /**
   * Lets the gateways reach the HTTP, TCP and gRPC checks that `service` registers with Consul's API. That includes the
   * services passed to {@link allowPeers}, because any gateway may run the checks. A service with its own sidecar needs no rule.
   */
  allowChecks(service: IConnectable, port: Port): void {
    if (this.#props.protocol !== 'registry')
      throw synthesisError(
        this,
        "`allowChecks()` is for Consul's checks. Set `protocol: 'registry'`, or remove the call.",
      );
    this.#peers.allowChecks(service, port);
  }

  /** Lets `resolver` query {@link dnsAddress} over UDP and TCP. DNS has no token, so it can look up every service and node. */
  allowDnsFrom(resolver: IConnectable): void {
    if (this.dnsAddress === undefined)
      throw synthesisError(this, '`allowDnsFrom()` needs `vpc` and `registry.dns`. A sidecar needs no rule.');
    for (const { connections, dnsPort } of this.#entrances())
      for (const port of [Port.udp(dnsPort!), Port.tcp(dnsPort!)]) connections.allowFrom(resolver, port, 'DNS');
  }

  /** Lets `grantee` run a gateway of this cell anywhere. This gives it full access to the cell's data. */
  grantGateway(grantee: IGrantable): Grant {
    this.#hasOtherGateways = true;
    return grantCell(this, this.table, this.cell, grantee);
  }

  /** By default, gateways emit the series by table only if the cell has created all of them, and so can tell them to. */
  #series(): MetricSeries {
    const { monitoring } = this.#props;
    if (monitoring === false) return 'name';
    const areAllOwn = this.#hasGateways && !this.#hasOtherGateways;
    return monitoring?.series ?? (areAllOwn ? 'both' : 'name');
  }

  /** Where clients arrive: at the load balancer, and through Cloud Map at the tasks themselves. */
  #entrances(): { readonly connections: Connections; readonly dnsPort: number | undefined }[] {
    const { gateways } = this;
    const dnsPort = this.#settings.dnsPort?.port;
    return [
      ...(gateways?.hasLoadBalancer
        ? [{ connections: gateways.loadBalancer.connections, dnsPort: dnsPort && BALANCER_DNS_PORT }]
        : []),
      ...(gateways?.cloudMapName ? [{ connections: gateways.service.connections, dnsPort }] : []),
    ];
  }

  /** @param architecture is not called for the user's own image */
  #addGateway(task: TaskDefinition, placement: Placement, architecture: () => Architecture): ContainerDefinition {
    const { image: own, baseImage, writeBudget, encryptionKey } = this.#props;
    const isName = typeof baseImage === 'string' && /^\S+$/.test(baseImage) && !Token.isUnresolved(baseImage);
    if (baseImage !== undefined && (own !== undefined || !isName)) {
      const expected = own ? 'left out when `image` is set' : "an image's name without tokens, such as 'node:26-slim'";
      throw synthesisError(this, `\`baseImage\` must be ${expected}, but is ${show(baseImage)}.`);
    }
    const image = own ?? ContainerImage.fromDockerImageAsset(gatewayImage(this, architecture(), baseImage));
    checkTableReach(task, this.table);
    grantCell(this, this.table, this.cell, task.taskRole);
    if (encryptionKey) grantKeyToLogWriter(this, encryptionKey, task.obtainExecutionRole());
    this.#hasGateways = true;
    const series = Lazy.string({ produce: () => this.#series() });
    const common = { image, isOwnImage: own !== undefined, logGroup: this.#logGroup(), writeBudget, series };
    return addGatewayContainer(task, placement, { ...this.#settings, ...common });
  }

  #logGroup(): LogGroup {
    const { logRetention = RetentionDays.TWO_WEEKS, removalPolicy, encryptionKey } = this.#props;
    const present = this.node.tryFindChild('Logs') as LogGroup | undefined;
    if (present) return present;
    if (encryptionKey) grantKeyToLogs(this, encryptionKey);
    return new LogGroup(this, 'Logs', { retention: logRetention, removalPolicy, encryptionKey });
  }
}

function checkAccess(scope: Construct, { vpc, loadBalancer, cloudMap }: CellProps): void {
  if (loadBalancer !== undefined && typeof loadBalancer !== 'boolean')
    throw synthesisError(scope, '`loadBalancer` must be `true` or `false`. A cell cannot use an existing one.');
  if (cloudMap !== undefined && (typeof cloudMap !== 'object' || cloudMap === null))
    throw synthesisError(scope, `\`cloudMap\` must be an object, such as \`{}\`, but is ${show(cloudMap)}.`);
  if (vpc !== undefined || (loadBalancer === undefined && cloudMap === undefined)) return;
  const name = cloudMap === undefined ? 'loadBalancer' : 'cloudMap';
  throw synthesisError(scope, `\`${name}\` is for standalone gateways. Set \`vpc\`, or remove it.`);
}

function checkContainerInsights(scope: Construct, { vpc, cluster, containerInsights }: CellProps): void {
  if (containerInsights === undefined) return;
  if (typeof containerInsights !== 'boolean')
    throw synthesisError(
      scope,
      `\`containerInsights\` must be \`true\` or \`false\`, but is ${show(containerInsights)}.`,
    );
  if (vpc !== undefined && cluster === undefined) return;
  throw synthesisError(
    scope,
    '`containerInsights` is for the cluster that a cell creates, which it does only with `vpc` and without `cluster`. ' +
      'Remove it, and set `containerInsightsV2` on your own cluster.',
  );
}

function checkProtocol(scope: Construct, name: ProtocolName, props: CellProps): ProtocolDescription {
  const names = Object.keys(PROTOCOLS) as ProtocolName[];
  if (!names.includes(name))
    throw synthesisError(scope, `\`protocol\` must be one of ${names.join(', ')}, but is ${JSON.stringify(name)}.`);
  const other = names.find((one) => one !== name && props[one] !== undefined);
  if (other === undefined) return PROTOCOLS[name];
  throw synthesisError(
    scope,
    `\`${other}\` has no effect with the protocol ${name}. Set \`protocol: '${other}'\`, or remove it.`,
  );
}
