/** A container's processes without Docker: a PID namespace below tini, the init of `docker run --init` and of ECS. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { guarded } from '../../lib/base/thrown.js';

/** The arguments of `unshare` that make the next word PID 1. When that exits, the kernel kills all other processes. */
export const AS_PID_1 = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc'];
export const BELOW_INIT = [...AS_PID_1, 'tini', '--'];

export const NO_CONTAINERS = 'This needs tini (on Debian: apt-get install tini) and Linux with user namespaces.';
export const canRunContainers = (): boolean => spawnSync('unshare', [...BELOW_INIT, 'true']).status === 0;

/** How many generations below `unshare` each process is, with an init process and an entry script. */
const DEPTHS = { init: 1, program: 3 };

/** Signals PID 1, as a platform does, or the program itself. */
export function signalInside(unsharePid: number, target: keyof typeof DEPTHS, signal: NodeJS.Signals): void {
  process.kill(pidInside(unsharePid, target), signal);
}

/** The host's ids of the processes below the program, each followed by its own descendants. */
export const descendantsOfProgram = (unsharePid: number): number[] => descendantsOf(pidInside(unsharePid, 'program'));

export const descendantsOf = (pid: number): number[] =>
  childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)]);

/** Any thread can start a child, and a process or a thread can end while it is read. */
function childrenOf(pid: number): number[] {
  const threads = guarded(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  const lists = threads.map((thread) => guarded(() => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8')));
  return lists.flatMap((list) => list?.match(/\d+/g) ?? []).map(Number);
}

function pidInside(unsharePid: number, target: keyof typeof DEPTHS): number {
  let pid = unsharePid;
  for (let depth = 0; depth < DEPTHS[target]; depth += 1) pid = firstChildOf(pid);
  return pid;
}

function firstChildOf(pid: number): number {
  const [child] = childrenOf(pid);
  if (!child) throw new Error(`Expected process ${pid} to have a child, but it has none.`);
  return child;
}
