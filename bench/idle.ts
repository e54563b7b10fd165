/** Waits for an idle machine, because other work distorts the figures. */
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Part } from './parts.js';

const MAX_LOAD_PER_CORE = 0.25;
const POLL_MS = 5_000;
const MAX_WAIT_MINUTES = 10;

/** These compare CPU times, and their two sides alternate, so other work affects both alike. */
const CPU_RATIOS: readonly Part[] = ['cpu', 'import'];

/** These count, and time nothing. */
const COUNTS: readonly Part[] = ['once-requests', 'round-trips'];

export const needsIdleMachine = (part: Part): boolean => !CPU_RATIOS.includes(part) && !COUNTS.includes(part);

interface Machine {
  readonly cores: number;
  /** The load average over the last minute. */
  load(): number;
  sleep(ms: number): Promise<void>;
}

const THIS_MACHINE: Machine = { cores: availableParallelism(), load: () => loadavg()[0]!, sleep };

/** @throws Error if the load stays high */
export async function untilIdle(log: (line: string) => void, machine: Machine = THIS_MACHINE): Promise<void> {
  const maxLoad = MAX_LOAD_PER_CORE * machine.cores;
  for (let waitedMs = 0; machine.load() > maxLoad; waitedMs += POLL_MS) {
    const problem = `Saved results need a load average of at most ${maxLoad}, but it is ${machine.load().toFixed(2)}.`;
    if (waitedMs === 0) log(`${problem} Waiting up to ${MAX_WAIT_MINUTES} minutes ...`);
    if (waitedMs >= MAX_WAIT_MINUTES * 60_000) {
      throw new Error(`${problem} Stop the other work, or print the results with --only and without --save.`);
    }
    await machine.sleep(POLL_MS);
  }
}
