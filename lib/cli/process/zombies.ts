/** Tells a process group that has ended from one that is running, where nothing reaps orphans. */
import { membersOf, statOf } from '../../base/proc.js';

/**
 * Returns a check of whether only zombies are left of a group. A signal cannot tell, because it also reaches zombies,
 * and a container without an init process keeps them for ever. The check is false on systems without `/proc`.
 */
export function zombieCheck(group: number): () => boolean {
  let running = group; // checked first, to avoid reading all processes
  return () => {
    const known = statOf(running);
    if (known?.group === group && !known.isZombie) return false;
    const members = membersOf(group);
    running = members.find(({ isZombie }) => !isZombie)?.pid ?? running;
    return members.length > 0 && members.every(({ isZombie }) => isZombie);
  };
}

/** Whether a group has a running process besides this one. Undefined on systems without `/proc`. */
export function hasOtherMember(group: number): boolean | undefined {
  const members = membersOf(group);
  if (members.length === 0) return undefined;
  return members.some(({ pid, isZombie }) => !isZombie && pid !== process.pid);
}
