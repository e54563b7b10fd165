/** The commands on a pool of shards: a lane's checkpoint, failing and hung lanes, and the commands that are only for tasks. */
import { beforeAll, describe, expect, inject } from 'vitest';
import { anySet, Latch } from '../../../../lib/base/latch.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, type LaneWork, listPools, Workforce } from '../../../../lib/tasks/workforce/index.js';
import type { SeenRequest } from '../../../support/fault-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { runCommands } from '../../../support/runbook.js';
import type { Scene } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../cli/cli.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const tasksTable = `shards-${process.pid}`;

beforeAll(() => createWorkTable({ client: engineClient(inject('engines').main.endpoint), tableName: tasksTable }));

const idle: LaneWork = ({ signal }) => anySet(signal);

/** A pool whose three lanes the member `ada` owns. */
async function shardsOf(scene: Scene, work: LaneWork = idle) {
  const { client, tableName } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client, leaseMs: 8_000, pollMs: 100 });
  cluster.on('error', () => {});
  const pool = new Workforce({ cluster, name: 'feed', tableName: tasksTable, lanes: 3, drainMs: 4_000 });
  scene.afterwards(() => pool.close().then(() => cluster.close()));
  const worker = pool.own(await cluster.join({ id: 'ada' }), work);
  await until('all lanes to be owned', () => worker.lanes.length === 3);
  return { cluster, pool, title: `${scene.name}/feed` };
}

const updates =
  (key: string) =>
  ({ op, body }: SeenRequest): boolean =>
    op === 'UpdateItem' && JSON.stringify(body.Key).includes(key);

describe.concurrent('tenure checkpoint', () => {
  test('reads, sets and resets the checkpoint of a lane, whose work starts again from it', async ({ cli, scene }) => {
    const starts: unknown[] = [];
    const { title } = await shardsOf(scene, async ({ number, checkpoint, signal }) => {
      const { value } = checkpoint;
      if (number === 1 && starts.length === 0) await checkpoint.save(16);
      if (number === 1) starts.push(value);
      await anySet(signal);
    });
    const lane = `${title}/1`;
    const run = (action: string, ...more: string[]) => cli.runInProcess(['checkpoint', action, lane, ...more]);
    const started = (count: number) => until(`call ${count}`, () => starts.length >= count);
    await started(1);
    expect(await run('get')).toMatchObject({ code: 0, out: '16\n' });
    expect(await run('set', '17')).toMatchObject({ code: 2, err: expect.stringContaining('add --yes') });
    const mismatch = await run('set', '17', '--expect', '15', '--yes');
    expect(mismatch).toMatchObject({ code: 6, err: expect.stringContaining('is 16, not 15') });

    const changed = JSON.parse((await run('set', '17', '--expect', '16', '--yes', '--json')).out);
    expect(changed).toMatchObject({ election: lane, outcome: 'changed', previous: 16, checkpoint: 17 });
    await started(2);
    await runCommands(cli, `${changed.undo} --yes`);
    await started(3);
    expect((await run('reset', '--yes')).out).toContain(`${lane} was 16, and is now empty.\nTo undo that: `);
    await started(4);
    expect(starts).toEqual([undefined, 17, 16, undefined]);
    expect(await run('get')).toMatchObject({ code: 3, err: expect.stringContaining(`${lane} has no checkpoint`) });
  });

  test('refuses a wrong name, and the options of an election', async ({ cli, scene }) => {
    const { cluster, pool, title } = await shardsOf(scene);
    const fence = `lane.${scene.name}.feed.0`;
    const long = 'x'.repeat(56);
    const refusals: [args: string[], reason: string | RegExp][] = [
      [['get', fence], `Name the lane instead: ${title}/0`],
      [['set', fence, '1', '--create', '--yes'], `Name the lane instead: ${title}/0`],
      [['get', `lane.a.${long}.10`], `Name the lane instead: a/${long}/10`],
      [['get', title], 'as in shop/feed/3'],
      [['get', `${title}/one`], 'as in shop/feed/3'],
      [['get', `${title}/3`], 'from 0 to 2, but is 3'],
      [['set', `${title}/3`, '1', '--yes'], 'from 0 to 2, but is 3'],
      [['set', `${title}s/0`, '1', '--yes'], /"feeds" does not exist(?!.*--tasks-table)/],
      [['set', `${title}/0`, '1', '--create', '--yes'], '--create has no effect on a lane'],
      [['set', `${title}/0`, '1', '--no-interrupt', '--yes'], '--no-interrupt has no effect on a lane'],
      [['reset', `${title}/0`, '--timeout', '5s', '--yes'], '--timeout has no effect on a lane'],
    ];
    for (const [args, reason] of refusals) {
      const { code, err } = await cli.runInProcess(['checkpoint', ...args]);
      expect(err).toMatch(reason);
      expect(code, err).toBe(2);
    }
    expect(await listPools(cluster)).toMatchObject([{ name: 'feed' }]);
    expect(await pool.lane(0).checkpointStatus()).toEqual({ value: undefined });
  });

  test("still changes an election that has the name of a lane's fence", async ({ cli, scene }) => {
    const name = `lane.${scene.name}.north.1`;
    await scene.candidate({ name }).election.setCheckpoint(1);
    expect((await cli.runInProcess(['checkpoint', 'set', name, '2', '--yes'])).out).toContain('was 1, and is now 2');
  });

  /** A lane, and a command that changes its checkpoint through a proxy. */
  async function throughProxy(scene: Scene) {
    const { pool, title } = await shardsOf(scene);
    const proxy = await scene.proxy();
    const table = ['--table', scene.table.tableName, '--endpoint', proxy.endpoint];
    const setTo17 = () => tenure('checkpoint', 'set', `${title}/0`, '17', '--yes', ...table);
    return { lane: pool.lane(0), name: `${title}/0`, proxy, setTo17 };
  }

  test('exits with 6 if another operator has come between', async ({ scene }) => {
    const { lane, name, proxy, setTo17 } = await throughProxy(scene);
    const release = Promise.withResolvers<void>();
    const held = proxy.next(updates('fence'), { kind: 'hold', release: release.promise });
    const running = setTo17();
    await held.happened;
    await lane.setCheckpoint(99);
    release.resolve();
    const advice = new RegExp(`Another operator .* tenure checkpoint get ${name} `);
    expect(await running).toMatchObject({ code: 6, out: '', err: expect.stringMatching(advice) });
    expect(await lane.checkpointStatus()).toEqual({ value: 99 });
  });

  test('says that an unconfirmed change may have been stored', async ({ scene }) => {
    const { lane, name, proxy, setTo17 } = await throughProxy(scene);
    proxy.on((request) => (updates('fence')(request) ? { kind: 'error500', applied: true } : undefined));
    const advice = new RegExp(`InternalServerError.*may have been stored.* tenure checkpoint get ${name} `, 's');
    expect(await setTo17()).toMatchObject({ code: 1, out: '', err: expect.stringMatching(advice) });
    expect(await lane.checkpointStatus()).toEqual({ value: 17 });
  });

  test('says that the value is stored, if only its owner could not be told', async ({ scene }) => {
    const { lane, name, proxy, setTo17 } = await throughProxy(scene);
    proxy.next(updates('#plan'), { kind: 'refuse', name: 'AccessDeniedException' });
    const advice = new RegExp(`is now 17\\. .*not told.*Access was denied.* tenure checkpoint set ${name} 17 `, 's');
    expect(await setTo17()).toMatchObject({ code: 1, out: '', err: expect.stringMatching(advice) });
    expect(await lane.checkpointStatus()).toEqual({ value: 17 });
  });
});

describe.concurrent('a pool of shards', () => {
  test('shows its failing and hung lanes, with their remedies', async ({ cli, scene }) => {
    const repaired = new Latch();
    let hangs = false;
    const { cluster, pool, title } = await shardsOf(scene, async ({ number, signal }) => {
      if (number === 1 && !repaired.isSet) throw new Error('a bad message');
      hangs ||= number === 2;
      await anySet(number === 2 && !repaired.isSet ? repaired : signal);
    });
    scene.afterwards(() => repaired.set());
    await until('the call that hangs', () => hangs);
    // Lane 2 moves to ben, and returns while ada still waits for that call.
    await cluster.override('ada', 'down');
    const ben = pool.own(await cluster.join({ id: 'ben' }), idle);
    await until('ben to own all lanes', () => ben.lanes.length === 3);
    await cluster.override('ada', undefined);
    await ben.close();
    await until('a failing and a hung lane', async () => {
      const lanes = await pool.lanes();
      return (
        lanes.every(({ owner, isMoving }) => owner === 'ada' && !isMoving) && lanes[1]!.isFailing && lanes[2]!.isHung
      );
    });

    const { out, err } = await cli.runInProcess(['lanes', title]);
    expect(out).toMatch(/\n0 +ada +owned .*\n1 +ada +failing .*\n2 +ada +hung /);
    expect(err).toMatch(new RegExp(`Lane 1 is failing.* tenure checkpoint get ${title}/1 `));
    expect(err).toMatch(new RegExp(`Lane 2 is hung.* tenure member down ${scene.name} ada `));
    expect(JSON.parse((await cli.runInProcess(['lanes', title, '--json'])).out)).toMatchObject([
      { isFailing: false, isHung: false },
      { isFailing: true, isHung: false },
      { isFailing: true, isHung: true },
    ]);
    expect(await cli.runInProcess(['pools', scene.name])).toMatchObject({
      out: expect.stringMatching(/ UNOWNED +FAILING .*\nfeed +3 +1 +0 +0 +2 /),
      err: expect.stringContaining(`tenure lanes ${title} `),
    });
    expect(JSON.parse((await cli.runInProcess(['pools', scene.name, '--json'])).out)).toMatchObject([{ failing: 2 }]);
  });

  test('is neither paused nor joined by `tenure work`', async ({ cli, scene }) => {
    const { cluster, pool, title } = await shardsOf(scene);
    const pause = await cli.runInProcess(['pool', 'pause', title]);
    expect(pause).toMatchObject({ code: 2, out: '', err: expect.stringMatching(/not paused: it is used for shards/) });
    expect(await pool.paused()).toBeUndefined();

    const work = await cli.run(['work', title, '--lease', '10m', '--', 'cat']);
    expect(work).toMatchObject({ code: 2, err: expect.stringContaining(`${title} is a pool of shards`) });
    expect(await cluster.members()).toMatchObject([{ id: 'ada' }]);
    expect(await cli.runInProcess(['lanes', title])).toMatchObject({
      out: expect.stringMatching(/(\n\d +ada +owned .*){3}/),
      err: '',
    });
  });
});
