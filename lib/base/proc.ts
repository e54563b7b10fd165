/** Reads Linux's `/proc`. On other systems, it finds no process. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface ProcessStat {
  readonly pid: number;
  readonly group: number;
  readonly session: number;
  /** In clock ticks since the boot. */
  readonly startTime: number;
  /** It has ended, and nobody has reaped it yet. */
  readonly isZombie: boolean;
}

/** The path is encoded because file tracers, such as that of Next.js, copy every file whose path they can work out. */
export const procPath = (path: string): string => decodeURIComponent(`%2Fproc/${path}`);

/** Undefined if there is no such process. */
export function statOf(pid: number | 'self'): ProcessStat | undefined {
  try {
    const stat = readFileSync(procPath(`${pid}/stat`), 'latin1');
    // The second field is the program's name in parentheses, which may contain any character.
    const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const field = (number: number) => afterName[number - 3]; // as proc(5) numbers them
    return {
      pid: Number.parseInt(stat, 10),
      group: Number(field(5)),
      session: Number(field(6)),
      startTime: Number(field(22)),
      // A process whose main thread has ended also has the state Z, while its other threads run.
      isZombie: field(3) === 'Z' && field(20) === '1',
    };
  } catch {
    return undefined;
  }
}

/** All processes, including this one. Empty if they cannot be listed. */
export function allProcesses(): ProcessStat[] {
  try {
    const pids = readdirSync(procPath('')).filter((name) => /^\d+$/.test(name));
    return pids.flatMap((pid) => statOf(Number(pid)) ?? []);
  } catch {
    return [];
  }
}

export const membersOf = (group: number): ProcessStat[] => allProcesses().filter((one) => one.group === group);

/** The PID namespace of this process; undefined on systems without namespaces. */
export function pidNamespace(): string | undefined {
  try {
    return readlinkSync(procPath('self/ns/pid'));
  } catch {
    return undefined;
  }
}
