/** A table in memory, and the clock that tests move. */
import { SeededRandom } from '../base/seeded-random.js';
import type { ElectionOptions } from '../election/options.js';
import { calm } from '../simulation/election/settings.js';
import { Table } from '../simulation/election/table.js';
import type { Networked } from '../simulation/kernel/network.js';
import { World } from '../simulation/kernel/scheduler.js';
import { TestCandidate } from './candidate.js';

/** How often a condition is looked at while time passes, in ms. */
const STEP_MS = 10;
const USUAL_LEASE_MS = 10_000;

/** What a {@link TestWorld} can be given. */
export interface TestWorldOptions {
  /** Seeds what is random, such as which of two equal candidates wins: the same seed gives the same run. Default 1. */
  readonly seed?: number | undefined;
}

/** The options of a candidate; its table is the test's. */
export type TestOptions = Omit<Partial<ElectionOptions>, 'id' | 'tableName' | 'client' | 'noticeQueueUrl'>;

/**
 * One election in memory, for unit tests: nothing is installed or started, and a failover of ten seconds takes
 * milliseconds. The candidates run the code that ships. Time passes only while {@link pass}, {@link until} or
 * {@link nextLeader} is awaited.
 *
 * @example
 * const world = new TestWorld();
 * for (const id of ['ada', 'ben']) void sendInvoices(world.candidate(id).election);
 * const first = await world.nextLeader();
 * first.kill();
 * const second = await world.nextLeader(); // after the lease of the first
 */
export class TestWorld {
  readonly #world: World;
  readonly #network: Networked & { readonly table: Table };
  #term = 0;
  #newest: { readonly term: number; readonly leader: TestCandidate } | undefined;

  /** @param options see {@link TestWorldOptions} */
  constructor({ seed = 1 }: TestWorldOptions = {}) {
    this.#world = new World(new SeededRandom(seed));
    const table = new Table(this.#world, () => {});
    const settings = calm(USUAL_LEASE_MS);
    this.#network = { world: this.#world, table, settings, ceased: { faults: true }, injected: {} };
  }

  /** The time that has passed in this world, in ms. */
  get nowMs(): number {
    return this.#world.now;
  }

  /** True while the table answers no candidate. */
  get outage(): boolean {
    return this.#network.table.outage;
  }
  /** Whether it answers from now on. */
  set outage(isOn: boolean) {
    this.#network.table.outage = isOn;
  }

  /**
   * Adds a candidate. It stands as soon as your code calls `run()`, `tryRun()` or `campaign()` of its `election`.
   *
   * @param id its id; must differ from the others
   * @param options as of an `Election`. Default name: `test`
   * @throws TenureError `BadOption`
   */
  candidate(id: string, options: TestOptions = {}): TestCandidate {
    const candidate = new TestCandidate(this.#network, { name: 'test', ...options, id, tableName: 'in-memory' });
    candidate.election.on('elected', ({ term }) => {
      if (term > (this.#newest?.term ?? 0)) this.#newest = { term, leader: candidate };
    });
    return candidate;
  }

  /**
   * Lets time pass.
   * @param ms how long, in milliseconds
   */
  async pass(ms: number): Promise<void> {
    await this.#world.runUntil(this.#world.now + ms, () => {});
  }

  /**
   * Lets time pass until something is so.
   *
   * @param holds asked every 10 ms of this world
   * @param limitMs gives up after so long in this world. Default 600 000
   * @throws Error if it never is
   */
  async until(holds: () => boolean, limitMs = 600_000): Promise<void> {
    const end = this.#world.now + limitMs;
    while (!holds()) {
      if (this.#world.now >= end)
        throw new Error(`${limitMs} ms have passed in the test's world, and ${holds} is false.`);
      await this.pass(STEP_MS);
    }
  }

  /**
   * Lets time pass until a term has begun that this method has not returned yet.
   *
   * @returns the candidate that leads it: the first call gives the first leader, the next call the one after it
   * @throws Error if nobody is elected within ten minutes of this world
   */
  async nextLeader(): Promise<TestCandidate> {
    await this.until(() => (this.#newest?.term ?? 0) > this.#term);
    const { term, leader } = this.#newest!;
    this.#term = term;
    return leader;
  }
}
