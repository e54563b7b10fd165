/** Makes alarms from the table of alarms and the user's settings. */

import { Alarm, ComparisonOperator, type IAlarmAction, Metric, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import type { ITopic } from 'aws-cdk-lib/aws-sns';
import { Duration, Lazy } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { checkWhole, refusal, show } from '../shared/errors.js';
import type { AlarmName } from './alarm-names.js';
import { describeWithin } from './description.js';
import { letAlarmsIn } from './topics.js';

/** The condition of an alarm: its defaults, or the result of the user's tuning. */
interface Limits {
  readonly threshold: number;
  readonly period: Duration;
  readonly evaluationPeriods: number;
  readonly datapointsToAlarm: number;
  readonly treatMissingData: TreatMissingData;
}

/** An entry in a table of alarms. Each watches one metric: metric math and composite alarms cost more and are harder to diagnose. */
export interface AlarmSpec extends Limits {
  readonly metric: Metric;
  readonly comparison: ComparisonOperator;
  /** Returns the meaning and the first steps. `when` is the evaluation window in words. Called at synthesis. */
  readonly describe: (limits: Limits, when: string) => string;
}

/** Fires when `datapointsToAlarm` of the last `evaluationPeriods` minutes breach the threshold. */
export const minutes = (datapointsToAlarm: number, evaluationPeriods: number = datapointsToAlarm) => ({
  period: Duration.minutes(1),
  evaluationPeriods,
  datapointsToAlarm,
});

/** Fires above the threshold. Missing data is healthy. */
export const above = (threshold: number) => ({
  comparison: ComparisonOperator.GREATER_THAN_THRESHOLD,
  threshold,
  treatMissingData: TreatMissingData.NOT_BREACHING,
});

/** Fires below the threshold, and when data is missing. */
export const belowOrMissing = (threshold: number) => ({
  comparison: ComparisonOperator.LESS_THAN_THRESHOLD,
  threshold,
  treatMissingData: TreatMissingData.BREACHING,
});

/** The settings of an alarm; what is left out keeps its default. */
export interface AlarmSettings {
  /** In the unit of its metric. */
  readonly threshold?: number;
  /** Whole minutes. All periods of an evaluation together: at most a day, or a week with periods of an hour and more. */
  readonly period?: Duration;
  /** How many of the last periods are looked at. */
  readonly evaluationPeriods?: number;
  /** How many of them must be beyond the threshold. Default: all, if the alarm by default needs all. */
  readonly datapointsToAlarm?: number;
  /** What a period without a value counts as. */
  readonly treatMissingData?: TreatMissingData;
  /** Where this alarm is sent, instead of where all are. None: `[]`. */
  readonly topic?: ITopic | readonly ITopic[];
  /** What else it does when it begins and when it ends, instead of what all do: any action of CloudWatch. None: `[]`. */
  readonly actions?: IAlarmAction | readonly IAlarmAction[];
  /** Its name in CloudWatch. Default: CloudFormation makes one. */
  readonly name?: string;
  /** Replaces the description, which says what the alarm means and what to do first. */
  readonly description?: string;
  /** Begins the description, in brackets, e.g. `SEV2`: pagers route by it. Default: none. */
  readonly severity?: string;
  /** A link at the end of the description. Default: that of all alarms, or none. */
  readonly runbook?: string;
}

/** The alarms: `false` leaves one out, settings tune it. */
export type AlarmsSettings<Name extends string = AlarmName> = { readonly [name in Name]?: false | AlarmSettings };

const SETTINGS: ReadonlySet<string> = new Set<keyof AlarmSettings>([
  'threshold',
  'period',
  'evaluationPeriods',
  'datapointsToAlarm',
  'treatMissingData',
  'topic',
  'actions',
  'name',
  'description',
  'severity',
  'runbook',
]);
/** In minutes. */
const DAY = 1_440;

/** Refuses unknown alarms and settings: a misspelt name would leave an alarm as it was, unnoticed. */
export function checkAlarms(scope: Construct, alarms: object, names: readonly string[]): void {
  for (const [name, settings] of Object.entries(alarms)) {
    if (!names.includes(name)) {
      throw refusal(scope, `there is no alarm ${show(name)}. There are: ${names.join(', ')}.`);
    }
    if (settings === undefined || settings === false) continue;
    if (typeof settings !== 'object' || settings === null) {
      throw refusal(scope, `\`alarms.${name}\` must be false or settings, but is ${show(settings)}.`);
    }
    const unknown = Object.keys(settings).filter((key) => !SETTINGS.has(key));
    if (unknown.length === 0) continue;
    const known = [...SETTINGS].join(', ');
    throw refusal(scope, `\`alarms.${name}\` has no ${unknown.map(show).join(', ')}. Known are: ${known}.`);
  }
}

interface AlarmProps {
  /** The key in the table of alarms and in the user's settings. */
  readonly name: string;
  /** The start of the description. */
  readonly subject: string;
  readonly spec: AlarmSpec;
  readonly settings: AlarmSettings;
}

/** Creates an alarm from its spec and the user's settings. */
export function makeAlarm(scope: Construct, id: string, { name, subject, spec, settings }: AlarmProps): Alarm {
  const limits = limitsOf(scope, name, spec, settings);
  const { threshold, evaluationPeriods, datapointsToAlarm, treatMissingData, period } = limits;
  const { severity, runbook, description } = settings;
  const before = `${severity ? `[${severity}] ` : ''}${subject}. `;
  const after = runbook ? ` Runbook: ${runbook}` : '';
  const alarm = new Alarm(scope, id, {
    alarmName: settings.name,
    metric: plain(spec.metric, period),
    comparisonOperator: spec.comparison,
    threshold,
    evaluationPeriods,
    datapointsToAlarm,
    treatMissingData,
    alarmDescription: Lazy.string({
      produce: () => describeWithin(before, description ?? spec.describe(limits, whenOf(limits)), after),
    }),
  });
  // The end of an alarm is reported as well.
  const topics = [settings.topic ?? []].flat() as ITopic[];
  for (const topic of topics) letAlarmsIn(scope, topic);
  const others = [settings.actions ?? []].flat() as IAlarmAction[];
  for (const action of [...topics.map((topic) => new SnsAction(topic)), ...others]) {
    alarm.addAlarmAction(action);
    alarm.addOkAction(action);
  }
  return alarm;
}

/** Without its label, because with one CDK would write the form of metric math. */
function plain({ namespace, metricName, dimensions, statistic }: Metric, period: Duration): Metric {
  return new Metric({ namespace, metricName, dimensionsMap: dimensions as Record<string, string>, statistic, period });
}

/** The spec as it was tuned, checked. */
function limitsOf(scope: Construct, name: string, spec: AlarmSpec, settings: AlarmSettings): Limits {
  const { threshold, period, evaluationPeriods, treatMissingData } = { ...spec, ...definedOf(settings) };
  const all = spec.datapointsToAlarm === spec.evaluationPeriods;
  const most = Math.min(spec.datapointsToAlarm, evaluationPeriods);
  const { datapointsToAlarm = all ? evaluationPeriods : most } = settings;
  const what = `alarms.${name}`;
  if (typeof threshold !== 'number' || !Number.isFinite(threshold)) {
    throw refusal(scope, `\`${what}.threshold\` must be a number, but is ${show(threshold)}.`);
  }
  const periodMinutes = period.toMinutes({ integral: false });
  if (!Number.isInteger(periodMinutes) || periodMinutes < 1 || periodMinutes > DAY) {
    throw refusal(
      scope,
      `\`${what}.period\` must be whole minutes, from 1 to ${DAY}, but is ${period.toHumanString()}.`,
    );
  }
  const longest = periodMinutes < 60 ? DAY : 7 * DAY;
  checkWhole(scope, `${what}.evaluationPeriods`, evaluationPeriods, 1, Math.floor(longest / periodMinutes));
  checkWhole(scope, `${what}.datapointsToAlarm`, datapointsToAlarm, 1, evaluationPeriods);
  return { threshold, period, evaluationPeriods, datapointsToAlarm, treatMissingData };
}

/** Without what was given as `undefined`, which would hide the default. */
function definedOf(settings: AlarmSettings): AlarmSettings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

/** The time that an alarm looks at, as words: `for 5 minutes`, `in 2 of the last 10 minutes`, `within the last hour`. */
function whenOf({ period, evaluationPeriods, datapointsToAlarm }: Limits): string {
  const periodMinutes = period.toMinutes();
  const [count, unit] = periodMinutes % 60 === 0 ? [periodMinutes / 60, 'hour'] : [periodMinutes, 'minute'];
  const span = (number: number) => (number === 1 ? unit : `${number} ${unit}s`);
  if (evaluationPeriods === 1) return `within the last ${span(count)}`;
  if (datapointsToAlarm === evaluationPeriods) return `for ${span(count * evaluationPeriods)}`;
  const each = count === 1 ? `${evaluationPeriods} ${unit}s` : `${evaluationPeriods} periods of ${span(count)}`;
  return `in ${datapointsToAlarm} of the last ${each}`;
}
