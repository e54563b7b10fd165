/** `tenure simulate`: runs the production election code in virtual time, with injected faults. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { formatDuration } from '../../../../base/durations.js';
import type { Timings } from '../../../../lease/timing.js';
import { FAULTS, type Fault } from '../../../../simulation/election/faults.js';
import type { RunResult } from '../../../../simulation/election/run.js';
import type { SeedRange } from '../../../../simulation/election/seeds.js';
import { type Constraints, NEVER_PLANNED, type PlannedDeployment } from '../../../../simulation/election/settings.js';
import { inThreads, WORKER } from '../../../../simulation/election/threads.js';
import { Totals } from '../../../../simulation/election/totals.js';
import type { CommandCall, ToAction } from '../../../command.js';
import { EXIT, usage } from '../../../failure.js';
import { addRules, NO_TABLE } from '../../../option-rules.js';
import { parseCount, parseDurationMs } from '../../../option-values.js';
import { timingsFromFlags } from '../../../timing-flags.js';
import {
  failoverLines,
  faultsOn,
  grouped,
  IDLE_READS_VIOLATION,
  injectedLines,
  planLines,
  settingsLines,
  timelineLines,
  totalsLines,
} from './report.js';
import { runSeedRange } from './run-seeds.js';

/** The number of failed simulations that are shown in full. */
const MAX_SHOWN = 5;

export function registerSimulate(program: Command, toAction: ToAction): void {
  const command = program
    .command('simulate')
    .summary('test your timings against simulated faults')
    .description(
      'Runs the election code in virtual time, with crashes, pauses, partitions, lost or late requests and clock ' +
        'drift, and checks the guarantees after every event. It uses no table or network, and the same seed and ' +
        'options give the same output. One seed prints a timeline; --seeds prints failover statistics.\n\n' +
        'By default the seed chooses the timings, candidates and faults. The options --lease, --heartbeat, ' +
        '--drift, --candidates, --delay and --pace fix the timings instead, and inject crashes and pauses one at ' +
        'a time.',
    )
    .option('--seed <number>', 'the seed, or the first of several', parseCount(0, 999_999_999), 1)
    .option('--seeds <number>', 'the number of simulations, run on all cores', parseCount(1, 10_000_000))
    .addOption(
      new Option('--fault <name>', 'inject only this fault; repeatable').choices(FAULT_WORDS).argParser(parseFault),
    )
    .option('--lease <duration>', 'the lease duration (10s)')
    .option('--heartbeat <duration>', 'the heartbeat period (3/10 of the lease)')
    .option('--drift <part>', 'the maximum clock drift, as a fraction of the lease (0.01)', parseFraction)
    .option('--candidates <number>', 'the number of candidates (3)', parseCount(1, MAX_CANDIDATES))
    .option('--delay <duration>', 'the maximum one-way network delay (50ms)')
    .option('--pace <duration>', 'the mean time between faults (6 leases)')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure simulate --seed 7
  $ tenure simulate --lease 10s --heartbeat 3s --fault kill --seeds 500   # failover times after a crash
  $ tenure simulate --lease 10s --fault none --seeds 100                  # steady-state requests`,
    )
    .action(toAction(simulate));
  addRules(command, [NO_TABLE]);
}

async function simulate(call: CommandCall<SimulateFlags>): Promise<number> {
  const plan = planOf(call.options);
  const constraints: Constraints = { only: faultsOf(call.options, plan), plan };
  return call.options.seeds === undefined ? one(call, constraints) : many(call, constraints, call.options.seeds);
}

/** Runs one simulation in a worker thread, so that anything it leaks ends with the thread. */
async function one(
  { options, print, json, style }: CommandCall<SimulateFlags>,
  constraints: Constraints,
): Promise<number> {
  const { seed } = options;
  const totals = new Totals();
  let outcome: RunResult | undefined;
  const task: Omit<SeedRange, 'step'> = { from: seed, end: seed + 1, options: { ...constraints, timeline: true } };
  await inThreads<SeedRange>(
    WORKER,
    task,
    (progress) => {
      totals.add(progress);
      outcome ??= progress.outcome;
    },
    { cores: 1 },
  );
  const violations = totals.violated.flatMap((violated) => violated.violations);
  const held = violations.length === 0;
  const repeat = held ? undefined : reproduceCommand(seed, options);
  if (options.json) {
    const { settings, timeline, failovers, elections, relays, simulatedMs, events } = outcome ?? {};
    const world = settings && { ...settings, faults: faultsOn(settings) };
    const faults = Object.fromEntries(totals.injected);
    json({ seed, world, timeline, faults, failovers, elections, relays, simulatedMs, events, violations, repeat });
  } else {
    print(`seed ${seed}`);
    if (outcome !== undefined) {
      const { settings, timeline } = outcome;
      for (const line of [...settingsLines(settings), '', ...timelineLines(timeline, style), '']) print(line);
      for (const line of [...injectedLines(totals), '', ...failoverLines(totals, true), '']) print(line);
    }
    if (held) print(style.green(`Every invariant held after each of ${grouped(totals.sums.events)} events.`));
    else for (const line of [...violations.map((text) => style.red(text)), `to reproduce: ${repeat}`]) print(line);
  }
  return held ? EXIT.done : EXIT.failed;
}

async function many(call: CommandCall<SimulateFlags>, constraints: Constraints, seeds: number): Promise<number> {
  const { options, print, note, json, style } = call;
  const { seed: from } = options;
  const totals = await runSeedRange<SeedRange>(WORKER, { from, end: from + seeds, options: constraints }, note);
  const { sums, violated, spreads, readsAtRest } = totals;
  // "Bounded traffic" is only guaranteed for the default timings.
  const restless = constraints.plan === undefined && totals.readsTooOften;
  const shown = violated
    .slice(0, MAX_SHOWN)
    .map((one) => ({ ...one, repeat: reproduceCommand(Number(one.seed), options) }));
  if (options.json) {
    const failovers = spreads.map(({ cause, times, ms, leases }) => ({ cause, times, ms, leases }));
    const faults = Object.fromEntries(totals.injected);
    json({
      from,
      ...sums,
      plan: constraints.plan,
      faults,
      readsAtRest,
      failovers,
      violatedSeeds: violated.length,
      violated: shown,
      restless,
    });
  } else {
    print(`${grouped(seeds)} simulations: seeds ${from} to ${from + seeds - 1}`);
    if (constraints.plan !== undefined) for (const line of planLines(constraints.plan)) print(line);
    for (const line of [...totalsLines(totals), '', ...failoverLines(totals, constraints.plan !== undefined), ''])
      print(line);
    for (const { seed, violations, repeat } of shown) {
      print(style.red(`seed ${seed}:\n  ${violations.join('\n  ')}`));
      print(`  to reproduce: ${repeat}`);
    }
    if (restless) print(style.red(IDLE_READS_VIOLATION));
    else if (violated.length === 0) {
      print(style.green(`Every invariant held after each of ${grouped(sums.events)} events.`));
    }
  }
  return violated.length === 0 && !restless ? EXIT.done : EXIT.failed;
}

interface SimulateFlags {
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

const MAX_CANDIDATES = 20;
/** Longer delays are injected as faults. */
const DEFAULT_DELAY_MS = 50;
/** Long enough for a restarted candidate to observe the lease before the next fault. */
const DEFAULT_PACE_LEASES = 6;
const MAX_PACE_LEASES = 1_000;

/** A fault's name on the command line, without spaces. */
const wordOf = (fault: string): string => fault.replaceAll(' ', '-');
const FAULT_WORDS: readonly string[] = ['none', ...FAULTS.map(wordOf)];

/** Parses one occurrence of `--fault`. */
function parseFault(text: string, before: readonly (Fault | 'none')[] = []): readonly (Fault | 'none')[] {
  const fault = text === 'none' ? text : FAULTS.find((one) => wordOf(one) === wordOf(text));
  if (fault === undefined) throw new InvalidArgumentError(`Unknown fault. Choose from: ${FAULT_WORDS.join(', ')}.`);
  return [...before, fault];
}

function parseFraction(text: string): number {
  if (/^\d*\.?\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a fraction of the lease, such as 0.01.');
}

/** The requested faults, or undefined to let the seed choose. */
function faultsOf({ fault }: SimulateFlags, plan: PlannedDeployment | undefined): readonly Fault[] | undefined {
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
function planOf({ lease, heartbeat, drift, candidates, delay, pace }: SimulateFlags): PlannedDeployment | undefined {
  if ([lease, heartbeat, drift, candidates, delay, pace].every((flag) => flag === undefined)) return undefined;
  const timings = timingsOf({ lease, heartbeat, drift });
  const { leaseMs, requestTimeoutMs } = timings;
  const slowestMs = Math.floor(requestTimeoutMs / 2);
  const maxDelayMs = delay === undefined ? Math.min(DEFAULT_DELAY_MS, slowestMs) : parseDurationMs('--delay', delay);
  if (maxDelayMs < 1 || maxDelayMs > slowestMs) {
    throw usage(
      `--delay must be from 1ms to ${slowestMs}ms, but is ${JSON.stringify(delay)}. With a longer delay no reply ` +
        `arrives within the request timeout (${requestTimeoutMs} ms, half a heartbeat).`,
    );
  }
  const minMs = Math.ceil(leaseMs / 10);
  const maxMs = MAX_PACE_LEASES * leaseMs;
  const paceMs = pace === undefined ? DEFAULT_PACE_LEASES * leaseMs : parseDurationMs('--pace', pace);
  if (paceMs < minMs || paceMs > maxMs) {
    throw usage(
      `--pace must be from a tenth of the lease to a thousand leases (${formatDuration(minMs)} to ${formatDuration(maxMs)}), ` +
        `but is ${JSON.stringify(pace)}.`,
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
function reproduceCommand(seed: number, flags: SimulateFlags): string {
  const { fault = [], lease, heartbeat, drift, candidates, delay, pace } = flags;
  const given = { lease, heartbeat, drift, candidates, delay, pace };
  const words = ['tenure', 'simulate', '--seed', seed];
  for (const one of fault) words.push('--fault', wordOf(one));
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined) words.push(`--${name}`, String(value).replaceAll(' ', ''));
  }
  return words.join(' ');
}
