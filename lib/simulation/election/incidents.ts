/** The effect of each incident on a candidate, its clocks or the table, and how it ends. */
import { resolveTimings } from '../../lease/timing.js';
import type { Incident } from './faults.js';
import type { CandidateNode } from './node.js';
import type { Settings } from './settings.js';
import type { Simulation } from './simulation.js';

/** The candidates of a simulation. */
export interface Population {
  /** Every node that has not been replaced. */
  all(): readonly CandidateNode[];
  /** Replaces this node with a new process. Does nothing for a function. */
  restart(node: CandidateNode): void;
  isProcess(node: CandidateNode): boolean;
  /** Whether a process with this id is running, including one that has been replaced under the same id. */
  lives(id: string): boolean;
  /** Ends the lockstep of the process that has a clone. */
  clone(): void;
}

/** One incident: its victim and its duration. */
export interface Injection {
  readonly simulation: Simulation;
  readonly population: Population;
  readonly node: CandidateNode;
  readonly durationMs: number;
}

/** A machine's two clocks never both fail within this many leases. The guarantees need one of them to be correct. */
const APART_LEASES = 3;
const FAR_APART_LEASES = 6;

export const INCIDENT: Readonly<Record<Incident, (strike: Injection) => void>> = {
  kill({ simulation, population, node, durationMs }) {
    node.guardian.close();
    node.machine.alive = false;
    simulation.world.after(durationMs, () => population.restart(node));
  },
  freeze: (strike) => pause(strike, false),
  suspend(strike) {
    const { world, settings } = strike.simulation;
    pause(strike, world.now - strike.node.setBackAt > APART_LEASES * settings.leaseMs);
  },
  partition: (strike) => cutOff(strike, false),
  'one-way partition': (strike) => cutOff(strike, strike.simulation.world.random.withProbability(0.8)),
  outage: ({ simulation, durationMs }) => outage(simulation, durationMs),
  close({ simulation, population, node, durationMs }) {
    node.stop.abort();
    void node.election.close().then(() => {
      // A function whose election is closed cannot serve another tick.
      if (!population.isProcess(node)) node.machine.alive = false;
      simulation.world.after(durationMs, () => population.restart(node));
    });
  },
  challenge({ simulation, population, node }) {
    const { random } = simulation.world;
    const to = random.withProbability(0.3) ? random.pick(population.all()).id : undefined;
    void node.election.challenge({ why: 'sim', ...(to !== undefined && { to }) }).catch(() => {});
  },
  revoke({ simulation, population, node }) {
    const { record } = simulation.table;
    if (record?.holder === undefined) return;
    const { term, holder } = record;
    void node.election.revoke({ term, holder, dead: !population.lives(holder) }).catch(() => {});
  },
  'clock step'({ simulation, node }) {
    const { world, settings } = simulation;
    const { machine } = node;
    // The protocol assumes that a stopped monotonic clock never coincides with a wall clock that is set back, nor one
    // that ran ahead with a wall clock that is set forward.
    const mayGoBack = !machine.frozen && world.now - node.suspendedAt > APART_LEASES * settings.leaseMs;
    const mayGoForward = world.now - node.aheadAt > FAR_APART_LEASES * settings.leaseMs;
    const step = world.random.between(mayGoBack ? -2 : 0, mayGoForward ? 2 : 0) * settings.leaseMs;
    if (step < 0) node.setBackAt = world.now;
    if (step > 0) node.setForwardAt = world.now;
    machine.stepWall(step);
  },
  wake({ simulation, node }) {
    const becomesUnhealthy = simulation.settings.faults['failing health'] > 0 && node.unhealthySince === undefined;
    node.unhealthySince = becomesUnhealthy ? simulation.world.now : undefined;
    node.election.wake();
  },
  twin,
  'table restored'({ simulation }) {
    const { table, checker, world } = simulation;
    if (table.restorable === 0) return;
    const was = table.record;
    const withFence = world.random.withProbability(0.4);
    table.restore(1 + Math.floor(world.random.unit() * table.restorable), withFence);
    checker.rewound(was, table, withFence);
  },
  'record deleted'({ simulation }) {
    const { table, checker } = simulation;
    const was = table.record;
    if (was === undefined) return;
    table.deleteRecord();
    checker.rewound(was, table, false);
  },
  'monotonic ahead'({ simulation, node }) {
    const { world, settings } = simulation;
    if (world.now - node.setForwardAt <= FAR_APART_LEASES * settings.leaseMs) return;
    node.aheadAt = world.now;
    node.machine.stepMono(world.random.between(0.1, 2) * settings.leaseMs);
  },
  clone: ({ population }) => population.clone(),
  crash({ simulation, population, node, durationMs }) {
    node.machine.alive = false;
    simulation.world.after(durationMs, () => population.restart(node));
  },
  'guardian killed': ({ node }) => node.guardian.close(),
  'pipe closed': () => {}, // the guardian checks its parent after every incident
  'short outage'({ simulation }) {
    outage(simulation, simulation.world.random.between(0.8, 1) * survivableMs(simulation.settings));
  },
};

/** A leader must survive any outage shorter than this. */
export function survivableMs({ leaseMs, renewMs, drift }: Pick<Settings, 'leaseMs' | 'renewMs' | 'drift'>): number {
  const timings = resolveTimings({ leaseMs, renewMs, drift });
  return leaseMs - timings.stepDownMs - timings.renewMs - timings.requestTimeoutMs;
}

function outage({ world, table, log }: Simulation, ms: number): void {
  table.outage = true;
  world.after(ms, () => {
    if (table.outage) log('relief', () => 'the table answers again');
    table.outage = false;
  });
}

function pause({ simulation, node, durationMs }: Injection, suspended: boolean): void {
  const { world, log } = simulation;
  const { machine } = node;
  machine.freeze(suspended);
  world.after(durationMs, () => {
    if (machine.alive) log('relief', () => `${node.id} resumes`);
    machine.thaw();
    if (suspended) node.suspendedAt = world.now;
  });
}

function cutOff({ simulation, node, durationMs }: Injection, sends: boolean): void {
  const { world, log } = simulation;
  const { machine, link } = node;
  link.hears = false;
  link.sends = sends;
  world.after(durationMs, () => {
    if (machine.alive) log('relief', () => `${node.id} is connected again`);
    link.hears = true;
    link.sends = true;
  });
}

/** Pauses a process, starts another with the same id, and then lets the first one run for one more lease. */
function twin({ simulation, population, node, durationMs }: Injection): void {
  const { world, settings, ceased, log } = simulation;
  const { machine } = node;
  if (!population.isProcess(node)) return;
  machine.freeze(false);
  population.restart(node);
  world.after(durationMs, () => {
    if (ceased.faults) machine.alive = false;
    if (!machine.alive) return;
    log('relief', () => `the first ${node.id} resumes`);
    machine.thaw();
    world.after(settings.leaseMs, () => {
      log('fault', () => `the first ${node.id} is gone`);
      machine.alive = false;
    });
  });
}

export const DESCRIPTIONS: Readonly<Record<Incident, (name: string) => string>> = {
  kill: (name) => `the machine of ${name} is lost`,
  freeze: (name) => `${name} is paused`,
  suspend: (name) => `the machine of ${name} is suspended`,
  partition: (name) => `${name} is cut off`,
  'one-way partition': (name) => `${name} gets no answers`,
  outage: () => 'the table is unavailable',
  close: (name) => `${name} is asked to close`,
  challenge: (name) => `an operator on the host of ${name} challenges the leader`,
  revoke: (name) => `an operator on the host of ${name} revokes the leader`,
  'clock step': (name) => `the wall clock of ${name} jumps`,
  wake: (name) => `${name} gets a spurious wake-up, or its health changes`,
  twin: (name) => `${name} is paused, and another process starts with the same id`,
  'table restored': () => 'the table is restored to an earlier state',
  'record deleted': () => 'the record is deleted',
  'monotonic ahead': (name) => `the monotonic clock of ${name} runs ahead`,
  crash: (name) => `${name} crashes, and its guardian survives`,
  'guardian killed': (name) => `the guardian of ${name} is killed`,
  'pipe closed': (name) => `${name} closes the pipe to its guardian`,
  clone: () => 'a running process is cloned',
  'short outage': () => 'the table is unavailable, briefly enough for the leader to survive',
};
