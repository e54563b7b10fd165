/** Tenure's constructs, each with the properties that people set. */
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { EventBus } from 'aws-cdk-lib/aws-events';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import * as cloud from 'tenure/cloud';
import { option } from '../options.js';
import {
  ALARM_OPTIONS,
  DASHBOARD_OPTIONS,
  dashboardProps,
  FUNCTION_OPTIONS,
  functionProps,
  monitoringProps,
} from './common.js';
import { containerWork, kind, minutes, nameOf, shared, usersFunction, vpcOf, WORK } from './kind.js';

const renamed = option(0.2, [true]);

export const leaseTable = kind(
  {
    named: option(0.3, [true]),
    deletionProtection: option(0.2, [true, false]),
    pointInTimeRecovery: option(0.2, [true, false]),
    expireLocks: option(0.2, [true, false]),
    removalPolicy: FUNCTION_OPTIONS.removalPolicy,
  },
  (site, { named, ...props }) => ({
    table: new cloud.LeaseTable(site.stack, site.id, { ...props, tableName: named && nameOf(site) }),
  }),
);

export const importedTable = kind({ renamed }, (site, settings) => {
  const { stack, id } = site;
  const tableName = nameOf(site, settings.renamed);
  const resourceName = `${tableName}/stream/2025-01-01T00:00:00.000`;
  const tableStreamArn = stack.formatArn({ service: 'dynamodb', resource: 'table', resourceName });
  const table = TableV2.fromTableAttributes(stack, `${id}Source`, { tableName, tableStreamArn });
  return { table: cloud.LeaseTable.fromTable(stack, id, table) };
});

export const usersTable = kind({}, ({ stack, id }) => {
  const table = new TableV2(stack, `${id}Source`, {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
  });
  return { table: cloud.LeaseTable.fromTable(stack, id, table) };
});

export const election = kind(
  {
    renamed,
    candidates: option(0.6, [0, 0, 1, 2, 'named', 'own function']),
    mode: option(0.25, ['always', 'scheduled']),
    work: option(0.6, [true]),
    leaseMs: option(0.2, [5_000, 30_000]),
    memorySize: option(0.1, [128, 1_024]),
    succession: option(0.15, ['priority', 'seniority']),
    notices: option(0.15, ['on', 'off']),
    crashRelease: option(0.15, [true, false]),
    ownBus: option(0.15, [true]),
    ownQueue: option(0.05, [true]),
    sharedAt: option(0.1, ['/tenure', '/platform']),
    alarms: option(0.25, [false, 'named', 'tuned']),
    candidatesExpected: option(0.1, [1, 3]),
    coreAlarmsOnly: option(0.1, [true]),
    ...FUNCTION_OPTIONS,
    ...ALARM_OPTIONS,
    ...DASHBOARD_OPTIONS,
  },
  (site, settings) => {
    const { stack, otherStack, id, uses } = site;
    const { mode, leaseMs, memorySize, succession, notices, crashRelease, candidatesExpected, coreAlarmsOnly } =
      settings;
    const name = nameOf(site, settings.renamed);
    // A function of the user's brings its own work and memory, and must not be given the election's.
    const bundled = { work: settings.work && WORK, memorySize };
    const candidates = () => {
      if (settings.candidates === 'named') return [{ id: 'east', priority: 1 }, { id: 'west' }];
      if (settings.candidates === 'own function')
        return [{ function: usersFunction(stack, `${id}Candidate`) }, bundled];
      return settings.candidates;
    };
    const alarms = () => {
      if (settings.alarms === 'named') return { noLeader: { name: `${id}-no-leader` } };
      if (settings.alarms === 'tuned') return { flapping: { threshold: 2 }, marginTooSmall: false as const };
      return settings.alarms;
    };
    // The elections of a shared table use that table's bus.
    const bus = () => shared(otherStack, 'Bus', (scope, busId) => new EventBus(scope, busId));
    const monitoring = { ...dashboardProps(site, settings), alarms: alarms(), candidatesExpected, coreAlarmsOnly };
    const made = new cloud.ServerlessElection(stack, id, {
      election: name,
      table: uses[0]?.table,
      candidates: candidates(),
      ...(settings.candidates !== 'own function' && bundled),
      mode,
      leaseMs,
      succession,
      notices,
      crashRelease,
      bus: settings.ownBus && uses.length === 0 ? bus() : undefined,
      deadLetterQueue: settings.ownQueue && shared(stack, 'Failures', (scope, queueId) => new Queue(scope, queueId)),
      monitoring: monitoringProps(site, settings, monitoring),
      ...functionProps(site, settings),
    });
    if (settings.sharedAt) made.shareAt(`${settings.sharedAt}/${name}`);
    return { table: made.table, monitoring: made.monitoring, connect: made.connect.bind(made) };
  },
);

export const job = kind(
  {
    renamed,
    schedule: option(0.7, ['0 9 * * MON-FRI', '*/5 * * * *', 'rate(1 hour)', '@monthly']),
    timeZone: option(0.3, ['Asia/Tokyo', 'Europe/London']),
    maxTries: option(0.3, [1, 5]),
    suspended: option(0.2, [true]),
    container: option(0.2, [true]),
    timeoutMinutes: option(0.3, [1, 4]),
    memorySize: option(0.2, [512, 2_048]),
    alarms: option(0.2, [false, 'named']),
    ...FUNCTION_OPTIONS,
    ...ALARM_OPTIONS,
  },
  (site, settings) => {
    const { schedule = '@daily', timeZone, maxTries, memorySize } = settings;
    const alarms = settings.alarms === 'named' ? { failed: { name: `${site.id}-failed` } } : settings.alarms;
    const { table, monitoring } = new cloud.ScheduledJob(site.stack, site.id, {
      job: nameOf(site, settings.renamed),
      table: site.uses[0]?.table,
      work: settings.container ? containerWork(site) : WORK,
      schedule,
      timeZone: schedule.startsWith('rate') ? undefined : timeZone,
      suspended: settings.suspended,
      maxTries,
      memorySize,
      timeout: minutes(settings.timeoutMinutes),
      monitoring: monitoringProps(site, settings, { alarms }),
      ...functionProps(site, settings),
    });
    return { table, monitoring };
  },
);

export const leaseApi = kind(
  {
    elections: option(0.5, ['billing', 'billing mail']),
    reservedConcurrentExecutions: option(0.3, [5, 50]),
    ...FUNCTION_OPTIONS,
  },
  (site, settings) => {
    const { elections = 'reports', reservedConcurrentExecutions } = settings;
    const { removalPolicy: logRemovalPolicy, ...props } = functionProps(site, settings);
    new cloud.LeaseApi(site.stack, site.id, {
      table: site.uses[0]!.table!,
      elections: elections.split(' '),
      reservedConcurrentExecutions,
      logRemovalPolicy,
      ...props,
    });
    return {};
  },
);

export const cluster = kind(
  {
    renamed,
    leaseMs: option(0.2, [20_000]),
    pool: option(0.7, ['mail', 'images']),
    lambdaWorkers: option(0.5, [1, 4]),
    ...FUNCTION_OPTIONS,
    ...ALARM_OPTIONS,
    ...DASHBOARD_OPTIONS,
  },
  (site, settings) => {
    const made = new cloud.TenureCluster(site.stack, site.id, {
      cluster: nameOf(site, settings.renamed),
      table: site.uses[0]?.table,
      leaseMs: settings.leaseMs,
      monitoring: monitoringProps(site, settings, dashboardProps(site, settings)),
      ...functionProps(site, settings),
    });
    const pool = settings.pool && made.addPool(settings.pool);
    if (settings.lambdaWorkers) pool?.addLambdaWorker({ work: WORK, concurrency: settings.lambdaWorkers });
    return { table: made.table, monitoring: made.monitoring, connect: (target) => (pool ?? made).connect(target) };
  },
);

export const cell = kind(
  {
    renamed,
    protocol: option(0.7, ['zookeeper', 'etcd', 'registry']),
    tableOnly: option(0.2, [true]),
    gateways: option(0.3, [2, 5]),
    loadBalancer: option(0.2, [true, false]),
    containerInsights: option(0.2, [true, false]),
    removalPolicy: FUNCTION_OPTIONS.removalPolicy,
    ...ALARM_OPTIONS,
    ...DASHBOARD_OPTIONS,
  },
  (site, settings) => {
    const { protocol, gateways, loadBalancer, containerInsights, removalPolicy } = settings;
    const { monitoring } = new cloud.Cell(site.stack, site.id, {
      cell: nameOf(site, settings.renamed),
      protocol,
      registry: protocol === 'registry' ? { token: false } : undefined,
      removalPolicy,
      ...(!settings.tableOnly && { vpc: vpcOf(site.otherStack), gateways, loadBalancer, containerInsights }),
      monitoring: monitoringProps(site, settings, dashboardProps(site, settings)),
    });
    return { monitoring };
  },
);
