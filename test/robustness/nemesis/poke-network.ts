/** The network between gateways. Each one advertises a relay as its address, so its pokes can be dropped, both ways. */

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../../lib/base/seeded-random.js';

const HOST = '127.0.0.1';

export class PokeNetwork {
  passed = 0;
  dropped = 0;
  readonly #relays: Socket[] = [];
  /** The port at which the gateway of each slot listens, and from which it sends. */
  readonly #ports: (number | undefined)[] = [];
  #isCut: boolean[] = [];

  static async open(slots: number): Promise<PokeNetwork> {
    const network = new PokeNetwork();
    for (let slot = 0; slot < slots; slot += 1) {
      const relay = createSocket('udp4', (bytes, { port }) => network.#relay(bytes, port, slot));
      network.#relays.push(relay);
      await once(relay.bind(0, HOST), 'listening');
    }
    return network;
  }

  address(slot: number): string {
    return `${HOST}:${this.#relays[slot]!.address().port}`;
  }

  listensAt(slot: number, port: number | undefined): void {
    this.#ports[slot] = port;
  }

  /** Cuts off now these gateways and now those, whatever else strikes them, until it is stopped. */
  async strike(chance: SeededRandom, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#isCut = this.#relays.map(() => chance.unit() < 1 / 3);
      await sleep(chance.between(300, 2_000), undefined, { signal }).catch(() => {});
    }
    this.#isCut = [];
  }

  close(): void {
    for (const relay of this.#relays) relay.close();
  }

  #relay(bytes: Buffer, fromPort: number, to: number): void {
    const port = this.#ports[to];
    if (port === undefined) return;
    if (this.#isCut[to] || this.#isCut[this.#ports.indexOf(fromPort)]) this.dropped += 1;
    else {
      this.passed += 1;
      this.#relays[to]!.send(bytes, port, HOST, () => {});
    }
  }
}
