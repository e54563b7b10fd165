/**
 * The network between gateways. Each advertises a relay as its address, so that its notifications can be dropped in
 * both directions.
 */

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../../lib/base/seeded-random.js';

const HOST = '127.0.0.1';

export class NotificationNetwork {
  passed = 0;
  dropped = 0;
  readonly #relays: Socket[] = [];
  /** The UDP port of each slot's gateway. */
  readonly #ports: (number | undefined)[] = [];
  #isCut: boolean[] = [];

  static async open(slots: number): Promise<NotificationNetwork> {
    const network = new NotificationNetwork();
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

  /** Partitions a changing random set of gateways, independently of other faults, until it is stopped. */
  async strike(random: SeededRandom, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#isCut = this.#relays.map(() => random.unit() < 1 / 3);
      await sleep(random.between(300, 2_000), undefined, { signal }).catch(() => {});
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
