/** Tells a process group that has ended from one that is running, where nothing reaps orphans. */
import { readdirSync, readFileSync } from 'node:fs';

interface Member {
  readonly pid: string;
  readonly isZombie: boolean;
}

/**
 * Returns a check of whether only zombies are left of a group. A signal cannot tell, because it also reaches zombies,
 * and a container without an init process keeps them for ever. The check is false on systems without `/proc`.
 */
export function zombieCheck(group: number): () => boolean {
  let running = String(group); // checked first, to avoid reading all processes
  return () => {
    if (memberOf(group, running)?.isZombie === false) return false;
    const members = allPids().flatMap((pid) => memberOf(group, pid) ?? []);
    running = members.find(({ isZombie }) => !isZombie)?.pid ?? running;
    return members.length > 0 && members.every(({ isZombie }) => isZombie);
  };
}

/** Whether a group has a running process besides this one. Undefined on systems without `/proc`. */
export function hasOtherMember(group: number): boolean | undefined {
  const members = allPids().flatMap((pid) => memberOf(group, pid) ?? []);
  if (members.length === 0) return undefined;
  return members.some(({ pid, isZombie }) => !isZombie && Number(pid) !== process.pid);
}

function allPids(): string[] {
  try {
    return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  } catch {
    return [];
  }
}

function memberOf(group: number, pid: string): Member | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const state = fields[0];
    const itsGroup = fields[2];
    const threads = fields[17];
    // A process whose main thread has ended also shows as a zombie, while its other threads run.
    return Number(itsGroup) === group ? { pid, isZombie: state === 'Z' && threads === '1' } : undefined;
  } catch {
    return undefined;
  }
}
