/**
 * A simulated guardian. It shares its parent's host and network, and releases the lease when the parent dies. The real
 * guardian's pipes and process ids are tested with real processes.
 */

import { sleep } from '../../base/clock.js';
import type { Hint, WakeTarget } from '../../candidate/hint.js';
import type { Guardian } from '../../election/guardian/guardian.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { CrashReleaseWrite, LeaseStore } from '../../lease/store.js';
import { SimulatedHost } from '../kernel/machine.js';
import type { Link, Networked } from '../kernel/network.js';
import { SimulatedDatagrams } from './datagrams.js';
import { SimulatedStore } from './store.js';

const GIVE_UP_MS = 5_000;
const FIRST_PAUSE_MS = 25;

/** The lease that a guardian releases. */
export interface GuardedLease {
  /** Its store, as seen from the guardian's own process. */
  storeOn(machine: SimulatedHost): Pick<LeaseStore, 'releaseCrashed'>;
  /** The datagram that announces its release. */
  hintOf(released: LeaseRecord): Omit<Hint, 'standbyRank'>;
}

export class SimulatedGuardian implements Guardian {
  #pendingRelease: CrashReleaseWrite | undefined;
  /** The standbys' addresses. */
  #standbys: readonly string[] = [];

  /**
   * @param parent the machine of the guarded process
   * @param lease by default, that of the simulated election
   */
  constructor(
    private readonly network: Networked,
    private readonly parent: SimulatedHost,
    private readonly link: Link,
    private readonly lease: GuardedLease = {
      storeOn: (machine) => new SimulatedStore(network, machine, link),
      hintOf: (released) => ({ election: 'sim', ...released }),
    },
  ) {}

  start(): void {}

  keep(write: CrashReleaseWrite): void {
    this.#pendingRelease = write;
  }

  regroup(standbys: readonly WakeTarget[]): void {
    this.#standbys = standbys.map(({ wakeAt }) => wakeAt);
  }

  forget(): void {
    this.#pendingRelease = undefined;
  }

  /** The guardian was killed, or the election closed. The next heartbeat starts a new one. */
  close(): void {
    this.#pendingRelease = undefined;
  }

  /** Called when its pipe closes or its timer fires. It writes only if the parent is dead. */
  checkParent(): void {
    if (this.parent.alive) return;
    const release = this.#pendingRelease;
    this.#pendingRelease = undefined;
    if (release !== undefined) void this.#release(release);
  }

  async #release(release: CrashReleaseWrite): Promise<void> {
    const { world } = this.network;
    const machine = new SimulatedHost(world, 1, 0);
    const store = this.lease.storeOn(machine);
    const datagrams = new SimulatedDatagrams(this.network, machine, this.link);
    const until = world.now + GIVE_UP_MS;
    for (let pauseMs = FIRST_PAUSE_MS; world.now < until; pauseMs *= 2) {
      try {
        const { applied, record } = await store.releaseCrashed(release);
        if (applied) datagrams.send(this.lease.hintOf(record!), this.#standbys);
        return;
      } catch {
        await sleep(machine.clock, pauseMs);
      }
    }
  }
}
