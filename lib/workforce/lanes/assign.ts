/**
 * Which worker has which lane. A lane leaves a worker that lives in two steps: the plan asks it to stop, and only when it has
 * stopped, or surely must have, the next plan gives the lane on. Pure.
 */
import type { Lane } from './plan.js';

/**
 * The lanes as they are to be: balanced within one, with the fewest moves.
 *
 * @param rev the revision of the plan that will say so: it becomes the token of each lane that is given
 * @param workers those that may have lanes; their order does not matter
 * @param isFree whether nobody can be at work on a lane any more
 * @param isDoubted whether its peers suspect a worker: see {@link assignWarily}
 * @param isLeaving whether a worker gives its lanes back by itself, each when its work there has ended
 * @returns undefined if nothing is to change
 */
export function deal(
  lanes: readonly Lane[],
  rev: number,
  workers: readonly string[],
  isFree: (lane: Lane, number: number) => boolean,
  isDoubted: (worker: string) => boolean = () => false,
  isLeaving: (worker: string) => boolean = () => false,
): readonly Lane[] | undefined {
  const free = lanes.map((lane, n) => lane.owner === undefined || isFree(lane, n));
  const settled = lanes.map((lane, n) => (free[n] || lane.drain !== undefined ? undefined : lane.owner));
  const wanted = assignWarily(settled, workers, isDoubted);
  const dealt = lanes.map((lane, n): Lane => {
    const owner = wanted[n];
    if (owner === undefined) return lane; // there is nobody to give it to
    if (free[n]) return { owner, token: rev };
    const stays = owner === lane.owner || lane.drain !== undefined || isLeaving(lane.owner!);
    return stays ? lane : { ...lane, drain: rev };
  });
  return dealt.some((lane, n) => lane !== lanes[n]) ? dealt : undefined;
}

/**
 * The same as {@link assign}, but for workers that their peers suspect: they keep their lanes, up to their share, and get no others as
 * long as there is another worker. That is all that a suspicion does here: it may be wrong.
 */
export function assignWarily(
  owners: readonly (string | undefined)[],
  workers: readonly string[],
  isDoubted: (worker: string) => boolean,
): (string | undefined)[] {
  const trusted = workers.filter((worker) => !isDoubted(worker));
  if (trusted.length === 0 || trusted.length === workers.length) return assign(owners, workers);
  const share = Math.ceil(owners.length / workers.length);
  const kept = new Map(workers.filter(isDoubted).map((worker) => [worker, 0]));
  const isKept = owners.map((owner = '') => {
    const count = kept.get(owner) ?? share;
    if (count < share) kept.set(owner, count + 1);
    return count < share;
  });
  const others = assign(
    owners.filter((_, n) => !isKept[n]),
    trusted,
  );
  return owners.map((owner, n) => (isKept[n] ? owner : others.shift()));
}

/**
 * @param owners the present owner of each lane; one that is not in `workers` does not count
 * @returns the next owner of each lane; undefined for all if there are no workers
 */
export function assign(owners: readonly (string | undefined)[], workers: readonly string[]): (string | undefined)[] {
  if (workers.length === 0) return owners.map(() => undefined);
  const room = sharesOf(owners, workers);
  const take = (worker: string): string => {
    room.set(worker, room.get(worker)! - 1);
    return worker;
  };
  const kept = owners.map((owner) => ((room.get(owner!) ?? 0) > 0 ? take(owner!) : undefined));
  return kept.map((owner) => owner ?? take(emptiest(room)));
}

/** How many lanes each is to have. If that is not even, the workers with the most get one more: so the fewest move. */
function sharesOf(owners: readonly (string | undefined)[], workers: readonly string[]): Map<string, number> {
  const counts = new Map([...workers].sort().map((worker) => [worker, 0]));
  for (const owner of owners) if (counts.has(owner!)) counts.set(owner!, counts.get(owner!)! + 1);
  const [share, rest] = [Math.floor(owners.length / counts.size), owners.length % counts.size];
  const byCount = [...counts].sort(([, a], [, b]) => b - a);
  return new Map(byCount.map(([worker], place) => [worker, place < rest ? share + 1 : share]));
}

const emptiest = (room: ReadonlyMap<string, number>): string =>
  [...room].reduce((most, next) => (next[1] > most[1] ? next : most))[0];
