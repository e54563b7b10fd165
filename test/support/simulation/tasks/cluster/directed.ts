/** The building blocks of directed scenarios. */
import type { Scenario } from '../../election/directed.js';
import { ClusterSimulation, type Process } from './simulation.js';

/** Wraps `play`, turning an error from it or from the simulation's checks into a violation. */
export const scenario = (title: string, play: () => Promise<void>): [string, Scenario] => [
  title,
  {
    title,
    play: () =>
      play().then(
        () => [],
        (error: Error) => [error.message],
      ),
  },
];

export const must = (what: string, holds: boolean | undefined): void => {
  if (!holds) throw new Error(`expected: ${what}`);
};

/** A converged cluster of members `a`, `b` and so on, with `a` as the registrar. */
export async function cluster(members: number, ring?: number): Promise<[ClusterSimulation, ...Process[]]> {
  const sim = new ClusterSimulation(1, {}, ring);
  for (let n = 0; n < members; n += 1) {
    sim.start(String.fromCharCode(97 + n));
    if (n === 0) await sim.until('there is a registrar', () => sim.registrar() !== undefined);
  }
  await sim.until('all views converge', () => sim.memberIds().length === members && sim.hasConverged());
  return [sim, ...sim.processes];
}

/** A lease and a poll that are too long to explain any quick reaction. */
export const SLOW_TIMINGS = { leaseMs: 150_000, pollMs: 30_000 };
/** The mean round trip of the simulated network. */
const ROUND_TRIP_MS = 20;

/** Requires that `holds` comes true within so many round trips. */
export async function within(sim: ClusterSimulation, roundTrips: number, what: string, holds: () => boolean) {
  for (let n = 0; n < roundTrips && !holds(); n += 1) await sim.pass(ROUND_TRIP_MS);
  must(`${what} within ${roundTrips} round trips`, holds());
}

export const agreed = (sim: ClusterSimulation, ...ids: string[]) =>
  sim.until(`all views converge on ${ids}`, () => sim.memberIds().join() === ids.join() && sim.hasConverged());

/** The changes that this process has observed for the member, in order. */
export const historyOf = ({ heard }: Process, id: string): string =>
  heard.flatMap(({ what, member, why }) => (member.id === id ? (why ?? what) : [])).join();
