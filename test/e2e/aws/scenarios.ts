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
import { firstByTick, firstLeaderWorks, leaderByCall, strangersAreRefused } from './scenarios/first-leader.js';
import { handOver } from './scenarios/hand-over.js';
import { deployJobs, jobs } from './scenarios/job.js';
import { jobAlarms } from './scenarios/job-alarms.js';
import { languages } from './scenarios/languages.js';
import { leaderOnly } from './scenarios/leader-only.js';
import { type DeployedApi, deployLeaseApi, leaseApi } from './scenarios/lease-api.js';
import { orderLocks } from './scenarios/order-lock-faults.js';
import { pause } from './scenarios/pause.js';
import { poison } from './scenarios/poison.js';
import { preferredService } from './scenarios/preferred-service.js';
import { printed } from './scenarios/printed.js';
import { readme } from './scenarios/readme.js';
import { relay } from './scenarios/relay.js';
import { scheduledMode } from './scenarios/scheduled.js';
import { deploySharedTable, sharedTable } from './scenarios/shared-table.js';
import { standbyCounter } from './scenarios/standby-counter.js';
import { destroy, noChange, update } from './scenarios/update.js';
import { upgrade } from './scenarios/upgrade.js';

/** Each name and title. Add new ones at the end, because `--only` also takes their positions. */
export const SCENARIOS = {
  'first-leader': 'first leader',
  relay: 'relay',
  crash: 'crash',
  'lost-events': 'lost timers and events',
  'hand-over': 'hand-over, crash release, scheduled mode',
  events: 'events',
  poison: 'poison',
  update: 'update and destroy',
  'lease-api': 'lease API, standby counter',
  'shared-table': 'elections that share a table',
  cluster: 'a cluster',
  cell: 'a cell',
  printed: 'printed tables, without the CDK',
  contract: 'the contract tests on an account',
  jobs: 'scheduled jobs, from the packed package',
  readme: "the README's steps, from a fresh clone",
  'container-job': 'a container as a job, from the packed package',
  'order-locks': 'a lock for each order, from the packed package',
  'account-run': 'the run for an account',
  'account-faults': 'the run for an account, when it fails or is interrupted',
  languages: 'Python and Node under one lock, and a Python job, from the packed package',
  pause: "an operator's pause, resume and removal",
  'leader-only': 'leaderOnly() with a queue, a stream and asynchronous events',
  upgrade: 'an upgrade from the last release, and a rollback',
  'job-alarms': 'the check of a job on servers',
  'preferred-service': 'a preferred service, with a function as its fallback',
} as const;
export type ScenarioName = keyof typeof SCENARIOS;

type Run = (title: string, name: ScenarioName, run: () => Promise<void>) => Promise<void>;

/** @param parts the parts of the run for an account */
export async function runScenarios(
  world: Environment,
  only: ReadonlySet<ScenarioName>,
  parts: readonly string[],
): Promise<void> {
  const { report } = world;
  const chosen = (...names: ScenarioName[]) => names.some((name) => only.has(name));
  const run: Run = async (title, name, scenario) => {
    if (only.has(name)) await report.scenario(`${name}: ${title}`, scenario);
  };
  // First, because its steps include the bootstrap.
  await run("the README's steps", 'readme', () => readme(world));
  report.log('cdk bootstrap ...');
  await world.cloud.bootstrap();
  const before = await inventory(world.cloud);

  // One stack is left undisturbed, and one has its leaders killed.
  const steady = chosen('first-leader', 'relay', 'events', 'update') ? await world.deploy('steady') : undefined;
  const failing = chosen('first-leader', 'crash', 'lost-events', 'hand-over', 'events', 'poison', 'pause')
    ? await world.deploy('failing')
    : undefined;
  if (failing) await firstCall(world, failing, run); // it is timed, so the other deployments wait
  const [api, shared, members, zookeeper, scheduled] = await Promise.all([
    chosen('lease-api') ? deployLeaseApi(world) : undefined,
    chosen('shared-table') ? deploySharedTable(world) : undefined,
    chosen('cluster') ? deployCluster(world) : undefined,
    chosen('cell') ? deployCell(world) : undefined,
    chosen('jobs') ? deployJobs(world) : undefined,
  ]);
  // Deployed last, because its runs are counted from the first one on.
  const dutiful = chosen('hand-over') ? await world.deploy('duty', { mode: 'scheduled' }) : undefined;
  dutiful?.watch.relax(); // its times are read from the events
  const transacting = (scenario: (world: Environment) => Promise<void>) =>
    behindConflictRule(world.cloud.emulator, report, () => scenario(world));
  const inTurn = async () => {
    if (shared) await run('elections that share a table', 'shared-table', () => sharedTable(world, shared));
    if (failing) await fail(world, failing, run);
    if (api) await byHttp(world, api, run);
    if (members) await run('a cluster: members, events, tasks', 'cluster', () => cluster(world, members));
    if (zookeeper) await run('a cell: a stock ZooKeeper client', 'cell', () => cell(world, zookeeper));
    await run('printed tables, without the CDK', 'printed', () => printed(world));
    await run('the contract tests on an account', 'contract', () => contract(world));
    await run('a container as a job', 'container-job', () => containerJob(world));
    await run('a lock for each order', 'order-locks', () => transacting(orderLocks));
    await run('Python and Node under one lock, and a Python job', 'languages', () => transacting(languages));
    await run('leaderOnly() loses no event', 'leader-only', () => leaderOnly(world));
    await run('a stack of the last release is upgraded and rolled back', 'upgrade', () => upgrade(world));
    await run('the check of a job on servers', 'job-alarms', () => jobAlarms(world));
    await run('a preferred service, with a function as its fallback', 'preferred-service', () =>
      preferredService(world),
    );
  };
  await Promise.all([
    steady && watchSteady(world, steady, run),
    dutiful && run('scheduled mode: leads once a tick', 'hand-over', () => scheduledMode(world, dutiful)),
    scheduled && run('scheduled jobs: one run per firing', 'jobs', () => jobs(world, scheduled)),
    inTurn(),
  ]);

  if (steady !== undefined) {
    let latest = steady;
    await run('an update in place', 'update', async () => {
      latest = await update(world, steady);
    });
    await run('a deploy without changes', 'update', () => noChange(world, latest));
  }
  await run('the events on the bus are one chain', 'events', async () => {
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
    api && run('the stack of the lease API is destroyed', 'lease-api', () => api.destroy()),
    shared && run('the stack of the shared table is destroyed', 'shared-table', () => shared.destroy()),
    members && run('the stack of the cluster is destroyed', 'cluster', () => members.destroy()),
    zookeeper && run('the stack of the cell is destroyed', 'cell', () => zookeeper.destroy()),
    scheduled && run('the stack of the jobs is destroyed', 'jobs', () => scheduled.destroy()),
  ]);
  await run('cdk destroy', 'update', () => destroy(world, before, destroyedAt));
  await run('the run for an account', 'account-run', () => inNewAccount(world, (own) => accountRun(own, parts)));
  await run('the run for an account, when it fails or is interrupted', 'account-faults', () =>
    inNewAccount(world, accountRunFaults, LOW_QUOTA),
  );
}

async function firstCall(world: Environment, failing: Deployed, run: Run): Promise<void> {
  await run('the first leader works', 'first-leader', () => firstLeaderWorks(world, failing));
  await run('a leader by a call', 'first-leader', () => leaderByCall(world, failing));
  const [one] = failing.stack.candidates.values();
  await world.cloud.wake(one!.name); // the other scenarios need a leader, even if this one is not selected
}

async function watchSteady(world: Environment, steady: Deployed, run: Run): Promise<void> {
  await run('the first leader, by the tick', 'first-leader', () => firstByTick(world, steady));
  await run('strangers are refused', 'first-leader', () => strangersAreRefused(world, steady));
  await run('the relay', 'relay', () => relay(world, steady));
}

async function fail(world: Environment, failing: Deployed, run: Run): Promise<void> {
  await run("an operator's pause, resume and removal", 'pause', () => pause(world, failing));
  await run('poison', 'poison', () => poison(world, failing));
  await run('the leader is killed', 'crash', () => crash(world, failing));
  await run('a challenge, and a named successor', 'hand-over', () => handOver(world, failing));
  await run('crash release', 'hand-over', () => crashRelease(world, failing));
  await run('the leader is killed, timers and events are lost', 'lost-events', () => tickRecovers(world, failing));
  failing.watch.relax();
}

async function byHttp(world: Environment, api: DeployedApi, run: Run): Promise<void> {
  await run('the lease API by its function URL', 'lease-api', () => leaseApi(world, api));
  await run('the standby counter', 'lease-api', () => standbyCounter(world, api.stack, api.rollCall));
}
