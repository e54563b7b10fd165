/** Chooses the time, kind and victim of each incident, until faults stop. */
import { count, type Fault, INCIDENTS, type Incident } from './faults.js';
import { DESCRIPTIONS, INCIDENT, type Population, survivableMs } from './incidents.js';
import type { CandidateNode } from './node.js';
import type { Simulation } from './simulation.js';

/** The incidents that affect a single process. */
const AFFECTS_ONE_PROCESS: ReadonlySet<Incident> = new Set(
  INCIDENTS.filter((kind) => !['outage', 'short outage', 'table restored', 'record deleted', 'clone'].includes(kind)),
);

export class FaultInjector {
  readonly #on: readonly Incident[];

  constructor(
    private readonly simulation: Simulation,
    private readonly population: Population,
  ) {
    this.#on = INCIDENTS.filter((kind) => simulation.settings.faults[kind] > 0);
  }

  begin(): void {
    const { random } = this.simulation.world;
    const { leaseMs, paceMs, bias } = this.simulation.settings;
    if (this.#on.length === 0 && bias !== 'clocks at the margin') return;
    const first = paceMs === undefined ? random.between(0, 2) * leaseMs : this.#pauseMs();
    this.simulation.world.after(first, () => this.#next());
  }

  #pauseMs(): number {
    const { random } = this.simulation.world;
    const { leaseMs, paceMs } = this.simulation.settings;
    return paceMs === undefined ? random.between(0.1, 2) * leaseMs : random.between(0.5, 1.5) * paceMs;
  }

  #next(): void {
    const { world, ceased, injected } = this.simulation;
    const { random } = world;
    if (ceased.faults) return;
    const alive = this.population.all().filter((node) => node.machine.alive);
    const leading = alive.find((node) => node.election.state === 'leading');
    const victim =
      leading !== undefined && random.withProbability(0.6)
        ? leading
        : alive.length > 0
          ? random.pick(alive)
          : undefined;
    const kind = victim && this.#pick(victim);
    if (victim !== undefined && kind !== undefined) {
      count(injected, kind);
      const name = victim === leading ? `${victim.id}, the leader,` : victim.id;
      this.#note(kind, DESCRIPTIONS[kind](name));
      this.#inject(kind, victim);
    }
    world.after(this.#pauseMs() + this.#recoveryMs(kind), () => this.#next());
  }

  /** Returns undefined if the incident would affect only one process of a pair in lockstep. */
  #pick({ lockstep }: CandidateNode): Incident | undefined {
    const { bias } = this.simulation.settings;
    const drawn = this.simulation.world.random.pick(this.#on);
    const isInStep = lockstep !== undefined && !lockstep.released;
    if (isInStep) return AFFECTS_ONE_PROCESS.has(drawn) ? undefined : drawn;
    if (bias === 'one-way partitions of the leader') return 'one-way partition';
    return bias === 'clocks at the margin' ? 'partition' : drawn;
  }

  /** Two short outages add up to a long one unless a heartbeat is applied between them. */
  #recoveryMs(kind: Incident | undefined): number {
    const { settings } = this.simulation;
    return kind === 'short outage' ? survivableMs(settings) + settings.leaseMs : 0;
  }

  #note(fault: Fault, description: string): void {
    this.simulation.log('fault', () => `${fault}: ${description}`);
  }

  #inject(kind: Incident, node: CandidateNode): void {
    const { world, settings, injected } = this.simulation;
    const minLeases = settings.bias === 'clocks at the margin' ? 1.1 : 0.05;
    const durationMs = world.random.between(minLeases, 2.5) * settings.leaseMs;
    if (settings.bias === 'clocks at the margin') count(injected, settings.bias);
    node.machine.touch();
    INCIDENT[kind]({ simulation: this.simulation, population: this.population, node, durationMs });
    node.guardian.checkParent();
  }
}
