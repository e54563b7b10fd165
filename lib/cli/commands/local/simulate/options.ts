/** What a call of `tenure simulate` asks for, checked: which worlds, with which faults, and whose timings. */
import { InvalidArgumentError } from 'commander';
import { showMs } from '../../../../base/durations.js';
import type { Timings } from '../../../../lease/timing.js';
import { FAULTS, type Fault } from '../../../../simulation/election/faults.js';
import { NEVER_PLANNED, type Plan } from '../../../../simulation/election/settings.js';
import { usage } from '../../../failure.js';
import { parseDurationMs } from '../../../option-values.js';
import { timingsFromFlags } from '../../../timing-flags.js';

export interface SimulateFlags {
  readonly seed: number;
  readonly seeds?: number;
  readonly fault?: readonly (Fault | 'none')[];
  readonly lease?: string;
  readonly heartbeat?: string;
  readonly drift?: number;
  readonly candidates?: number;
  readonly delay?: string;
  readonly pace?: string;
}

export const MOST_CANDIDATES = 20;
/** Longer delays are injected as faults. */
const USUAL_DELAY_MS = 50;
/** Long enough for a restarted candidate to observe the lease before the next fault. */
const USUAL_PACE_LEASES = 6;
const LONGEST_PACE_LEASES = 1_000;

/** A fault's name on the command line, without spaces. */
const wordOf = (fault: string): string => fault.replaceAll(' ', '-');
export const FAULT_WORDS: readonly string[] = ['none', ...FAULTS.map(wordOf)];

/** Parses one occurrence of `--fault`. */
export function faultOf(text: string, before: readonly (Fault | 'none')[] = []): readonly (Fault | 'none')[] {
  const fault = text === 'none' ? text : FAULTS.find((one) => wordOf(one) === wordOf(text));
  if (fault === undefined) throw new InvalidArgumentError(`Unknown fault. Choose from: ${FAULT_WORDS.join(', ')}.`);
  return [...before, fault];
}

export function wholeFrom(least: number, most: number): (text: string) => number {
  return (text) => {
    if (/^\d{1,12}$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new InvalidArgumentError(`It must be a whole number from ${least} to ${most}.`);
  };
}

export function partOf(text: string): number {
  if (/^\d*\.?\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a fraction of the lease, such as 0.01.');
}

/** The requested faults, or undefined to let the seed choose. */
export function faultsOf({ fault }: SimulateFlags, plan: Plan | undefined): readonly Fault[] | undefined {
  if (fault === undefined) return undefined;
  const faults = fault.filter((one) => one !== 'none');
  if (faults.length < fault.length && faults.length > 0) {
    throw usage(`--fault none cannot be combined with --fault ${wordOf(faults[0]!)}.`);
  }
  const never = plan && faults.find((one) => NEVER_PLANNED.includes(one));
  if (never !== undefined) {
    throw usage(
      `--fault ${wordOf(never)} cannot be combined with fixed timings, where all candidates are processes with ` +
        'the same lease. Remove the fault, or all of --lease, --heartbeat, --drift, --candidates, --delay and ' +
        '--pace.',
    );
  }
  return faults;
}

/** The fixed timings, if any timing flag is given. Omitted ones take the library's defaults. */
export function planOf({ lease, heartbeat, drift, candidates, delay, pace }: SimulateFlags): Plan | undefined {
  if ([lease, heartbeat, drift, candidates, delay, pace].every((flag) => flag === undefined)) return undefined;
  const timings = timingsOf({ lease, heartbeat, drift });
  const { leaseMs, requestTimeoutMs } = timings;
  const slowestMs = Math.floor(requestTimeoutMs / 2);
  const maxDelayMs = delay === undefined ? Math.min(USUAL_DELAY_MS, slowestMs) : parseDurationMs('--delay', delay);
  if (maxDelayMs < 1 || maxDelayMs > slowestMs) {
    throw usage(
      `--delay must be from 1ms to ${slowestMs}ms, but is ${JSON.stringify(delay)}. With a longer delay no reply ` +
        `arrives within the request timeout (${requestTimeoutMs} ms, half a heartbeat).`,
    );
  }
  const [leastMs, mostMs] = [Math.ceil(leaseMs / 10), LONGEST_PACE_LEASES * leaseMs];
  const paceMs = pace === undefined ? USUAL_PACE_LEASES * leaseMs : parseDurationMs('--pace', pace);
  if (paceMs < leastMs || paceMs > mostMs) {
    throw usage(
      `--pace must be from a tenth of the lease to a thousand leases (${showMs(leastMs)} to ${showMs(mostMs)}), ` +
        'but is ' +
        `${JSON.stringify(pace)}.`,
    );
  }
  return { timings, candidates: candidates ?? 3, maxDelayMs, paceMs };
}

const FLAGS = { leaseMs: '--lease', renewMs: '--heartbeat', drift: '--drift' };

function timingsOf({ lease = '10s', heartbeat, drift }: Pick<SimulateFlags, 'lease' | 'heartbeat' | 'drift'>): Timings {
  const renewMs = heartbeat === undefined ? undefined : parseDurationMs('--heartbeat', heartbeat);
  return timingsFromFlags(parseDurationMs('--lease', lease), (leaseMs) => ({ leaseMs, renewMs, drift }), FLAGS);
}

/** The command line that reproduces a seed. */
export function repeating(seed: number, flags: SimulateFlags): string {
  const { fault = [], lease, heartbeat, drift, candidates, delay, pace } = flags;
  const given = { lease, heartbeat, drift, candidates, delay, pace };
  const words = ['tenure', 'simulate', '--seed', seed];
  for (const one of fault) words.push('--fault', wordOf(one));
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined) words.push(`--${name}`, String(value).replaceAll(' ', ''));
  }
  return words.join(' ');
}
