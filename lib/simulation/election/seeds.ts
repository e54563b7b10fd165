/** Runs one thread's share of the seeds, and reports its progress periodically. */
import { setFlagsFromString } from 'node:v8';
import { noSums } from '../sums.js';
import type { Failover } from './failovers.js';
import { type RunResult, type SimulationOptions, simulate } from './run.js';
import { added, type IdleTraffic } from './traffic.js';

/** The seeds `from`, `from + step`, ... below `end`. */
export interface SeedRange {
  readonly from: number;
  readonly end: number;
  readonly step: number;
  readonly options?: SimulationOptions;
  /** Stops at the first violation. */
  readonly untilViolated?: boolean;
}

/** A seed or a scenario's name, with its violations. */
export interface Violated {
  readonly seed: number | string;
  readonly violations: readonly string[];
}

/** The totals since the previous report. */
export interface Progress {
  seeds: number;
  elections: number;
  relays: number;
  simulatedMs: number;
  events: number;
  refusedStamps: number;
  rest: IdleTraffic;
  injected: Record<string, number>;
  /** Each also has its length in leases, because the lease varies between seeds. */
  failovers: (Failover & { readonly leases: number })[];
  violated: Violated[];
  /** The whole outcome, if a timeline was requested. */
  outcome?: RunResult;
  done: boolean;
}

const REPORT_EVERY_MS = 250;

export const freshProgress = (): Progress => ({
  ...noSums(),
  rest: { heartbeats: 0, reads: 0, seen: 0 },
  injected: {},
  failovers: [],
  violated: [],
  done: false,
});

/** @param report receives the progress since its previous call; the last call has `done` */
export async function runSeeds(task: SeedRange, report: (progress: Progress) => void): Promise<void> {
  const { from, end, step, options, untilViolated } = task;
  let progress = freshProgress();
  let reportedAt = performance.now();
  for (let seed = from; seed < end; seed += step) {
    const violations = await runSeed(seed, options, progress);
    progress.seeds += 1;
    if (violations.length > 0) progress.violated.push({ seed, violations });
    if (untilViolated && violations.length > 0) break;
    if (performance.now() - reportedAt > REPORT_EVERY_MS) {
      report(progress);
      progress = freshProgress();
      reportedAt = performance.now();
    }
  }
  report({ ...progress, done: true });
}

/** An exception during a run counts as a violation. */
async function runSeed(
  seed: number,
  options: SimulationOptions | undefined,
  progress: Progress,
): Promise<readonly string[]> {
  try {
    const outcome = await simulate(seed, options);
    progress.elections += outcome.elections;
    progress.relays += outcome.relays;
    // Integers, so that the sum does not depend on the order in which threads report.
    progress.simulatedMs += Math.round(outcome.simulatedMs);
    progress.events += outcome.events;
    progress.refusedStamps += outcome.refusedStamps;
    progress.rest = added(progress.rest, outcome.rest);
    for (const [kind, count] of Object.entries(outcome.injected)) {
      progress.injected[kind] = (progress.injected[kind] ?? 0) + count;
    }
    const { leaseMs } = outcome.settings;
    for (const one of outcome.failovers) {
      progress.failovers.push({ ...one, leases: one.withoutLeaderMs / leaseMs });
    }
    if (options?.timeline) progress.outcome = outcome;
    return outcome.violations;
  } catch (error) {
    return [describeException(error)];
  }
}

export const describeException = (error: unknown): string =>
  `exception: ${error instanceof Error ? error.message : error}`;

/** Configures the current thread for simulation. Call it first. */
export function prepareThread(): void {
  // Simulated failures create thousands of errors whose stacks are never read. An undefined limit skips capturing them,
  // which is twice as fast as a limit of 0.
  Object.assign(Error, { stackTraceLimit: undefined });
  // Less inlining shortens the JIT's warm-up by a sixth, and the resulting code is as fast.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=300');
  // Promises of a finished run may still reject.
  process.on('unhandledRejection', () => {});
}
