/** Whether a process that the leader's work has started may still be running. */
import { readdirSync, readFileSync } from 'node:fs';
import { processWide } from '../../base/process-wide.js';

const sandbox = processWide('sandbox', () => ({ hasOtherProcess: hasYoungerProcess }));

/** True if there is such a process, or if that cannot be known. */
export const hasOtherProcess = (): boolean => sandbox.hasOtherProcess();

/** Replaces the check, for a runtime that has no PID namespace but knows which processes are the function's. */
export function setSandbox(check: () => boolean): void {
  sandbox.hasOtherProcess = check;
}

/** Parents prove nothing, because a daemon leaves its own. Lambda starts a function's extensions before its runtime. */
function hasYoungerProcess(): boolean {
  const startedAt = startOf('self');
  if (startedAt === undefined) return true;
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.some((pid) => (startOf(pid) ?? 0) > startedAt);
}

/** In clock ticks since the boot. Undefined for a process that has ended, and on a system without `/proc`. */
function startOf(pid: string): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // A process whose main thread has ended also shows as a zombie, while its other threads run.
    const hasEnded = fields[0] === 'Z' && fields[17] === '1';
    return hasEnded ? undefined : Number(fields[19]);
  } catch {
    return undefined;
  }
}
