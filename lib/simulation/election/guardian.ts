/**
 * The guardian of a simulated process: it runs beside it, on the same host and by the same network, and writes when the
 * process has died. What the shipping one does with pipes and pids is tried with real processes.
 */

import { sleep } from '../../base/clock.js';
import type { Guardian } from '../../election/guardian/guardian.js';
import type { Listener } from '../../election/wake/datagrams.js';
import type { BuryWrite } from '../../lease/store.js';
import { Machine } from '../kernel/machine.js';
import type { Link, Networked } from '../kernel/network.js';
import { SimulatedDatagrams } from './datagrams.js';
import { SimulatedStore } from './store.js';

const GIVE_UP_MS = 5_000;
const FIRST_PAUSE_MS = 25;

export class SimulatedGuardian implements Guardian {
  #will: BuryWrite | undefined;
  /** Their addresses. */
  #standbys: readonly string[] = [];

  /** @param parent the machine of the process that it looks after */
  constructor(
    private readonly network: Networked,
    private readonly parent: Machine,
    private readonly link: Link,
  ) {}

  start(): void {}

  keep(write: BuryWrite): void {
    this.#will = write;
  }

  regroup(standbys: readonly Listener[]): void {
    this.#standbys = standbys.map(({ wakeAt }) => wakeAt);
  }

  forget(): void {
    this.#will = undefined;
  }

  /** It is killed, or the election is closed. The next heartbeat starts another one. */
  close(): void {
    this.#will = undefined;
  }

  /** Its pipe has ended, or it is time: only the death of its parent makes it write. */
  look(): void {
    if (this.parent.alive) return;
    const will = this.#will;
    this.#will = undefined;
    if (will !== undefined) void this.#bury(will);
  }

  async #bury(will: BuryWrite): Promise<void> {
    const { world } = this.network;
    const machine = new Machine(world, 1, 0);
    const store = new SimulatedStore(this.network, machine, this.link);
    const datagrams = new SimulatedDatagrams(this.network, machine, this.link);
    const until = world.now + GIVE_UP_MS;
    for (let pauseMs = FIRST_PAUSE_MS; world.now < until; pauseMs *= 2) {
      try {
        const { applied, record } = await store.bury(will);
        if (applied) datagrams.send({ election: 'sim', ...record! }, this.#standbys);
        return;
      } catch {
        await sleep(machine.clock, pauseMs);
      }
    }
  }
}
