/** A closing process waits for its next heartbeat only while that helps others, and leaves no lane or change behind. */
import { expect, test } from 'vitest';
import { electionKeys } from '../../../../lib/lease/key.js';
import type { Change } from '../../../../lib/tasks/cluster/changes.js';
import { registrarOf } from '../../../../lib/tasks/cluster/context.js';
import { assignerElectionOf } from '../../../../lib/tasks/workforce/lanes/assigner-channel.js';
import { LEASE_MS, NAME } from '../../../support/simulation/tasks/cluster/table.js';
import { workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';
import type { WorkerProcess, WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const REGISTRAR = registrarOf(NAME);
const ASSIGNER = assignerElectionOf(NAME, 'work');
const HEARTBEAT_MS = 0.3 * LEASE_MS;
const POLL_MS = 0.1 * LEASE_MS;
/** The time for a few requests in a row. */
const SLACK_MS = 500;
/** Moments that are spread over a heartbeat. */
const PHASES_MS = [0, 1, 2, 3, 4, 5].map((n) => (n * HEARTBEAT_MS) / 6);

/** Idle workers, of which the first is the assigner and the registrar. */
async function idle(workers: number, phaseMs: number) {
  const [sim, ...nodes] = await workforceOf(workers);
  await sim.pass(LEASE_MS + phaseMs);
  return [sim, ...nodes] as const;
}

async function shutDown({ pool, cluster }: WorkerProcess): Promise<void> {
  await pool.close();
  await cluster.close();
}

async function durationOf(sim: WorkforceSimulation, action: Promise<unknown>): Promise<number> {
  const from = sim.world.now;
  return (await sim.answer(action.then(() => sim.world.now))) - from;
}

async function untilHeartbeat(sim: WorkforceSimulation, election: string): Promise<void> {
  const beat = () => sim.table.leaseAt(electionKeys(election), false).record!.beat;
  const before = beat();
  await sim.until('the leader has renewed its lease', () => beat() > before);
}

async function untilAssignedTo(sim: WorkforceSimulation, { membership }: WorkerProcess): Promise<void> {
  const isAssigned = () => sim.plannedOwners().every((owner) => owner.startsWith(membership!.incarnation));
  await sim.until('the lanes move within a poll', isAssigned, POLL_MS + SLACK_MS);
}

/** What the log says about a member. */
const loggedOf = (sim: WorkforceSimulation, id: string): string =>
  sim.table.slots
    .flatMap(({ body }) => (body as { changes: Change[] }).changes)
    .flatMap(({ member, what }) => (member.id === id ? [what] : []))
    .join();

test('a lone idle worker shuts down in half a second', async () => {
  for (const phaseMs of PHASES_MS) {
    const [sim, a] = await idle(1, phaseMs);
    expect(await durationOf(sim, shutDown(a!)), 'it is quick').toBeLessThan(500);
    expect(loggedOf(sim, 'a')).toBe('joined,left');
  }
});

test('a registrar leaves in half a second, and its successor logs the next change within a heartbeat', async () => {
  for (const phaseMs of PHASES_MS) {
    const [sim, a, b] = await idle(2, phaseMs);
    expect(await durationOf(sim, a!.cluster.close()), 'it is quick').toBeLessThan(500);
    expect(loggedOf(sim, 'a')).toBe('joined,left');
    sim.start('c', { registrar: false });
    await sim.until('it is logged', () => loggedOf(sim, 'c') === 'joined', HEARTBEAT_MS + SLACK_MS);
    expect(sim.registrar()).toBe(b);
  }
});

test('members that leave one after the other are all logged', async () => {
  for (const phaseMs of PHASES_MS) {
    const [sim, ...nodes] = await idle(3, phaseMs);
    for (const node of nodes) {
      expect(await durationOf(sim, node.cluster.close())).toBeLessThan(1_000); // it may have to be elected first
      expect(loggedOf(sim, node.id), 'its leave is logged').toBe('joined,left');
    }
  }
});

test('a standby leaves at once, and does not disturb the registrar', async () => {
  const [sim, a, b] = await idle(2, 0);
  expect(await durationOf(sim, b!.cluster.close()), 'it is quick').toBeLessThan(100);
  expect(sim.registrar()).toBe(a);
});

test('a registrar on a slow table keeps its lease until its leave is logged', async () => {
  const [sim, a] = await idle(1, 0);
  await sim.answer(a!.pool.close());
  await untilHeartbeat(sim, REGISTRAR);
  a!.script = () => ({ landsAfterMs: 200, answers: true, answersAfterMs: 200 });
  await sim.answer(a!.cluster.close());
  expect(loggedOf(sim, 'a'), 'its leave is logged').toBe('joined,left');
});

test('a closing assigner moves the lanes of a worker that closes after it', async () => {
  const [sim, a, b, c] = await idle(3, 0);
  await untilHeartbeat(sim, ASSIGNER);
  void shutDown(a!);
  await sim.pass(POLL_MS);
  void shutDown(b!);
  await untilAssignedTo(sim, c!);
});

test('a closing assigner gives lanes to a member whose worker is just starting', async () => {
  const [sim, a] = await idle(1, 0);
  const b = sim.addWorker('b', { does: 'nothing' });
  await untilHeartbeat(sim, ASSIGNER);
  // It reads the assigner's lease at once, but announces itself only after the other worker has closed.
  b.script = (what) => (what.includes('Command') ? { landsAfterMs: 100, answers: true } : undefined);
  void sim.startWorker(b);
  void shutDown(a!);
  await untilAssignedTo(sim, b);
});
