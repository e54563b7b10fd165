/**
 * `npm run sizes`: simulates the largest clusters and pools. It fails if a member expires too early, a task is lost, or
 * a task costs too much.
 */
import { formatSeconds } from '../../../lib/base/durations.js';
import '../../support/no-aws.js';
import { parseArgs } from 'node:util';
import { meter } from '../../support/capacity-units.js';
import { ClusterSimulation } from '../../support/simulation/tasks/cluster/simulation.js';
import { LEASE_MS } from '../../support/simulation/tasks/cluster/table.js';
import { WorkforceSimulation } from '../../support/simulation/tasks/workforce/simulation.js';

/** A small task takes five. */
const MOST_WRITE_UNITS = 5.1;

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '1000' },
    tasks: { type: 'string', default: '100000' },
    lanes: { type: 'string', default: '64' },
  },
});

/** A third of the members become unresponsive at once. */
async function silence(members: number): Promise<void> {
  const world = new ClusterSimulation(1);
  for (let n = 0; n < members; n += 1) {
    world.start(`m${n}`, { registrar: n < 5 });
    if (n % 10 === 0) await world.pass(100); // their heartbeats are out of phase
  }
  await world.until('all have joined', () => world.table.entries().filter(({ logged }) => logged).length === members);
  console.log(`${members} members have joined, and are in the log, after ${formatSeconds(world.world.now)}.`);
  await world.pass(LEASE_MS);
  const began = world.world.now;
  const left = () => world.table.entries().filter(({ record }) => record.holder !== undefined).length;
  const silent = world.processes.slice(5).filter((_, n) => n % 3 === 0);
  world.table.maxExpiries = Math.floor(members / 5);
  for (const process of silent) world.kill(process);
  await world.until('the first is expired', () => left() < members);
  console.log(
    `${silent.length} became unresponsive at once. The first expired after ${formatSeconds(world.world.now - began)},`,
  );
  await world.until('all are expired', () => left() === members - silent.length);
  console.log(`the last after ${formatSeconds(world.world.now - began)}, and never more than a fifth within a lease.`);
  // A fifth of the reads of a new slot are stale here, so one of this many watchers misses it five times in a row.
  await world.until('all know', () => world.hasConverged(), LEASE_MS);
  console.log(`All watchers knew after ${formatSeconds(world.world.now - began)}.`);
}

/** Many tasks in a pool of many lanes. */
async function flood(tasks: number, lanes: number): Promise<void> {
  const world = new WorkforceSimulation(1);
  world.lanes = lanes;
  const units = metered(world);
  for (const id of ['a', 'b', 'c', 'd']) world.addWorker(id, { concurrency: 200 });
  const run = (ms: number) => world.world.runUntil(world.world.now + ms, () => {});
  while (!world.isOwned()) await run(1_000);
  console.log(`${lanes} lanes are dealt to 4 workers after ${formatSeconds(world.world.now)}.`);
  const idle = { ...units };
  const began = world.world.now;
  const keys = world.workers[0]!.pool.scatter(Array.from({ length: tasks }, () => ({ payload: { isPlain: true } })));
  let submitted: string[] | undefined;
  void keys.then((all) => {
    submitted = all;
  });
  while (submitted === undefined || units.ended < tasks) await run(1_000);
  const states = new Set(submitted.map((key) => world.task(key).state));
  const twice = [...world.runs.values()].filter((runs) => runs > 1).length;
  if (states.size !== 1 || !states.has('done') || world.runs.size !== tasks || twice > 0) {
    throw new Error(
      `Of ${tasks} tasks ${world.runs.size} were begun, ${twice} more than once; they are ${[...states]}.`,
    );
  }
  const [writes, reads] = [units.writes - idle.writes, units.reads - idle.reads].map((all) => all / tasks);
  console.log(
    `${tasks} tasks were done in ${formatSeconds(world.world.now - began)}, each once: ` +
      `${writes!.toFixed(2)} write units and ${reads!.toFixed(2)} read units for each.`,
  );
  if (writes! > MOST_WRITE_UNITS) throw new Error(`That is more than ${MOST_WRITE_UNITS}.`);
}

/** The capacity units that DynamoDB would bill for the task table, and the number of tasks that have ended. */
function metered({ work }: WorkforceSimulation) {
  const units = Object.assign(meter(work), { ended: 0 });
  const { changed } = work;
  work.changed = (was, is) => {
    changed(was, is);
    if (is.sk!.S === 'task' && is.state!.S !== 'open') units.ended += 1;
  };
  return units;
}

await silence(Number(values.members));
await flood(Number(values.tasks), Number(values.lanes));
