/** Directed scenarios of workers that have a guardian and `wake`. `crash-spread.test.ts` has the rules for repeated crashes. */
import { must, SLOW_TIMINGS, scenario, within } from '../cluster/directed.js';
import { PROTECTED } from '../cluster/guardians.js';
import { LEASE_MS } from '../cluster/table.js';
import { done } from './setup.js';
import { LANES, type WorkerOptions, type WorkerProcess, WorkforceSimulation } from './simulation.js';

const OWNS: WorkerOptions = { ...SLOW_TIMINGS, does: 'lanes', stopsAfterMs: 0 };

/** Workers `a`, `b` and `c`, with `a` as the registrar and the assigner. */
async function guarded(options: WorkerOptions): Promise<[WorkforceSimulation, ...WorkerProcess[]]> {
  const sim = new WorkforceSimulation(1);
  sim.protect = () => PROTECTED;
  sim.ownsLanes = options.does === 'lanes';
  for (const id of 'abc') {
    const node = sim.addWorker(id, options);
    await sim.until(`${id} has lanes`, () => Boolean(node.worker?.lanes.length) && sim.isOwned());
  }
  await sim.pass(LEASE_MS);
  return [sim, ...sim.workers];
}

const areAtWork = (nodes: readonly (WorkerProcess | undefined)[]) => () =>
  nodes.every((node) => node!.owned.size > 0) && nodes.reduce((sum, node) => sum + node!.owned.size, 0) === LANES;

export const GUARDIANS = [
  scenario("a killed worker's lanes continue at once", async () => {
    const [sim, a, b, c] = await guarded(OWNS);
    sim.kill(b!);
    await within(sim, 12, 'all lanes work', areAtWork([a, c]));
  }),

  scenario('the lanes of a killed registrar and assigner continue at once', async () => {
    const [sim, a, b, c] = await guarded(OWNS);
    must('it is the registrar', sim.registrar() === a);
    sim.kill(a!);
    await within(sim, 15, 'all lanes work', areAtWork([b, c]));
  }),

  scenario('a join and a close move lanes at once', async () => {
    const [sim, a, b, c] = await guarded(OWNS);
    const d = sim.addWorker('d', { ...OWNS, does: 'nothing' });
    await sim.until('it has joined', () => d.membership !== undefined);
    void sim.startWorker(d, OWNS);
    await within(sim, 25, 'the new worker has a lane', areAtWork([a, b, c, d]));
    await sim.pass(LEASE_MS);
    void b!.worker!.close();
    await within(sim, 15, "a closed worker's lanes work", areAtWork([a, c, d]));
    await sim.pass(LEASE_MS);
    void a!.worker!.close();
    await within(sim, 15, "a closed assigner's lanes work", areAtWork([c, d]));
  }),

  scenario("a killed worker's task continues at once", async () => {
    for (const victim of ['a', 'b']) {
      const [sim, ...nodes] = await guarded(SLOW_TIMINGS);
      const node = nodes.find(({ id }) => id === victim)!;
      void sim.submit(node, 'long', { takesMs: 2 * LEASE_MS });
      await sim.until('it runs', () => sim.runs.has('long'));
      await sim.pass(LEASE_MS);
      must('its submitter runs it', sim.task('long').worker!.startsWith(node.membership!.incarnation));
      sim.kill(node);
      await within(sim, 25, 'it starts again', () => sim.runs.get('long') === 2);
      await done(sim);
    }
  }),

  scenario('a datagram starts a task in another process', async () => {
    const [sim] = await guarded(SLOW_TIMINGS);
    const producer = sim.addWorker('producer', { ...SLOW_TIMINGS, does: 'nothing' });
    void sim.submit(producer, 'quick');
    await within(sim, 8, 'it starts', () => sim.runs.has('quick'));
  }),

  scenario('a paused worker with a guardian keeps its lanes', async () => {
    const [sim, , b] = await guarded(OWNS);
    const before = sim.plannedOwners().join();
    b!.machine.freeze(false);
    b!.guardians.checkParent();
    await sim.pass(SLOW_TIMINGS.leaseMs / 2);
    must('no lane moves', sim.plannedOwners().join() === before);
  }),
];
