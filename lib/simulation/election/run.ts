/**
 * One simulation run of the shipping election, from one seed. Faults are injected for a while, then stop, and a leader
 * must emerge.
 */

import { SeededRandom } from '../../base/seeded-random.js';
import { isPaused } from '../../lease/reasons.js';
import { type LogEntry, logTo } from '../kernel/event-log.js';
import { Scheduler } from '../kernel/scheduler.js';
import { BrokenHosts } from './broken-hosts.js';
import { copyOf, makeNode, release, run } from './candidates.js';
import { Checker } from './checker.js';
import type { Failover } from './failovers.js';
import { FaultInjector } from './fault-injector.js';
import { FunctionCandidate } from './function-candidate.js';
import { Lockstep } from './lockstep.js';
import type { CandidateNode } from './node.js';
import { Operators } from './operators.js';
import { type Constraints, type Settings, settingsOf } from './settings.js';
import type { Simulation } from './simulation.js';
import { Table } from './table.js';
import { queueOf } from './timer-queue.js';
import { type IdleTraffic, TrafficChecker } from './traffic.js';

export interface RunResult {
  readonly seed: number;
  readonly violations: readonly string[];
  readonly elections: number;
  readonly relays: number;
  readonly simulatedMs: number;
  readonly events: number;
  readonly injected: Readonly<Record<string, number>>;
  readonly settings: Settings;
  /** The events, if `timeline` was set. */
  readonly timeline: readonly LogEntry[];
  readonly failovers: readonly Failover[];
  readonly refusedStamps: number;
  /** The requests during the idle phase. Zero in a run with faults. */
  readonly rest: IdleTraffic;
}

export interface SimulationOptions extends Constraints {
  /** Records the events, for reading a failure. */
  readonly timeline?: boolean;
}

/** How long faults are injected, in leases. */
const FAULTY_LEASES = 14;
/** With a fixed interval between incidents, faults last for at least this many intervals. */
const FAULTY_INTERVALS = 5;

export async function simulate(
  seed: number,
  { timeline: wanted = false, ...asked }: SimulationOptions = {},
): Promise<RunResult> {
  const random = new SeededRandom(seed);
  const settings = settingsOf(random, asked);
  const { leaseMs, paceMs = 0 } = settings;
  const world = new Scheduler(random);
  const timeline: LogEntry[] = [];
  const log = logTo(wanted ? timeline : undefined, world);
  const checker = new Checker(world, settings, log);
  const table = new Table(world, (was, is) => checker.changed(was, is));
  const standbys = settings.quiet && settings.functions === 0 ? settings.processes - 1 : undefined;
  const traffic = new TrafficChecker(world, settings, standbys, (what) => checker.violated(what));
  const injected: Record<string, number> = {};
  const ceased = { faults: false };
  const journal = { stamped: 0, refused: 0 };
  const nodes: CandidateNode[] = [];
  const functions: FunctionCandidate[] = [];
  const released: CandidateNode[] = [];
  const all = () => [...nodes, ...released, ...functions.flatMap((one) => one.environments)];
  const bare: Simulation = {
    all,
    world,
    settings,
    table,
    checker,
    traffic,
    ceased,
    injected,
    log,
    post: undefined,
    journal,
  };
  const broken = settings.faults['broken hosts'] > 0 ? new BrokenHosts(bare, (node) => restart(node)) : undefined;
  const simulation: Simulation = { ...bare, broken, post: settings.notices ? queueOf(bare) : undefined };

  let pair: { readonly node: CandidateNode; readonly copy: CandidateNode } | undefined;
  const lockstep = settings.faults.clone > 0 && settings.processes > 0 ? new Lockstep() : undefined;
  const startWithCopy = (index: number) => {
    const node = makeNode(simulation, `p${index}`, index, undefined, lockstep);
    const copy = copyOf(simulation, node, index);
    nodes[index] = node;
    pair = { node, copy };
    run(simulation, node);
    run(simulation, copy);
  };
  const clone = () => {
    if (pair === undefined || lockstep!.broken) return;
    const { node, copy } = pair;
    pair = undefined;
    node.machine.touch();
    released.push(copy);
    release(simulation, node, copy);
  };
  const replaced: CandidateNode[] = [];
  const start = (index: number) => {
    const node = makeNode(simulation, `p${index}`, index);
    nodes[index] = node;
    run(simulation, node);
  };
  const restart = (node: CandidateNode): void => {
    const index = nodes.indexOf(node);
    if (index < 0) return;
    replaced.push(node);
    log('relief', () => `${node.id} is restarted`);
    start(index);
  };
  for (let index = 0; index < settings.processes; index += 1) {
    if (index === 0 && lockstep !== undefined) startWithCopy(index);
    else start(index);
  }
  for (let index = 0; index < settings.functions; index += 1) functions.push(new FunctionCandidate(simulation, index));
  for (const one of functions) one.tick();

  const operators = new Operators(simulation);
  const injector = new FaultInjector(simulation, {
    all,
    clone,
    isProcess: (node) => nodes.includes(node),
    lives: (id) =>
      operators.lives(id) ||
      [...all(), ...replaced].some(({ election, machine }) => election.id === id && machine.alive),
    restart,
  });
  const check = () => checker.check(table);
  const suffer = () => {
    ceased.faults = false;
    injector.begin();
    return world.runUntil(world.now + Math.max(FAULTY_LEASES * leaseMs, FAULTY_INTERVALS * paceMs), check);
  };
  /** Faults stop. A leader must now emerge. */
  const recover = async () => {
    ceased.faults = true;
    log('relief', () => 'faults stop');
    table.outage = false;
    operators.kill();
    await world.runUntil(world.now + 3 * leaseMs, check);
    for (const node of all()) {
      node.unhealthySince = undefined;
      node.link.sends = true;
      node.link.hears = true;
      node.machine.thaw();
    }
    for (const [index, node] of nodes.entries()) {
      if (!node.machine.alive || node.stop.signal.aborted) start(index);
    }
    operators.resumeIfPaused();
    const leads = ({ machine, election }: CandidateNode) => machine.alive && election.state === 'leading';
    const led = () => !isPaused(table.record) && all().some(leads);
    // The longest hold-off after repeated resignations, plus two of the longest leases.
    await untilLed(world, led, 26 * leaseMs, check);
    if (!led()) checker.violated('L1: there is no leader although faults have stopped');
  };

  await suffer();
  const { rest } = traffic;
  await recover();
  // Pauses have a period of their own, so that the first one of a seed is the same with and without them.
  if (settings.pauses) {
    log('fault', () => 'faults return, with operators who pause the election');
    operators.begin();
    await suffer();
    await recover();
  }
  checker.end();
  for (const node of all()) node.machine.alive = false;
  return {
    seed,
    violations: checker.violations,
    elections: checker.elections,
    relays: checker.relays,
    simulatedMs: world.now,
    events: world.events,
    injected,
    settings,
    timeline,
    failovers: checker.failovers.all,
    refusedStamps: journal.refused,
    rest,
  };
}

async function untilLed(world: Scheduler, led: () => boolean, limitMs: number, check: () => void): Promise<void> {
  const until = world.now + limitMs;
  const step = limitMs / 50;
  while (world.now < until && !led()) await world.runUntil(world.now + step, check);
}
