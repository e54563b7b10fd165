/** A simulated pool, as an operator's process sees it that is no member of the cluster. */
import { sleep } from '../../../../../lib/base/clock.js';
import { type Handler, Workforce } from '../../../../../lib/tasks/workforce/index.js';
import { LEASE_MS } from '../cluster/table.js';
import { type WorkerProcess, WorkforceSimulation } from './simulation.js';

export const DAY_MS = 86_400_000;

interface WorkerSettings {
  /** Default: it runs for as many ms as its payload says. */
  readonly handler?: Handler;
  readonly concurrency?: number;
  readonly skewMs?: number;
  readonly leaseMs?: number;
}

export function operatedPool(lanes = 2) {
  const sim = new WorkforceSimulation(1);
  sim.lanes = lanes;
  sim.work.changed = () => {}; // its checkers know only the simulation's own handlers
  const { cluster } = sim.observer();
  const started: string[] = [];
  let requests = 0;
  const serve = async (command: Parameters<typeof sim.work.serve>[0]) => {
    requests += 1;
    await sleep(cluster.context.clock, 2);
    return sim.work.serve(command);
  };
  const pool = new Workforce({ cluster, name: 'work', tableName: 'tasks', lanes }, { send: serve } as never);

  async function addWorker({
    handler,
    concurrency = 3,
    skewMs = 0,
    leaseMs,
  }: WorkerSettings = {}): Promise<WorkerProcess> {
    const node = sim.addWorker('ada', { does: 'nothing', leaseMs });
    node.machine.stepWall(skewMs);
    await sim.until('the worker is a member', () => node.membership !== undefined);
    node.pool.on('failed', () => {});
    const run: Handler = (task) => {
      started.push(task.key);
      return handler === undefined ? sleep(node.machine.clock, task.payload as number) : handler(task);
    };
    node.pool.work(node.membership!, run, { concurrency });
    await sim.pass(LEASE_MS);
    return node;
  }

  return { sim, pool, addWorker, started, requests: () => requests };
}
