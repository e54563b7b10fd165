/** A candidate that is a Lambda function. Ticks invoke it, and its warm environments are frozen between invocations. */
import { invoke, makeNode } from './candidates.js';
import type { CandidateNode } from './node.js';
import type { Simulation } from './simulation.js';

/** The function's timeout and its tick period, in leases. */
const TIMEOUT_LEASES = 9;
const TICK_LEASES = 1.7;

export class FunctionCandidate {
  readonly environments: CandidateNode[] = [];
  readonly #busy = new Set<CandidateNode>();
  #deploys = 0;

  constructor(
    private readonly simulation: Simulation,
    private readonly index: number,
  ) {}

  tick(): void {
    const { world, settings, ceased } = this.simulation;
    const { random } = world;
    const { leaseMs, faults } = settings;
    world.after(TICK_LEASES * leaseMs, () => this.tick());
    if (!ceased.faults && random.withProbability(faults['tick lost'])) return;
    if (!ceased.faults && random.withProbability(0.05)) this.#deploys += 1;
    const warm = this.environments.filter((one) => one.machine.alive && !this.#busy.has(one));
    const node = warm.length > 0 && random.withProbability(0.8) ? random.pick(warm) : this.#environment();
    this.#busy.add(node);
    node.machine.thaw();
    node.machine.touch();
    const cutOff = world.after(TIMEOUT_LEASES * leaseMs, () => {
      node.machine.alive = false; // Lambda kills an invocation at its timeout
    });
    void invoke(this.simulation, node, TIMEOUT_LEASES * leaseMs).finally(() => {
      cutOff();
      this.#busy.delete(node);
      // A frozen environment's monotonic clock may stop too.
      node.machine.freeze(world.now - node.setBackAt > 3 * leaseMs && random.withProbability(0.5));
      node.suspendedAt = Number.POSITIVE_INFINITY;
    });
  }

  #environment(): CandidateNode {
    const node = makeNode(this.simulation, `f${this.index}`, this.index, `v${this.#deploys}`);
    for (let place = this.environments.length - 1; place >= 0; place -= 1) {
      if (!this.environments[place]!.machine.alive) this.environments.splice(place, 1);
    }
    this.environments.push(node);
    return node;
  }
}
