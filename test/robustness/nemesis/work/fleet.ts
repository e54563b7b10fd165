/** The processes of a workload, each with its own fault proxy and clock. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { SupervisedProcess } from '../../../../lib/local/process/supervised-process.js';
import { bundle } from '../../../support/simulation/build.js';
import { sweep } from '../clocks.js';
import { injectFaults } from '../inject-faults.js';
import { Network, type SpecialRequests } from '../network.js';
import type { WorkloadOptions } from './workload.js';

const PROCESSES = 4;

export interface FleetOptions<Report> extends SpecialRequests {
  /** The path of the program's source. */
  readonly program: string;
  /** @param seed differs for each process that is started */
  readonly taskOf: (seed: number) => unknown;
  readonly onReport: (report: Report) => void;
  /** Whether the program sends itself SIGKILL, after which it is started again. */
  readonly killsItself?: boolean;
}

interface Slot<Report, Command> {
  process: SupervisedProcess<Report, Command>;
  start(): void;
}

export class Fleet<Report, Command = never> {
  readonly slots: Slot<Report, Command>[] = [];
  /** A violation for each process that has ended by itself. */
  readonly exits: string[] = [];
  readonly #random: SeededRandom;
  #started = 0;

  private constructor(
    private readonly run: WorkloadOptions,
    private readonly options: FleetOptions<Report>,
    private readonly program: Awaited<ReturnType<typeof bundle>>,
    private readonly network: Network,
  ) {
    this.#random = new SeededRandom(run.seed);
  }

  static async start<Report, Command = never>(
    run: WorkloadOptions,
    options: FleetOptions<Report>,
  ): Promise<Fleet<Report, Command>> {
    const { endpoint, leaseMs, seed, patches } = run;
    const program = await bundle(options.program, patches);
    const network = await Network.open(endpoint, PROCESSES, leaseMs, new SeededRandom(seed + 3), options);
    const fleet = new Fleet<Report, Command>(run, options, program, network);
    for (let slot = 0; slot < PROCESSES; slot += 1) await fleet.#addSlot(slot);
    return fleet;
  }

  /** @returns how many faults of each kind were injected */
  injectFaults(): Promise<Record<string, number>> {
    return injectFaults(this.run, this.slots, this.network, this.#random);
  }

  /** Kills the processes, and waits until their delayed requests have landed. */
  async stop(): Promise<void> {
    await this.#kill();
    await this.network.settled();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#kill();
    await this.network.close();
    await this.program.remove();
  }

  async #kill(): Promise<void> {
    await Promise.all(this.slots.map((slot) => slot.process.end()));
  }

  async #addSlot(slot: number): Promise<void> {
    const { env } = await this.run.clocks.fake(slot, this.#random, true);
    const place: Slot<Report, Command> = {
      process: this.#spawn(slot, env),
      start: () => {
        place.process = this.#spawn(slot, env);
      },
    };
    this.slots.push(place);
  }

  #spawn(slot: number, env: Record<string, string>): SupervisedProcess<Report, Command> {
    const { taskOf, onReport, killsItself } = this.options;
    this.#started += 1;
    const child = new SupervisedProcess<Report, Command>({
      program: this.program.file,
      task: taskOf(this.run.seed + 100 * this.#started),
      endpoint: this.network.endpoint(slot),
      env,
      onReport,
      onExit: ({ code, signal }) => {
        sweep(child.pid);
        if (child.endRequested) return;
        if (killsItself && signal === 'SIGKILL') this.slots[slot]!.start();
        else this.exits.push(`exit: a process ended by itself (${signal ?? `exit code ${code}`}). ${child.lastOutput}`);
      },
    });
    return child;
  }
}
