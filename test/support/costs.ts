/** What deploying costs a month: the arithmetic of docs/operating/costs.md, and its tables as they stand there. */

/** On demand, us-east-1, 2026, in dollars. The free tier is left out. */
export const PRICES = {
  lambdaGbSecond: 0.0000133334, // ARM
  lambdaRequest: 0.2 / 1e6,
  write: 0.625 / 1e6, // one item of up to 1 KB
  read: 0.125 / 1e6, // strongly consistent, up to 4 KB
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
  balancerHour: 0.0225, // a network load balancer, with one unit of capacity
  balancerUnitHour: 0.006,
  smallServerHour: 0.0168, // t4g.small: 2 vCPU, 2 GB
  diskGb: 0.08, // gp3, a month
};

/** A month of 730 hours. */
const SECONDS = 730 * 3600;
export const MINUTES = 730 * 60;

/** What is assumed where nothing is laid down; docs/operating/costs.md says so. */
const ASSUMED = {
  tickS: 0.05,
  watchdogS: 0.02,
  publisherS: 0.05,
  relayEveryS: 720, // the first tick after 700 s
  relayOverlapS: 2,
  relayWrites: 4, // the challenge, the hand over, the first renewal, the fence
  relayReads: 15,
  dutyWrites: 3, // the acquisition, the fence, the resignation
  rollCallS: 0.05,
  polls: 5 * 3, // five long polls of 20 s side by side, each minute
};

/** The defaults of a cluster, and about how large a member's item is. */
const CLUSTER = { heartbeatS: 9, registrarBeatS: 3, pollS: 1, itemKb: 0.5, registrars: 5 };

interface Setting {
  readonly leaseMs: number;
  readonly renewMs: number;
  readonly candidates: number;
  readonly memoryMb: number;
  /** How long a duty takes, in seconds. */
  readonly dutyS: number;
}

export const DEFAULT: Setting = { leaseMs: 10_000, renewMs: 3_000, candidates: 3, memoryMb: 128, dutyS: 2 };

/** What a function costs that runs for so long. */
const run = (seconds: number, memoryMb: number) => seconds * (memoryMb / 1024) * PRICES.lambdaGbSecond;
const invocation = (seconds: number, memoryMb: number) => PRICES.lambdaRequest + run(seconds, memoryMb);

/** One notice: sent, received, deleted; the watchdog looks at the record. */
const notice = () => 3 * PRICES.sqsRequest + invocation(ASSUMED.watchdogS, 256) + PRICES.read;
const published = () => PRICES.event + invocation(ASSUMED.publisherS, 256);
/** Lambda asks the queue of notices whether or not there are any. */
const polling = () => MINUTES * ASSUMED.polls * PRICES.sqsRequest;
const ticks = ({ candidates, memoryMb }: Setting) =>
  MINUTES * candidates * (PRICES.tick + invocation(ASSUMED.tickS, memoryMb) + PRICES.read);

/** How many functions EventBridge Scheduler wakes once a minute for nothing: an account's first 14 million a month are free. */
export const freeTicks = (): number => Math.floor(14e6 / MINUTES);

/** Somebody leads at all times. */
export function always(setting: Setting) {
  const { renewMs, memoryMb } = setting;
  const beats = SECONDS / (renewMs / 1000);
  const relay =
    ASSUMED.relayWrites * PRICES.write +
    ASSUMED.relayReads * PRICES.read +
    run(ASSUMED.relayOverlapS, memoryMb) +
    published();
  const items = {
    leading: run(SECONDS, memoryMb),
    heartbeats: beats * PRICES.write,
    ticks: ticks(setting),
    relays: (SECONDS / ASSUMED.relayEveryS) * relay,
  };
  return { items, notices: beats * notice() + polling() };
}

/** What leading would cost elsewhere in Lambda: in the smallest MicroVM; and with a durable operation for each heartbeat. */
export const elsewhere = ({ renewMs }: Setting) => ({
  microVm: SECONDS * (0.25 * PRICES.microVmCpuSecond + 0.5 * PRICES.microVmGbSecond),
  durable: (SECONDS / (renewMs / 1000)) * PRICES.durableOperation,
});

/** Once a minute somebody leads, works, and is done. */
function duty(setting: Setting) {
  const { renewMs, memoryMb, dutyS } = setting;
  const beats = Math.floor((dutyS * 1000) / renewMs);
  const items = {
    work: MINUTES * run(dutyS, memoryMb),
    writes: MINUTES * ((ASSUMED.dutyWrites + beats) * PRICES.write + PRICES.read),
    ticks: ticks(setting),
    events: MINUTES * 2 * published(),
  };
  return { items, notices: MINUTES * (1 + beats) * notice() + polling() };
}

/** What CloudWatch costs, by kind. */
export function cloudWatch(mode: 'always' | 'duty', notices: boolean, { renewMs, candidates, dutyS }: Setting) {
  const perDuty = 1 + Math.floor((dutyS * 1000) / renewMs);
  const noticed = !notices ? 0 : mode === 'always' ? SECONDS / (renewMs / 1000) : MINUTES * perDuty;
  const ofTicks = MINUTES * candidates * 0.8; // KB: 0.4 of Lambda's own lines, 0.4 of metrics
  const ofLeader = MINUTES * 0.6;
  const ofChanges = mode === 'always' ? SECONDS / ASSUMED.relayEveryS : MINUTES * 2;
  const kb = ofTicks + ofLeader + ofChanges + noticed * 0.4;
  return {
    metrics: (mode === 'always' ? 7 : 6) * PRICES.metric,
    alarms: (mode === 'always' ? 7 : 6) * PRICES.alarm,
    logs: (kb / 1e6) * PRICES.logGb,
    dashboard: PRICES.dashboard,
  };
}

/** The roll of a line of succession, called once a minute: two reads, at 128 MB; its metric and 0.8 KB of logs. */
export function rollCall(): Readonly<Record<'roll call' | 'metric' | 'logs', number>> {
  return {
    'roll call': MINUTES * (PRICES.tick + invocation(ASSUMED.rollCallS, 128) + 2 * PRICES.read),
    metric: PRICES.metric,
    logs: ((MINUTES * 0.8) / 1e6) * PRICES.logGb,
  };
}

/** What the roster costs for each candidate: a sign of life and a look at the roster, every 30 s. */
export const roster = (): number => (SECONDS / 30) * (PRICES.write + PRICES.read);

/** A cluster of which every member watches, and five may be the registrar: by the default timings. */
function cluster(members: number) {
  const { heartbeatS, registrarBeatS, pollS, itemKb, registrars } = CLUSTER;
  return {
    heartbeats: (SECONDS / heartbeatS) * members * PRICES.write,
    watching: (SECONDS / pollS) * members * (PRICES.read / 2),
    registrar:
      (SECONDS / registrarBeatS) * (PRICES.write + (registrars - 1) * PRICES.read) +
      (SECONDS / pollS) * (Math.ceil((members * itemKb) / 4) + 1 / 2) * PRICES.read,
  };
}

/** What a cluster of 100 members with one pool costs besides on AWS, by the constructs; and a worker that is a function. */
export function clusterOnAws() {
  const [members, lanes, countedS, lookedS, memoryMb] = [100, 64, 0.3, 0.2, 256];
  const ofLanes = (lanes / 2) * PRICES.read;
  const ofDead = PRICES.read / 2;
  const ofMembers = Math.ceil((members * CLUSTER.itemKb) / 4) * PRICES.read;
  return {
    registrar: MINUTES * (PRICES.tick + invocation(countedS, 128) + 2 * ofMembers + ofLanes + ofDead),
    metrics: 7 * PRICES.metric,
    alarms: 5 * PRICES.alarm,
    idle: MINUTES * (PRICES.tick + invocation(lookedS, memoryMb) + ofLanes),
    /** For an hour of work. */
    hour: run(3600, memoryMb),
    /** Where no member is the registrar. */
    instead: run(SECONDS, 128),
  };
}

/** The table of docs/guides/cluster.md. */
export const clusterTable = (): string =>
  table(
    ['members', 'heartbeats', 'watching', 'the registrar', 'all'],
    [10, 100, 1000].map((members) => {
      const items = cluster(members);
      const { heartbeats, watching, registrar } = items;
      return [members.toLocaleString('en-US'), ...[heartbeats, watching, registrar, sum(items)].map(dollars)];
    }),
    0,
  );

/** A gateway of a cell, by its defaults: how often it shows that it is there, and looks for what others have written. */
const GATEWAY = { beatS: 1, pollS: 0.25, cpu: 0.25, memoryGb: 0.5 };
const HOURS = SECONDS / 3600;

/**
 * A cell with so many gateways. Each write has a slot of its own here, which is the most that it can cost.
 * @param load writes a second, and reads that wait for all writes before them (`sync`)
 */
function cell(gateways: number, { writes = 0, syncs = 0 }: { writes?: number; syncs?: number } = {}) {
  const { beatS, pollS } = GATEWAY;
  return {
    beats: (SECONDS / beatS) * gateways * PRICES.write,
    looks: (SECONDS / pollS) * gateways * (PRICES.read / 2),
    requests: SECONDS * (writes * PRICES.write + syncs * PRICES.read),
  };
}

/** One strongly consistent read a second. */
export const SYNC_A_SECOND = SECONDS * PRICES.read;

/** What gateways on Fargate and their load balancer cost, whatever they do. */
export const fargate = (gateways: number): number =>
  HOURS *
  (gateways * (GATEWAY.cpu * PRICES.fargateCpuHour + GATEWAY.memoryGb * PRICES.fargateGbHour) +
    PRICES.balancerHour +
    PRICES.balancerUnitHour);

/** Three small servers of a ZooKeeper ensemble, each with a disk of 20 GB. */
const ensemble = (): number => 3 * (HOURS * PRICES.smallServerHour + 20 * PRICES.diskGb);

/** From so many writes a second on, all the time, an ensemble costs less than two gateways behind a load balancer. */
export const cheaperFrom = (): number => Math.ceil((ensemble() - fargate(2) - sum(cell(2))) / (SECONDS * PRICES.write));

/** The table of docs/cell-on-aws.md. */
export const cellTable = (): string =>
  table(
    ['all the time', 'two gateways, load balancer', 'one sidecar', 'ten sidecars', 'three small servers'],
    [0, 1, 10, 100].map((writes) => [
      writes === 0 ? 'quiet' : `${writes} ${writes === 1 ? 'write' : 'writes'} a second`,
      dollars(fargate(2) + sum(cell(2, { writes }))),
      ...[1, 10].map((sidecars) => dollars(sum(cell(sidecars, { writes })))),
      dollars(ensemble()),
    ]),
  );

/** The demo's counter: a write every five seconds, or one for each duty. */
export const demoWork = (mode: 'always' | 'duty') => (mode === 'always' ? SECONDS / 5 : MINUTES) * PRICES.write;

const sum = (items: Readonly<Record<string, number>>): number =>
  Object.values(items).reduce((total, one) => total + one, 0);
export const dollars = (amount: number): string => `$${amount.toFixed(2)}`;

/** A Markdown table without padding. Columns from `right` on are aligned to the right. */
export function table(head: readonly string[], rows: readonly (readonly string[])[], right = 1): string {
  const rule = head.map((_, at) => (at >= right ? '---:' : '---'));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

const LEASES = [3, 5, 10, 30, 60, 300];

/** The tables of docs/operating/costs.md, by what they show. */
export function tables(): Readonly<Record<string, string>> {
  const one = always(DEFAULT);
  const other = duty(DEFAULT);
  const months = table(
    ['a month of one election', 'without notices', 'with notices'],
    [
      ['always leading', dollars(sum(one.items)), dollars(sum(one.items) + one.notices)],
      ['duty, 2 s a minute', dollars(sum(other.items)), dollars(sum(other.items) + other.notices)],
    ],
  );
  const lines = (items: Readonly<Record<string, number>>, notices: number) =>
    table(
      ['item', 'a month'],
      [...Object.entries(items), ['notices', notices] as const].map(([name, cost]) => [name, dollars(cost)]),
    );
  const watch = table(
    ['CloudWatch, a month', 'always', 'duty'],
    (['metrics', 'alarms', 'logs', 'dashboard'] as const).map((kind) => [
      kind,
      dollars(cloudWatch('always', true, DEFAULT)[kind]),
      dollars(cloudWatch('duty', true, DEFAULT)[kind]),
    ]),
  );
  const leases = table(
    ['lease', 'heartbeat', 'heartbeats', 'notices', 'all else', 'without notices', 'with notices'],
    LEASES.map((seconds) => {
      const setting = { ...DEFAULT, leaseMs: seconds * 1000, renewMs: seconds * 300 };
      const { items, notices } = always(setting);
      const all = sum(items);
      return [
        `${seconds} s`,
        `${setting.renewMs / 1000} s`,
        dollars(items.heartbeats),
        dollars(notices),
        dollars(all - items.heartbeats),
        dollars(all),
        dollars(all + notices),
      ];
    }),
  );
  return {
    months,
    always: lines(one.items, one.notices),
    duty: lines(other.items, other.notices),
    watch,
    leases,
  };
}
