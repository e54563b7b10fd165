/**
 * The building blocks of directed scenarios: a simulation without random faults, and the candidates that a scenario
 * adds.
 */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { ExpiryTimer } from '../../../../lib/election/timers/expiry-timer.js';
import { type DueTimer, handleTimer } from '../../../../lib/serverless/watchdog.js';
import { copyOf, makeNode, release, run } from '../../../../lib/simulation/election/candidates.js';
import { Checker } from '../../../../lib/simulation/election/checker.js';
import { Lockstep } from '../../../../lib/simulation/election/lockstep.js';
import type { CandidateNode } from '../../../../lib/simulation/election/node.js';
import { DRIFT, faultFree, type Settings } from '../../../../lib/simulation/election/settings.js';
import type { Simulation } from '../../../../lib/simulation/election/simulation.js';
import { SimulatedStore } from '../../../../lib/simulation/election/store.js';
import { Table } from '../../../../lib/simulation/election/table.js';
import { TrafficChecker } from '../../../../lib/simulation/election/traffic.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../lib/simulation/kernel/scheduler.js';
import { NO_FAULT, required } from '../../required-faults.js';

export interface Scenario {
  readonly title: string;
  play(): Promise<readonly string[]>;
}

export const LEASE_MS = 10_000;

export const CALM = faultFree(LEASE_MS);

/** The work stops as soon as its signal aborts, and not after a step of random length. */
export const PROMPT: Settings = { ...CALM, paceMs: 2 * LEASE_MS };

/** Makes each script that the store is given from now on a required fault. */
export function requireScripts(store: SimulatedStore): void {
  let current: SimulatedStore['script'] = NO_FAULT;
  store.script = (kind) => current(kind);
  Object.defineProperty(store, 'script', {
    set(script: SimulatedStore['script']): void {
      current = required(script);
    },
  });
}

/** Like `makeNode()`, but its scripts are required faults. */
export function directedNode(...parameters: Parameters<typeof makeNode>): CandidateNode {
  const node = makeNode(...parameters);
  requireScripts(node.store);
  return node;
}

/** A simulation with a table and no candidates. */
export class DirectedWorld {
  readonly world = new Scheduler(new SeededRandom(Number(process.env.SIMULATION_SEED ?? 1)));
  readonly checker = new Checker(this.world, CALM, () => {});
  readonly table = new Table(this.world, (was, is) => this.checker.changed(was, is));
  readonly #nodes: CandidateNode[] = [];
  readonly mailed: { readonly notice: ExpiryTimer; readonly at: number }[] = [];
  readonly simulation: Simulation = {
    world: this.world,
    settings: CALM,
    table: this.table,
    checker: this.checker,
    traffic: new TrafficChecker(this.world, CALM, undefined, (what) => this.checker.violated(what)),
    ceased: { faults: true },
    injected: {},
    all: () => this.#nodes,
    log: () => {},
    post: () => async (notice) => void this.mailed.push({ notice, at: this.world.now }),
    journal: { stamped: 0, refused: 0 },
  };

  node(id: string, post = this.simulation.post, settings: Partial<Settings> = {}): CandidateNode {
    const node = directedNode({ ...this.simulation, post, settings: { ...CALM, ...settings } }, id, 0);
    this.#nodes.push(node);
    return node;
  }

  /** A candidate that campaigns and works until it is stopped. */
  candidate(id: string, post = this.simulation.post, settings: Settings = CALM): CandidateNode {
    const node = this.node(id, post, settings);
    run({ ...this.simulation, settings }, node);
    return node;
  }

  /** A candidate that listens for datagrams. */
  listener(id: string, settings: Settings = CALM): CandidateNode {
    const simulation = { ...this.simulation, settings: { ...settings, wakes: true } };
    const node = directedNode(simulation, id, 0);
    this.#nodes.push(node);
    run(simulation, node);
    return node;
  }

  /** A candidate and its clone, in lockstep until `release` is called. */
  copied(id: string): { original: CandidateNode; copy: CandidateNode; release: () => void } {
    const lockstep = new Lockstep();
    const original = directedNode(this.simulation, id, 0, undefined, lockstep);
    const copy = copyOf(this.simulation, original, 0);
    requireScripts(copy.store);
    this.#nodes.push(original, copy);
    for (const node of [original, copy]) run(this.simulation, node);
    return { original, copy, release: () => release(this.simulation, original, copy) };
  }

  /** Advances time, checking the guarantees after every event. */
  async pass(ms: number): Promise<void> {
    await this.world.runUntil(this.world.now + ms, () => this.checker.check(this.table));
  }

  /** Advances time until the condition holds. A timeout is a violation. */
  async until(what: string, holds: () => boolean, limitMs = 40 * LEASE_MS): Promise<void> {
    const end = this.world.now + limitMs;
    while (!holds() && this.world.now < end) await this.pass(5);
    if (!holds()) this.checker.violated(`timed out after ${limitMs} ms: ${what}`);
  }

  leads(node: CandidateNode): () => boolean {
    return () => node.election.state === 'leading';
  }

  /** Delivers expiry timers to the watchdog, as if the queue had held them for this long. */
  async watchdog(...notices: DueTimer[]): Promise<void> {
    const machine = new SimulatedHost(this.world, 1, 0);
    const link = { sends: true, hears: true };
    const store = new SimulatedStore(this.simulation, machine, link);
    for (const due of notices) void handleTimer(due, { store, clock: machine.clock, drift: DRIFT });
    await this.pass(3_000);
  }

  end(): readonly string[] {
    return this.checker.violations;
  }
}

export const scenario = (title: string, play: (on: DirectedWorld) => Promise<void>): [string, Scenario] => [
  title,
  {
    title,
    async play() {
      const on = new DirectedWorld();
      await play(on);
      return on.end();
    },
  },
];
