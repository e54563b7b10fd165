/** Members, workers and the lease API outlast a refusal of credentials that have worked. Elections and locks have a unit test. */
import { expect, vi } from 'vitest';
import { createTable } from '../../lib/dynamo/table.js';
import { asProblem } from '../../lib/http/api/problem.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';
import { recordWarnings, refusable } from '../support/refusable.js';
import type { Scene } from '../support/scene.js';
import { sleep, until } from '../support/until.js';
import { test } from '../support/virtual-scene.js';

const LEASE_MS = 10_000;

async function setUp(scene: Scene) {
  await createTable({ client: scene.table.client, tableName: 'tasks' });
  const { client, refuseFor } = await refusable(scene);
  const cluster = new Cluster({ name: 'shop', tableName: scene.table.tableName, client: client(), leaseMs: LEASE_MS });
  const pool = new Workforce({ cluster, name: 'sums', tableName: 'tasks', lanes: 2 });
  scene.afterwards(() => pool.close().finally(() => cluster.close()));
  return { cluster, pool, refuseFor };
}

test('credentials that have never worked fail a join and a submission at once', async ({ scene }) => {
  const { cluster, pool, refuseFor } = await setUp(scene);
  refuseFor(LEASE_MS);
  await expect(cluster.join()).rejects.toMatchObject({ code: 'AccessDenied', permanent: true });
  await expect(pool.submit(1)).rejects.toMatchObject({ code: 'AccessDenied', permanent: true });
});

test('a member joins after a refusal, which is reported', async ({ scene }) => {
  const { cluster, refuseFor } = await setUp(scene);
  const onError = vi.fn();
  cluster.on('error', onError);
  const warnings = recordWarnings();
  await cluster.members();
  refuseFor(LEASE_MS);
  await cluster.join();
  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ code: 'AccessDenied', permanent: false }));
  expect(warnings).toEqual([]);
});

test('a submission is retried through a short refusal, and fails in a long one', async ({ scene }) => {
  const { pool, refuseFor } = await setUp(scene);
  await pool.submit(1);
  refuseFor(100);
  await pool.submit(2);
  refuseFor(Number.POSITIVE_INFINITY);
  await expect(pool.submit(3)).rejects.toMatchObject({ code: 'AccessDenied', permanent: false });
  refuseFor(0);
});

test('a result is recorded and awaited through a refusal, with one warning if nobody listens', async ({ scene }) => {
  const { cluster, pool, refuseFor } = await setUp(scene);
  const warnings = recordWarnings();
  const handler = vi.fn(() => refuseFor(0.7 * LEASE_MS));
  pool.work(await cluster.join(), handler);
  const { key } = await pool.submit(1);
  expect(await pool.result(key)).toMatchObject({ state: 'done' });
  expect(handler).toHaveBeenCalledOnce();
  expect(warnings).toEqual([expect.stringContaining('AWS refused the credentials')]);
});

test('a worker takes tasks again after a refusal of several leases', async ({ scene }) => {
  const { cluster, pool, refuseFor } = await setUp(scene);
  cluster.on('error', () => {});
  const handler = vi.fn();
  pool.work(await cluster.join(), handler);
  await pool.submit(1, { delayMs: LEASE_MS });
  refuseFor(3 * LEASE_MS);
  await sleep(3 * LEASE_MS);
  await until('the task', () => handler.mock.calls.length === 1);
});

test("the lease API's status is 503 if the credentials have worked, and 500 otherwise", async ({ scene }) => {
  const { client, refuseFor } = await refusable(scene);
  const { election } = scene.candidate({ client: client() });
  const problem = () => election.leader().catch(asProblem);
  refuseFor(LEASE_MS);
  expect(await problem()).toMatchObject({ status: 500, code: 'AccessDenied' });
  refuseFor(0);
  await election.leader();
  refuseFor(LEASE_MS);
  const detail = expect.stringMatching(/credentials were refused.*Retry the request/);
  expect(await problem()).toMatchObject({ status: 503, code: 'AccessDenied', detail });
});
