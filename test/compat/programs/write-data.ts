/**
 * Stores one of everything with the build, and kills itself while it still holds leases and runs tasks. The tables are then
 * as a crash leaves them. `stored-data.test.ts` relies on these names and values for all releases, so only add to them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PutCommand } from '@aws-sdk/lib-dynamodb';
import { until } from '../../support/until.js';
import { programArgs, programInput } from '../builds.js';
import { CHECKPOINT, CRON, deploymentOf, KEYS, PERIOD, VALUE } from '../stored/deployment.js';

const { build, input } = programInput<{ release: string; victim?: 'leader' | 'worker' }>();
const { core, pools, recipes, tables, client, documents, place, leased, ...make } = await deploymentOf(
  build,
  input.release,
);
const { election } = make;

const die = () => process.kill(process.pid, 'SIGKILL');
const untilAborted = ({ signal }: { signal: AbortSignal }) => once(signal, 'abort');
const runVictim = (victim: typeof input.victim) =>
  once(
    spawn(process.execPath, programArgs('write-data.ts', build, { ...input, victim }), { stdio: 'inherit' }),
    'exit',
  );

async function writeElections(): Promise<void> {
  const listed = { succession: 'seniority', build: 'v1' } as const;
  await (await election('held', { ...listed, id: 'ada', value: 'first' }).campaign()).proclaim(VALUE);
  void election('held', { ...listed, id: 'ben', priority: 7, value: VALUE }).run(untilAborted);
  await until('a challenger', async () => (await election('held').leader())?.challenger);

  await (await election('resigned', { id: 'ada' }).campaign()).resign({ to: 'ben' });
  await election('operated', { id: 'ada', value: VALUE }).campaign();
  for (const dead of [false, true]) {
    const name = dead ? 'revoked-dead' : 'revoked';
    const { term } = await election(name, { id: 'ada' }).campaign();
    await election(name).revoke({ term, holder: 'ada', dead });
  }

  void election('handed-over', { id: 'ada', yieldTo: 'priority' }).run(untilAborted);
  await until('a first leader', async () => (await election('handed-over').leader())?.holder);
  const { fence, checkpoint } = await election('handed-over', { id: 'ben', priority: 1 }).campaign();
  await checkpoint?.save(CHECKPOINT); // since 0.11
  await documents.send(new PutCommand(fence.stamp({ TableName: tables.own, Item: { pk: 'invoice', sk: '1' } })));
}

/** The guardian and wake-up datagrams were released together with clusters. */
async function writeGuardedElection(): Promise<void> {
  await election('woken', { id: 'ada', succession: 'seniority', wake: { host: '127.0.0.1' } }).campaign();
  await runVictim('leader');
  await until('the guardian to release', async () => (await election('crashed').leader())?.reason === 'crashed');
}

async function writeJobs(): Promise<void> {
  await election('job-done').runOnce(() => {}, PERIOD);
  await election('job-failed')
    .runOnce(() => Promise.reject(new Error('no such customer')), PERIOD)
    .catch(() => {});
  const forever = new Promise(() => {});
  await new Promise<void>((started) => {
    const job = () => {
      started();
      return forever;
    };
    void election('job-crashed').runOnce(job, PERIOD);
  });
}

async function writeCronJob(): Promise<void> {
  const job = election('job-cron', { id: 'ada' });
  const firing = (day: string) => ({ ...CRON, at: new Date(`${day}T08:00:00Z`) });
  await job.runOnce(() => {}, firing('2026-01-01'));
  await job.runOnce(() => Promise.reject(new Error('no such customer')), firing('2026-01-02')).catch(() => {});
  await job.runOnce(() => {}, firing('2026-01-03'));
  await job.pauseJob();
  await job.requestRun();
}

async function writeRecipes(): Promise<void> {
  await new recipes.Mutex({ ...leased, name: 'free' }).run(() => {});
  await new recipes.Mutex({ ...leased, name: 'taken' }).acquire();
  await new recipes.Semaphore({ ...leased, name: 'two', permits: 2 }).acquire();
  const prices = new recipes.ReadWriteLock({ ...leased, name: 'prices' });
  await prices.writeLock.run(() => {});
  await prices.readLock.acquire();
  for (const party of ['a', 'b']) await new recipes.Barrier({ ...place, name: 'phase', parties: 3 }).arrive(party);
  await new recipes.Agreement({ ...place, name: 'key' }).propose(VALUE);
  const limits = new recipes.Configuration({ ...place, name: 'limits' });
  await limits.set('first');
  await limits.set(VALUE, { ifVersion: 1, term: 5 });
}

async function writeKeyedLocks(): Promise<void> {
  const item = { TableName: tables.own, Item: { pk: 'order', sk: '1' } };
  const free = new recipes.Mutex({ ...leased, name: 'orders', key: KEYS.free });
  await free.run(({ fence }) => documents.send(new PutCommand(fence.stamp(item))));
  const taken = { ...leased, name: 'orders', key: KEYS.taken };
  await new recipes.Mutex(taken).acquire();
  await new recipes.Semaphore({ ...taken, permits: 1 }).acquire();
  await new recipes.ReadWriteLock(taken).readLock.acquire();
}

async function writeClusterAndPools(): Promise<void> {
  await pools.createWorkTable({ client, tableName: tables.tasks });
  const cluster = make.cluster();
  const details = { address: VALUE.address, zone: 'a', metadata: { version: '1' }, peers: { host: '127.0.0.1' } };
  const member = await cluster.join({ id: 'web-1', ...details });
  await (await cluster.join({ id: 'web-2', registrar: false, status: 'starting' })).set({ status: 'up' });
  await (await cluster.join({ id: 'web-3', registrar: false })).leave();
  await cluster.override('web-2', 'draining', { why: 'disk full' });
  await cluster.override('away', 'down');

  make.pool(cluster, 'shards', 2).own(member, untilAborted);
  const sums = make.pool(cluster, 'sums', 4);
  await sums.submit(0, { key: 'cancelled' });
  await sums.cancel('cancelled');
  const started = new Set<string>();
  sums.work(member, async (task) => {
    const { key, payload } = task;
    if (key === 'running') await task.progress(VALUE);
    started.add(key);
    if (['failed', 'dismissed'].includes(key)) throw new Error('no such customer');
    return ['running', 'ordered-2'].includes(key) ? new Promise(() => {}) : { echo: payload };
  });
  await sums.submit(VALUE, { key: 'done' });
  await sums.scatter([{ key: 'scattered', payload: 1 }]);
  await sums.submit(0, { key: 'failed', maxTries: 1 });
  await sums.submit(VALUE, { key: 'running', priority: 1 });
  for (const n of [1, 2, 3]) await sums.submit(n, { key: `ordered-${n}`, group: 'account', ordered: true });
  await Promise.all(['done', 'scattered', 'failed', 'ordered-1'].map((key) => sums.result(key)));
  await until('two tasks to start', () => started.has('running') && started.has('ordered-2'));

  // In a pool without workers, the task stays open however old the dump is.
  await make.pool(cluster, 'idle', 1).submit(VALUE, { key: 'delayed', delayMs: 86_400_000, priority: 3, group: 'g' });
  const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
  const tuned = { backoff: { initialMs: 2_000 }, retentionMs: 3_600_000, traceparent };
  await make.pool(cluster, 'idle', 1).submit(VALUE, { key: 'tuned', ...tuned });

  const paused = make.pool(cluster, 'paused', 1);
  await paused.submit(VALUE, { key: 'held-back' });
  await paused.pause();

  await sums.submit(VALUE, { key: 'dismissed', maxTries: 1 });
  await sums.result('dismissed');
  await sums.dismiss('dismissed');

  const fatal = make.pool(cluster, 'fatal', 1);
  await fatal.submit(0, { key: 'dead', maxDeaths: 2 });
  await runVictim('worker');
  await runVictim('worker');
  fatal.work(member, () => {});
  await fatal.result('dead');
  // Readers follow the change log up to this entry.
  await until(
    'the dead worker to be evicted',
    async () => !(await cluster.members()).some(({ id }) => id === 'victim'),
  );
  await cluster.join({ id: 'last', registrar: false });
  for await (const change of cluster.watch({ from: 0 })) if (change.member.id === 'last') break;
}

if (input.victim === 'leader') {
  await election('crashed', { id: 'ada', guardian: true }).campaign();
  setTimeout(die, leased.leaseMs); // the guardian has started by then
} else if (input.victim === 'worker') {
  const cluster = make.cluster();
  make.pool(cluster, 'fatal').work(await cluster.join({ id: 'victim', registrar: false }), die);
} else {
  for (const tableName of [tables.leases, tables.own]) await core.createTable({ client, tableName, stream: false });
  await Promise.all([
    writeElections(),
    writeJobs(),
    writeCronJob(),
    writeRecipes(),
    writeKeyedLocks(),
    writeClusterAndPools(),
    writeGuardedElection(),
  ]);
  die();
}
