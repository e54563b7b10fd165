/** `npm start -- --cluster`: members share a thousand tasks, while some of them are killed and paused. */
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../lib/tasks/workforce/index.js';
import type { Stage } from '../stage.js';
import { LiveScreen } from '../terminal/live-screen.js';
import { type Narrator, runTour } from '../tour.js';
import { MemberGroup } from './member-group.js';
import { TaskFeed } from './task-feed.js';
import { CLUSTER_TOUR } from './tour.js';
import { layOutCluster } from './view-layout.js';

const POOL = 'payments';
/** Few enough to draw individually. */
const LANES = 16;
/** At this rate, a batch of 200 tasks takes about as long as a lease. */
const WORKLOAD = { concurrency: 5, workMs: 500, pollMs: 500 };

/** @returns true, because every failure is thrown */
export async function showCluster(stage: Stage): Promise<boolean> {
  const { endpoint, client, tableName, name, signal, options } = stage;
  const { timings, tasks } = options;
  const workTable = `${tableName}-tasks`;
  await createWorkTable({ client, tableName: workTable });
  const { leaseMs, renewMs } = timings;
  const cluster = new Cluster({ name, tableName, client, leaseMs, renewMs });
  const pool = new Workforce({ cluster, name: POOL, tableName: workTable, lanes: LANES });
  const work = { cluster: name, pool: POOL, lanes: LANES, tableName, workTable, ...WORKLOAD };
  const shared = { endpoint, client, timings, signal };
  const group = new MemberGroup({ ...shared, work, allowExternalKill: stage.isLive });
  const play = ({ log, print }: Narrator) =>
    runTour(CLUSTER_TOUR, { group, client, cluster, tasks: new TaskFeed(group, pool, tasks), log, print });
  try {
    await (stage.isLive ? playLive(stage, group, play) : play(stage));
    return true;
  } finally {
    await group.close();
    await pool.close();
    await cluster.close();
  }
}

/** Runs the tour with a live view and a console. Both stay open until the user quits. */
async function playLive(
  stage: Stage,
  group: MemberGroup,
  play: (narrator: Narrator) => Promise<string[]>,
): Promise<void> {
  const { options, client, signal } = stage;
  const { cluster, pool, tableName } = group.options.work;
  const { openClusterConsole } = await import('../console/cluster-console.js');
  const page = await openClusterConsole({ cluster, pool, tableName, client, title: stage.title });
  const state = () => ({
    title: page.url,
    leader: group.leader && { id: group.leader.id, term: group.term },
    tasks: { all: options.tasks, ended: group.done.size, running: group.running },
    lanes: LANES,
    members: group.all.map(({ id, status, process, zone, paid, lanes, isActive }) => {
      return { id, status, pid: process.pid, zone, paid, lanes: isActive ? lanes : [] };
    }),
    events: screen.events,
  });
  const screen = new LiveScreen((terminal) => layOutCluster(state(), terminal));
  const log = (line: string) => void (line && screen.note(line));
  let summary = ['The demo was stopped before all tasks had finished.'];
  try {
    await screen.run(signal, async () => {
      summary = await play({ log, print: log });
      log('The tour has finished. Press q to quit.');
    });
  } finally {
    await page.close();
  }
  for (const line of summary) stage.print(line);
}
