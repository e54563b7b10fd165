/** Formats simulation results. The output depends only on the results, so it is reproducible. */

import { formatDuration, formatSeconds } from '../../../../base/durations.js';
import { resolveTimings } from '../../../../lease/timing.js';
import type { Cause } from '../../../../simulation/election/failovers.js';
import type { PlannedDeployment, Settings } from '../../../../simulation/election/settings.js';
import { MAX_IDLE_READS, type Totals } from '../../../../simulation/election/totals.js';
import type { LogEntry, LogKind } from '../../../../simulation/kernel/event-log.js';
import type { Style } from '../../../output/style.js';
import { inColumns } from '../../../output/style.js';

export const grouped = (n: number): string => Math.round(n).toLocaleString('en');

/** The totals of many simulations. */
export function totalsLines(totals: Totals): string[] {
  const { sums, readsAtRest, violated } = totals;
  return inColumns([
    ['elections', grouped(sums.elections)],
    ['relays', grouped(sums.relays)],
    ['simulated time', longTime(sums.simulatedMs)],
    ['events', grouped(sums.events)],
    ['fenced writes rejected', grouped(sums.refusedStamps)],
    ...injectedRows(totals),
    ['idle reads per heartbeat and standby', readsAtRest === undefined ? 'none seen' : readsAtRest.toFixed(3)],
    ['simulations with a violation', grouped(violated.length)],
  ]);
}

/** The count of each injected fault. */
const injectedRows = ({ injected }: Totals): string[][] =>
  injected.map(([kind, count]) => [`  ${kind}`, grouped(count)]);

/** The fault counts of one simulation. */
export function injectedLines(totals: Totals): string[] {
  const rows = injectedRows(totals);
  return rows.length === 0 ? ['no faults injected'] : ['injected faults', ...inColumns(rows)];
}

const YEAR_MS = 31_557_600_000;
const longTime = (ms: number): string =>
  ms >= YEAR_MS / 10 ? `${(ms / YEAR_MS).toFixed(2)} years` : formatDuration(ms);

const AFTER: Readonly<Record<Cause, string>> = {
  crash: 'a crash',
  standstill: 'a pause',
  expired: 'a lease expiry',
  revoked: 'a revocation',
  resigned: 'a resignation',
  'handed over': 'a hand-over',
};

/** @param inMs report times instead of multiples of the lease; only meaningful if all leases were equal */
export function failoverLines(totals: Totals, inMs: boolean): string[] {
  const rows = totals.spreads.map(({ cause, times, ms, leases }) => {
    const shown = inMs
      ? [ms.p50, ms.p90, ms.max].map(preciseMs)
      : [leases.p50, leases.p90, leases.max].map((n) => `${n.toFixed(2)} leases`);
    return [AFTER[cause], grouped(times), ...shown];
  });
  if (rows.length === 0) return ['no failovers'];
  return inColumns([['NO LEADER AFTER', 'TIMES', 'P50', 'P90', 'MAX'], ...rows]);
}

/** Precise to 10 ms, so that timings can be compared. */
const preciseMs = (ms: number): string => (ms < 995 ? `${Math.round(ms)} ms` : formatSeconds(ms, 2));

export const IDLE_READS_VIOLATION = `S12: more than ${MAX_IDLE_READS} reads per heartbeat and standby while idle`;

const COLOURS: Partial<Record<LogKind, 'yellow' | 'green' | 'red' | 'bold' | 'dim'>> = {
  fault: 'yellow',
  relief: 'dim',
  record: 'dim',
  elected: 'green',
  failover: 'bold',
  violation: 'red',
};

/** The timeline of one simulation, one line per entry. */
export function timelineLines(timeline: readonly LogEntry[], style: Style): string[] {
  return timeline.map(({ atMs, kind, what }) => {
    const colour = COLOURS[kind];
    return `${formatSeconds(atMs, 3).padStart(10)}  ${colour === undefined ? what : style[colour](what)}`;
  });
}

/** Precise to the millisecond, because candidates can act within one. */

export function faultsOn({ faults }: Settings): string[] {
  const all = Object.entries(faults);
  return all.filter(([, rate]) => rate > 0).map(([fault]) => fault);
}

/** The settings of one simulation. */
export function settingsLines(settings: Settings): string[] {
  const { leaseMs, processes, functions, bias, notices, succession } = settings;
  const candidates = [counted(processes, 'process', 'processes'), counted(functions, 'function', 'functions')];
  const { renewMs } = resolveTimings({ leaseMs, renewMs: settings.renewMs, drift: settings.drift });
  return inColumns([
    ['candidates', candidates.filter((text) => text !== undefined).join(', ')],
    ...timingRows({ ...settings, renewMs }),
    ['faults', faultsOn(settings).join(', ') || 'none'],
    ['biased towards', bias ?? 'nothing'],
    ['succession', succession ?? 'the fastest'],
    ['expiry timers', notices ? 'by queue' : 'none'],
  ]);
}

/** The settings that all simulations with fixed timings share. */
export function planLines({ candidates, timings, ...network }: PlannedDeployment): string[] {
  return inColumns([
    ['candidates', counted(candidates, 'process', 'processes')!],
    ...timingRows({ ...timings, ...network }),
  ]);
}

type TimingSettings = Pick<Settings, 'leaseMs' | 'drift' | 'maxDelayMs' | 'paceMs'> & { readonly renewMs: number };

function timingRows({ leaseMs, renewMs, drift, maxDelayMs, paceMs }: TimingSettings): string[][] {
  const rows = [
    ['timings', `lease ${formatDuration(leaseMs)}, heartbeat ${formatDuration(renewMs)}, drift ${drift}`],
    ['network', `up to ${formatDuration(maxDelayMs)} each way`],
  ];
  return paceMs === undefined
    ? rows
    : [...rows, ['fault rate', `one fault every ${formatDuration(paceMs)} on average`]];
}

function counted(n: number, one: string, many: string): string | undefined {
  return n === 0 ? undefined : `${n} ${n === 1 ? one : many}`;
}
