/**
 * The scenarios and their order. The relay and the scheduled mode are only observed, for minutes. The others run one at
 * a time meanwhile, because their cold starts compete with the emulator for CPU.
 */
import { join } from 'node:path';
import { behindConflictRule } from './conflicts.js';
import type { Deployed, Environment } from './environment.js';
import { inventory } from './inventory.js';
import { saveLogs } from './logs.js';
import { accountRun, inNewAccount } from './scenarios/account-run.js';
import { accountRunFaults, LOW_QUOTA } from './scenarios/account-run-faults.js';
import { cell, deployCell } from './scenarios/cell.js';
import { chain } from './scenarios/chain.js';
import { cluster, deployCluster } from './scenarios/cluster.js';
import { containerJob } from './scenarios/container-job.js';
import { contract } from './scenarios/contract.js';
import { crash, tickRecovers } from './scenarios/crash.js';
import { crashRelease } from './scenarios/crash-release.js';
import { firstByCall, firstByTick, strangersAreRefused } from './scenarios/first-leader.js';
import { handOver } from './scenarios/hand-over.js';
import { deployJobs, jobs } from './scenarios/job.js';
import { languages } from './scenarios/languages.js';
import { type DeployedApi, deployLeaseApi, leaseApi } from './scenarios/lease-api.js';
import { orderLocks } from './scenarios/order-lock-faults.js';
import { poison } from './scenarios/poison.js';
import { printed } from './scenarios/printed.js';
import { readme } from './scenarios/readme.js';
import { relay } from './scenarios/relay.js';
import { scheduledMode } from './scenarios/scheduled.js';
import { deploySharedTable, sharedTable } from './scenarios/shared-table.js';
import { standbyCounter } from './scenarios/standby-counter.js';
import { destroy, noChange, update } from './scenarios/update.js';

export const SCENARIOS = [
  'first leader',
  'relay',
  'crash',
  'lost timers and events',
  'hand-over, crash release, scheduled mode',
  'events',
  'poison',
  'update and destroy',
  'lease API, standby counter',
  'elections that share a table',
  'a cluster',
  'a cell',
  'printed tables, without the CDK',
  'the contract tests on an account',
  'scheduled jobs, from the packed package',
  "the README's steps, from a fresh clone",
  'a container as a job, from the packed package',
  'a lock for each order, from the packed package',
  'the run for an account',
  'the run for an account, when it fails or is interrupted',
  'Python and Node under one lock, and a Python job, from the packed package',
] as const;

type Run = (title: string, number: number, run: () => Promise<void>) => Promise<void>;

/** @param parts the parts of the run for an account */
export async function runScenarios(
  world: Environment,
  only: ReadonlySet<number>,
  parts: readonly string[],
): Promise<void> {
  const { report } = world;
  const chosen = (...numbers: number[]) => numbers.some((number) => only.has(number));
  const run: Run = async (title, number, scenario) => {
    if (only.has(number)) await report.scenario(`${number}. ${title}`, scenario);
  };
  // First, because its steps include the bootstrap.
  await run("the README's steps", 16, () => readme(world));
  report.log('cdk bootstrap ...');
  await world.cloud.bootstrap();
  const before = await inventory(world.cloud);

  // One stack is left undisturbed, and one has its leaders killed.
  const steady = chosen(1, 2, 6, 8) ? await world.deploy('steady') : undefined;
  const failing = chosen(1, 3, 4, 5, 6, 7) ? await world.deploy('failing') : undefined;
  if (failing) await firstCall(world, failing, run); // it is timed, so the other deployments wait
  const [api, shared, members, zookeeper, scheduled] = await Promise.all([
    chosen(9) ? deployLeaseApi(world) : undefined,
    chosen(10) ? deploySharedTable(world) : undefined,
    chosen(11) ? deployCluster(world) : undefined,
    chosen(12) ? deployCell(world) : undefined,
    chosen(15) ? deployJobs(world) : undefined,
  ]);
  // Deployed last, because its runs are counted from the first one on.
  const dutiful = chosen(5) ? await world.deploy('duty', { mode: 'scheduled' }) : undefined;
  dutiful?.watch.relax(); // its times are read from the events
  const transacting = (scenario: (world: Environment) => Promise<void>) =>
    behindConflictRule(world.cloud.emulator, report, () => scenario(world));
  const inTurn = async () => {
    if (shared) await run('elections that share a table', 10, () => sharedTable(world, shared));
    if (failing) await fail(world, failing, run);
    if (api) await byHttp(world, api, run);
    if (members) await run('a cluster: members, events, tasks', 11, () => cluster(world, members));
    if (zookeeper) await run('a cell: a stock ZooKeeper client', 12, () => cell(world, zookeeper));
    await run('printed tables, without the CDK', 13, () => printed(world));
    await run('the contract tests on an account', 14, () => contract(world));
    await run('a container as a job', 17, () => containerJob(world));
    await run('a lock for each order', 18, () => transacting(orderLocks));
    await run('Python and Node under one lock, and a Python job', 21, () => transacting(languages));
  };
  await Promise.all([
    steady && watchSteady(world, steady, run),
    dutiful && run('scheduled mode: leads once a tick', 5, () => scheduledMode(world, dutiful)),
    scheduled && run('scheduled jobs: one run per firing', 15, () => jobs(world, scheduled)),
    inTurn(),
  ]);

  if (steady !== undefined) {
    let latest = steady;
    await run('an update in place', 8, async () => {
      latest = await update(world, steady);
    });
    await run('a deploy without changes', 8, () => noChange(world, latest));
  }
  await run('the events on the bus are one chain', 6, async () => {
    for (const deployed of world.all) await chain(world, deployed);
  });
  const stacks = [
    ...world.all.map(({ stack }) => stack),
    ...(api ? [api.stack] : []),
    ...(shared ? [shared.stack] : []),
    ...(members ? [members.stack] : []),
    ...(zookeeper ? [zookeeper.stack] : []),
    ...(scheduled ? [scheduled.stack] : []),
  ];
  const functions = stacks.flatMap((stack) => stack.functions);
  await saveLogs(world.cloud.account, functions, join(world.cloud.folder, 'functions'));
  await world.quiet();
  const destroyedAt = Date.now();
  await Promise.all([
    api && run('the stack of the lease API is destroyed', 9, () => api.destroy()),
    shared && run('the stack of the shared table is destroyed', 10, () => shared.destroy()),
    members && run('the stack of the cluster is destroyed', 11, () => members.destroy()),
    zookeeper && run('the stack of the cell is destroyed', 12, () => zookeeper.destroy()),
    scheduled && run('the stack of the jobs is destroyed', 15, () => scheduled.destroy()),
  ]);
  await run('cdk destroy', 8, () => destroy(world, before, destroyedAt));
  await run('the run for an account', 19, () => inNewAccount(world, (own) => accountRun(own, parts)));
  await run('the run for an account, when it fails or is interrupted', 20, () =>
    inNewAccount(world, accountRunFaults, LOW_QUOTA),
  );
}

async function firstCall(world: Environment, failing: Deployed, run: Run): Promise<void> {
  await run('the first leader, by a call', 1, () => firstByCall(world, failing));
  const [one] = failing.stack.candidates.values();
  await world.cloud.wake(one!.name); // the other scenarios need a leader, even if scenario 1 is not selected
}

async function watchSteady(world: Environment, steady: Deployed, run: Run): Promise<void> {
  await run('the first leader, by the tick', 1, () => firstByTick(world, steady));
  await run('strangers are refused', 1, () => strangersAreRefused(world, steady));
  await run('the relay', 2, () => relay(world, steady));
}

async function fail(world: Environment, failing: Deployed, run: Run): Promise<void> {
  await run('poison', 7, () => poison(world, failing));
  await run('the leader is killed', 3, () => crash(world, failing));
  await run('a challenge, and a named successor', 5, () => handOver(world, failing));
  await run('crash release', 5, () => crashRelease(world, failing));
  await run('the leader is killed, timers and events are lost', 4, () => tickRecovers(world, failing));
  failing.watch.relax();
}

async function byHttp(world: Environment, api: DeployedApi, run: Run): Promise<void> {
  await run('the lease API by its function URL', 9, () => leaseApi(world, api));
  await run('the standby counter', 9, () => standbyCounter(world, api.stack, api.rollCall));
}
