/** The workforce's API: submitting, waiting, cancelling, and errors for invalid input. */

import { describe, expect, test, vi } from 'vitest';
import { PostponeError, Workforce, type WorkforceOptions } from '../../../../lib/tasks/workforce/index.js';
import type { Handler, Task } from '../../../../lib/tasks/workforce/run/handler.js';
import type { SubmitOptions } from '../../../../lib/tasks/workforce/submit/submission.js';
import { keysOfOneLane } from '../../../support/simulation/tasks/workforce/setup.js';
import {
  LANES,
  type WorkerProcess,
  WorkforceSimulation,
} from '../../../support/simulation/tasks/workforce/simulation.js';

/** A pool whose only worker runs one task at a time. */
async function scene(): Promise<{
  world: WorkforceSimulation;
  hand: WorkerProcess;
  in: <T>(promise: Promise<T>) => Promise<T>;
}> {
  const world = new WorkforceSimulation(1);
  const hand = world.addWorker('a', { concurrency: 1 });
  await world.until('every lane has an owner', () => world.isOwned());
  return { world, hand, in: (promise) => world.answer(promise) };
}

const bad = (message: string) =>
  expect.objectContaining({ code: 'BadOption', message: expect.stringContaining(message) });

test('tasks are scattered, and their results gathered in the same order', async () => {
  const { hand, in: within } = await scene();
  const keys = await within(hand.pool.scatter([1, 2, 3].map((n) => ({ payload: { takesMs: 400 - 100 * n } }))));
  const gathered = async () => {
    const results = [];
    for await (const result of hand.pool.gather(keys)) results.push(result);
    return results;
  };
  expect(await within(gathered())).toEqual(keys.map((key) => ({ key, state: 'done', value: 'done by a', tries: 0 })));
});

test('a key has one task, and an unknown key is an error', async () => {
  const { hand, in: within } = await scene();
  expect(await within(hand.pool.submit({}, { key: 'x' }))).toEqual({ key: 'x', created: true });
  expect(await within(hand.pool.submit({ other: 1 }, { key: 'x' }))).toEqual({
    key: 'x',
    created: false,
    conflict: true,
  });
  await expect(within(hand.pool.result('y'))).rejects.toEqual(bad('has no task "y"'));
});

test('tasks start by priority and then by time, and delayed tasks wait', async () => {
  const { world, hand, in: within } = await scene();
  const submit = (key: string, options: SubmitOptions) => hand.pool.submit({ takesMs: 500 }, { key, ...options });
  await within(hand.pool.submit({ takesMs: 5_000 }, { key: 'first' }));
  await world.until('the only slot is taken', () => world.runs.has('first'));
  await within(Promise.all([submit('low', { priority: 3 }), submit('later', { delayMs: 30_000, priority: 1 })]));
  await world.pass(2_000);
  await within(submit('urgent', { priority: 1 }));
  await within(hand.pool.result('low'));
  expect([...world.runs.keys()].at(-1)).toBe('low');
  expect(world.runs.has('later')).toBe(false);
  await within(hand.pool.result('later'));
});

test('a cancelled task gets no other result, even if it is running', async () => {
  const { world, hand, in: within } = await scene();
  await within(hand.pool.submit({ takesMs: 5_000 }, { key: 'x' }));
  await world.until('it is running', () => world.runs.has('x'));
  expect(await within(hand.pool.cancel('x'))).toBe(true);
  expect(await within(hand.pool.result('x'))).toEqual({ key: 'x', state: 'cancelled', tries: 0 });
  await world.pass(10_000);
  expect(world.task('x').state).toBe('cancelled');
  expect(await within(hand.pool.cancel('nothing'))).toBe(false);
});

test('lanes() shows the owner and backlog of each lane', async () => {
  const { world, hand, in: within } = await scene();
  const tasks = keysOfOneLane('t', 12).map((key, n) => ({
    key,
    payload: { takesMs: 60_000 },
    priority: n % 2 ? 1 : 3,
  }));
  await within(hand.pool.scatter(tasks as SubmitOptions & { payload: unknown }[]));
  await world.pass(5_000);
  const lanes = await within(hand.pool.lanes());
  expect(lanes.map(({ owner }) => owner)).toEqual(Array(LANES).fill('a'));
  const [busy, ...others] = lanes.toSorted((a, b) => b.open - a.open);
  expect(busy).toMatchObject({ open: 12, isMore: false, isMoving: false });
  expect(busy!.oldestMs).toBeGreaterThan(4_000);
  expect(others.map(({ open, oldestMs }) => [open, oldestMs])).toEqual(Array(LANES - 1).fill([0, 0]));
  const counted = (await within(hand.pool.lanes({ max: 5 }))).find(({ number }) => number === busy!.number)!;
  expect(counted).toMatchObject({ open: 6, isMore: true }); // five, and the first of the lower priority
  await expect(hand.pool.lanes({ most: 5 })).rejects.toMatchObject({ code: 'BadOption' });
});

test('lanes() shows no owner after the last worker has closed, although its member stays', async () => {
  const { world, hand, in: within } = await scene();
  const owners = async () => (await within(hand.pool.lanes())).map(({ owner }) => owner);
  await within(hand.worker!.close());
  await world.pass(60_000);
  expect(await owners()).toEqual(Array(LANES).fill(undefined));
});

test('lanes() shows a closing worker as the owner of a shard on which it is still working', async () => {
  const world = new WorkforceSimulation(1);
  const hand = world.addWorker('a', { does: 'nothing' });
  await world.until('it is a member', () => hand.membership !== undefined);
  const started = new Set<number>();
  const owner = hand.pool.own(hand.membership!, ({ number, signal }) => {
    started.add(number);
    return new Promise((stop) => number > 0 && signal.addEventListener('abort', stop));
  });
  await world.until('it works on all shards', () => started.size === LANES);
  void owner.close();
  await world.pass(3_000);
  const owners = (await world.answer(hand.pool.lanes())).map(({ owner }) => owner);
  expect(owners).toEqual(['a', ...Array(LANES - 1).fill(undefined)]);
});

test('an attempt fails at its time limit whatever its handler does, and its group continues', async () => {
  const { hand, in: within } = await scene();
  const { pool, membership } = hand;
  await within(hand.worker!.close());
  const handlers: Record<string, Handler> = {
    hangs: () => new Promise(() => {}),
    stops: ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('half of it'))),
    quick: () => 'done by a',
  };
  expect(() => pool.work(membership!, () => {}, { timeoutMs: 0 })).toThrow(bad('`timeoutMs`'));
  pool.work(membership!, (task) => handlers[task.key]!(task), { timeoutMs: 500 });
  await within(
    pool.scatter(Object.keys(handlers).map((key) => ({ key, payload: {}, group: 'g', ordered: true, maxTries: 2 }))),
  );
  const failed = { state: 'failed', tries: 2, error: 'The handler took longer than 500 ms.' };
  for (const key of ['hangs', 'stops']) expect(await within(pool.result(key))).toMatchObject(failed);
  expect(await within(pool.result('quick'))).toMatchObject({ value: 'done by a' });
});

test("a try's signal aborts after a failure, before the next try starts, but not after a postponement or a return", async () => {
  const world = new WorkforceSimulation(1);
  const hand = world.addWorker('a');
  await world.until('every lane has an owner', () => world.isOwned());
  await world.answer(hand.worker!.close());
  const tries: Task[] = [];
  let firstTry: unknown;
  hand.pool.work(hand.membership!, (task) => {
    tries.push(task);
    if (task.tries === 0) return Promise.reject(); // without any error to look into
    firstTry ??= [tries[0]!.signal.aborted, tries[0]!.remainingMs()];
    if (tries.length === 2) throw new PostponeError(1_000);
    return 'done by a';
  });
  const { key } = await world.answer(hand.pool.submit({ isPlain: true }));
  expect(await world.answer(hand.pool.result(key))).toMatchObject({ state: 'done' });
  expect([firstTry, tries[1]!.signal.aborted, tries[2]!.signal.aborted]).toEqual([[true, 0], false, false]);
});

test('the error for a delay says what to write, if rounding would correct it', async () => {
  const { pool } = (await scene()).hand;
  for (const delayMs of [-1, 0.5])
    await expect(pool.submit({}, { delayMs })).rejects.toEqual(bad('write `Math.max(0, Math.ceil(ms))`'));
  for (const delayMs of [Number.NaN, 1e12]) await expect(pool.submit({}, { delayMs })).rejects.toThrow(/but is \w+\.$/);
});

test('a payload with NaN is refused', async () => {
  const { hand } = await scene();
  await expect(hand.pool.submit({ takesMs: Number.NaN })).rejects.toEqual(bad('NaN or Infinity'));
});

test('an ordered task needs a group, and cannot be delayed', async () => {
  const { pool } = (await scene()).hand;
  await expect(pool.submit({}, { ordered: true })).rejects.toEqual(bad('`group`'));
  await expect(pool.submit({}, { ordered: true, group: 'g', delayMs: 1 })).rejects.toEqual(bad('`delayMs`'));
  await expect(pool.submit({}, { ordered: 'yes' as never, group: 'g' })).rejects.toEqual(bad('`ordered`'));
});

test('a wait ends when its signal aborts or the pool closes', async () => {
  const { hand, in: within } = await scene();
  await within(hand.pool.submit({ takesMs: 60_000 }, { key: 'x' }));
  const enough = new AbortController();
  const waiting = hand.pool.result('x', { signal: enough.signal });
  enough.abort(new Error('enough'));
  await expect(within(waiting)).rejects.toThrow('enough');
  const other = hand.pool.result('x');
  const closing = hand.pool.close();
  await expect(within(other)).rejects.toMatchObject({ code: 'Closed' });
  await within(closing);
  expect(() => hand.pool.work(hand.membership!, () => {})).toThrow('is closed');
});

test('a pool forgets a worker that has ended', async () => {
  const { hand, in: within } = await scene();
  const worker = hand.pool.work(hand.membership!, () => {});
  await within(worker.close());
  const close = vi.spyOn(worker, 'close');
  await within(hand.pool.close());
  expect(close).not.toHaveBeenCalled();
});

test('a closing pool accepts tasks until its last handler ends, then rejects all calls', async () => {
  const { world, hand, in: within } = await scene();
  const { pool } = hand;
  await within(pool.submit({ takesMs: 3_000 }, { key: 'x' }));
  await world.until('it is running', () => world.runs.has('x'));
  const closing = pool.close();
  expect(await within(pool.submit({}))).toMatchObject({ created: true });
  await within(closing);
  const calls = [pool.submit({}), pool.scatter([{ payload: {} }]), pool.cancel('x'), pool.lanes()];
  expect(await within(Promise.allSettled(calls))).toMatchObject(calls.map(() => ({ reason: { code: 'Closed' } })));
});

test('a closing worker waits for its tasks, and hands back those still running after graceMs', async () => {
  const { world, hand, in: within } = await scene();
  await within(hand.pool.submit({ takesMs: 60_000 }, { key: 'x' }));
  await world.until('it is running', () => world.runs.has('x'));
  expect(() => hand.worker!.close({ graceMs: -1 })).toThrow(bad('`graceMs`'));
  const began = world.world.now;
  await within(hand.worker!.close({ graceMs: 5_000 }));
  expect(world.world.now - began).toBeGreaterThanOrEqual(5_000);
  expect(world.world.now - began).toBeLessThan(10_000);
  expect(world.task('x')).toMatchObject({ state: 'open', claims: '0', tries: '0' });
});

describe('invalid input', () => {
  test('of a workforce', () => {
    const { cluster } = new WorkforceSimulation(1).start('a');
    const make = (options: object) => () =>
      new Workforce({ cluster, name: 'work', tableName: 'tasks', ...options } as WorkforceOptions);
    expect(make({ cluster: {} })).toThrow(bad('`cluster` must be a Cluster'));
    expect(make({ name: 'a.b' })).toThrow(bad('`name` must be letters, digits, `_` or `-`'));
    expect(make({ name: 'x'.repeat(60) })).toThrow(bad('at most 58'));
    expect(make({ tableName: '' })).toThrow(bad('`tableName`'));
    expect(make({ tableName: 'in-memory' })).toThrow(bad('other than the table of the cluster'));
    expect(make({ lanes: 0 })).toThrow(bad('`lanes` must be a whole number from 1 to 1024'));
    // Its workers would lose their lanes between two reads of the plan, and nothing would ever run.
    expect(make({ drainMs: 4_999 })).toThrow(bad('`drainMs` must be a whole number of milliseconds from 5000'));
    expect(make({ queue: 1 })).toThrow(bad('Unknown option `queue`'));
  });

  test('of a pool created with a different table or lane count', async () => {
    const { world, hand, in: within } = await scene();
    const submitTo = (options: object) => {
      const given = { cluster: hand.cluster, name: 'work', tableName: 'tasks', ...options };
      return within(new Workforce(given, world.client(hand)).submit(1));
    };
    await expect(submitTo({ lanes: 9 })).rejects.toEqual(bad('`lanes` must be 5, as when the pool was first used'));
    await expect(submitTo({ tableName: 'others' })).rejects.toEqual(bad('`tableName` must be tasks, as when'));
    await submitTo({ tableName: 'arn:aws:dynamodb:eu-west-1:111122223333:table/tasks' });
  });

  test('of tasks and work', async () => {
    const { hand } = await scene();
    const { pool, membership } = hand;
    const submit = (options: object, payload: unknown = 1) => pool.submit(payload, options);
    await expect(submit({ key: '' })).rejects.toEqual(bad('`key` must be a string of 1 to 256 bytes'));
    await expect(submit({ priority: 4 })).rejects.toEqual(bad('`priority` must be a whole number from 1 to 3'));
    await expect(submit({ maxDeaths: 1 })).rejects.toEqual(bad('`maxDeaths`'));
    await expect(submit({ retries: 1 })).rejects.toEqual(bad('Unknown option `retries`'));
    await expect(submit({}, 1n)).rejects.toEqual(bad('The payload must be serialisable as JSON'));
    await expect(submit({}, 'x'.repeat(9_000))).rejects.toMatchObject({ code: 'RecordTooLarge' });
    expect(() => pool.work({} as never, () => {})).toThrow(
      bad('`member` must be a membership returned by cluster.join()'),
    );
    expect(() => pool.work(membership!, 'x' as never)).toThrow(bad('The work must be a function'));
    expect(() => pool.work(membership!, () => {}, { concurrency: 0 })).toThrow(bad('`concurrency`'));
  });
});

test('an error whose message is not a string is an ordinary failure', async () => {
  const { hand, in: within } = await scene();
  await within(hand.worker!.close());
  hand.pool.work(hand.membership!, () => Promise.reject(Object.assign(new Error(), { message: { status: 500 } })));
  await within(hand.pool.submit(1, { key: 'x', maxTries: 1 }));
  expect(await within(hand.pool.result('x'))).toMatchObject({ state: 'failed', error: '{"status":500}' });
});

test.each(['payload', 'result', 'due'])('a task whose `%s` is corrupt is reported, and stays open', async (name) => {
  const { world, hand, in: within } = await scene();
  await within(hand.pool.submit({}, { key: 'x', maxTries: 1, delayMs: 1_000 }));
  Object.assign(world.work.items.get('task#shop#work#x task')!, { [name]: { S: '2#tomorrow at nine, please' } });
  await world.pass(3_000);
  const message = expect.stringContaining(`\`${name}\` must be`);
  await expect(within(hand.pool.result('x'))).rejects.toMatchObject({ code: 'MalformedRecord', message });
  expect(world.task('x').state).toBe('open');
});

test('a wait ends when its signal aborts, even while a read hangs', async () => {
  const { world, hand, in: within } = await scene();
  hand.script = (what) => (what.startsWith('BatchGetItem') ? 'hangs' : undefined);
  const enough = new AbortController();
  const waiting = hand.pool.result('x', { signal: enough.signal });
  await world.pass(100);
  enough.abort(new Error('enough'));
  await expect(within(waiting)).rejects.toThrow('enough');
});

test('invalid lists, keys, signals and members are rejected', async () => {
  const { world, hand, in: within } = await scene();
  const { pool, cluster } = hand;
  const refuses = (call: Promise<unknown>, message: string) => expect(within(call)).rejects.toEqual(bad(message));
  await refuses(pool.scatter([1, 2] as never), 'Each task must be');
  await refuses(pool.scatter({ payload: 1 } as never), '`tasks` must be a list');
  await refuses(pool.gather('key').next(), '`keys` must be a list');
  await refuses(pool.gather(['x'.repeat(3_000)]).next(), '`key` must be');
  const signal = new AbortController() as never;
  await refuses(pool.result('x', { signal }), '`signal` must be');
  await refuses(cluster.releaseBrake({ signal }), '`signal` must be');
  const other = { context: { ...cluster.context, name: 'other' } } as never;
  const foreign = new Workforce({ cluster: other, name: 'work', tableName: 'tasks' }, world.client(hand));
  expect(() => foreign.work(hand.membership!, () => {})).toThrow(bad('The cluster of `member` must be "other"'));
});
