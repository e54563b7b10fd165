/** A job that shares its election's name with other work says so, and no other job does. */
import { describe, expect, test, vi } from 'vitest';
import { realClock, sleep } from '../../../lib/base/clock.js';
import type { TenureError } from '../../../lib/base/errors.js';
import { createTable } from '../../../lib/index.js';
import { TestWorld } from '../../../lib/testing/index.js';
import { LONG_TIMINGS, type Scene, untilAborted } from '../../support/scene.js';
import { VirtualEngine } from '../../support/virtual-engine.js';
import { test as onScene } from '../../support/virtual-scene.js';

const MINUTE = 60_000;

function keep(world: TestWorld, id: string, periodMs = MINUTE) {
  const { election } = world.candidate(id);
  const busy: TenureError[] = [];
  const job = vi.fn();
  election.on('error', (error) => error.code === 'Busy' && busy.push(error));
  election.schedule(job, { periodMs }).catch((error) => busy.push(error));
  return { election, busy, job };
}

describe('a job beside a leader', () => {
  test('reports `Busy` once, after two minutes, and runs when the leader has gone', async () => {
    const world = new TestWorld();
    const poller = world.candidate('poller');
    void poller.election.run(untilAborted);
    await world.nextLeader();
    const { busy, job } = keep(world, 'ada');
    await world.pass(2 * MINUTE);
    expect(busy).toEqual([]);
    await world.pass(8 * MINUTE);
    expect(busy).toMatchObject([
      { details: { holder: 'poller' }, message: expect.stringContaining('name of its own') },
    ]);
    expect(job).not.toHaveBeenCalled();
    await world.settle(poller.election.close());
    await world.pass(MINUTE);
    expect(job).toHaveBeenCalled();
  });

  test('does not report a leader of one run', async () => {
    const world = new TestWorld();
    const migration = world.candidate('migration');
    void migration.election.tryRun(() => migration.wait(5 * MINUTE));
    await world.nextLeader();
    const { busy, job } = keep(world, 'ada');
    await world.pass(7 * MINUTE);
    expect(busy).toEqual([]);
    expect(job).toHaveBeenCalled();
  });

  test('is advised to take another name if both use one `Election`', async () => {
    const { election } = new TestWorld().candidate('ada');
    void election.run(untilAborted);
    await expect(election.schedule(() => {}, { periodMs: MINUTE })).rejects.toThrow('a name of its own');
  });
});

describe('two jobs of one process', () => {
  const EACH_MINUTE = { periodMs: MINUTE };
  const work = () => {};

  /** Starts each job, and returns the errors with which the calls have ended after some firings. */
  async function refusalsOf(...jobs: (() => Promise<unknown>)[]): Promise<unknown[]> {
    const errors: unknown[] = [];
    for (const start of jobs) start().catch((error) => errors.push(error));
    await sleep(realClock, 3.5 * MINUTE);
    return errors;
  }

  const host = (scene: Scene, id?: string) => scene.candidate({ id, ...LONG_TIMINGS }).election;
  const BUSY = [{ code: 'Busy', message: expect.stringMatching(/name of its own.*close the old election/) }];

  onScene('are refused if their schedules differ, whatever their ids', async ({ scene }) => {
    const refusals = await refusalsOf(
      () => host(scene, 'ada').schedule(work, EACH_MINUTE),
      () => host(scene, 'ben').schedule(work, { periodMs: 2 * MINUTE }),
    );
    expect(refusals).toMatchObject(BUSY);
  });

  onScene('are refused with equal schedules, and the other one keeps all firings', async ({ scene }) => {
    const jobs = [vi.fn(), vi.fn()];
    expect(await refusalsOf(...jobs.map((job) => () => host(scene).schedule(job, EACH_MINUTE)))).toMatchObject(BUSY);
    expect(jobs.map(({ mock }) => mock.calls.length).sort()).toEqual([0, 3]);
  });

  onScene('are refused in overlapping calls of one election, but not in calls that alternate', async ({ scene }) => {
    const election = host(scene);
    const calls = [MINUTE, 2 * MINUTE].map((periodMs) => () => election.runOnce(work, { periodMs }));
    expect(await refusalsOf(...calls)).toMatchObject(BUSY);
    for (const call of calls) expect(await refusalsOf(call)).toEqual([]);
  });

  onScene('are hosts of one job if they have one function', async ({ scene }) => {
    const start = () => host(scene).schedule(work, EACH_MINUTE);
    expect(await refusalsOf(start, start)).toEqual([]);
  });

  onScene('are hosts of one job if each has been given an id', async ({ scene }) => {
    const hosts = ['ada', 'ben'].map((id) => () => host(scene, id).schedule(() => {}, EACH_MINUTE));
    expect(await refusalsOf(...hosts)).toEqual([]);
  });

  onScene('may follow each other, also while the last run is stopping', async ({ scene }) => {
    const stop = new AbortController();
    const slow = () => sleep(realClock, 10 * MINUTE);
    await refusalsOf(() => host(scene).schedule(slow, { ...EACH_MINUTE, signal: stop.signal }));
    stop.abort();
    expect(await refusalsOf(() => host(scene).schedule(work, { periodMs: 2 * MINUTE }))).toEqual([]);
  });

  onScene('may use two tables of one name', async ({ scene }) => {
    const { client } = await new VirtualEngine().freshTable();
    await createTable({ client, tableName: scene.table.tableName, stream: false });
    const refusals = await refusalsOf(
      () => host(scene).schedule(() => {}, EACH_MINUTE),
      () => scene.candidate({ client, ...LONG_TIMINGS }).election.schedule(() => {}, { periodMs: 2 * MINUTE }),
    );
    expect(refusals).toEqual([]);
  });

  test('may be a deployment in a `TestWorld`', async () => {
    const world = new TestWorld();
    const hosts = [keep(world, 'old'), keep(world, 'new', 2 * MINUTE)];
    await world.pass(5 * MINUTE);
    expect(hosts.flatMap(({ busy }) => busy)).toEqual([]);
  });
});
