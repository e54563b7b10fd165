/** The guardians of simulated members. Each is the election's model, on a member's, a registrar's or an assigner's lease. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { electionKeys, type LeaseKeys } from '../../../../../lib/lease/key.js';
import type { LeaseStore } from '../../../../../lib/lease/store.js';
import { type GuardedLease, SimulatedGuardian } from '../../../../../lib/simulation/election/guardian.js';
import type { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import type { Link, Networked } from '../../../../../lib/simulation/kernel/network.js';
import { registrarOf } from '../../../../../lib/tasks/cluster/context.js';
import { type ClusterTable, LEASE_MS, NAME } from './table.js';

/** Which of these options a process joins with. */
export interface Protection {
  readonly guardian: boolean;
  readonly wake: boolean;
}

export const UNPROTECTED: Protection = { guardian: false, wake: false };
export const PROTECTED: Protection = { guardian: true, wake: true };

/** After how many ms a guardian notices the death. It never does if its whole container is killed. */
export type Release = number | 'never';

/** The guardians of one process. */
export class Guardians {
  readonly #all: SimulatedGuardian[] = [];

  constructor(
    private readonly network: Networked,
    private readonly table: ClusterTable,
    private readonly parent: SimulatedHost,
    private readonly link: Link,
    private readonly storeAt: (place: LeaseKeys, machine: SimulatedHost) => LeaseStore,
  ) {}

  at(place: LeaseKeys): SimulatedGuardian {
    const isMember = place.sk.startsWith('member#');
    if (isMember) this.table.guarded.set(place.sk, this.parent);
    const lease: GuardedLease = {
      storeOn: (machine) => this.storeAt(place, machine),
      hintOf: ({ term, beat }) =>
        isMember ? { election: registrarOf(NAME), term: 0, beat: 0 } : { election: electionAt(place), term, beat },
    };
    const guardian = new SimulatedGuardian(this.network, this.parent, this.link, lease);
    this.#all.push(guardian);
    return guardian;
  }

  /** Makes them check the process, as when their pipe closes. They release nothing while it is only paused. */
  checkParent(): void {
    for (const guardian of this.#all) guardian.checkParent();
  }

  checkParentAfter(release: Release): void {
    if (release !== 'never') this.network.world.after(release, () => this.checkParent());
  }
}

const electionAt = ({ pk }: LeaseKeys): string => pk.slice(electionKeys('').pk.length);

/**
 * Gives guardians and `wake` to no process, to all, or to some, for a third of the seeds each. A fifth of the releases
 * are up to two leases late, and another fifth are never sent. The network can lose the others.
 *
 * @returns whether any process may get either
 */
export function protectBySeed(sim: { protect(): Protection; release(): Release }, seed: number): boolean {
  if (seed % 3 === 1) return false;
  const random = new SeededRandom(~seed); // its own stream, so that it does not change the incidents
  const has = () => seed % 3 === 2 || random.withProbability(0.5);
  sim.protect = () => ({ guardian: has(), wake: has() });
  sim.release = () => {
    const maxMs = random.pick([20, 20, 250, 2 * LEASE_MS, undefined]);
    return maxMs === undefined ? 'never' : random.between(0, maxMs);
  };
  return true;
}
