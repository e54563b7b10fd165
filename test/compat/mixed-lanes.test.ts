/** Owners of shards of the last release and of the working tree share a pool, through an upgrade and a rollback. */
import { once } from 'node:events';
import { expect } from 'vitest';
import * as clusters from '../../lib/tasks/cluster/index.js';
import * as pools from '../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { test } from '../support/scene.js';
import { until } from '../support/until.js';
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';

ignoreStalls();

const build = await buildLastRelease();
const CURRENT = { ...clusters, ...pools };
const RELEASED: typeof CURRENT = {
  ...(await load(build, 'tenure/cluster')),
  ...(await load(build, 'tenure/workforce')),
};

test('tokens never fall, and the last release keeps the checkpoints', async ({ scene }) => {
  const { tableName, client } = scene.table;
  const calls: { readonly id: string; readonly number: number; readonly token: number; readonly from: unknown }[] = [];
  const callsOf = (id: string) => calls.filter((call) => call.id === id);
  const lanesOf = (id: string) => new Set(callsOf(id).map(({ number }) => number)).size;

  /** The work of `failing` saves a checkpoint and throws, so it uses up many tokens. */
  async function start({ Cluster, Workforce }: typeof CURRENT, id: string) {
    const cluster = new Cluster({ name: 'shop', tableName, client, pollMs: 100 });
    cluster.on('error', () => {});
    const pool = new Workforce({ cluster, name: 'feed', tableName: 'unused', lanes: 2 });
    const close = () => pool.close().then(() => cluster.close());
    scene.afterwards(close);
    pool.own(await cluster.join({ id }), async ({ number, token, checkpoint, signal }) => {
      calls.push({ id, number, token, from: checkpoint?.value });
      if (id !== 'failing') return once(signal, 'abort');
      await checkpoint.save(number + 7);
      throw new Error('The partner is down');
    });
    return { close };
  }

  const old = await start(RELEASED, 'old');
  await until('the last release owns both lanes', () => lanesOf('old') === 2);
  const failing = await start(CURRENT, 'failing');
  await until('failures beside the last release', () => callsOf('failing').length >= 4);
  await old.close();
  await until('failures on both lanes', () => lanesOf('failing') === 2);
  const count = calls.length;
  await until('more failures', () => calls.length >= count + 8);

  const rolledBack = await start(RELEASED, 'rolled-back');
  await failing.close();
  await until('the rollback', () => lanesOf('rolled-back') === 2);
  await rolledBack.close();
  await start(CURRENT, 'upgraded');
  await until('the second upgrade', () => lanesOf('upgraded') === 2);

  for (const lane of [0, 1]) {
    const ofLane = calls.filter(({ number }) => number === lane);
    const tokens = ofLane.map(({ token }) => token);
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
    expect(ofLane.at(-1)).toMatchObject({ id: 'upgraded', from: lane + 7 });
  }
});
