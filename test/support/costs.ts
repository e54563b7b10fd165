/** The cost model behind the pages on costs. Amounts are dollars per month, unless stated otherwise. */
import { readUnitsOfBytes, type Units, writeUnitsOfBytes } from './capacity-units.js';

/** On-demand list prices in us-east-1 in 2026, without the free tier. */
export const PRICES = {
  lambdaGbSecond: 0.0000133334, // ARM
  lambdaRequest: 0.2 / 1e6,
  write: 0.625 / 1e6, // one item of up to 1 KB
  read: 0.125 / 1e6, // strongly consistent, up to 4 KB
  storageGb: 0.25, // per month
  backupGb: 0.2, // point-in-time recovery, per month
  sqsRequest: 0.4 / 1e6,
  event: 1 / 1e6, // put on a custom bus
  tick: 1 / 1e6, // sent by EventBridge Scheduler
  microVmCpuSecond: 0.0000276944, // one vCPU, ARM
  microVmGbSecond: 0.0000036667,
  durableOperation: 8 / 1e6,
  logGb: 0.5,
  metric: 0.3,
  alarm: 0.1,
  dashboard: 3,
  fargateCpuHour: 0.03238, // one vCPU, ARM
  fargateGbHour: 0.00356,
  publicAddressHour: 0.005, // IPv4
  balancerHour: 0.0225, // a network load balancer
  balancerUnitHour: 0.006, // one capacity unit
  hostedZone: 0.5, // per month; queries of a private one are free
  cloudMapInstance: 0.1, // per month
  smallServerHour: 0.0168, // t4g.small: 2 vCPU, 2 GB
  diskGb: 0.08, // gp3, per month
};

const HOURS = 730;
const MINUTES = HOURS * 60;
const SECONDS = MINUTES * 60;

/** Durations and request counts that are estimates, not settings. */
const ASSUMED = {
  tickS: 0.05,
  watchdogS: 0.02,
  publisherS: 0.05,
  standbyCounterS: 0.05,
  relayEveryS: 720, // the first tick after 700 s
  relayOverlapS: 2,
  relayWrites: 4, // challenge, handover, first renewal, fence
  relayReads: 15,
  scheduledRunS: 2, // shorter than a heartbeat interval
  scheduledWrites: 3, // acquisition, fence, release
  pollsPerMinute: 5 * 3, // five concurrent long polls of 20 s
};

const ELECTION = { heartbeatS: 3, rosterS: 30, candidates: 3, memoryMb: 256 };
/** By default each metric is emitted by name and by table. */
const SERIES = 2;
const CLUSTER = { heartbeatS: 9, registrarHeartbeatS: 3, pollS: 1, memberKb: 0.5, registrars: 5 };
const GATEWAY = { cpu: 0.5, memoryGb: 1, logKbPerMinute: 1.3 };
/** Ten metrics each for the cluster, the service and the task family, and eight counts. Each task logs 2 KB a minute. */
const CONTAINER_INSIGHTS = { metrics: 3 * 10 + 8, logKbPerMinute: 2 };

export const sum = (items: Readonly<Record<string, number>>) =>
  Object.values(items).reduce((total, item) => total + item, 0);
export const dollars = (amount: number) => `$${amount.toFixed(2)}`;

/** The price of DynamoDB capacity units. */
export const priceOf = ({ writes, reads }: { writes: number; reads: number }): number =>
  writes * PRICES.write + reads * PRICES.read;
/** The price of this many units each second. */
export const monthly: typeof priceOf = (perSecond) => SECONDS * priceOf(perSecond);

const compute = (seconds: number, memoryMb: number) => seconds * (memoryMb / 1024) * PRICES.lambdaGbSecond;
const invocation = (seconds: number, memoryMb: number) => PRICES.lambdaRequest + compute(seconds, memoryMb);

const PER_EVENT = PRICES.event + invocation(ASSUMED.publisherS, 256);
const TICKS =
  MINUTES * ELECTION.candidates * (PRICES.tick + invocation(ASSUMED.tickS, ELECTION.memoryMb) + PRICES.read);
const QUEUE_POLLING = MINUTES * ASSUMED.pollsPerMinute * PRICES.sqsRequest;

/** Each timer is sent, received and deleted, and makes the watchdog read the record. */
const expiryTimers = (count: number) =>
  count * (3 * PRICES.sqsRequest + invocation(ASSUMED.watchdogS, 256) + PRICES.read) + QUEUE_POLLING;

function alwaysMode(heartbeatS = ELECTION.heartbeatS) {
  const heartbeats = SECONDS / heartbeatS;
  const perRelay =
    ASSUMED.relayWrites * PRICES.write +
    ASSUMED.relayReads * PRICES.read +
    compute(ASSUMED.relayOverlapS, ELECTION.memoryMb) +
    PER_EVENT;
  const items = {
    compute: compute(SECONDS, ELECTION.memoryMb),
    writes: heartbeats * PRICES.write,
    ticks: TICKS,
    'relays and events': (SECONDS / ASSUMED.relayEveryS) * perRelay,
  };
  return { items, timers: expiryTimers(heartbeats) };
}

function scheduledMode(): ReturnType<typeof alwaysMode> {
  const items = {
    compute: MINUTES * compute(ASSUMED.scheduledRunS, ELECTION.memoryMb),
    writes: MINUTES * (ASSUMED.scheduledWrites * PRICES.write + PRICES.read),
    ticks: TICKS,
    'relays and events': MINUTES * 2 * PER_EVENT,
  };
  return { items, timers: expiryTimers(MINUTES) };
}

function cloudWatch(mode: 'always' | 'scheduled') {
  const always = mode === 'always';
  const logKb = {
    ticks: MINUTES * ELECTION.candidates * 0.8, // 0.4 of Lambda's own lines, 0.4 of metrics
    leader: MINUTES * 0.6,
    leaderChanges: always ? SECONDS / ASSUMED.relayEveryS : MINUTES * 2,
    watchdog: (always ? SECONDS / ELECTION.heartbeatS : MINUTES) * 0.4,
  };
  return {
    metrics: SERIES * (always ? 7 : 6) * PRICES.metric,
    alarms: ((always ? 8 : 7) + ELECTION.candidates) * PRICES.alarm,
    logs: (sum(logKb) / 1e6) * PRICES.logGb,
    dashboard: PRICES.dashboard,
  };
}

/** The demo stack's election, including expiry timers and CloudWatch. */
export const DEMO_STACK = sum(alwaysMode().items) + alwaysMode().timers + sum(cloudWatch('always'));

/** A `ScheduledJob`, from the counts of one tick and from its template. */
export function jobCosts(
  job: Record<'seconds' | 'memoryMb' | 'writes' | 'reads' | 'logBytes' | 'metrics' | 'alarms', number>,
) {
  const logKb = 0.4 + job.logBytes / 1000; // 0.4 of Lambda's own lines
  return {
    'tick and compute': MINUTES * (PRICES.tick + invocation(job.seconds + ASSUMED.tickS, job.memoryMb)),
    table: MINUTES * priceOf(job),
    logs: ((MINUTES * logKb) / 1e6) * PRICES.logGb,
    'metrics and alarms': job.metrics * PRICES.metric + job.alarms * PRICES.alarm,
  };
}

const memberReadUnits = (members: number) => readUnitsOfBytes(members * CLUSTER.memberKb * 1024, true);

/** A cluster with the default timings, in which every member watches. */
function cluster(members: number) {
  const { heartbeatS, registrarHeartbeatS, pollS, registrars } = CLUSTER;
  return {
    heartbeats: (SECONDS / heartbeatS) * members * PRICES.write,
    watches: (SECONDS / pollS) * members * (PRICES.read / 2),
    registrar:
      (SECONDS / registrarHeartbeatS) * (PRICES.write + (registrars - 1) * PRICES.read) +
      (SECONDS / pollS) * (memberReadUnits(members) + 1 / 2) * PRICES.read,
  };
}

/** The functions of `TenureCluster`, for one pool of 64 lanes. */
function clusterFunctions(members = 100) {
  const laneReads = (64 / 2) * PRICES.read;
  const deadTaskReads = PRICES.read / 2;
  const memberReads = 2 * memberReadUnits(members) * PRICES.read;
  return {
    registrar: MINUTES * (PRICES.tick + invocation(0.3, 128) + memberReads + laneReads + deadTaskReads),
    idleWorker: MINUTES * (PRICES.tick + invocation(0.2, 256) + laneReads),
  };
}

const fargateTask = (cpu: number, memoryGb: number) =>
  HOURS * (cpu * PRICES.fargateCpuHour + memoryGb * PRICES.fargateGbHour);
const FARGATE_GATEWAY = fargateTask(GATEWAY.cpu, GATEWAY.memoryGb);
const LOAD_BALANCER = HOURS * (PRICES.balancerHour + PRICES.balancerUnitHour);

/** Two gateways on Fargate, and their load balancer. */
const GATEWAY_SERVICE = 2 * FARGATE_GATEWAY + LOAD_BALANCER;

const cloudMap = (gateways: number) => PRICES.hostedZone + gateways * PRICES.cloudMapInstance;

/** Two gateways without CloudWatch and requests, by the labels of their rows. */
export const GATEWAY_FORMS = {
  'the defaults': GATEWAY_SERVICE,
  '`loadBalancer: false`': 2 * FARGATE_GATEWAY + cloudMap(2),
};

/** A cell's costs besides its requests. */
export function cellFixedCosts(cell: {
  gateways: number;
  isStandalone: boolean;
  hasLoadBalancer: boolean;
  hasContainerInsights: boolean;
  metrics: number;
  alarms: number;
}) {
  const logs = (kbPerMinute: number) => ((cell.gateways * MINUTES * kbPerMinute) / 1e6) * PRICES.logGb;
  const ifStandalone = (amount: number) => (cell.isStandalone ? amount : 0);
  return {
    Fargate: ifStandalone(cell.gateways * FARGATE_GATEWAY),
    'load balancer': cell.hasLoadBalancer ? LOAD_BALANCER : 0,
    'Cloud Map': cell.hasLoadBalancer ? 0 : ifStandalone(cloudMap(cell.gateways)),
    'Container Insights': cell.hasContainerInsights
      ? CONTAINER_INSIGHTS.metrics * PRICES.metric + logs(CONTAINER_INSIGHTS.logKbPerMinute)
      : 0,
    metrics: SERIES * cell.metrics * PRICES.metric,
    alarms: cell.alarms * PRICES.alarm,
    logs: logs(GATEWAY.logKbPerMinute),
    dashboard: PRICES.dashboard,
  };
}

/** @param columns the items, by the heading of their column */
export function cellFixedTable(columns: Record<string, Record<string, number>>): string {
  const all = Object.values(columns);
  const rows = Object.keys(all[0]!).map((item) => [item, ...all.map((items) => items[item]!)] as const);
  return table(['item', ...Object.keys(columns)], [...rows, ['**total**', ...all.map(sum)]]);
}

/** Three small ZooKeeper servers, each with a disk of 20 GB. */
export const ENSEMBLE = 3 * (HOURS * PRICES.smallServerHour + 20 * PRICES.diskGb);

/** A Markdown table whose rows are a label and amounts. */
function table(head: readonly string[], rows: readonly (readonly [string, ...number[]])[]): string {
  const rule = head.map((_, column) => (column === 0 ? '---' : '---:'));
  const body = rows.map(([label, ...amounts]) => [label, ...amounts.map(dollars)]);
  return [head, rule, ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** One row per item, with a column for each of two modes. */
const byMode = <Item extends string>(always: Record<Item, number>, scheduled: Record<Item, number>) =>
  (Object.keys(always) as Item[]).map((item) => [item, always[item], scheduled[item]] as const);

const withTotals = ({ items, timers }: ReturnType<typeof alwaysMode>) => ({
  ...items,
  '**total without expiry timers**': sum(items),
  'expiry timers': timers,
  '**total**': sum(items) + timers,
});

/** The size of a key's item without its result, with a short name, key and id. */
const ONCE_ITEM_BYTES = 350;
/** DynamoDB bills this much storage for each item, beside its attributes. */
const STORAGE_OVERHEAD_BYTES = 100;
const RESULT_BYTES = { 'up to 600 bytes': 600, '10 KB': 10_000, '100 KB': 100_000 };

/** The units of a `Once` whose result has this size. Its first read finds no item, and its start has no result. */
export function onceUnits(resultBytes: number): Record<'run' | 'withComplete' | 'duplicate', Units> {
  const writes = writeUnitsOfBytes(ONCE_ITEM_BYTES + resultBytes);
  const reads = readUnitsOfBytes(ONCE_ITEM_BYTES + resultBytes, true);
  return {
    run: { writes: 1 + writes, reads: 1 },
    withComplete: { writes: 1 + 2 * writes, reads: 1 + reads },
    duplicate: { writes: 0, reads },
  };
}

function onceTable(): string {
  const rows = Object.entries(RESULT_BYTES).map(([label, resultBytes]) => {
    const bytes = ONCE_ITEM_BYTES + resultBytes;
    const gb = (1e6 * (bytes + STORAGE_OVERHEAD_BYTES)) / 2 ** 30;
    const calls = Object.values(onceUnits(resultBytes)).map((units) => Math.round(1e8 * priceOf(units)) / 100);
    const scan = readUnitsOfBytes(1e6 * bytes, false) * PRICES.read;
    return [label, ...calls, gb * PRICES.storageGb, gb * PRICES.backupGb, scan] as const;
  });
  const head = [
    'result',
    'runs',
    'runs with `complete()`',
    'duplicates',
    'storage a month',
    'backups a month',
    'one scan',
  ];
  return table(head, rows);
}

export const ONCE_PRICES = {
  /** A check makes one query, and logs 0.4 KB of Lambda's own lines and 0.3 KB of its metric. */
  alarm:
    PRICES.metric +
    PRICES.alarm +
    MINUTES * (PRICES.tick + invocation(ASSUMED.tickS, 128) + PRICES.read / 2 + (0.7 / 1e6) * PRICES.logGb),
  /** For a million keys: a start adds an entry, and a result moves it, which is a delete and a put. */
  index: 3e6 * PRICES.write,
};

/** The generated tables, by their markers. */
export const TABLES = {
  'once-costs': onceTable(),
  'mode-costs': table(
    ['item', '`always`', '`scheduled`, 2 s per run'],
    byMode(withTotals(alwaysMode()), withTotals(scheduledMode())),
  ),
  'lease-costs': table(
    ['lease', 'heartbeats', 'expiry timers', 'total without timers', 'total'],
    [3, 5, 10, 30, 60, 300].map((leaseS) => {
      const { items, timers } = alwaysMode((leaseS * 3) / 10);
      return [`${leaseS} s`, items.writes, timers, sum(items), sum(items) + timers];
    }),
  ),
  'cloudwatch-costs': table(['item', '`always`', '`scheduled`'], byMode(cloudWatch('always'), cloudWatch('scheduled'))),
  'cluster-costs': table(
    ['members', 'heartbeats', 'watches', 'registrar', 'total'],
    [10, 100, 1000].map((members) => {
      const items = cluster(members);
      return [members.toLocaleString('en-US'), items.heartbeats, items.watches, items.registrar, sum(items)];
    }),
  ),
};

/** The costs of each deployment with its defaults. It takes the amounts that tests count: the totals of jobs and of an idle pool and cell, and their monitoring. */
export function defaultCosts(
  counted: Record<'serverJob' | 'job' | 'jobMonitoring' | 'pool' | 'cell' | 'cellMonitoring', number>,
) {
  const heartbeats = SECONDS / ELECTION.heartbeatS;
  const servers = heartbeats * (PRICES.write + PRICES.read);
  const watchdogLogs = ((heartbeats * 0.4) / 1e6) * PRICES.logGb;
  const lambda = ({ items, timers }: ReturnType<typeof alwaysMode>) => sum(items) + timers;
  const cents = (amount: number) => Math.round(amount * 100) / 100;
  const row = (label: string, running: number, monitoring: number) => ({
    label,
    running,
    monitoring,
    total: cents(running) + cents(monitoring),
  });
  return {
    servers: row('an election between two servers, with only a table', servers, 0),
    monitoredServers: row(
      'the same with `ServerlessElection`',
      servers + expiryTimers(heartbeats),
      4 * PRICES.alarm + PRICES.dashboard + watchdogLogs,
    ),
    leader: row(
      '`ServerlessElection` with a continuous leader in Lambda',
      lambda(alwaysMode()),
      sum(cloudWatch('always')),
    ),
    scheduled: row('the same in mode `scheduled`', lambda(scheduledMode()), sum(cloudWatch('scheduled'))),
    serverJob: row('a job on two servers, with only a table', counted.serverJob, 0),
    job: row('a job in Lambda with `ScheduledJob`', counted.job - counted.jobMonitoring, counted.jobMonitoring),
    pool: row('an idle pool of three workers, with only tables', counted.pool, 0),
    monitoredPool: row(
      'the same with `TenureCluster`',
      counted.pool,
      clusterFunctions(3).registrar + 9 * (SERIES * PRICES.metric + PRICES.alarm) + PRICES.dashboard,
    ),
    cell: row('an idle cell with two gateways', counted.cell - counted.cellMonitoring, counted.cellMonitoring),
  };
}

export const defaultsTable = (costs: ReturnType<typeof defaultCosts>): string =>
  table(
    ['deployment', 'requests and compute', 'monitoring', 'total'],
    Object.values(costs).map(({ label, running, monitoring, total }) => [label, running, monitoring, total]),
  );

/** The demo app's price of an hour. It is rounded up to a cent. */
export const hourly = (month: number): number => Math.ceil((100 * month) / HOURS) / 100;

/** An estimate for the function of `monitoring.fromTable`, its reads and its logs. */
export const FROM_TABLE = 0.2;

/** The demo app by its settings. An idle lease API costs nothing but `fromTable`. */
export function appTable(): string {
  const container = fargateTask(0.25, 0.5) + HOURS * PRICES.publicAddressHour;
  const standbyReads = monthly({ writes: 0, reads: 1 / ELECTION.heartbeatS });
  const rows: (readonly [string, number])[] = [
    ['the defaults', DEMO_STACK],
    ['with `leaseApi`, while no client calls it', DEMO_STACK + FROM_TABLE],
    ['with `ecs`, or with both', DEMO_STACK + FROM_TABLE + container + standbyReads],
  ];
  return table(
    ['settings', 'an hour', 'a month'],
    rows.map(([label, month]) => [label, hourly(month), month]),
  );
}

/** The table's requests for one use of a free lock over HTTP: acquire, one heartbeat, and resign. */
export const HTTP_LOCK = { writes: 5, reads: 2 };
/** Per million uses. The function is assumed to take 30 ms for each of the three calls. */
export const HTTP_LOCK_PRICES = {
  agent: 1e6 * priceOf(HTTP_LOCK),
  function: 1e6 * (priceOf(HTTP_LOCK) + 3 * invocation(0.03, 256)),
  /** A request with two reads every 375 ms. */
  pollingSecond: (1e6 * (invocation(0.03, 256) + 2 * PRICES.read)) / 0.375,
  /** A long poll reads every 187.5 ms. */
  waitingSecond: 1e6 * (compute(1, 256) + PRICES.read / 0.1875),
};
