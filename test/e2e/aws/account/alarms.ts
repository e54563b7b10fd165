/** Checks a stack's alarms by their history, which also shows an alarm that fired and has cleared. */
import { attempt, type Call, type Checking, eventually, settle } from './checking.js';

export const QUIET_START = 'no alarm fires at the start';
export const FAILURE_ALARM = 'an alarm fires for the failed job';

const NO_EVALUATION = 'the emulator makes no metrics from logs, so it evaluates no alarm';
/** The longest warm-up is ten minutes, and has started during the deployment. */
const EVALUATION_LIMIT_MS = 11 * 60_000;
const FIRING_LIMIT_MS = 6 * 60_000;

interface MetricAlarm {
  readonly AlarmName: string;
  readonly MetricName?: string;
  readonly Dimensions?: readonly { readonly Name: string; readonly Value: string }[];
  readonly StateValue: 'OK' | 'ALARM' | 'INSUFFICIENT_DATA';
}

interface History {
  readonly AlarmHistoryItems?: readonly { readonly Timestamp: number; readonly HistoryData: string }[];
  readonly NextToken?: string;
}

interface Alarm extends MetricAlarm {
  /** Each change to `ALARM`, in epoch ms. */
  readonly firings: readonly { readonly at: number; readonly reason: string }[];
}

/** A fault that the run has caused, and for which an alarm is right to fire. */
export interface Provoked {
  readonly metric: string;
  /** The value of one of the metric's dimensions. */
  readonly of: string;
  /** In epoch ms, by a clock of AWS. */
  readonly since: number;
}

/** An alarm that is still warming up proves nothing, so this waits until each has been evaluated. */
export function checkQuietStart(
  checking: Checking,
  names: readonly string[],
  provoked: readonly Provoked[],
): Promise<void> {
  const { report, call, isEmulated } = checking;
  const falseFirings = (alarms: readonly Alarm[]) =>
    alarms.flatMap((alarm) =>
      alarm.firings
        .filter(({ at }) => !provoked.some((fault) => isProvoked(alarm, at, fault)))
        .map(({ reason }) => `${alarm.AlarmName}: ${reason}`),
    );
  // The history may lag behind the state.
  const undecided = (alarms: readonly Alarm[]) =>
    alarms.filter(({ StateValue, firings }) => StateValue !== 'OK' && firings.length === 0);
  return attempt(report, QUIET_START, async () => {
    const alarms = await settle(
      () => readAlarms(call, names),
      (read) => falseFirings(read).length > 0 || undecided(read).length === 0,
      isEmulated ? 0 : EVALUATION_LIMIT_MS,
    );
    const fired = falseFirings(alarms);
    const open = undecided(alarms).map(({ AlarmName, StateValue }) => `${AlarmName} (${StateValue})`);
    if (fired.length > 0) report.check(QUIET_START, false, fired.join('; '));
    else if (isEmulated) report.unchecked(QUIET_START, NO_EVALUATION);
    else if (open.length > 0) report.unchecked(QUIET_START, `none has fired, but these are undecided: ${open}`);
    else report.check(QUIET_START, true);
  });
}

export function checkFailureAlarm(checking: Checking, names: readonly string[], failure: Provoked): Promise<void> {
  return eventually(checking, {
    what: FAILURE_ALARM,
    limitMs: FIRING_LIMIT_MS,
    unlessEmulated: NO_EVALUATION,
    async faults() {
      const alarms = await readAlarms(checking.call, names);
      if (alarms.some((alarm) => alarm.firings.some(({ at }) => isProvoked(alarm, at, failure)))) return [];
      return alarms.map(({ AlarmName, StateValue }) => `${AlarmName} is ${StateValue}`);
    },
  });
}

function isProvoked({ MetricName, Dimensions = [] }: MetricAlarm, at: number, fault: Provoked): boolean {
  return MetricName === fault.metric && Dimensions.some(({ Value }) => Value === fault.of) && at >= fault.since;
}

async function readAlarms(call: Call, names: readonly string[]): Promise<Alarm[]> {
  // Without names, CloudWatch would list the alarms of the whole account.
  if (names.length === 0) throw new Error('The stack has no alarm.');
  const input = { AlarmNames: names, MaxRecords: 100 };
  const { MetricAlarms = [] } = await call<{ MetricAlarms?: MetricAlarm[] }>('monitoring', 'DescribeAlarms', input);
  const missing = names.filter((name) => !MetricAlarms.some(({ AlarmName }) => AlarmName === name));
  if (missing.length > 0) throw new Error(`CloudWatch does not list the alarms ${missing.join(', ')}.`);
  const alarms: Alarm[] = [];
  // One at a time, because the account's quota is a few requests a second.
  for (const alarm of MetricAlarms) alarms.push({ ...alarm, firings: await firingsOf(call, alarm.AlarmName) });
  return alarms;
}

async function firingsOf(call: Call, AlarmName: string): Promise<Alarm['firings']> {
  const firings: Alarm['firings'][number][] = [];
  let NextToken: string | undefined;
  do {
    const input = { AlarmName, HistoryItemType: 'StateUpdate', NextToken };
    const page: History = await call('monitoring', 'DescribeAlarmHistory', input);
    for (const { Timestamp, HistoryData } of page.AlarmHistoryItems ?? []) {
      const { newState } = JSON.parse(HistoryData) as { newState: { stateValue: string; stateReason: string } };
      if (newState.stateValue === 'ALARM') firings.push({ at: 1_000 * Timestamp, reason: newState.stateReason });
    }
    NextToken = page.NextToken;
  } while (NextToken);
  return firings;
}
