/**
 * A model of an AWS account, which runs synthesised stacks on virtual time. The bundles run in real processes, and the
 * tables on a real engine. The manual lists what it leaves out.
 *
 * @example
 * await using account = await Account.open();
 * await account.deploy(synthesise('Billing', (stack) => new ServerlessElection(stack, 'Billing', { election: 'billing' })));
 * account.schedules[0].isEnabled = false;
 * await account.pass(10 * MINUTE);
 * expect(account.firing).toContain('noStandby');
 */

import { type Engine, launchEngine } from '../../../lib/local/engine/engine.js';
import { Alarm, type AlarmProperties } from './cloudwatch/alarm.js';
import { Logs } from './cloudwatch/logs.js';
import { Metrics } from './cloudwatch/metrics.js';
import { type Widget, widgetsOf } from './cloudwatch/widgets.js';
import { type ProcessOptions, VirtualProcess } from './process/virtual-process.js';
import { Api } from './services/api.js';
import { EcsService, type ServiceProperties } from './services/ecs.js';
import { EcsTasks } from './services/ecs-tasks.js';
import { connectSource, type MappingProperties } from './services/event-sources.js';
import { Iam } from './services/iam.js';
import { type FunctionProperties, LambdaFunction } from './services/lambda.js';
import { passesLevel } from './services/log-level.js';
import { Queue, type QueueProperties } from './services/queue.js';
import { Schedule, type ScheduleProperties } from './services/schedule.js';
import { type TableProperties, Tables } from './services/tables.js';
import { type Assembly, queueUrl, type Resource, resourcesOf } from './template.js';
import { Timeline } from './timeline.js';
import { uuidOf } from './uuid.js';

export interface AccountOptions {
  /** Default: a Monday, 10 s after 09:50 UTC. */
  readonly startsAt?: string | undefined;
  /** Decides all ids, and the randomness of all processes. */
  readonly seed?: number | undefined;
}

const ofType = <Properties>(resources: readonly Resource[], ...types: string[]) =>
  resources.filter(({ type }) => types.includes(type)) as Resource<Properties>[];

export class Account implements AsyncDisposable {
  readonly timeline: Timeline;
  readonly metrics: Metrics;
  readonly tables: Tables;
  readonly logs = new Logs(this);
  readonly iam = new Iam(this);
  readonly api = new Api(this);
  readonly ecs = new EcsTasks(() => this.now);
  readonly functions: LambdaFunction[] = [];
  readonly services: EcsService[] = [];
  readonly queues: Queue[] = [];
  readonly schedules: Schedule[] = [];
  readonly alarms: Alarm[] = [];
  readonly #resources: Resource[] = [];
  readonly #processes: VirtualProcess[] = [];
  readonly #seed: number;
  #ids = 0;

  static async open(options: AccountOptions = {}): Promise<Account> {
    return new Account(await launchEngine({ prefer: 'dynoxide' }), options);
  }

  private constructor(
    private readonly engine: Engine,
    { startsAt = '2030-01-07T09:50:10Z', seed = 1 }: AccountOptions,
  ) {
    this.timeline = new Timeline(Date.parse(startsAt));
    this.metrics = new Metrics(this.timeline);
    this.tables = new Tables(new URL(engine.endpoint), this.timeline);
    this.#seed = seed;
  }

  get now(): number {
    return this.timeline.now;
  }

  /** The names of the alarms that are firing. */
  get firing(): string[] {
    return this.alarms.filter(({ state }) => state === 'ALARM').map(({ name }) => name);
  }

  get widgets(): Widget[] {
    const dashboards = this.resources<{ DashboardBody: string }>('CloudWatch::Dashboard');
    return dashboards.flatMap(({ properties }) => widgetsOf(properties.DashboardBody));
  }

  /** Creates a stack. Nothing runs until time passes. */
  async deploy(assembly: Assembly): Promise<void> {
    const added = resourcesOf(assembly);
    this.#resources.push(...added);
    for (const table of ofType<TableProperties>(added, 'DynamoDB::Table', 'DynamoDB::GlobalTable'))
      await this.tables.create(table);
    for (const one of ofType<QueueProperties>(added, 'SQS::Queue')) this.queues.push(new Queue(this, one));
    for (const one of ofType<FunctionProperties>(added, 'Lambda::Function'))
      this.functions.push(new LambdaFunction(this, one));
    for (const one of ofType<MappingProperties>(added, 'Lambda::EventSourceMapping'))
      connectSource(this, one.properties);
    for (const one of ofType<ScheduleProperties>(added, 'Scheduler::Schedule', 'Events::Rule'))
      if (one.properties.ScheduleExpression !== undefined) this.schedules.push(new Schedule(this, one));
    for (const one of ofType<ServiceProperties>(added, 'ECS::Service')) this.services.push(new EcsService(this, one));
    for (const one of ofType<AlarmProperties>(added, 'CloudWatch::Alarm')) this.alarms.push(new Alarm(this, one));
  }

  /** Lets time pass, but no longer than until `isDone` holds. Returns whether it does. */
  pass(ms: number, isDone?: () => boolean): Promise<boolean> {
    return this.timeline.pass(ms, isDone);
  }

  /** Lets time pass until the promise settles, such as that of an invocation. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => {
      isSettled = true;
    };
    promise.then(settle, settle);
    if (!(await this.pass(3_600_000, () => isSettled))) throw new Error('The promise did not settle within an hour.');
    return promise;
  }

  /** @param types such as `Lambda::Function` */
  resources<Properties = Resource['properties']>(...types: string[]): Resource<Properties>[] {
    return ofType(this.#resources, ...types);
  }

  /** @param address the ARN or the URL */
  queue(address: string): Queue {
    const queue = this.queues.find(({ resource }) => [resource.arn, queueUrl(resource.name)].includes(address));
    if (queue === undefined) throw new Error(`The account has no queue ${address}.`);
    return queue;
  }

  /** Starts a process that has a role and a log group. */
  start(
    { role, logGroup, logLevel }: { readonly role: string; readonly logGroup: string; readonly logLevel?: string },
    program: Pick<ProcessOptions, 'file' | 'args' | 'handler' | 'environment'>,
  ): VirtualProcess {
    const started = new VirtualProcess({
      ...program,
      timeline: this.timeline,
      seed: this.newId(),
      log: (text) => {
        if (passesLevel(text, logLevel)) this.logs.write(logGroup, text);
      },
      request: (request) => this.api.call(role, request),
    });
    this.#processes.push(started);
    return started;
  }

  /** A UUID that follows from the seed. */
  newId(): string {
    return uuidOf(`${this.#seed} ${this.#ids++}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#processes) one.kill();
    this.tables.close();
    await this.engine.stop();
  }
}
