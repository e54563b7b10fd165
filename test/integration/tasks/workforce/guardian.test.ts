/** Real workers with `guardian` and `wake`, whose lease and poll are longer than a test may take. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { SupervisedProcess } from '../../../../lib/local/process/supervised-process.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { built } from '../../../support/built.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

const PROGRAM = built('test/integration/tasks/workforce/worker-program.ts');
const TIMINGS = { leaseMs: 900_000, pollMs: 60_000 };

test('the task of a killed registrar and assigner moves at once, and after a second kill it waits and says why', async () => {
  const { client, tableName, endpoint, item } = await freshTable();
  const tasks = `work-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client, tableName: tasks });
  // The variable stands in for the option, and port 0 is a free one.
  const env = { TENURE_CLUSTER: 'shop', TENURE_TABLE: tableName, TENURE_CLUSTER_WAKE_PORT: '0' };
  await using cluster = Cluster.fromEnvironment({ client, ...TIMINGS }, env);
  await using pool = new Workforce({ cluster, name: 'work', tableName: tasks, lanes: 16 });
  await pool.submit(0, { key: 'long', maxDeaths: 3 });

  const workers = new Map();
  const starts: string[] = [];
  const start = (id: string) => {
    const task = { id, cluster: 'shop', leases: tableName, tasks, ...TIMINGS, owns: false, isGuarded: true };
    const onReport = (report) => 'began' in report && starts.push(id);
    const worker = new SupervisedProcess({ program: PROGRAM, task, endpoint, output: 'show errors', onReport });
    onTestFinished(async () => void (await worker.end()));
    workers.set(id, worker);
  };
  start('a');
  await until('the first start', () => starts.length === 1);
  expect([(await item('cluster.shop'))?.holder?.S, (await item('work.shop.work'))?.holder?.S]).toEqual(['a', 'a']);

  await cluster.join({ id: 'watcher', registrar: false });
  const crashes: string[] = [];
  void (async () => {
    for await (const { member, crashed } of cluster.watch()) if (crashed) crashes.push(member.id);
  })();
  const discovered = async () => (await cluster.discoverAll()).map(({ member }) => member.id);
  start('b');
  start('c');
  await until('all to be discovered', async () => (await discovered()).length === 4);
  await until('all to have lanes', async () => {
    const { lanes } = (await pool.context.plans.read())!;
    return new Set(lanes.map(({ owner }) => owner)).size === 3 && lanes.every(({ drain }) => drain === undefined);
  });

  await workers.get('a').end();
  await until('the second start', () => starts.length === 2);
  await until('the watcher to know', () => crashes.length === 1);
  expect(await discovered()).toEqual(['b', 'c', 'watcher']);

  await workers.get(starts[1]).end();
  await until('the watcher to know again', () => crashes.length === 2);
  expect(crashes).toEqual(starts);
  const explanation = await pool.explain('long');
  expect(explanation).toContain('has crashed. The pool has just taken over from another crash');
  expect(explanation).toContain("that guardians may have saved, and until the pool's crashes have stopped");
});
