/**
 * The ways in which a supervisor stops a service. A command that ends before the deadline enforcer has the signal
 * counts as done. That documented race is left out: Tenure's own children are always signalled before the commands.
 */
import { readFileSync } from 'node:fs';

export interface Stop {
  readonly name: string;
  readonly signal: NodeJS.Signals;
  readonly reachesCommands: boolean;
  /** The processes to signal, in order. A negative number is a process group. */
  targets(tenure: number, descendants: readonly number[]): number[];
}

/** As by ECS, Ctrl-C, systemd and PM2. */
export const STOPS: readonly Stop[] = [
  { name: 'Tenure alone', signal: 'SIGTERM', reachesCommands: false, targets: (tenure) => [tenure] },
  { name: "Tenure's group", signal: 'SIGINT', reachesCommands: false, targets: (tenure) => [-tenure] },
  {
    name: 'all with Tenure first',
    signal: 'SIGTERM',
    reachesCommands: true,
    targets: (tenure, rest) => [tenure, ...rest],
  },
  {
    name: 'all with Tenure last',
    signal: 'SIGINT',
    reachesCommands: true,
    targets: (tenure, rest) => [...rest, tenure],
  },
];

/** @param commands those children of Tenure that are the user's commands */
export function stopService(stop: Stop, tenure: number, commands: readonly number[]): void {
  const others = childrenOf(tenure).filter((pid) => !commands.includes(pid));
  for (const pid of stop.targets(tenure, [...others, ...commands].flatMap(treeOf))) {
    unlessGone(() => process.kill(pid, stop.signal));
  }
}

const treeOf = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(treeOf)];

function childrenOf(pid: number): number[] {
  const list = unlessGone(() => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) ?? '';
  return list.split(' ').filter(Boolean).map(Number);
}

function unlessGone<Result>(action: () => Result): Result | undefined {
  try {
    return action();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ESRCH' || code === 'ENOENT') return undefined;
    throw error;
  }
}
