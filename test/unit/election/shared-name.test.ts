/** A job that shares its election's name with other work says so, and no other job does. */
import { describe, expect, test, vi } from 'vitest';
import type { TenureError } from '../../../lib/base/errors.js';
import { TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

const MINUTE = 60_000;

function keep(world: TestWorld, id: string, periodMs = MINUTE, name?: string) {
  const { election } = world.candidate(id, name === undefined ? {} : { name });
  const busy: TenureError[] = [];
  const job = vi.fn();
  election.on('error', (error) => error.code === 'Busy' && busy.push(error));
  void election.schedule(job, { periodMs });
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

describe('two calls of schedule() in one process', () => {
  async function warningsOf(start: (world: TestWorld) => unknown): Promise<unknown[]> {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const world = new TestWorld();
    await start(world);
    await world.pass(5 * MINUTE);
    return warn.mock.calls.map(([, options]) => options);
  }

  test('warn once if their schedules differ', async () => {
    const start = (world: TestWorld) => [keep(world, 'ada', MINUTE, 'two'), keep(world, 'ben', 2 * MINUTE, 'two')];
    expect(await warningsOf(start)).toEqual([{ type: 'TenureWarning', code: 'SharedElection' }]);
  });

  test('do not warn if they keep the same schedule', async () => {
    expect(await warningsOf((world) => ['ada', 'ben'].map((id) => keep(world, id, MINUTE, 'same')))).toEqual([]);
  });

  test('do not warn if one replaces the other', async () => {
    const start = async (world: TestWorld) => {
      const { election } = keep(world, 'ada', MINUTE, 'replaced');
      await world.pass(MINUTE);
      await world.settle(election.close());
      keep(world, 'ben', 2 * MINUTE, 'replaced');
    };
    expect(await warningsOf(start)).toEqual([]);
  });

  test('do not warn if they use different tables of one name', async () => {
    const start = async (world: TestWorld) => {
      const otherRegion = new TestWorld();
      keep(otherRegion, 'ada', MINUTE, 'regional');
      await otherRegion.pass(MINUTE);
      keep(world, 'ben', 2 * MINUTE, 'regional');
    };
    expect(await warningsOf(start)).toEqual([]);
  });
});
