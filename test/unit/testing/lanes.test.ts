/** A lane's work in a `TestWorld`, and the examples of shards that need no table. */
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { consuming } from '../../../examples/shards/consumer.js';
import { LANES, laneOf, syncTenants } from '../../../examples/shards/tenants.js';
import type { TenureError } from '../../../lib/base/errors.js';
import type { OwnedLane } from '../../../lib/tasks/workforce/index.js';
import { type TestOwnOptions, TestWorld } from '../../../lib/testing/index.js';

const documents = { send: () => Promise.reject(new Error('It must not be sent.')) } as never;
const put = (id: number) => ({ documents, items: [{ Put: { TableName: 'rows', Item: { id } } }] });
const untilAborted = ({ signal }: OwnedLane) => once(signal, 'abort');

function scene() {
  const world = new TestWorld();
  const workers = [world.candidate('ada'), world.candidate('ben')];
  const errors: TenureError[] = [];
  for (const { election } of workers) election.on('error', (error) => errors.push(error));
  return { world, workers, errors };
}

/** Two workers, the first owner, and the lane of every call. */
async function owning(work: (lane: OwnedLane) => unknown, options?: TestOwnOptions) {
  const { world, workers, errors } = scene();
  const calls: OwnedLane[] = [];
  const recorded = (lane: OwnedLane) => {
    calls.push(lane);
    return work(lane);
  };
  for (const worker of workers) void worker.own(recorded, options);
  const owner = await world.nextLeader();
  await world.until(() => calls.length >= (options?.lanes ?? 1));
  return { world, owner, calls, errors };
}

test('each lane has its own checkpoint, which its next owner gets', async () => {
  const { world, owner, calls } = await owning(untilAborted, { lanes: 2 });
  for (const { number, checkpoint } of calls) {
    owner.loseReply();
    await world.settle(checkpoint.save(`of ${number}`, put(number)));
  }
  owner.kill();
  await world.until(() => calls.length === 4);
  const resumed = calls.slice(2).map(({ number, checkpoint }) => `${number}: ${checkpoint.value}`);
  expect(resumed.sort()).toEqual(['0: of 0', '1: of 1']);
  expect(world.savedItems).toHaveLength(2);
});

test("a paused owner's signal aborts, and its late save has no effect", async () => {
  const { world, owner, calls } = await owning(untilAborted);
  owner.pause();
  await world.until(() => calls.length === 2);
  owner.resume();
  const [first, second] = calls as [OwnedLane, OwnedLane];
  expect([first.signal.aborted, second.signal.aborted]).toEqual([true, false]);
  await expect(world.settle(first.checkpoint.save(1, put(1)))).rejects.toMatchObject({ code: 'LeadershipLost' });
  expect(world.savedItems).toEqual([]);
});

test('a throw ends the term, and tokens rise across failures and owners', async () => {
  const { world, owner, calls, errors } = await owning(() => Promise.reject(new Error('poison')));
  await world.until(() => calls.length === 3);
  expect(owner.election.state).toBe('leading');
  expect(errors[0]).toMatchObject({ code: 'WorkFailed', details: { lane: 0 }, cause: { message: 'poison' } });
  expect(calls[0]!.signal.aborted).toBe(true);
  owner.kill();
  await world.until(() => calls.length === 5);
  const tokens = calls.map(({ token }) => token);
  expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
  expect(calls.map(({ fence }) => fence.term)).toEqual(tokens);
  expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(['WorkFailed']));
});

test('a return keeps the token and the signal', async () => {
  const { world, calls } = await owning(() => {});
  await world.until(() => calls.length === 3);
  expect(new Set(calls.map(({ token }) => token)).size).toBe(1);
  expect(calls[0]!.signal.aborted).toBe(false);
});

test('a closing owner can save after its signal has aborted', async () => {
  const { world, owner, calls, errors } = await owning((lane) =>
    untilAborted(lane).then(() => lane.checkpoint.save(7)),
  );
  await world.settle(owner.election.close(), 5_000); // well before its lease would end
  await world.until(() => calls.length === 2);
  expect([calls[1]!.checkpoint.value, errors]).toEqual([7, []]);
});

test('an outage stops the work, which starts again after it', async () => {
  const { world, calls } = await owning(untilAborted);
  world.outage = true;
  await world.pass(30_000);
  expect(calls.map(({ signal }) => signal.aborted)).toEqual([true]);
  world.outage = false;
  await world.until(() => calls.length === 2);
});

test.each([
  [() => {}, { lanes: 0 }, '`lanes`'],
  [() => {}, { lane: 3 }, 'lane'],
  [() => {}, { healthCheck: 1 }, '`healthCheck`'],
  [undefined, {}, 'The work'],
])('own() refuses %s with %j', (work, options, named) => {
  expect(() => scene().workers[0]!.own(work as never, options as never)).toThrow(named);
});

test("the example's consumer starts once, and again when its health check fails", async () => {
  const consumers: { connected: boolean; stopped: boolean }[] = [];
  const { work, healthCheck } = consuming(async () => {
    const state = { connected: true, stopped: false };
    consumers.push(state);
    return { isConnected: () => state.connected, stop: async () => void Object.assign(state, { stopped: true }) };
  });
  const { world, errors } = await owning(work, { healthCheck });
  await world.pass(20_000);
  expect(consumers).toHaveLength(1);
  consumers[0]!.connected = false;
  await world.pass(20_000);
  expect(consumers.map(({ stopped }) => stopped)).toEqual([true, false]);
  expect(errors.map(({ code }) => code)).toEqual(['HealthCheckFailed']);
});

test('the example serves each tenant once a round, also a new one and beside one that fails', async () => {
  const log = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const { world, workers } = scene();
  const names = Array.from({ length: 200 }, (_, index) => `tenant-${index}`);
  const synced: string[] = [];
  const tenants = {
    list: async () => [...names],
    async sync(name: string, { number }: OwnedLane) {
      synced.push(`${name} on ${number}`);
      if (name === 'tenant-0') throw new Error('suspended');
    },
  };
  const ada = workers[0]!;
  void ada.own((lane) => syncTenants(lane, tenants, ada.wait), { lanes: LANES });
  for (const roundMs of [30_000, 60_000]) {
    await world.pass(roundMs);
    expect(synced.splice(0).sort()).toEqual(names.map((name) => `${name} on ${laneOf(name)}`).sort());
    names.push('newcomer');
  }
  expect(log).toHaveBeenCalledTimes(2);
});
