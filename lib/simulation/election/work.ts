/** A simulated leader's work: fenced writes, checkpoints, proclamations and resignations. */

import { sleep } from '../../base/clock.js';
import { anySet } from '../../base/latch.js';
import type { Leadership } from '../../candidate/term/leadership.js';
import { count } from './checkpoints.js';
import type { CandidateNode } from './node.js';
import { type ObservedLeadership, observed } from './observed-leadership.js';
import type { Simulation } from './simulation.js';
import type { SimulatedStore } from './store.js';

/** Works until its time is up, its signal aborts, or it resigns. */
export async function work(simulation: Simulation, node: CandidateNode, leadership: Leadership): Promise<void> {
  const entry = observed(node.machine, leadership, node.leaseMs);
  simulation.checker.led(entry, simulation.table);
  await lead(simulation, node, entry);
  entry.working = false;
}

async function lead(simulation: Simulation, node: CandidateNode, entry: ObservedLeadership): Promise<void> {
  const { leadership } = entry;
  const { world, settings } = simulation;
  const { random } = world;
  const { leaseMs, faults } = settings;
  const resigns = !simulation.ceased.faults && faults['resigning work'] > 0;
  const ends = resigns && random.withProbability(0.2) ? random.between(0, 5 * leaseMs) : Number.POSITIVE_INFINITY;
  // Work normally finishes its current step. A planned deployment stops at once, to measure only the election's delay.
  const isPrompt = settings.paceMs !== undefined;
  const began = world.now;
  while (!leadership.signal.aborted && world.now - began < ends) {
    await effects(simulation, node.store, entry);
    if (settings.saves) await count(simulation, entry);
    if (random.withProbability(0.05)) await proclaim(simulation, leadership);
    const stepMs = random.between(0.02, 0.8) * leaseMs;
    await sleep(node.machine.clock, stepMs, ...(isPrompt ? [leadership.signal] : []));
  }
  if (faults['slow work'] > 0 && random.withProbability(0.3))
    await sleep(node.machine.clock, random.between(0, leaseMs));
  // With its last step, this stays within the default `drainMs` for leases of up to 10 s.
  if (faults['slow shutdown'] > 0) await sleep(node.machine.clock, random.between(0, 1.2) * Math.min(leaseMs, 10_000));
  if (resigns && random.withProbability(0.3)) {
    entry.working = false;
    await leadership.resign(random.withProbability(0.5) ? { to: `p${random.pick([0, 1, 2])}` } : {});
    entry.settled = true;
  }
}

/** Once `proclaim()` resolves, the value must be in the record for as long as this leader is. */
async function proclaim({ world, table, checker }: Simulation, leadership: Leadership): Promise<void> {
  const value = { at: world.now };
  const rewinds = checker.rewinds.count;
  try {
    await leadership.proclaim(value);
  } catch {
    return; // the term is over
  }
  const { record } = table;
  const shows = (record?.value as typeof value | undefined)?.at === value.at;
  if (checker.rewinds.count > rewinds) return;
  if (shows || record?.term !== leadership.term || record.holder !== leadership.id) return;
  checker.violated(`proclaim() of term ${leadership.term} resolved, but the record does not show the value`);
}

/** Makes one write fenced by `check()` and one by `stamp()`. */
async function effects(
  { table, checker, journal, settings }: Simulation,
  store: SimulatedStore,
  { leadership: { term }, attempt }: ObservedLeadership,
) {
  const check = () => {
    if (table.fence?.term !== term || table.fence.attempt !== attempt) return;
    if (checker.begunTerm > term) {
      checker.violated(`S5: a checked write of term ${term} committed after term ${checker.begunTerm} began`);
    }
  };
  const overwrite = () => {
    if (journal.stamped > term) checker.violated(`S6: a write of term ${term} replaced one of term ${journal.stamped}`);
    journal.stamped = term;
  };
  const stamp = () => {
    if (journal.stamped > term) journal.refused += 1;
    else overwrite();
  };
  for (const write of [check, stamp]) {
    await answered(store, write, settings.leaseMs / 10);
  }
}

/** Like a real client, stops waiting after a timeout. The write can still be applied later. */
function answered(store: SimulatedStore, write: () => void, timeoutMs: number): Promise<void> {
  return new Promise((resolve) => {
    const cancel = store.machine.clock.after(timeoutMs, resolve);
    const done = () => {
      cancel();
      resolve();
    };
    store.send(write).then(done, done);
  });
}

/** The work of a pair in lockstep. It ends only when its signal aborts, which happens in both at the same moment. */
export async function steadyWork(simulation: Simulation, node: CandidateNode, leadership: Leadership): Promise<void> {
  const { lockstep, isCopy, machine } = node;
  const { checker, table, world, settings } = simulation;
  const { signal } = leadership;
  const entry = observed(machine, leadership, node.leaseMs);
  if (isCopy && !lockstep!.released) checker.clones.ledInStep(entry);
  else checker.led(entry, table);
  const acts = async () => {
    while (!signal.aborted) {
      await effects(simulation, node.store, entry);
      await sleep(machine.clock, world.random.between(0.02, 0.8) * settings.leaseMs);
    }
  };
  if (isCopy) lockstep!.onceReleased(() => void acts());
  else void acts();
  await anySet(signal);
  entry.working = false;
}
