/** Reads an election's dashboard back from CloudWatch, and runs the queries of its widgets. */
import { type Call, type Checking, eventually, settle } from './checking.js';

export const DASHBOARD_CHECKS = {
  arrive: 'the metrics arrive in the series that the dashboard shows',
  metrics: 'each metric query of the dashboard runs',
  logs: 'each log query of the dashboard runs',
  leader: 'the dashboard names the leader',
};

/** Every healthy election has these. They come from the candidates, the publisher, Lambda and DynamoDB. */
const EXPECTED_METRICS = [
  ...['LeaderSeen', 'Candidates', 'Ticks', 'HeartbeatLatency', 'LeaseLeft', 'Term'],
  ...['Duration', 'ConsumedWriteCapacityUnits'],
];
/** The widgets whose first row has the current leader. */
const LEADER_TITLES = [/^Leader$/, /^Since$/, /^Leader history/];
const NO_INSIGHTS = 'the emulator ignores the parts of a query that it does not know';
const ARRIVAL_LIMIT_MS = 6 * 60_000;
/** Outlasts throttling. */
const REQUEST_LIMIT_MS = 30_000;
const QUERY_LIMIT_MS = 120_000;
/** Longer than the run. */
const RANGE_S = 2 * 3_600;

interface Options {
  readonly period?: number;
  readonly stat?: string;
}

/** A widget's properties. A line of `metrics` has a namespace, a name and pairs of dimensions, and may end with options. */
interface Widget extends Options {
  readonly title?: string;
  readonly query?: string;
  readonly metrics?: readonly (readonly (string | Options)[])[];
}

interface MetricData {
  readonly MetricDataResults?: readonly { Id: string; StatusCode: string; Values?: number[] }[];
  readonly NextToken?: string;
}

interface QueryResults {
  readonly status: string;
  readonly results?: readonly (readonly { readonly field: string; readonly value: string }[])[];
}

/** @param holder reads the current leader from the table */
export async function checkDashboard(
  checking: Checking,
  DashboardName: string | undefined,
  holder: () => Promise<string | undefined>,
): Promise<void> {
  const { call } = checking;
  const widgets = async (kind: 'metrics' | 'query'): Promise<Widget[]> => {
    const { DashboardBody } = await call<{ DashboardBody: string }>('monitoring', 'GetDashboard', { DashboardName });
    const body = JSON.parse(DashboardBody) as { widgets: { properties: Widget }[] };
    const found = body.widgets.map(({ properties }) => properties).filter((widget) => kind in widget);
    if (found.length === 0) throw new Error(`No widget of the dashboard has \`${kind}\`.`);
    return found;
  };
  await Promise.all([
    eventually(checking, {
      what: DASHBOARD_CHECKS.arrive,
      limitMs: ARRIVAL_LIMIT_MS,
      unlessEmulated: 'the emulator makes no metrics from logs',
      faults: async () => missingMetrics(call, await widgets('metrics')),
    }),
    eventually(checking, {
      what: DASHBOARD_CHECKS.metrics,
      limitMs: REQUEST_LIMIT_MS,
      unlessEmulated: 'the emulator accepts any metric query',
      async faults() {
        const results = await readMetrics(call, (await widgets('metrics')).flatMap(metricsOf));
        return results.filter(({ status }) => status !== 'Complete').map(({ name, status }) => `${name}: ${status}`);
      },
    }),
    eventually(checking, {
      what: DASHBOARD_CHECKS.logs,
      limitMs: REQUEST_LIMIT_MS,
      unlessEmulated: NO_INSIGHTS,
      async faults() {
        for (const widget of await widgets('query')) await runQuery(call, widget);
        return [];
      },
    }),
    eventually(checking, {
      what: DASHBOARD_CHECKS.leader,
      limitMs: ARRIVAL_LIMIT_MS,
      unlessEmulated: NO_INSIGHTS,
      faults: async () => wrongLeaders(call, await widgets('query'), await holder()),
    }),
  ]);
}

function metricsOf({ metrics = [], period = 300, stat = 'Average' }: Widget) {
  return metrics.map((line) => {
    const [Namespace, MetricName, ...pairs] = line.filter((part) => typeof part === 'string');
    if (MetricName === undefined) throw new Error(`This check cannot run the expression ${JSON.stringify(line)}.`);
    const options = line.find((part) => typeof part === 'object');
    const Dimensions = pairs.flatMap((Name, at) => (at % 2 === 0 ? [{ Name, Value: pairs[at + 1] }] : []));
    const Metric = { Namespace, MetricName, Dimensions };
    return { Metric, Period: options?.period ?? period, Stat: options?.stat ?? stat };
  });
}

async function readMetrics(call: Call, metrics: ReturnType<typeof metricsOf>) {
  const MetricDataQueries = metrics.map((MetricStat, at) => ({ Id: `m${at}`, MetricStat }));
  const now = Math.ceil(Date.now() / 1_000);
  const results: NonNullable<MetricData['MetricDataResults']>[number][] = [];
  let NextToken: string | undefined;
  do {
    const input = { MetricDataQueries, StartTime: now - RANGE_S, EndTime: now, NextToken };
    const page: MetricData = await call('monitoring', 'GetMetricData', input);
    results.push(...(page.MetricDataResults ?? []));
    NextToken = page.NextToken;
  } while (NextToken);
  return MetricDataQueries.map(({ Id, MetricStat }) => {
    const pages = results.filter((result) => result.Id === Id);
    const hasData = pages.some(({ Values = [] }) => Values.length > 0);
    return { name: MetricStat.Metric.MetricName, status: pages.at(-1)?.StatusCode ?? 'no result', hasData };
  });
}

async function missingMetrics(call: Call, widgets: readonly Widget[]): Promise<string[]> {
  const wanted = widgets.flatMap(metricsOf).filter(({ Metric }) => EXPECTED_METRICS.includes(Metric.MetricName));
  const arrived = (await readMetrics(call, wanted)).filter(({ hasData }) => hasData).map(({ name }) => name);
  return EXPECTED_METRICS.filter((name) => !arrived.includes(name)).map((name) => `${name} has no data`);
}

async function wrongLeaders(call: Call, widgets: readonly Widget[], holder: string | undefined): Promise<string[]> {
  if (holder === undefined) return ['the election has no leader'];
  const faults: string[] = [];
  for (const title of LEADER_TITLES) {
    const widget = widgets.find((one) => title.test(one.title ?? ''));
    if (widget === undefined) throw new Error(`The dashboard has no widget ${title}.`);
    const [first = []] = await runQuery(call, widget);
    const named = first.find(({ field }) => field === 'holder')?.value;
    if (named !== holder) faults.push(`"${widget.title}" names ${named ?? 'nobody'}, but ${holder} leads`);
  }
  return faults;
}

/** A widget's query starts with `SOURCE 'group' |` for each log group. The API takes the groups as a parameter. */
async function runQuery(call: Call, { title, query = '' }: Widget): Promise<NonNullable<QueryResults['results']>> {
  const source = /SOURCE '([^']+)'\s*\|\s*/g;
  const logGroupNames = [...query.matchAll(source)].map(([, name]) => name);
  const now = Math.ceil(Date.now() / 1_000);
  const input = { logGroupNames, queryString: query.replace(source, ''), startTime: now - RANGE_S, endTime: now };
  try {
    const { queryId } = await call<{ queryId: string }>('logs', 'StartQuery', input);
    const { status, results = [] } = await settle(
      () => call<QueryResults>('logs', 'GetQueryResults', { queryId }),
      (read) => read.status !== 'Scheduled' && read.status !== 'Running',
      QUERY_LIMIT_MS,
    );
    if (status !== 'Complete') throw new Error(`its status is ${status}`);
    return results;
  } catch (cause) {
    throw new Error(`The query of "${title}" did not run: ${(cause as Error).message}`, { cause });
  }
}
