/**
 * Signals all processes of a command. The command leads a session, whose id is also that of its process group. `timeout` and
 * a shell's job control move children into other groups of that session, which a signal to the first group would miss.
 */
import { allProcesses, type ProcessStat } from '../../base/proc.js';

/** Empty on systems without `/proc`. */
export const processesIn = (session: number): ProcessStat[] => allProcesses().filter((one) => one.session === session);

/** Returns whether the session has any process. The signal 0 only checks that. */
export function signalSession(session: number, signal: NodeJS.Signals | 0): boolean {
  const hasFirstGroup = signalProcess(-session, signal);
  if (hasFirstGroup && signal === 0) return true;
  const others = new Set(processesIn(session).map(({ group }) => group));
  others.delete(session);
  for (const group of others) signalProcess(-group, signal);
  return hasFirstGroup || others.size > 0;
}

/** Returns whether the process exists. A negative `pid` is a group. */
export function signalProcess(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'; // it exists, but belongs to another user
  }
}
