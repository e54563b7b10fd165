import { type Wait, waitOn } from '../base/wait.js';
import { Election } from '../election/election.js';
import type { ElectionOptions } from '../election/options.js';
import { SimulatedStore } from '../simulation/election/store.js';
import { SimulatedHost } from '../simulation/kernel/machine.js';
import { type Link, type Networked, SimulatedConnection } from '../simulation/kernel/network.js';
import type { MemoryRuns } from './run-store.js';

/** A simulated candidate process, and the faults that a test can inject into it. Create it with `world.candidate()`. */
export class TestCandidate {
  /** The election to pass to your code. It is the real `Election`, on a simulated table and clock. */
  readonly election: Election;
  /**
   * Sleeps on the virtual clock. Pass it to code that gets `wait` from `tenure` in production.
   * @example await wait(1_000, undefined, { signal: leadership.signal });
   */
  readonly wait: Wait;
  readonly #machine: SimulatedHost;
  readonly #link: Link = { sends: true, hears: true };
  readonly #store: SimulatedStore;

  /** @internal */
  constructor(network: Networked, memoryRuns: MemoryRuns, options: ElectionOptions) {
    this.#machine = new SimulatedHost(network.world, 1, 0);
    this.#store = new SimulatedStore(network, this.#machine, this.#link);
    const { clock, chance } = this.#machine;
    const reads = new SimulatedConnection(network, this.#machine, this.#link); // which `loseReply()` does not affect
    const runs = memoryRuns.storeOver(
      (serve) => reads.request('read', undefined, serve),
      (serve) => this.#store.send(serve),
    );
    this.election = new Election(options, { store: this.#store, roster: this.#store.roster, runs, clock, chance });
    this.wait = waitOn(clock);
  }

  /** The candidate's id. */
  get id(): string {
    return this.election.id;
  }

  /** Kills the process, as SIGKILL does. It sends nothing more, and its promises never settle. */
  kill(): void {
    this.#machine.alive = false;
  }

  /** Pauses the process, as SIGSTOP or a long garbage collection does. Its clock keeps running. */
  pause(): void {
    this.#machine.freeze(false);
  }

  /** Resumes the process after {@link pause}. */
  resume(): void {
    this.#machine.thaw();
  }

  /** Partitions the process from the table. It keeps running. */
  cutOff(): void {
    Object.assign(this.#link, { sends: false, hears: false });
  }

  /** Ends the partition of {@link cutOff}. */
  reconnect(): void {
    Object.assign(this.#link, { sends: true, hears: true });
  }

  /** Applies the next write, such as an acquisition or a heartbeat, but drops its reply. */
  loseReply(): void {
    this.#store.script = (kind) => {
      if (kind === 'read') return undefined;
      this.#store.script = () => undefined;
      return { landsAfterMs: 1, answers: false, breaksAfterMs: 2 };
    };
  }

  /**
   * Steps the machine's wall clock.
   * @param ms the step; negative to set the clock back
   */
  stepClock(ms: number): void {
    this.#machine.stepWall(ms);
  }
}
