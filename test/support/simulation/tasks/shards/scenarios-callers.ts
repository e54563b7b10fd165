/** Directed scenarios of what a cluster's callers see: the last resort of `discover()`, and the warning of an outage. */

import { cluster, scenario } from '../cluster/directed.js';
import { LEASE_MS } from '../cluster/table.js';
import { same, warningsOf } from './directed.js';
import { type Operator, ShardSimulation } from './simulation.js';

type Wait = (sim: ShardSimulation, caller: Operator) => Promise<() => Promise<unknown>>;

/** Each prepares a wait, and returns the function that starts it. */
const WAITS: Readonly<Record<string, Wait>> = {
  'join()': async (_, caller) => () => caller.cluster.join({ id: 'late', registrar: false }),
  'watch()': async (_, caller) => () => caller.cluster.watch().next(),
  async 'result()'(sim, { pool }) {
    const { key } = await sim.answer(pool.submit('task'));
    return () => pool.result(key);
  },
};

/** The number of warnings during a wait that meets an outage of this length. */
async function warningsDuring(wait: Wait, outageMs: number, listens: boolean): Promise<number> {
  const sim = new ShardSimulation(1);
  const caller = sim.addOperator();
  if (listens) caller.cluster.on('error', () => {});
  const start = await wait(sim, caller);
  const warnings = await warningsOf(async () => {
    sim.outage = true;
    start().catch(() => {});
    await sim.pass(outageMs);
    sim.outage = false;
    const worker = sim.addOwner('a');
    await sim.until('it is a member', () => worker.membership !== undefined);
    worker.pool.work(worker.membership!, () => 'done');
    await sim.pass(2 * LEASE_MS);
  });
  return warnings.length;
}

export const CALLERS = [
  scenario('no member is up', async () => {
    const [sim, a, b, c] = await cluster(3);
    const picks = async () => {
      await sim.pass(LEASE_MS);
      const ids = new Set<string | undefined>();
      for (let n = 0; n < 4; n += 1) {
        const target = await sim.answer(a!.cluster.discover());
        target?.failed();
        ids.add(target?.member.id);
      }
      return [...ids];
    };
    void a!.cluster.override('a', 'down');
    void b!.membership!.set({ status: 'starting' });
    same('a member that has failed comes before a starting one', await picks(), ['c']);
    void b!.membership!.set({ status: 'draining' });
    same('a draining member shares with one that has failed', (await picks()).sort(), ['b', 'c']);
    void c!.cluster.override('c', 'down');
    same('a draining member is the last resort', await picks(), ['b']);
    void b!.cluster.override('b', 'down');
    same('a member that is down is never picked', await picks(), [undefined]);
  }),

  ...Object.entries(WAITS).map(([name, wait]) =>
    scenario(`${name} waits out an outage`, async () => {
      same('a long outage is one warning', await warningsDuring(wait, 9 * LEASE_MS, false), 1);
      same('so is the next one', await warningsDuring(wait, 9 * LEASE_MS, false), 1);
      same('a short outage is none', await warningsDuring(wait, 2 * LEASE_MS, false), 0);
      same('a listener gets no warning', await warningsDuring(wait, 9 * LEASE_MS, true), 0);
    }),
  ),
];
