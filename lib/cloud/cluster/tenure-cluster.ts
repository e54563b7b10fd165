/** A cluster with all of its parts, with defaults that can be left alone. */

import { type ITable, type ITableV2, TableEncryptionV2 } from 'aws-cdk-lib/aws-dynamodb';
import { BaseService, TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import type { IEventBus } from 'aws-cdk-lib/aws-events';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { type RemovalPolicy, Stack, Token } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { SharedParts } from '../election/shared-parts.js';
import { type Connectable, equip } from '../shared/connect.js';
import { tableEnvironment } from '../shared/environment.js';
import { refusal, show } from '../shared/errors.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';
import { LeaseTable } from '../shared/lease-table.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { MinuteTick } from '../shared/minute-tick.js';
import { deadLetters } from '../shared/queues.js';
import { resolveTimings, type Timings } from '../shared/timings.js';
import { ClusterMonitoring, type ClusterMonitoringOptions } from './monitoring.js';
import { Registrar } from './registrar.js';
import { WorkPool } from './work-pool.js';
import { checkWorkTable, makeWorkTable } from './work-table.js';

/** How a {@link TenureCluster} is made. Only `cluster` is needed. */
export interface TenureClusterProps extends Pick<Timings, 'leaseMs' | 'renewMs' | 'drift'>, FunctionSettings {
  /** Its name: 1 to 56 letters, digits, `.`, `_`, `-`. */
  readonly cluster: string;
  /** The table of the members. Default: one of its own. It may be that of your elections. */
  readonly table?: ILeaseTable;
  /**
   * The table of the tasks, with the key and the index that [workforce](../../../docs/workforce.md#the-table) names. Default: one of its
   * own, made with the first pool.
   */
  readonly workTable?: ITable | ITableV2;
  /** After how long without a heartbeat a member counts as gone, in ms. Default 30 000. */
  readonly leaseMs?: number;
  /** How often a member renews its lease, in ms. Default `leaseMs * 0.3`. */
  readonly renewMs?: number;
  /** The bus on which joins and leaves are published: one for all that is in the table. Default: one of the table's own. */
  readonly bus?: IEventBus;
  /** Where events and ticks go that cannot be delivered. Default: that of the table, if it is in the same stack. */
  readonly deadLetterQueue?: IQueue;
  /** Tunes the dashboard and the alarms. `false`: neither. Default: both, with alarms that are sent nowhere. */
  readonly monitoring?: ClusterMonitoringOptions | false;
  /** What happens to tables and log groups that are removed from the stack. Default: `RETAIN`, and the tables are protected. */
  readonly removalPolicy?: RemovalPolicy;
}

/** As the runtime has it: a cluster has longer leases than an election. */
const LEASE_MS = 30_000;

/**
 * A cluster whose members know each other, and pools of work that they share. Members are your own services and functions; they use
 * `tenure/cluster` and `tenure/workforce`.
 *
 * @throws Error at synthesis, for what could not work; it names the construct, what was expected, what came, what to do
 * @example
 * const shop = new TenureCluster(this, 'Shop', { cluster: 'shop' });
 * shop.connect(web); // its tasks join by `Cluster.fromEnvironment()`
 * const sums = shop.addPool('sums');
 * sums.connect(workers);
 */
export class TenureCluster extends Construct {
  /** Its name. */
  readonly cluster: string;
  /** The table of the members. */
  readonly table: ILeaseTable;
  /** Where events and ticks go that cannot be delivered. */
  readonly deadLetterQueue: IQueue;
  /**
   * The bus on which `Member Joined`, `Member Left` and `Brake On` are published, with the changes of office of all elections in the
   * table. `undefined` if the stream of an existing table is not known here.
   */
  readonly bus: IEventBus | undefined;
  /** Counts members and tasks once a minute, and is the registrar where no member is. */
  readonly registrar: Registrar;
  /** Metrics, alarms and the dashboard; `undefined` if switched off. */
  readonly monitoring: ClusterMonitoring | undefined;
  readonly #props: TenureClusterProps;
  readonly #timings: Required<Timings>;
  readonly #tick: MinuteTick;
  readonly #pools = new Map<string, WorkPool>();
  #workTable: ITable | ITableV2 | undefined;

  constructor(scope: Construct, id: string, props: TenureClusterProps) {
    super(scope, id);
    const { cluster, removalPolicy } = props;
    if (typeof cluster !== 'string' || Token.isUnresolved(cluster) || !/^[A-Za-z0-9._-]{1,56}$/.test(cluster)) {
      const expected = '1 to 56 letters, digits, `.`, `_` or `-`, written out';
      throw refusal(this, `the name of a cluster must be ${expected}, but is ${show(cluster)}.`);
    }
    this.cluster = cluster;
    this.#props = { ...props, logRemovalPolicy: props.logRemovalPolicy ?? removalPolicy };
    const { leaseMs = LEASE_MS, renewMs, drift } = props;
    this.#timings = resolveTimings(this, { leaseMs, renewMs, drift });
    this.table = props.table ?? this.#makeTable();
    this.#workTable = props.workTable && checkWorkTable(this, props.workTable, this.table);
    const shared = SharedParts.of(this.table, this.#props, this);
    // The queue's policy names the rules that send to it, so a queue of another stack would make a cycle.
    const isNear = Stack.of(this) === Stack.of(shared);
    this.deadLetterQueue =
      isNear && !props.deadLetterQueue ? shared.deadLetterQueue : deadLetters(this, props, props.deadLetterQueue);
    this.bus = this.table.tableStreamArn === undefined ? undefined : shared.leadershipEvents.bus;
    const { deadLetterQueue, bus } = this;
    const variables = this.#variables;
    const settings = settingsOf(this.#props);
    // The registrar is the leader of this election.
    this.#tick = new MinuteTick(this, 'Tick', { ...settings, election: `cluster.${cluster}`, deadLetterQueue });
    const common = { cluster, variables, timings: this.#timings, tick: this.#tick, bus, deadLetterQueue };
    this.registrar = new Registrar(this, 'Registrar', { ...settings, ...common });
    this.grantMember(this.registrar.function);
    if (props.monitoring !== false) {
      const watched = { cluster, leaseMs, table: this.table, registrar: this.registrar.function };
      this.monitoring = new ClusterMonitoring(this, 'Monitoring', { ...props.monitoring, ...watched });
    }
  }

  /** The table of the tasks; `undefined` without a pool. */
  get workTable(): ITable | ITableV2 | undefined {
    return this.#workTable;
  }

  /** The pools, in the order in which they were added. */
  get pools(): readonly WorkPool[] {
    return [...this.#pools.values()];
  }

  /**
   * Makes an ECS service, a task definition or a function a member: sets the environment that `Cluster.fromEnvironment()` reads, and
   * grants what a member needs. For any other principal it makes only the grants. A member on Fargate is expired as soon as its task
   * has stopped, if it keeps the id that it is given by default.
   *
   * @returns the environment, for targets on which it is not set
   */
  connect(target: Connectable): Record<string, string> {
    this.#expect(target);
    this.grantMember(equip(target, this.#variables));
    return this.#variables;
  }

  /**
   * Adds a pool of work.
   * @param pool its name: letters, digits, `_`, `-`; with the name of the cluster 58 at most
   */
  addPool(pool: string): WorkPool {
    if (this.#pools.has(pool)) throw refusal(this, `there is a pool ${show(pool)} already.`);
    const { cluster, table } = this;
    const variables = this.#variables;
    this.#workTable ??= makeWorkTable(this, this.#props);
    const made = new WorkPool(this, pool, {
      ...{ cluster, table, variables, workTable: this.#workTable, settings: settingsOf(this.#props), tick: this.#tick },
      grantMember: (grantee) => this.grantMember(grantee),
      expect: (target) => {
        this.#expect(target);
        this.monitoring?.expectWorkers(pool);
      },
      watch: (worker) => this.monitoring?.addFunction(`Worker of ${pool}`, worker),
    });
    this.#pools.set(pool, made);
    made.grantObserve(this.registrar.function);
    this.monitoring?.addPool(pool);
    return made;
  }

  /** Lets `grantee` join, watch and discover members, and be the registrar. */
  grantMember(grantee: IGrantable): Grant {
    const { table, cluster } = this;
    const ofMembers = ['dynamodb:GetItem', 'dynamodb:Query', 'dynamodb:UpdateItem', 'dynamodb:DeleteItem'];
    const ofRegistrar = ['dynamodb:GetItem', 'dynamodb:UpdateItem'];
    return table
      .grantItems(grantee, ofMembers, [`cluster#${cluster}`])
      .combine(table.grantItems(grantee, ofRegistrar, [`election#cluster.${cluster}`]));
  }

  /** Lets `grantee` watch and discover members, without being one. */
  grantObserve(grantee: IGrantable): Grant {
    return this.table.grantItems(grantee, ['dynamodb:GetItem', 'dynamodb:Query'], [`cluster#${this.cluster}`]);
  }

  /** What every member has in its environment. */
  get #variables(): Record<string, string> {
    const { leaseMs, renewMs, drift } = this.#timings;
    return {
      ...tableEnvironment(this.table, drift),
      [ENVIRONMENT.cluster]: this.cluster,
      [ENVIRONMENT.clusterLeaseMs]: `${leaseMs}`,
      [ENVIRONMENT.clusterRenewMs]: `${renewMs}`,
    };
  }

  /** There are members all the time now; those that are tasks of ECS can be seen to stop. */
  #expect(target: Connectable): void {
    this.monitoring?.expectMembers();
    if (target instanceof BaseService || target instanceof TaskDefinition) this.registrar.enableCrashRelease();
  }

  #makeTable(): LeaseTable {
    const { encryptionKey, removalPolicy } = this.#props;
    const encryption = encryptionKey && TableEncryptionV2.customerManagedKey(encryptionKey);
    return new LeaseTable(this, 'Leases', { removalPolicy, encryption });
  }
}
