/** What `npm start -- --cluster` shows: members that share a thousand tasks, while some of them are killed and paused. */
import { Cluster } from '../../cluster/index.js';
import { createWorkTable, Workforce } from '../../workforce/index.js';
import type { Stage } from '../stage.js';
import { LiveScreen } from '../terminal/live-screen.js';
import { MemberGroup } from './member-group.js';
import { countUp } from './summary.js';
import { ClusterTour } from './tour.js';
import { layOutCluster } from './view-layout.js';

const POOL = 'payments';
/** Few enough to be seen one by one. */
const LANES = 16;
/** So a fifth of a thousand tasks takes about as long as it takes to notice a death. */
const PACE = { concurrency: 5, workMs: 500, pollMs: 500 };

/** Plays the story. @returns its last line, which is counted from the table */
type Play = (say: Stage['say'], title: Stage['say']) => Promise<string>;

/** @returns true: what went wrong is thrown */
export async function showCluster(stage: Stage): Promise<boolean> {
  const { engine, client, tableName, name, signal, options } = stage;
  const { timings, tasks } = options;
  const workTable = `${tableName}-tasks`;
  await createWorkTable({ client, tableName: workTable });
  const { leaseMs, renewMs } = timings;
  const cluster = new Cluster({ name, tableName, client, leaseMs, renewMs });
  const pool = new Workforce({ cluster, name: POOL, tableName: workTable, lanes: LANES });
  const work = { cluster: name, pool: POOL, lanes: LANES, tableName, workTable, ...PACE };
  const shared = { endpoint: engine.endpoint, client, timings, signal };
  const group = new MemberGroup({ ...shared, work, strangersMayKill: stage.isLive });
  const play: Play = async (say, title) => {
    const tour = new ClusterTour({ group, pool, tasks, say, title });
    await tour.run();
    title('Counted from the table');
    const found = await countUp(tour.results, group, client);
    say(found);
    return found;
  };
  try {
    if (stage.isLive) await playLive(stage, group, play);
    else await play(stage.say, (line) => console.log(`\n${line}`));
    return true;
  } finally {
    await group.close();
    await pool.close();
    await cluster.close();
  }
}

/** The same on a terminal, with a page in the browser: both stay until the user quits. */
async function playLive(stage: Stage, group: MemberGroup, play: Play): Promise<void> {
  const { options, client, signal } = stage;
  const { cluster, pool, tableName } = group.options.work;
  const page = await stage.openPages.ofCluster({ cluster, pool, tableName, client, title: stage.title });
  const state = () => ({
    title: page.url,
    leader: group.leader && { id: group.leader.id, term: group.term },
    tasks: { all: options.tasks, ended: group.done.size, running: group.running },
    lanes: LANES,
    members: group.all.map(({ id, status, process, zone, paid, lanes, isAtWork }) => {
      return { id, status, pid: process.pid, zone, paid, lanes: isAtWork ? lanes : [] };
    }),
    events: screen.events,
  });
  const screen = new LiveScreen((terminal) => layOutCluster(state(), terminal));
  const note = (line: string) => screen.note(line);
  let found = 'It was ended before all tasks had their result.';
  try {
    await screen.run(signal, async () => {
      found = await play(note, note);
      note('That was all: q quits.');
    });
  } finally {
    await page.close();
  }
  console.log(found);
}
