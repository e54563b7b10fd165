/** What befalls a process or the table of a simulated cluster for a while: the same for members and for workers. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Machine } from '../../../../lib/simulation/kernel/machine.js';
import type { Link } from '../../../../lib/simulation/kernel/network.js';
import type { World } from '../../../../lib/simulation/kernel/scheduler.js';
import { LEASE_MS } from './table.js';

interface Victim {
  readonly machine: Machine;
  readonly link: Link;
}

/**
 * How clocks have failed a machine. A holder goes by the one that has run further (section 9): it must not be suspended, which stops the
 * monotonic clock, and have its wall clock set back, both in one lease.
 */
const failures = new WeakMap<Machine, 'suspended' | 'set back'>();

/** Each ends by itself, after up to three leases; but for a clock that is set. */
export function mishapsOf(cluster: { readonly world: World; outage: boolean }, random: SeededRandom) {
  const later = (run: () => void) => cluster.world.after(random.between(0.2, 3) * LEASE_MS, run);
  return {
    freeze({ machine }: Victim): void {
      const isSuspended = random.chance(0.3) && failures.get(machine) !== 'set back';
      if (isSuspended) failures.set(machine, 'suspended');
      machine.freeze(isSuspended);
      later(() => machine.thaw());
    },
    cutOff({ link }: Victim): void {
      Object.assign(link, { sends: random.chance(0.5), hears: false });
      later(() => Object.assign(link, { sends: true, hears: true }));
    },
    setClock({ machine }: Victim): void {
      const ms = random.between(-3, 3) * LEASE_MS;
      const isSetBack = ms < 0 && failures.get(machine) !== 'suspended';
      if (isSetBack) failures.set(machine, 'set back');
      machine.stepWall(isSetBack ? ms : Math.abs(ms));
    },
    outage(): void {
      cluster.outage = true;
      later(() => {
        cluster.outage = false;
      });
    },
  };
}
