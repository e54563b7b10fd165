/** The app's stack: one election, a table that shows its leader's work, and optionally an ECS task and the lease API. */
import { fileURLToPath } from 'node:url';
import { Annotations, CfnOutput, Duration, RemovalPolicy, Stack, type StackProps } from 'aws-cdk-lib';
import { AttributeType, Billing, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Grant } from 'aws-cdk-lib/aws-iam';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions';
import type { Construct } from 'constructs';
import { LeaseApi, ServerlessElection } from '../lib/cloud/index.js';
import type { Config } from './config.js';
import { EcsCandidate } from './ecs-candidate.js';
import { printedCommands } from './printed-commands.js';

export class TenureStack extends Stack {
  readonly election: ServerlessElection;
  /** The demo's counter: one item per election, written with `fence.stamp()`. */
  readonly workTable: TableV2;
  readonly ecs: EcsCandidate | undefined;
  readonly leaseApi: LeaseApi | undefined;

  constructor(scope: Construct, id: string, config: Config, props: StackProps = {}) {
    super(scope, id, props);
    const keep = config.removal === 'retain';
    const removalPolicy = keep ? RemovalPolicy.RETAIN : RemovalPolicy.DESTROY;
    this.workTable = new TableV2(this, 'Work', {
      partitionKey: { name: 'id', type: AttributeType.STRING },
      billing: Billing.onDemand(),
      pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
      deletionProtection: keep,
      removalPolicy,
    });
    const {
      stackName,
      timeoutSeconds,
      removal,
      region,
      monitoring,
      alarmEmail,
      candidates,
      ecs,
      preferEcs,
      leaseApi,
      fromTable = ecs || leaseApi, // neither the container nor an HTTP client reports metrics
      guardian = config.mode === 'always',
      ...settings
    } = config;
    this.election = new ServerlessElection(this, 'Election', {
      ...settings,
      guardian,
      candidates: Array.isArray(candidates) ? candidates.map((id) => ({ id })) : candidates,
      monitoring: monitoring && {
        topic: alarmEmail ? this.#mailTo(alarmEmail) : undefined,
        fromTable,
      },
      removalPolicy,
      timeout: Duration.seconds(timeoutSeconds),
      work: {
        entry: fileURLToPath(new URL('../lambda/work.ts', import.meta.url)),
        environment: { WORK_TABLE: this.workTable.tableName },
      },
    });
    if (monitoring && !fromTable && this.election.heartbeaters.length === 0) {
      Annotations.of(this).addInfoV2(
        'tenure:no-leader-alarm',
        'Without Lambda candidates there is no noLeader alarm, so nobody is told if no candidate leads. To get one, ' +
          'add -c fromTable=true, which deploys a function that reads the lease once a minute.',
      );
    }
    for (const grantee of this.election.heartbeaters) {
      Grant.addToPrincipal({ grantee, actions: ['dynamodb:UpdateItem'], resourceArns: [this.workTable.tableArn] });
    }
    if (ecs) {
      const { leaseMs } = config;
      this.ecs = new EcsCandidate(this, 'Ecs', {
        election: this.election,
        leaseMs,
        isPreferred: preferEcs,
        removalPolicy,
      });
    }
    if (leaseApi) {
      this.leaseApi = new LeaseApi(this, 'LeaseApi', {
        table: this.election.table,
        elections: [config.election],
        drift: config.drift,
        logRemovalPolicy: removalPolicy,
      });
    }
    this.#addOutputs();
    this.#addCommands(config);
  }

  #mailTo(address: string): Topic {
    const topic = new Topic(this, 'Alarms', { displayName: 'Tenure', enforceSSL: true });
    topic.addSubscription(new EmailSubscription(address));
    return topic;
  }

  /** Outputs for operators and the end-to-end tests. */
  #addOutputs(): void {
    const { table, bus, watchdog, deadLetterQueue, leadershipEvents, crashRelease, reElection, heartbeaters } =
      this.election;
    this.#output('TableName', table.tableName, 'The lease table');
    this.#output('WorkTableName', this.workTable.tableName, "The table with the demo's counter");
    this.#output('BusName', bus.eventBusName, 'The event bus for leadership changes');
    this.#output('NoticeQueueUrl', watchdog?.queue.queueUrl, 'The queue of expiry timers');
    this.#output('DeadLetterQueueUrl', deadLetterQueue.queueUrl, 'The queue of messages that could not be handled');
    for (const [
      index,
      {
        candidate,
        function: { functionName },
      },
    ] of heartbeaters.entries()) {
      const letter = String.fromCharCode('A'.charCodeAt(0) + index);
      this.#output(`Heartbeater${letter}`, functionName, `The function of candidate ${candidate}`);
    }
    this.#output('Watchdog', watchdog?.function.functionName, 'The function that handles expiry timers');
    this.#output('Publisher', leadershipEvents.function.functionName, 'The function that publishes leadership changes');
    this.#output(
      'Undertaker',
      crashRelease?.function.functionName,
      'The function that revokes leaders whose task stopped',
    );
    this.#output('TaskStoppedRule', crashRelease?.rule.ruleName, 'The rule that invokes it for stopped tasks');
    this.#output('Dashboard', this.election.monitoring?.dashboard?.dashboardName, "The election's dashboard");
    this.#output('DashboardUrl', this.election.monitoring?.dashboardUrl, 'The dashboard in the CloudWatch console');
    this.#output('LeaseApiUrl', this.leaseApi?.url, 'The lease API, which takes signed requests');
    for (const [index, rule] of reElection.vacancyRules.entries()) {
      this.#output(`VacancyRule${index + 1}`, rule.ruleName, 'Wakes the heartbeaters when there is no leader');
    }
    if (heartbeaters.length > 0) {
      const { scheduleGroupName } = reElection.tick.group;
      this.#output('TickGroup', scheduleGroupName, 'The schedules that wake the heartbeaters once a minute');
    }
  }

  #addCommands(config: Config): void {
    const commands = printedCommands(config, {
      tableName: this.election.table.tableName,
      region: this.region,
      functionId: this.election.heartbeaters[0]?.candidate,
      containerId: this.ecs?.candidate,
      leaseApiUrl: this.leaseApi?.url,
    });
    for (const { name, command, description } of commands) this.#output(name, command, description);
  }

  #output(name: string, value: string | undefined, description: string): void {
    if (value !== undefined) new CfnOutput(this, name, { value, description });
  }
}
