/** Simulated wake-up datagrams, which can be lost, duplicated, late or forged. */

import type { Hint } from '../../candidate/hint.js';
import type { Datagrams } from '../../election/wake/datagrams.js';
import type { SimulatedHost } from '../kernel/machine.js';
import type { Link, Networked } from '../kernel/network.js';
import { count, type DatagramFault } from './faults.js';

/** The listeners of each simulation, by address. */
const listening = new WeakMap<object, Map<string, (hint: Hint) => void>>();

export class SimulatedDatagrams implements Datagrams {
  readonly #all: Map<string, (hint: Hint) => void>;
  address: string | undefined;

  constructor(
    private readonly network: Networked,
    private readonly machine: SimulatedHost,
    private readonly link: Link,
  ) {
    this.#all = listening.get(network.world) ?? new Map();
    listening.set(network.world, this.#all);
  }

  listen(onHint: (hint: Hint) => void, isListening: () => void): void {
    this.address = `node-${this.#all.size}:1`;
    this.#all.set(this.address, (hint) => {
      if (this.link.hears) this.machine.run(() => onHint(hint));
    });
    isListening();
  }

  send(released: Omit<Hint, 'standbyRank'>, to: readonly string[]): void {
    const { world, settings } = this.network;
    if (!this.link.sends) return;
    for (const [standbyRank, address] of to.entries()) {
      const hint = { ...released, standbyRank };
      const come = (what: Hint, late = 0) =>
        world.after(late + world.random.between(0.1, settings.maxDelayMs), () => this.#all.get(address)?.(what));
      if (!this.#happens('datagram lost')) {
        come(hint, this.#happens('datagram late') ? world.random.between(0, 5) * settings.leaseMs : 0);
      }
      if (this.#happens('datagram doubled')) come(hint, world.random.between(0, settings.leaseMs));
      // Anyone who can reach the port can send anything, at any rate.
      if (this.#happens('datagram forged')) {
        for (let n = 1; n <= 100; n += 1) {
          // The secret of one term must not end the next.
          const proof = { secret: hint.proof?.secret ?? 'guessed', beat: n % 4 };
          const next = { ...hint, term: hint.term + 1, beat: proof.beat + 1, standbyRank: 0, proof };
          come(n % 2 ? next : { ...hint, term: hint.term + n }, world.random.between(0, settings.leaseMs));
          come({ ...hint, standbyRank: 0, beat: hint.beat + (n % 10) }, world.random.between(0, settings.leaseMs));
        }
      }
    }
  }

  close(): void {
    // The address is never reused, so a late datagram reaches nobody.
    if (this.address !== undefined) this.#all.set(this.address, () => {});
    this.address = undefined;
  }

  #happens(fault: DatagramFault): boolean {
    return strikes(this.network, fault);
  }
}

/** Draws whether a fault strikes one datagram. */
export function strikes({ settings, ceased, injected, world }: Networked, fault: DatagramFault): boolean {
  const rate = settings.faults[fault];
  if (rate === 0 || ceased.faults || !world.random.withProbability(rate)) return false;
  count(injected, fault);
  return true;
}
