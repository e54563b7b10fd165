/** The base of the cluster, pool, recipe and cell simulations: processes on the simulated network, and virtual time. */
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { Fault } from '../../../lib/simulation/election/faults.js';
import { faultFree } from '../../../lib/simulation/election/settings.js';
import { Table } from '../../../lib/simulation/election/table.js';
import type { SimulatedHost } from '../../../lib/simulation/kernel/machine.js';
import type { Link, Networked } from '../../../lib/simulation/kernel/network.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';

/** One process, as the network sees it. */
export interface Node {
  readonly machine: SimulatedHost;
  readonly link: Link;
}

export abstract class NetworkSimulation {
  readonly world: Scheduler;
  protected readonly network: Networked;
  /** The default timeout of {@link until}, in leases. */
  protected readonly mostLeases: number = 60;
  /** The polling interval of {@link until}, in ms. */
  protected readonly lookEveryMs: number = 50;
  readonly #ceased = { faults: false };

  /** @param rates the probability of each request fault */
  constructor(
    seed: number,
    protected readonly leaseMs: number,
    rates: Partial<Record<Fault, number>> = {},
  ) {
    this.world = new Scheduler(new SeededRandom(seed));
    const settings = { ...faultFree(leaseMs), maxDelayMs: 20, faults: { ...faultFree(leaseMs).faults, ...rates } };
    const table = new Table(this.world, () => {});
    this.network = { world: this.world, table, settings, ceased: this.#ceased, injected: {} };
  }

  /** All processes that were ever started. */
  protected abstract nodes(): readonly Node[];

  /** The first violation and its time, if there is one. Checked after every event. */
  protected abstract wrong(): string | undefined;

  set outage(isOn: boolean) {
    this.network.table.outage = isOn;
  }

  /** Ends all network faults and pauses. */
  cease(): void {
    this.#ceased.faults = true;
    this.outage = false;
    for (const { link, machine } of this.nodes()) {
      Object.assign(link, { sends: true, hears: true });
      machine.thaw();
    }
  }

  async pass(ms: number): Promise<void> {
    await this.world.runUntil(this.world.now + ms, () => {
      const wrong = this.wrong();
      if (wrong !== undefined) throw new Error(wrong);
    });
  }

  async until(what: string, holds: () => boolean, limitMs = this.mostLeases * this.leaseMs): Promise<void> {
    const end = this.world.now + limitMs;
    while (!holds()) {
      if (this.world.now >= end) throw new Error(`timed out after ${limitMs} virtual ms: ${what}`);
      await this.pass(this.lookEveryMs);
    }
  }

  /** Advances time until the promise settles. */
  async answer<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = () => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.until('an answer', () => isSettled);
    return promise;
  }
}
