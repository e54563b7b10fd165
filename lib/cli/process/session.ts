/**
 * Finds all processes of a command. The command leads a session, whose id is also that of its process group. `timeout` and
 * a shell's job control move children into other groups of that session, which a signal to the first group misses.
 */
import { allProcesses } from '../../base/proc.js';

/** The process groups of a session besides its first. Empty on systems without `/proc`. */
export function otherGroupsOf(session: number): number[] {
  const others = allProcesses().filter((one) => one.session === session && one.group !== session && !one.isZombie);
  return [...new Set(others.map(({ group }) => group))];
}

export function killSession(session: number): void {
  signalProcess(-session, 'SIGKILL');
  for (const group of otherGroupsOf(session)) signalProcess(-group, 'SIGKILL');
}

/** Returns whether the process exists. A negative `pid` is a group, and the signal 0 only checks. */
export function signalProcess(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'; // it exists, but belongs to another user
  }
}
