/** Simulated UDP sockets, with latency and scripted loss. */
import type { OpenSocket } from '../../../../../../lib/base/udp.js';
import type { SimulatedHost } from '../../../../../../lib/simulation/kernel/machine.js';
import type { Scheduler } from '../../../../../../lib/simulation/kernel/scheduler.js';

export class SimulatedSockets {
  /** The listeners, by address. */
  readonly #open = new Map<string, (bytes: Buffer, from: string) => void>();
  /** Whether a datagram arrives. */
  passes: (from: string, to: string) => boolean = () => true;

  constructor(private readonly world: Scheduler) {}

  get addresses(): string[] {
    return [...this.#open.keys()];
  }

  /** @param send replaces {@link send}, to add faults */
  opener(machine: SimulatedHost, send = this.send.bind(this)): OpenSocket {
    return async (_, heard) => {
      const address = `node-${this.#open.size}:0`; // a real socket sends nothing to port 0
      this.#open.set(address, (bytes, from) => machine.run(() => heard(bytes, from)));
      return {
        address,
        send: (bytes, to) => send(bytes, address, to),
        // Addresses are never reused, so late datagrams are discarded.
        close: () => void this.#open.set(address, () => {}),
      };
    };
  }

  send(bytes: Uint8Array, from: string, to: string): void {
    if (!this.passes(from, to)) return;
    this.world.after(this.world.random.between(0.2, 2), () => this.#open.get(to)?.(Buffer.from(bytes), from));
  }
}
