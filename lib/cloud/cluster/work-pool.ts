/** A pool of work that the members of a cluster share: which processes may submit tasks to it, and which do them. */
import type { ITable, ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { type Connectable, equip } from '../shared/connect.js';
import { refusal, show } from '../shared/errors.js';
import type { FunctionSettings } from '../shared/function-settings.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import type { MinuteTick } from '../shared/minute-tick.js';
import { LambdaWorker, type LambdaWorkerOptions } from './lambda-worker.js';
import { Tasks } from './work-table.js';

/** What a pool needs of its cluster. */
export interface PoolSite {
  readonly cluster: string;
  readonly table: ILeaseTable;
  readonly workTable: ITable | ITableV2;
  /** How its functions are made. */
  readonly settings: FunctionSettings;
  readonly tick: MinuteTick;
  /** What every member has in its environment. */
  readonly variables: Record<string, string>;
  readonly grantMember: (grantee: IGrantable) => Grant;
  /** Called for what is there all the time, and not only while there is work. */
  readonly expect: (target: Connectable) => void;
  /** Shows a function on the dashboard. */
  readonly watch: (worker: IFunction) => void;
}

/**
 * A pool of a `TenureCluster`. The processes use it by `new Workforce({ cluster, name, tableName })`.
 *
 * @example
 * const sums = cluster.addPool('sums');
 * sums.connect(service); // its tasks work
 * sums.grantSubmit(api);
 */
export class WorkPool extends Construct {
  /** Its name. */
  readonly pool: string;
  readonly #site: PoolSite;
  readonly #tasks: Tasks;
  readonly #workers: LambdaWorker[] = [];

  /** @internal Made by `TenureCluster.addPool`. */
  constructor(scope: Construct, pool: string, site: PoolSite) {
    if (typeof pool !== 'string' || !/^[A-Za-z0-9_-]+$/.test(pool) || site.cluster.length + pool.length > 58) {
      const expected = 'letters, digits, `_` or `-`, written out: with the name of the cluster 58 at most';
      throw refusal(scope, `the name of a pool must be ${expected}, but is ${show(pool)}.`);
    }
    super(scope, `Pool-${pool}`);
    this.pool = pool;
    this.#site = site;
    this.#tasks = new Tasks(this, site.workTable, site.cluster, pool);
  }

  /** The workers that are functions. */
  get lambdaWorkers(): readonly LambdaWorker[] {
    return this.#workers;
  }

  /**
   * Makes a function, an ECS service or a task definition a worker: a member of the cluster that also knows the table of the tasks, as
   * `TENURE_WORK_TABLE`. For any other principal it makes only the grants.
   *
   * @returns the environment, for targets on which it is not set
   */
  connect(target: Connectable): Record<string, string> {
    this.#site.expect(target);
    return this.#employ(target);
  }

  /**
   * Adds a function that works while tasks are due. It is woken once a minute, and ends at once if there are none. As long as there are
   * some, one more invocation begins each minute, and works until its time is up or nothing is due any more.
   *
   * @example sums.addLambdaWorker({ work: { entry: 'sums.ts' } });
   */
  addLambdaWorker(options: LambdaWorkerOptions = {}): LambdaWorker {
    const { settings, tick, cluster, watch } = this.#site;
    const { pool } = this;
    const worker = new LambdaWorker(this, `Worker${this.#workers.length + 1}`, {
      ...settings,
      ...options,
      cluster,
      pool,
    });
    this.#employ(worker.function);
    tick.wake(worker);
    watch(worker.function);
    this.#workers.push(worker);
    return worker;
  }

  /** Lets `grantee` submit tasks, cancel them, and read their results. */
  grantSubmit(grantee: IGrantable): Grant {
    const { table, cluster } = this.#site;
    return table
      .grantItems(grantee, ['dynamodb:GetItem', 'dynamodb:UpdateItem'], [`cluster#${cluster}`])
      .combine(
        this.#tasks.grant(grantee, [
          'dynamodb:GetItem',
          'dynamodb:BatchGetItem',
          'dynamodb:UpdateItem',
          'dynamodb:PartiQLInsert',
        ]),
      );
  }

  /** Lets `grantee` join the cluster, do tasks (`Workforce.work`), and own lanes (`Workforce.own`). */
  grantWork(grantee: IGrantable): Grant {
    const actions = ['dynamodb:GetItem', 'dynamodb:UpdateItem', 'dynamodb:ConditionCheckItem'];
    const { table, cluster, grantMember } = this.#site;
    const elections = [`election#work.${cluster}.${this.pool}`, `election#lane.${cluster}.${this.pool}.*`];
    return [
      table.grantItems(grantee, actions, elections),
      this.#tasks.grant(grantee, actions),
      this.#tasks.grantOpen(grantee),
    ].reduce((all, one) => all.combine(one), grantMember(grantee));
  }

  /** Lets `grantee` see which member has which lane, and what is open there (`Workforce.lanes`). */
  grantObserve(grantee: IGrantable): Grant {
    const { table, cluster } = this.#site;
    const actions = ['dynamodb:GetItem', 'dynamodb:Query'];
    return table.grantItems(grantee, actions, [`cluster#${cluster}`]).combine(this.#tasks.grantOpen(grantee));
  }

  #employ(target: Connectable): Record<string, string> {
    const { variables, workTable } = this.#site;
    const environment = { ...variables, [ENVIRONMENT.workTable]: workTable.tableName };
    this.grantWork(equip(target, environment));
    return environment;
  }
}
