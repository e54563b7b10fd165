/** One candidate of a test, and what a test can do to it. */

import { sleep } from '../base/clock.js';
import { Election } from '../election/election.js';
import type { ElectionOptions } from '../election/options.js';
import { SimulatedStore } from '../simulation/election/store.js';
import { Machine } from '../simulation/kernel/machine.js';
import type { Link, Networked } from '../simulation/kernel/network.js';

/** A process that stands for election on a machine of its own. Made by `world.candidate()`. */
export class TestCandidate {
  /** The election to pass to your code. It has the full interface, and the code that ships. */
  readonly election: Election;
  readonly #machine: Machine;
  readonly #link: Link = { sends: true, hears: true };
  readonly #store: SimulatedStore;

  /** @internal */
  constructor(network: Networked, options: ElectionOptions) {
    this.#machine = new Machine(network.world, 1, 0);
    this.#store = new SimulatedStore(network, this.#machine, this.#link);
    const { clock, chance } = this.#machine;
    this.election = new Election(options, { store: this.#store, roster: this.#store.roster, clock, chance });
  }

  /** The candidate's id. */
  get id(): string {
    return this.election.id;
  }

  /**
   * Waits on the test's clock. Pass it to your code in place of the `setTimeout` of `node:timers/promises`, whose time does
   * not pass here.
   *
   * @param ms how long, in milliseconds
   * @param signal ends the waiting early; the promise then resolves as well. Default: none
   */
  readonly wait = async (ms: number, signal?: AbortSignal): Promise<void> =>
    sleep(this.#machine.clock, ms, ...(signal ? [signal] : []));

  /** The process is gone, as by SIGKILL: it says nothing more, and its promises never settle. */
  kill(): void {
    this.#machine.alive = false;
  }

  /** The process stands still, as by SIGSTOP or in a long garbage collection, while its clock goes on. */
  pause(): void {
    this.#machine.freeze(false);
  }

  /** The process goes on after {@link pause}, and does not know that it stood still. */
  resume(): void {
    this.#machine.thaw();
  }

  /** The process runs on, but no request reaches the table. */
  cutOff(): void {
    Object.assign(this.#link, { sends: false, hears: false });
  }

  /** The connection works again after {@link cutOff}. */
  reconnect(): void {
    Object.assign(this.#link, { sends: true, hears: true });
  }

  /** The next write (an acquisition or a heartbeat) is carried out, but its reply is lost. */
  loseReply(): void {
    this.#store.script = (kind) => {
      if (kind === 'read') return undefined;
      this.#store.script = () => undefined;
      return { landsAfterMs: 1, answers: false, breaksAfterMs: 2 };
    };
  }

  /**
   * Somebody sets the machine's wall clock.
   * @param ms forward; back if negative
   */
  stepClock(ms: number): void {
    this.#machine.stepWall(ms);
  }
}
