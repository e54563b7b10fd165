/** The workloads' common parts. Each is judged by what its work has recorded, and not by its leases. */
import type { ConflictCounts } from '../../../support/dynamo-rules/conflicts.js';
import type { Patch } from '../../../support/simulation/build.js';
import { until } from '../../../support/until.js';
import type { Clocks } from '../clocks.js';

export interface WorkloadOptions {
  /** The planted bug, or none. */
  readonly patches: readonly Patch[];
  readonly endpoint: string;
  /** The engine's running counts. */
  readonly conflicts: Readonly<ConflictCounts>;
  readonly clocks: Clocks;
  readonly seed: number;
  /** How many faults of each kind to inject. */
  readonly each: number;
  /** How many elections the machine sustains with this lease. */
  readonly elections: number;
  readonly leaseMs: number;
  readonly signal: AbortSignal;
}

export interface WorkloadOutcome {
  /** How much work was done, such as `80 updates`. */
  readonly summary: string;
  readonly faults: Readonly<Record<string, number>>;
  readonly violations: readonly string[];
}

export type Workload = (options: WorkloadOptions) => Promise<WorkloadOutcome>;

/** Waits for a condition. @throws the signal's reason, or as {@link until} */
export async function waitFor(what: string, probe: () => unknown, signal: AbortSignal): Promise<void> {
  await until(what, () => signal.aborted || probe());
  signal.throwIfAborted();
}
