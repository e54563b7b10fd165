/**
 * The monitoring constructs: emitters, dashboard and alarms agree on the metrics; each alarm has its limits and first
 * steps; the dashboard has a readable layout; and everything can be tuned.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { Aws, Annotations as CoreAnnotations, Duration, type Stack } from 'aws-cdk-lib';
import { Annotations, Match } from 'aws-cdk-lib/assertions';
import { Stats, TextWidget, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { LogGroup } from 'aws-cdk-lib/aws-logs';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { describe, expect, test } from 'vitest';
import { Monitoring, type MonitoringProps } from '../../../lib/cloud/election/monitoring.js';
import {
  Cell,
  type DashboardSettings,
  LeaseTable,
  ServerlessElection,
  TenureCluster,
} from '../../../lib/cloud/index.js';
import { LEADER_CHECK_MESSAGES } from '../../../lib/names/leader-check.js';
import { LEADERSHIP_EVENTS } from '../../../lib/names/leadership-events.js';
import { METRICS, type MetricName, WORK_METRICS } from '../../../lib/names/metrics.js';
import { LEADERSHIP_EVENT_SCHEMAS } from '../../../lib/serverless/leadership-event.js';
import { makeStack, Synthesised, withNag } from './template.js';

const TABLE = Object.keys({ ...METRICS, ...WORK_METRICS }).sort();
const ALARM = 'AWS::CloudWatch::Alarm';

/** Makes names as long as generated ones, which descriptions must have room for. */
const LONG = 'x'.repeat(20);
const functionOf = (stack: Stack, id: string) =>
  LambdaFunction.fromFunctionArn(
    stack,
    id,
    `arn:aws:lambda:us-east-1:123456789012:function:Tenure-billing-${id}-${LONG}-${LONG}`,
  );

/** Monitors an election that has every optional part. */
function monitor(props: Partial<MonitoringProps> = {}) {
  const stack = makeStack();
  const topic = new Topic(stack, 'Pager', { enforceSSL: true });
  const monitoring = new Monitoring(stack, 'Monitoring', {
    election: 'billing',
    topic,
    table: LeaseTable.fromTable(stack, 'Leases', new LeaseTable(stack, 'Real').table),
    functions: {
      heartbeaters: ['A', 'B', 'C'].map((id) => functionOf(stack, id)),
      watchdog: functionOf(stack, 'Watchdog'),
      publisher: functionOf(stack, 'Publisher'),
      crashRelease: functionOf(stack, 'Undertaker'),
    },
    queues: {
      notices: Queue.fromQueueArn(stack, 'Notices', `arn:aws:sqs:us-east-1:123456789012:notices-${LONG}`),
      deadLetters: Queue.fromQueueArn(stack, 'Dead', `arn:aws:sqs:us-east-1:123456789012:dead-letters-${LONG}-${LONG}`),
    },
    changes: LogGroup.fromLogGroupName(stack, 'Changes', '/publisher'),
    ...props,
  });
  return { stack, topic, monitoring };
}

/** A widget of the dashboard's JSON. */
interface Widget {
  readonly type: string;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly properties: {
    readonly title?: string;
    readonly markdown?: string;
    readonly query?: string;
    readonly view?: string;
    readonly start?: string;
    readonly metrics?: unknown[][];
    readonly alarms?: string[];
    readonly annotations?: { readonly horizontal?: { readonly value: number; readonly label: string }[] };
  };
}

function boardOf(stack: Stack): {
  readonly widgets: Widget[];
  readonly start: string;
  readonly periodOverride: string;
} {
  const template = new Synthesised(stack);
  return JSON.parse(template.text(template.only('AWS::CloudWatch::Dashboard').DashboardBody));
}

/** The metrics of a namespace that the widgets show. `.` repeats the value of the previous line. */
function metricsShown(widgets: Widget[], namespace: string): string[] {
  const names = new Set<string>();
  for (const { properties } of widgets) {
    let above: unknown[] = [];
    for (const line of properties.metrics ?? []) {
      const full = line.map((part, index) => (part === '.' ? above[index] : part));
      if (full[0] === namespace) {
        const elections = full[1] === 'Malformed' ? ['billing', 'unknown'] : ['billing'];
        expect(full.slice(2, 4)).toEqual(['Election', expect.toBeOneOf(elections)]);
        names.add(full[1] as string);
      }
      above = full;
    }
  }
  return [...names].sort();
}

interface AlarmProperties {
  readonly [name: string]: unknown;
  readonly AlarmDescription: unknown;
  readonly Dimensions: { readonly Name: string; readonly Value: unknown }[];
}

/** The properties of each alarm by its construct id, such as `NoLeader`. The last candidate's stand for all. */
function alarmsOf(stack: Stack): Record<string, AlarmProperties> {
  const found = Object.entries(new Synthesised(stack).of(ALARM));
  return Object.fromEntries(
    found.map(([path, { Properties }]) => [
      path.replace(/Monitoring\/(Candidate\w+\/)?/, ''),
      Properties as unknown as AlarmProperties,
    ]),
  );
}

describe('the table of metrics', () => {
  const sources = ['lib/serverless', 'lambda', 'lambda/shared'].flatMap((folder) => {
    const url = new URL(`../../../${folder}/`, import.meta.url);
    const files = readdirSync(url).filter((name) => name.endsWith('.ts'));
    return files.map((name) => {
      const whole = readFileSync(new URL(name, url), 'utf8');
      // Comments name metrics too, but emit none.
      return { file: `${folder}/${name}`, code: whole.replace(/\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*$/gm, '') };
    });
  });
  const namedIn = (pattern: RegExp) => {
    const code = sources.filter(({ file }) => pattern.test(file)).map((source) => source.code);
    return code.flatMap((text) => [...text.matchAll(/'([A-Z][A-Za-z]+)'/g)].map(([, name]) => name!));
  };
  const FILES = {
    candidate: /^lib\/serverless\/(meter|heartbeater|invocation)\.ts$/,
    publisher: /publisher|leadership-event/,
    'candidate or publisher': /meter|leadership-event/,
    watchdog: /watchdog/,
    'standby counter': /standby-counter/,
    'any function': /^lambda\/shared\//,
  } as const;

  test.each(Object.entries(METRICS))('%s is emitted by its documented emitter', (name, { emitter }) => {
    expect(namedIn(FILES[emitter])).toContain(name);
  });

  test('nothing is emitted that is not in the table', () => {
    // Names passed to a sink, and names in [name, value] pairs. The source's type `MetricName` covers whatever these miss.
    const emitted = sources.flatMap(({ code }) => [
      ...[...code.matchAll(/\.add(?:Metric)?\(\s*'(\w+)'/g)].map(([, name]) => name!),
      ...[...code.matchAll(/\[\s*'([A-Z]\w+)',\s*[\w.]+\s*\]/g)].map(([, name]) => name!),
    ]);
    expect(emitted.length).toBeGreaterThanOrEqual(10);
    expect(TABLE).toEqual(expect.arrayContaining(emitted));
  });

  test('only one file writes the embedded metric format', () => {
    const emitters = sources.filter(({ code }) => /powertools\/metrics|putMetric|addMetric|_aws/i.test(code));
    expect(emitters.map(({ file }) => file)).toEqual(['lib/serverless/metric-line.ts']);
  });

  test.each(['always', 'scheduled'] as const)('the dashboard of mode %s shows exactly these metrics', (mode) => {
    expect(metricsShown(boardOf(monitor({ mode }).stack).widgets, 'Tenure')).toEqual(TABLE);
  });

  test('the dashboard of an election without any parts shows them too', () => {
    const stack = makeStack();
    new Monitoring(stack, 'Monitoring', { election: 'billing' });
    expect(metricsShown(boardOf(stack).widgets, 'Tenure')).toEqual(TABLE);
  });

  test('each alarm watches a single metric of this election', () => {
    for (const { Namespace, MetricName, Metrics, Dimensions } of Object.values(alarmsOf(monitor().stack))) {
      expect(Metrics).toBeUndefined();
      if (Namespace === 'AWS/SQS' || Namespace === 'AWS/Lambda') continue;
      expect(Namespace).toBe('Tenure');
      expect(TABLE).toContain(MetricName);
      expect(Dimensions[0]).toEqual({ Name: 'Election', Value: 'billing' });
    }
  });

  test('each metric has a method with its statistic, whose options cannot change the namespace or dimension', () => {
    const { monitoring } = monitor();
    for (const [name, { statistic }] of Object.entries(METRICS)) {
      const metric = monitoring[`metric${name as MetricName}`]();
      expect(metric).toMatchObject({ namespace: 'Tenure', metricName: name, statistic });
      expect(metric).toEqual(monitoring.metric(name as MetricName));
      expect(metric.period.toSeconds()).toBe(60);
    }
    const other = monitoring.metricTimeWithoutLeader({
      statistic: Stats.SUM,
      period: Duration.hours(1),
      dimensionsMap: { Election: 'other' },
    });
    expect(other).toMatchObject({ statistic: 'Sum', dimensions: { Election: 'billing' } });
    expect(other.period.toHours()).toBe(1);
  });
});

describe('alarms', () => {
  const limits = (stack: Stack) =>
    Object.fromEntries(
      Object.entries(alarmsOf(stack)).map(([name, alarm]) => [
        name,
        `${alarm.Statistic} of ${alarm.MetricName} ${alarm.ComparisonOperator} ${alarm.Threshold}, ` +
          `${alarm.DatapointsToAlarm} of ${alarm.EvaluationPeriods} periods of ${alarm.Period} s, ${alarm.TreatMissingData}`,
      ]),
    );
  const DEFAULT = {
    NoLeader: 'Maximum of LeaderSeen LessThanThreshold 1, 3 of 3 periods of 60 s, breaching',
    Flapping: 'Sum of Elections GreaterThanThreshold 5, 1 of 1 periods of 3600 s, notBreaching',
    MarginTooSmall: 'Minimum of LeaseLeft LessThanThreshold 2500, 2 of 10 periods of 60 s, notBreaching',
    NoStandby: 'Sum of Candidates LessThanThreshold 2, 5 of 5 periods of 60 s, breaching',
    NoTick: 'Sum of Ticks LessThanThreshold 1, 5 of 5 periods of 60 s, breaching',
    DeadLetters:
      'Maximum of ApproximateNumberOfMessagesVisible GreaterThanThreshold 0, 1 of 1 periods of 60 s, notBreaching',
    TermFell: 'Maximum of TermFell GreaterThanThreshold 0, 1 of 60 periods of 60 s, notBreaching',
    WorkFailed: 'Sum of WorkFailed GreaterThanThreshold 0, 1 of 15 periods of 60 s, notBreaching',
    CandidateErrors: 'Sum of Errors GreaterThanThreshold 0, 1 of 35 periods of 60 s, notBreaching',
    NotInvoked: 'Sum of Invocations LessThanThreshold 1, 36 of 36 periods of 60 s, breaching',
  };

  test('fire at these limits', () => {
    expect(limits(monitor().stack)).toEqual(DEFAULT);
  });

  test('in mode scheduled, noLeader waits longer and flapping is off by default', () => {
    const { Flapping, ...rest } = DEFAULT;
    const NoLeader = rest.NoLeader.replace('3 of 3', '5 of 5');
    expect(limits(monitor({ mode: 'scheduled' }).stack)).toEqual({ ...rest, NoLeader });
    expect(limits(monitor({ mode: 'scheduled', alarms: { flapping: { threshold: 70 } } }).stack)).toMatchObject({
      Flapping: Flapping.replace('5,', '70,'),
    });
  });

  test.each([
    [{ leaseMs: 60_000 }, '4 of 4', 15_000],
    [{ leaseMs: 900_000 }, '18 of 18', 225_000],
    [{ stepDownMs: 2_000, requestTimeoutMs: 500 }, '3 of 3', 2_500],
  ])('with timings of %j, noLeader needs %s minutes and the margin is %i ms', (timings, minutes, margin) => {
    const found = limits(monitor(timings).stack);
    expect(found.NoLeader).toContain(`${minutes} periods`);
    expect(found.MarginTooSmall).toContain(`LessThanThreshold ${margin},`);
  });

  test('wait while a new stack starts, and in full if their metric is reported meanwhile', () => {
    const { stack } = monitor({ fromTable: true });
    const warmUps = Object.entries(alarmsOf(stack)).flatMap(([name, { WarmUpConfiguration }]) =>
      WarmUpConfiguration ? [[name, WarmUpConfiguration]] : [],
    );
    expect(Object.fromEntries(warmUps)).toEqual({
      NoLeader: { WarmUpPeriodDurationInMinutes: 10, OnlyStartEvaluatingAfterWarmUpPeriodEnds: true },
      NoStandby: { WarmUpPeriodDurationInMinutes: 10 },
      NoTick: { WarmUpPeriodDurationInMinutes: 10 },
      NotInvoked: { WarmUpPeriodDurationInMinutes: 36 },
    });
  });

  test('with fromTable, include noLeader and none that needs meter()', () => {
    const servers = { functions: undefined, queues: undefined, fromTable: true };
    for (const candidatesExpected of [undefined, 2]) {
      const { alarms } = monitor({ ...servers, candidatesExpected }).monitoring;
      expect(Object.keys(alarms).sort()).toEqual(['flapping', 'marginTooSmall', 'noLeader', 'termFell']);
    }
    const template = new Synthesised(withNag(monitor(servers).stack));
    expect(template.permissions()['Monitoring/LeaderCheck/Check/Role']).toEqual([
      expect.stringMatching(/^logs:/),
      expect.stringMatching(/^dynamodb:GetItem on .*election#billing/),
    ]);
  });

  test('with coreAlarmsOnly, are the core alarms and those that are configured', () => {
    const { stack } = monitor({ coreAlarmsOnly: true, alarms: { workFailed: {} } });
    const { CandidateErrors, NotInvoked, ...rest } = DEFAULT;
    expect(limits(stack)).toEqual(rest);
  });

  test('notify the topic when they fire and when they clear', () => {
    for (const { AlarmActions, OKActions } of Object.values(alarmsOf(monitor().stack))) {
      expect(AlarmActions).toEqual([{ Ref: expect.stringContaining('Pager') }]);
      expect(OKActions).toEqual(AlarmActions);
    }
  });

  test('can each be disabled, tuned and rerouted', () => {
    const { stack, topic, monitoring } = monitor({
      alarms: {
        termFell: false,
        workFailed: false,
        candidateErrors: false,
        notInvoked: false,
        noTick: { topic: [] },
        noStandby: { threshold: 3, evaluationPeriods: 15, treatMissingData: TreatMissingData.IGNORE },
        marginTooSmall: { evaluationPeriods: 1 },
        flapping: { period: Duration.minutes(30), threshold: undefined },
        deadLetters: { evaluationPeriods: 10, datapointsToAlarm: 3 },
      },
    });
    expect(limits(stack)).toEqual({
      NoLeader: DEFAULT.NoLeader,
      NoTick: DEFAULT.NoTick,
      NoStandby: 'Sum of Candidates LessThanThreshold 3, 15 of 15 periods of 60 s, ignore',
      MarginTooSmall: DEFAULT.MarginTooSmall.replace('2 of 10', '1 of 1'),
      Flapping: DEFAULT.Flapping.replace('3600', '1800'),
      DeadLetters: DEFAULT.DeadLetters.replace('1 of 1', '3 of 10'),
    });
    expect(alarmsOf(stack).NoTick!.AlarmActions).toBeUndefined();
    expect(Object.keys(monitoring.alarms).sort()).toEqual([
      'deadLetters',
      'flapping',
      'marginTooSmall',
      'noLeader',
      'noStandby',
      'noTick',
    ]);
    const elsewhere = monitor({ topic: undefined, alarms: { noLeader: { topic: [topic, topic] } } });
    expect(elsewhere.monitoring.alarms.noLeader).toBeDefined();
    expect(elsewhere.monitoring.alarms.flapping).toBeDefined();
  });

  test('a rerouted alarm notifies only its own topic', () => {
    const { stack, monitoring } = monitor({ alarms: false });
    expect(monitoring.alarms).toEqual({});
    const mail = new Topic(stack, 'Mail');
    const pager = new Topic(stack, 'Other');
    new Monitoring(stack, 'Second', {
      election: 'other',
      topic: [pager, mail],
      dashboard: false,
      alarms: { noLeader: { topic: mail } },
    });
    const template = new Synthesised(stack);
    const actions = (name: string) =>
      (template.resources[`Second/${name}`]!.Properties.AlarmActions as unknown[]).map((ref) => template.text(ref));
    expect(actions('NoLeader')).toEqual(['Mail']);
    expect(actions('TermFell')).toEqual(['Other', 'Mail']);
  });

  test('are omitted if their metric is missing or they would always fire', () => {
    const bare = monitor({ functions: undefined, queues: undefined });
    expect(Object.keys(limits(bare.stack)).sort()).toEqual(['Flapping', 'MarginTooSmall', 'TermFell']);
    const servers = monitor({ functions: undefined, candidatesExpected: 2 }).monitoring.alarms;
    expect([servers.noLeader, servers.noStandby, servers.noTick].map(Boolean)).toEqual([true, true, false]);
    expect(monitor({ candidatesExpected: 1 }).monitoring.alarms.noStandby).toBeUndefined();
    expect(monitor({ candidatesExpected: 1, alarms: { noStandby: {} } }).monitoring.alarms.noStandby).toBeDefined();
    expect(monitor({ alarms: false }).monitoring.alarms).toEqual({});
  });

  test('with a standby counter, noStandby uses the count of the roster', () => {
    const stack = makeStack();
    const called = monitor({ functions: { standbyCounter: functionOf(stack, 'RollCall') } });
    expect(limits(called.stack).NoStandby).toBe(
      'Maximum of Standbys LessThanThreshold 1, 5 of 5 periods of 60 s, breaching',
    );
    const text = new Synthesised(called.stack).text(alarmsOf(called.stack).NoStandby!.AlarmDescription);
    expect(text).toContain('Fewer than 1 standbys were on the roster for 5 minutes');
    expect(text).toContain('aws lambda invoke --function-name Tenure-billing-RollCall-');
    expect(text).not.toContain('only Lambda candidates');
    const titles = boardOf(called.stack).widgets.map(({ properties }) => properties.title);
    expect(titles).toContain('Standbys on the roster');
    expect(titles).not.toContain('Candidates per minute');
    const both = monitor({
      functions: { standbyCounter: functionOf(stack, 'Other'), heartbeaters: [functionOf(stack, 'A')] },
    });
    expect(limits(both.stack).NoStandby).toContain('Standbys');
    const mixed = new Synthesised(both.stack).text(alarmsOf(both.stack).NoStandby!.AlarmDescription);
    expect(mixed).toContain('can take over, only Lambda candidates');
    expect(mixed.length).toBeLessThanOrEqual(1_024);
    const alone = { functions: { standbyCounter: functionOf(stack, 'Alone') }, candidatesExpected: 1 };
    expect(monitor(alone).monitoring.alarms.noStandby).toBeUndefined();
  });

  test('a standby counter is refused once noStandby uses another metric', () => {
    const { stack, monitoring } = monitor();
    expect(() => monitoring.addFunctions({ standbyCounter: functionOf(stack, 'Late') })).toThrow(
      'the alarm noStandby already exists and uses the metric Candidates. Pass `standbyCounter` to the constructor',
    );
    const without = monitor({ alarms: { noStandby: false } });
    expect(() => without.monitoring.addFunctions({ standbyCounter: functionOf(without.stack, 'Late') })).not.toThrow();
  });

  test('a function added later is monitored, and creates the missing alarms', () => {
    const { stack, monitoring } = monitor({
      functions: { heartbeaters: [] },
      queues: undefined,
      candidatesExpected: 0,
    });
    expect(monitoring.alarms.noTick).toBeUndefined();
    monitoring.addFunctions({ heartbeaters: [functionOf(stack, 'D')] });
    monitoring.addFunctions({ heartbeaters: [functionOf(stack, 'E')], publisher: functionOf(stack, 'F') });
    expect(monitoring.alarms.noTick).toBeDefined();
    const { widgets } = boardOf(stack);
    const errors = widgets.find(({ properties }) => properties.title === 'Functions: errors')!;
    expect(JSON.stringify(errors)).toMatch(/\/D.*\/E.*Publisher/);
    const status = widgets.find(({ type }) => type === 'alarm')!;
    expect(status.properties.alarms).toHaveLength(Object.keys(new Synthesised(stack).of(ALARM)).length);
    expect(JSON.stringify(alarmsOf(stack).NoLeader)).toContain('Tenure-billing-D');
  });

  test('no standby is expected until there is a second candidate', () => {
    const stack = makeStack();
    const functions = { heartbeaters: [functionOf(stack, 'A')] };
    const monitoring = new Monitoring(stack, 'Monitoring', { election: 'billing', functions });
    expect(monitoring.alarms.noStandby).toBeUndefined();
    monitoring.addFunctions({ heartbeaters: [functionOf(stack, 'B')] });
    expect(monitoring.alarms.noStandby).toBeDefined();
  });

  test('describe their meaning and first step within the length limit of CloudWatch', () => {
    const all = { heartbeaters: [functionOf(makeStack(), 'A')], standbyCounter: functionOf(makeStack(), 'RollCall') };
    const variants: Partial<MonitoringProps>[] = [{ mode: 'always' }, { mode: 'scheduled' }, { functions: all }];
    for (const variant of variants) {
      const { stack } = monitor({ ...variant, election: 'e'.repeat(64), alarms: { flapping: {} } });
      const template = new Synthesised(stack);
      const alarms = Object.entries(alarmsOf(stack));
      expect(alarms).toHaveLength(10);
      for (const [name, { AlarmDescription }] of alarms) {
        // Give unresolved names their maximum length.
        const text = template.text(AlarmDescription).replace(/Real\/Table/g, 'T'.repeat(80));
        expect(text, name).toMatch(/^Election e{64}\. .* FIRST/s);
        expect(text.length, `${name}: ${text}`).toBeLessThanOrEqual(1_024);
      }
    }
  });

  test('include the election, the tuned limits and ready-to-run commands', () => {
    const { stack } = monitor({ alarms: { noLeader: { evaluationPeriods: 7 }, flapping: { threshold: 2 } } });
    const template = new Synthesised(stack);
    const text = (name: string) => template.text(alarmsOf(stack)[name]!.AlarmDescription);
    expect(text('NoLeader')).toContain('No leader was seen for 7 minutes');
    expect(text('NoLeader')).toContain(
      `aws dynamodb get-item --consistent-read --table-name Real/Table --key '{"pk":{"S":"election#billing"},"sk":{"S":"leader"}}'`,
    );
    expect(text('NoLeader')).toContain('aws lambda invoke --function-name Tenure-billing-A-');
    expect(text('Flapping')).toContain('More than 2 leaders were elected within the last hour');
    expect(text('MarginTooSmall')).toContain('less than 2500 ms of the lease left in 2 of the last 10 minutes');
    expect(text('NoTick')).toMatch(
      /aws scheduler list-schedules --query "Schedules\[\?Target\.Arn=='[^']*:function:Tenure-billing-A-[^']*'\]"/,
    );
    expect(text('DeadLetters')).toContain('/dead-letters-');
  });
});

describe('the dashboard', () => {
  const variants: [string, Partial<MonitoringProps>][] = [
    ['everything', {}],
    ['nothing but the election', { functions: undefined, queues: undefined, table: undefined, changes: undefined }],
    ['no alarms and no publisher', { alarms: false, changes: undefined, functions: { heartbeaters: [] } }],
    [
      'only a dead-letter queue',
      { queues: { deadLetters: Queue.fromQueueArn(makeStack(), 'Q', 'arn:aws:sqs:us-east-1:123456789012:q') } },
    ],
  ];

  test.each(variants)('with %s: rows are full, nothing overlaps, and titles are unique', (_, props) => {
    const { widgets } = boardOf(monitor(props).stack);
    const cells = new Set<string>();
    const widths = new Map<number, number>();
    for (const { x, y, width, height, type, properties } of widgets) {
      expect(Math.min(x, y)).toBeGreaterThanOrEqual(0);
      expect(x + width).toBeLessThanOrEqual(24);
      // Narrower widgets cut off titles and numbers.
      expect(width).toBeGreaterThanOrEqual(6);
      widths.set(y, (widths.get(y) ?? 0) + width);
      for (let column = x; column < x + width; column += 1) {
        for (let line = y; line < y + height; line += 1) {
          const cell = `${column},${line}`;
          expect(cells.has(cell), `${properties.title} at ${cell}`).toBe(false);
          cells.add(cell);
        }
      }
      // About five characters of a title fit in a column.
      if (type !== 'text') expect(properties.title!.length, properties.title).toBeLessThanOrEqual(width * 5);
    }
    expect([...widths.values()].every((width) => width === 24)).toBe(true);
    const titles = widgets.map(({ properties }) => properties.title).filter((title) => title !== undefined);
    expect(new Set(titles).size).toBe(titles.length);
  });

  test('shows the leader first, then the alarms', () => {
    const { widgets } = boardOf(monitor().stack);
    expect(widgets.slice(0, 10).map(({ type, properties }) => [type, properties.title])).toEqual([
      ['log', 'Leader'],
      ['log', 'Since'],
      ['log', 'Last failover (ms)'],
      ['text', undefined],
      ['alarm', 'Alarms'],
      ['metric', 'Has a leader (1: yes, 0: no)'],
      ['metric', 'Term'],
      ['metric', 'Candidates per minute'],
      ['metric', 'Leaderless time in 24 hours'],
      ['log', 'Leader history (newest first, without relays)'],
    ]);
    expect(widgets[3]!.properties.markdown).toContain('# Tenure: election billing');
    expect(widgets[4]!.properties.alarms).toHaveLength(14);
  });

  test('keeps a range of its own for each single value, so that old data does not pass for the current state', () => {
    const values = boardOf(monitor().stack).widgets.filter(({ properties }) => properties.view === 'singleValue');
    expect(values.map(({ properties }) => properties.start)).toEqual(['-PT15M', '-P14D', '-PT15M', '-PT24H']);
  });

  test('has an address in the console of its partition', () => {
    const urlIn = (region: string, dashboard?: false) =>
      new Monitoring(makeStack({ region }), 'Monitoring', { election: 'billing', dashboard }).dashboardUrl;
    expect(urlIn('eu-west-1')).toContain('https://console.aws.amazon.com/cloudwatch/home?region=eu-west-1#dashboards:');
    expect(urlIn('cn-north-1')).toContain('https://console.amazonaws.cn/');
    expect(urlIn('eu-west-1', false)).toBeUndefined();
  });

  test.each(['always', 'scheduled'] as const)(
    'reads the changes of mode %s from fields that the publisher logs',
    (mode) => {
      const { widgets } = boardOf(monitor({ mode }).stack);
      const queries = widgets.filter(({ type }) => type === 'log').map(({ properties }) => properties.query!);
      expect(queries).toHaveLength(4);
      const [now, , , changes] = queries;
      expect(changes).toContain("SOURCE '/publisher' | fields @timestamp, message, term, holder, previous, reason\n");
      expect(changes).toMatch(/sort @timestamp desc, term desc, beat desc\n\| limit 20$/);
      expect(now).toMatch(/limit 1$/);
      const logged = new Set(Object.values(LEADERSHIP_EVENT_SCHEMAS).flatMap((schema) => Object.keys(schema.shape)));
      const grammar = 'fields filter sort limit desc and or not in as since ispresent fromMillis timestamp'.split(' ');
      for (const query of queries) {
        expect(query).toContain('election = "billing"');
        for (const [, text] of query.matchAll(/"(Leader \w+)"/g))
          expect(Object.values({ ...LEADERSHIP_EVENTS, ...LEADER_CHECK_MESSAGES })).toContain(text);
        const [, ...lines] = query.split(' | fields ');
        const words = lines
          .join('')
          .replace(/"[^"]*"/g, '')
          .match(/[a-z]\w*/gi)!;
        const fields = words.filter((word) => !grammar.includes(word) && word !== 'message');
        expect([...logged]).toEqual(expect.arrayContaining(fields));
      }
    },
  );

  test('marks the step-down time and the alarm thresholds', () => {
    const { widgets } = boardOf(monitor({ alarms: { marginTooSmall: { threshold: 1_700 }, noStandby: false } }).stack);
    const lines = (title: string) =>
      widgets
        .find(({ properties }) => properties.title === title)!
        .properties.annotations?.horizontal?.map(({ value, label }) => `${label}: ${value}`);
    expect(lines('Lease left at heartbeats (ms)')).toEqual(['step-down: 1000', 'alarm below: 1700']);
    expect(lines('Liveness per minute')).toBeUndefined();
  });

  test('labels a heartbeater with the id of its candidate, not with its position', () => {
    const stack = makeStack();
    new ServerlessElection(stack, 'Billing', {
      election: 'billing',
      candidates: [{ id: 'spare' }, { id: 'billing-a' }],
    });
    const errors = boardOf(stack).widgets.find(({ properties }) => properties.title === 'Functions: errors');
    expect(JSON.stringify(errors)).toMatch(/"spare".*"billing-a"/);
  });

  test('shows the health of queues, functions, stream and table', () => {
    const { widgets } = boardOf(monitor().stack);
    const shown = JSON.stringify(widgets);
    for (const name of [
      'ApproximateNumberOfMessagesDelayed',
      'ApproximateNumberOfMessagesVisible',
      'ApproximateAgeOfOldestMessage',
      'Errors',
      'Throttles',
      'Duration',
      'ConcurrentExecutions',
      'IteratorAge',
      'ConsumedWriteCapacityUnits',
      'WriteThrottleEvents',
      'ConditionalCheckFailedRequests',
    ]) {
      expect(shown).toContain(`"${name}"`);
    }
  });

  test('can be named, given a time range, extended and disabled', () => {
    const { stack, monitoring } = monitor({ dashboard: { name: 'billing_leader', interval: Duration.hours(3) } });
    const { widgets } = boardOf(stack);
    const bottom = Math.max(...widgets.map(({ y, height }) => y + height));
    monitoring.dashboard!.addWidgets(new TextWidget({ markdown: 'mine', width: 24, height: 1 }));
    const more = monitor({ dashboard: { name: 'billing_leader', interval: Duration.hours(3) } });
    more.monitoring.dashboard!.addWidgets(new TextWidget({ markdown: 'mine', width: 24, height: 1 }));
    const board = boardOf(more.stack);
    expect(board.start).toBe('-PT3H');
    expect(board.widgets.at(-1)).toMatchObject({ y: bottom, properties: { markdown: 'mine' } });
    expect(new Synthesised(more.stack).only('AWS::CloudWatch::Dashboard').DashboardName).toBe('billing_leader');
    const without = monitor({ dashboard: false });
    expect(without.monitoring.dashboard).toBeUndefined();
    expect(new Synthesised(without.stack).of('AWS::CloudWatch::Dashboard')).toEqual({});
  });
});

describe.each<[string, (stack: Stack, dashboard?: DashboardSettings) => unknown]>([
  ['an election', (stack, dashboard) => new Monitoring(stack, 'Monitoring', { election: 'billing', dashboard })],
  [
    'an election with log queries',
    (stack, dashboard) => new ServerlessElection(stack, 'Billing', { election: 'billing', monitoring: { dashboard } }),
  ],
  [
    'an election that is read from its table',
    (stack, dashboard) => {
      const table = new LeaseTable(stack, 'Leases');
      return new Monitoring(stack, 'Monitoring', { election: 'billing', table, fromTable: true, dashboard });
    },
  ],
  ['a cluster', (stack, dashboard) => new TenureCluster(stack, 'Shop', { cluster: 'shop', monitoring: { dashboard } })],
  ['a cell', (stack, dashboard) => new Cell(stack, 'Shop', { cell: 'shop', monitoring: { dashboard } })],
])('the dashboard of %s', (_, create) => {
  // Regression: CloudWatch lengthened the period of the cell's graphs, which then showed multiples of the per-minute sums.
  test('keeps the period of its graphs, and ends with a legend', () => {
    const stack = makeStack();
    create(stack);
    const { periodOverride, widgets } = boardOf(stack);
    expect(periodOverride).toBe('inherit');
    expect(widgets.at(-1)!.properties.markdown).toMatch(/^Metric \| Meaning\n/);
  });

  // Logs Insights bills by the dashboard's range, and a widget with a range of its own ignores the time picker.
  test.each([
    ['one day', undefined, '-P1D'],
    ['the given interval', Duration.days(7), '-P7D'],
  ])('opens with %s, and its graphs follow the time picker', (_, interval, expected) => {
    const stack = makeStack();
    create(stack, { interval });
    const { start, widgets } = boardOf(stack);
    const graphs = widgets.map(({ properties }) => properties).filter(({ view }) => view === 'timeSeries');
    expect(graphs).not.toEqual([]);
    expect(graphs.filter((graph) => graph.start !== undefined).map(({ title }) => title)).toEqual([]);
    expect(start).toBe(expected);
  });

  test('accepts a name that is resolved at deployment, and refuses an invalid one', () => {
    expect(() => create(makeStack(), { name: `${Aws.STACK_NAME}-tenure` })).not.toThrow();
    expect(() => create(makeStack(), { name: 'my board' })).toThrow('`dashboard.name` must be letters, digits');
  });
});

test('cdk-nag finds nothing', () => {
  expect(() => new Synthesised(withNag(monitor().stack))).not.toThrow();
  expect(() => new Synthesised(withNag(monitor({ mode: 'scheduled', topic: undefined }).stack))).not.toThrow();
});

test.each<[Record<string, unknown>, string]>([
  [{ election: 'a b' }, 'the name of an election must be'],
  [{ mode: 'sometimes' }, "`mode` must be 'always' or 'scheduled', but is \"sometimes\"."],
  [{ renewMs: 5_000 }, 'these timings cannot survive one lost heartbeat'],
  [{ fromTable: 'yes' }, '`fromTable` must be true or false, but is "yes".'],
  [{ fromTable: true, table: undefined }, '`fromTable` needs `table`.'],
  [{ candidatesExpected: -1 }, '`candidatesExpected` must be a whole number'],
  [{ alarms: { noLeaders: {} } }, 'there is no alarm "noLeaders". Known alarms: noLeader, flapping, marginTooSmall,'],
  [
    { alarms: { noLeader: { treshold: 1 } } },
    '`alarms.noLeader` has no setting "treshold". Known settings: threshold, period,',
  ],
  [{ alarms: { noLeader: true } }, '`alarms.noLeader` must be false or an object, but is true.'],
  [{ alarms: { noLeader: { threshold: '1' } } }, '`alarms.noLeader.threshold` must be a number, but is "1".'],
  [{ alarms: { noLeader: { period: Duration.seconds(10) } } }, '`alarms.noLeader.period` must be whole minutes'],
  [{ alarms: { noLeader: { evaluationPeriods: 1_441 } } }, 'must be a whole number from 1 to 1440'],
  [{ alarms: { flapping: { evaluationPeriods: 169 } } }, 'must be a whole number from 1 to 168'],
  [
    { alarms: { noTick: { datapointsToAlarm: 6 } } },
    '`alarms.noTick.datapointsToAlarm` must be a whole number from 1 to 5',
  ],
  [{ dashboard: { name: 'my board' } }, '`dashboard.name` must be letters, digits, `-` and `_`, but is "my board".'],
])('%j is refused, with what was expected', (props, message) => {
  expect(() => monitor(props as Partial<MonitoringProps>)).toThrow(message);
  expect(() => monitor(props as Partial<MonitoringProps>)).toThrow('Tenure, at Stack/Monitoring');
});

describe('alarms that notify nobody', () => {
  const reports = (stack: Stack) => {
    const annotations = Annotations.fromStack(stack);
    annotations.hasNoWarning('*', Match.stringLikeRegexp('notify nobody')); // `cdk synth --strict` would fail
    return annotations
      .findInfo('*', Match.stringLikeRegexp('notify nobody'))
      .map(({ id, entry }) => `${id}: ${String(entry.data).split('.')[0]}`);
  };

  test('are reported at synthesis and on the dashboard, for an election, a cluster and a cell', () => {
    const { stack } = monitor({ topic: undefined });
    new TenureCluster(stack, 'Shop', { cluster: 'shop' }).addPool('sums');
    new Cell(stack, 'Cell', { cell: 'shop' });
    expect(reports(stack).sort()).toEqual([
      '/Stack/Cell/Monitoring: 4 of 4 alarms will notify nobody',
      '/Stack/Monitoring: 14 of 14 alarms will notify nobody',
      '/Stack/Shop/Monitoring: 7 of 7 alarms will notify nobody',
    ]);
    expect(JSON.stringify(new Synthesised(stack).json)).toContain('14 of 14 alarms will notify nobody: set monitoring');
  });

  test('do not include those with a topic, or with an action that was added later', () => {
    expect(reports(monitor().stack)).toEqual([]);
    const { stack, topic, monitoring } = monitor({ topic: undefined });
    monitoring.alarms.noLeader!.addAlarmAction(new SnsAction(topic));
    expect(reports(stack)).toEqual(['/Stack/Monitoring: 13 of 14 alarms will notify nobody']);
  });

  test('are not reported once that is acknowledged', () => {
    const { stack } = monitor({ topic: undefined });
    CoreAnnotations.of(stack).acknowledgeInfo('tenure:alarms-notify-nobody');
    expect(reports(stack)).toEqual([]);
  });
});
