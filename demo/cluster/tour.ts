/** The cluster tour: members share a pool of tasks while workers and leaders are killed, paused and added. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { formatExactMs } from '../../lib/base/durations.js';
import type { Cluster } from '../../lib/tasks/cluster/index.js';
import { count } from '../terminal/layout.js';
import type { Narrator, Tour } from '../tour.js';
import type { MemberGroup } from './member-group.js';
import type { MemberProcess } from './member-process.js';
import { auditPayments } from './summary.js';
import type { TaskFeed } from './task-feed.js';

const MEMBERS = 4;
const ADDED_MEMBERS = 2;
/** A member that starts no task within this time is taken to have none. */
const MAX_IDLE_MS = 3_000;

interface Context extends Narrator {
  readonly group: MemberGroup;
  readonly tasks: TaskFeed;
  readonly client: DynamoDBClient;
  readonly cluster: Cluster;
}

export const CLUSTER_TOUR: Tour<Context> = {
  steps: [
    { title: `${MEMBERS} processes join a cluster, and elect a leader`, run: join },
    { title: 'Tasks are submitted: each records a payment', run: submit },
    { title: 'SIGKILL: a worker crashes, and its guardian ends its membership', run: killWorker },
    { title: 'SIGSTOP: the leader pauses with tasks in flight', run: pauseLeader },
    { title: `${ADDED_MEMBERS} more processes join, and the lanes are rebalanced`, run: addMembers },
    { title: 'SIGCONT: the former leader resumes, unaware that it was replaced', run: resumeFormerLeader },
    { title: 'SIGKILL: the leader crashes', run: killLeader },
    { title: 'The remaining tasks finish', run: finish },
  ],
  summary: {
    title: 'Counted from the table',
    lines: async ({ tasks, group, client }) => [await auditPayments(tasks.results, group, client)],
  },
};

async function join({ group, log }: Context): Promise<void> {
  const members = Array.from({ length: MEMBERS }, () => group.add());
  log(`started ${members.map(({ id, process }) => `${id} (process ${process.pid})`).join(', ')}`);
  await group.until('all members to join', () => members.every(({ isActive }) => isActive));
  log(`all have joined; ${(await leaderOf(group)).id} leads, and assigns the work`);
}

async function submit({ group, tasks, log }: Context): Promise<void> {
  log(`submitting ${count(tasks.total)} tasks, in batches during the tour`);
  tasks.submitBatch();
  await lanesAssigned(group, group.active);
  log(`${(await leaderOf(group)).id} has assigned the lanes: ${laneCounts(group)}`);
  await group.until('the first results', () => group.done.size > 0);
}

async function killWorker(context: Context): Promise<void> {
  const { group, tasks, log } = context;
  tasks.submitBatch();
  const leader = await leaderOf(group);
  const victim = await group.until('a worker', () => group.active.find((member) => member !== leader));
  const killedAt = await killMidTask(context, victim);
  await lanesAssigned(group);
  const after = formatExactMs(performance.now() - killedAt);
  const lease = formatExactMs(group.options.timings.leaseMs);
  const how = (await wasReleased(context, victim))
    ? `its guardian has released it, without waiting for its lease of ${lease}`
    : 'its lease has expired: guardians are not available on this machine';
  log(how);
  log(`the other workers have taken over its lanes, after ${after}: ${laneCounts(group)}`);
}

/** Reads from the membership log how a member has left. */
async function wasReleased({ cluster, group }: Context, { id }: MemberProcess): Promise<boolean> {
  for await (const { what, member, crashed } of cluster.watch({ from: 0, signal: group.options.signal }))
    if (what === 'left' && member.id === id) return crashed === true;
  group.throwIfFailed();
  return false;
}

async function pauseLeader(context: Context): Promise<void> {
  const { group, tasks, log } = context;
  tasks.submitBatch();
  const victim = await leaderOf(group);
  const { term } = group;
  await taskStarted(group, victim);
  await group.pause(victim);
  log(`${victim.id}, leader of term ${term}, is paused`);
  await failover(context, victim, term);
}

async function addMembers({ group, log }: Context): Promise<void> {
  const added = Array.from({ length: ADDED_MEMBERS }, () => group.add());
  await lanesAssigned(group, added);
  log(`${added.map(({ id }) => id).join(' and ')} have joined: ${laneCounts(group)}`);
}

async function resumeFormerLeader({ group, tasks, log }: Context): Promise<void> {
  tasks.submitBatch();
  const former = await group.until('the paused member', () => group.all.find(({ process }) => process.isPaused));
  const { id, joins, running, refused } = former;
  const stale = [...running];
  group.resume(former);
  await group.until(`the stale tasks of ${id} to end`, () => stale.every((key) => !running.has(key)));
  const rejected = former.refused - refused;
  if (rejected > 0) log(`${id} finishes its stale tasks, and the table rejects ${plural(rejected, 'payment')}`);
  await group.until(`${id} to rejoin`, () => former.joins > joins);
  await lanesAssigned(group, [former]);
  const leader = await leaderOf(group);
  log(`${id} has rejoined, and ${leader === former ? 'leads again' : `${leader.id} leads`}: ${laneCounts(group)}`);
}

async function killLeader(context: Context): Promise<void> {
  const { group, tasks } = context;
  tasks.submitBatch();
  const victim = await leaderOf(group);
  const { term } = group;
  await killMidTask(context, victim, `, leader of term ${term},`);
  await failover(context, victim, term);
}

async function finish({ group, tasks }: Context): Promise<void> {
  tasks.collectResults();
  const timeoutMs = 3 * group.timeoutMs + tasks.total * 50;
  await group.until('all tasks to finish', () => tasks.results.size === tasks.total, timeoutMs);
}

/** @returns the time of the kill */
async function killMidTask({ group, log }: Context, victim: MemberProcess, role = ''): Promise<number> {
  await taskStarted(group, victim);
  const inFlight = plural(victim.running.size, 'task');
  const killedAt = performance.now();
  await group.kill(victim);
  log(`${victim.id} (process ${victim.process.pid})${role} is killed with ${inFlight} in flight`);
  return killedAt;
}

async function failover({ group, log }: Context, victim: MemberProcess, term: number): Promise<void> {
  const startedAt = performance.now();
  const next = await group.until('another leader', () => group.term > term && group.leader);
  log(
    `${next.id} leads term ${group.term}, after ${formatExactMs(performance.now() - startedAt)}; the workers kept running`,
  );
  await lanesAssigned(group);
  log(`the lanes of ${victim.id} are reassigned: ${laneCounts(group)}`);
}

/** Waits until every lane has an active owner, and each of `members` owns a lane. */
async function lanesAssigned(group: MemberGroup, members: readonly MemberProcess[] = []): Promise<void> {
  const allOwned = () => new Set(group.active.flatMap(({ lanes }) => lanes)).size === group.options.work.lanes;
  await group.until('the lanes to be assigned', () => allOwned() && members.every(({ lanes }) => lanes.length > 0));
}

/** Waits until a member starts a task, so that a fault hits it mid-task. With few tasks, it may never get one. */
async function taskStarted(group: MemberGroup, member: MemberProcess): Promise<void> {
  const { started } = member;
  const idleAt = performance.now() + MAX_IDLE_MS;
  await group.until(`${member.id} to start a task`, () => member.started > started || performance.now() > idleAt);
}

const leaderOf = (group: MemberGroup): Promise<MemberProcess> => group.until('a leader', () => group.leader);

const laneCounts = ({ active }: MemberGroup): string =>
  active.map(({ id, lanes }) => `${id} ${lanes.length}`).join(', ');

const plural = (n: number, noun: string): string => `${n} ${noun}${n === 1 ? '' : 's'}`;
