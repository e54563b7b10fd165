/** What operators do to a pool and its tasks: pause, postpone, reschedule and replace. Only the public API is observed. */
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../../lib/base/clock.js';
import { PostponeError, type SubmitOptions, type Task } from '../../../../lib/tasks/workforce/index.js';
import { optional } from '../../../support/required-faults.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { type WorkerProcess, WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const POLL_MS = LEASE_MS / 10;
/** Long enough for a worker to start every task that it may. */
const SETTLE_MS = 3 * LEASE_MS;
const HOUR_MS = 3_600_000;
const ORDERED = { group: 'g', ordered: true };

/** A task's payload. */
interface Script {
  readonly version?: number;
  readonly takesMs?: number;
  /** Its first runs are postponed by these delays. */
  readonly postponesMs?: readonly number[];
  readonly fails?: boolean;
}

interface Run {
  readonly key: string;
  readonly version: number | undefined;
  readonly tries: number;
  readonly at: number;
}

/** A pool with workers that record their runs, and an operator that runs no tasks. */
async function scene({ workers = 1, seed = 1 } = {}) {
  const sim = new WorkforceSimulation(seed);
  const runs: Run[] = [];
  const runsOf = (key: string) => runs.filter((run) => run.key === key);
  const handle = async ({ machine, id }: WorkerProcess, { key, payload, tries, signal }: Task) => {
    const { version, takesMs = 10, postponesMs = [], fails } = payload as Script;
    const postponeMs = postponesMs[runsOf(key).length];
    runs.push({ key, version, tries, at: sim.world.now });
    await sleep(machine.clock, takesMs, signal);
    if (postponeMs !== undefined) throw new PostponeError(postponeMs);
    if (fails) throw new Error('scripted failure');
    return `version ${version} by ${id}`;
  };
  const addProcess = async (id: string) => {
    const node = sim.addWorker(id, { does: 'nothing' });
    await sim.until(`${id} is a member`, () => node.membership !== undefined);
    return node;
  };
  const addWorker = async (id: string) => {
    const node = await addProcess(id);
    node.pool.on('failed', () => {});
    node.worker = node.pool.work(node.membership!, (task) => handle(node, task), { concurrency: 2 });
    return node;
  };
  const operator = await addProcess('operator');
  const { pool } = operator;
  const nodes: WorkerProcess[] = [];
  for (let n = 0; n < workers; n += 1) nodes.push(await addWorker(`w${n}`));
  await sim.pass(LEASE_MS);
  return {
    ...{ sim, operator, pool, nodes, runs, runsOf, addWorker },
    submit: (key: string, script: Script = {}, options?: SubmitOptions) =>
      sim.answer(pool.submit(script, { key, ...options })),
    get: (key: string) => sim.answer(pool.get(key)),
    result: (key: string) => sim.answer(pool.result(key)),
    started: (key: string) => sim.until(`${key} has started`, () => runsOf(key).length > 0),
  };
}

/**
 * Loses the response to the process's nth write from now on.
 * @param landsAfterMs when that write takes effect. After the request's timeout, its retry overtakes it
 * @returns whether there has been such a write
 */
function loseResponse(node: WorkerProcess, nth: number, landsAfterMs = 1): () => boolean {
  let writes = 0;
  // The last run of `forEachWrite()` has no nth write, and that function requires the others.
  node.script = optional((what) =>
    /^(Update|Put|Transact|BatchExecute)\w*Command/.test(what) && writes++ === nth
      ? { landsAfterMs, answers: false }
      : undefined,
  );
  return () => writes > nth;
}

/** Runs a scenario once for each write of its operation. @param scenario returns whether there was an nth write */
async function forEachWrite(scenario: (nth: number) => Promise<boolean>): Promise<void> {
  let nth = 0;
  while (await scenario(nth)) nth += 1;
  expect(nth, 'the number of lost responses').toBeGreaterThan(0);
}

describe('pause', () => {
  test('no task starts until the pool is resumed, and tasks can still be submitted', async () => {
    const { sim, pool, nodes, runs, submit, result, addWorker } = await scene({ workers: 2 });
    expect(await sim.answer(pool.paused())).toBeUndefined();
    await submit('delayed', {}, { delayMs: LEASE_MS });
    const paused = await sim.answer(pool.pause());
    expect(paused).toEqual({ pausedAt: expect.any(Number) });
    await sim.pass(2 * POLL_MS);
    await submit('plain');
    await submit('ordered', {}, ORDERED);
    await sim.answer(nodes[0]!.pool.submit({}, { key: 'local' }));
    await addWorker('late');
    await sim.pass(10 * LEASE_MS);
    expect(runs).toEqual([]);
    expect(await sim.answer(nodes[1]!.pool.paused())).toEqual(paused);
    expect(await sim.answer(pool.pause())).toEqual(paused);

    await sim.answer(pool.resume());
    expect(await sim.answer(pool.paused())).toBeUndefined();
    await sim.until('all have started', () => runs.length === 4, 5 * POLL_MS);
    for (const { key } of runs) expect(await result(key)).toMatchObject({ state: 'done', tries: 0 });
  });

  test.each([
    ['a backlog', {}],
    ['an ordered group', ORDERED],
  ])('a worker that is busy with %s stops within two polls, and its running tries finish', async (_, options) => {
    const { sim, pool, runs, submit, started, get } = await scene();
    await submit('long', { takesMs: 2 * LEASE_MS });
    await started('long');
    const tasks = Array.from({ length: 100 }, (_, n) => ({ key: `t${n}`, payload: { takesMs: 200 }, ...options }));
    await sim.answer(pool.scatter(tasks));
    await sim.until('the backlog is being worked on', () => runs.length > 3);
    await sim.answer(pool.pause());
    const pausedAt = sim.world.now;
    await sim.pass(SETTLE_MS);
    expect(runs.length).toBeLessThan(101);
    expect(runs.at(-1)!.at).toBeLessThanOrEqual(pausedAt + 2 * POLL_MS);
    for (const { key } of runs) expect(await get(key)).toMatchObject({ state: 'done' });
    await sim.answer(pool.resume());
    await sim.until('the rest has started', () => runs.length === 101);
    expect(new Set(runs.map(({ key }) => key)).size).toBe(101);
  });

  test('a failing task keeps its remaining tries, and the task of a crashed worker waits', async () => {
    const { sim, pool, nodes, runsOf, submit, started, get, result, addWorker } = await scene();
    await submit('crashed', { takesMs: 2 * LEASE_MS });
    await submit('failing', { fails: true, takesMs: 3 * POLL_MS });
    await started('crashed');
    await started('failing');
    await sim.answer(pool.pause());
    await addWorker('heir');
    await sim.pass(LEASE_MS);
    sim.kill(nodes[0]!);
    await sim.pass(10 * LEASE_MS);
    expect([runsOf('crashed').length, runsOf('failing').length]).toEqual([1, 1]);
    expect(await get('failing')).toMatchObject({ state: 'open', tries: 1 });
    await sim.answer(pool.resume());
    expect(await result('crashed')).toMatchObject({ state: 'done' });
    expect(await result('failing')).toMatchObject({ state: 'failed', tries: 5 });
  });

  test('a pool can be paused before its first use', async () => {
    const { sim, pool, runs, submit, addWorker } = await scene({ workers: 0 });
    await sim.answer(pool.resume());
    await sim.answer(pool.pause());
    await submit('x');
    await addWorker('first');
    await sim.pass(SETTLE_MS);
    expect(runs).toEqual([]);
    await sim.answer(pool.resume());
    await sim.until('x has started', () => runs.length === 1);
  });

  test('pause() and resume() survive a lost response', async () => {
    await forEachWrite(async (nth) => {
      const { sim, operator, pool, runs, submit, started } = await scene();
      const wasPauseLost = loseResponse(operator, nth);
      const paused = await sim.answer(pool.pause());
      const isLost = wasPauseLost();
      expect(await sim.answer(pool.paused())).toEqual(paused);
      await sim.pass(2 * POLL_MS);
      await submit('x');
      await sim.pass(SETTLE_MS);
      expect(runs).toEqual([]);
      loseResponse(operator, nth);
      await sim.answer(pool.resume());
      await started('x');
      return isLost;
    });
  });

  test('a late copy of a resume does not end the next pause, and a late copy of a pause does not return', async () => {
    const { sim, operator, pool } = await scene();
    await sim.answer(pool.pause());
    loseResponse(operator, 0, LEASE_MS);
    await sim.answer(pool.resume());
    await sim.answer(pool.pause());
    await sim.pass(SETTLE_MS);
    expect(await sim.answer(pool.paused())).toBeDefined();
    await sim.answer(pool.resume());
    loseResponse(operator, 0, LEASE_MS);
    await sim.answer(pool.pause());
    await sim.answer(pool.resume());
    await sim.pass(SETTLE_MS);
    expect(await sim.answer(pool.paused())).toBeUndefined();
  });
});

describe('postpone', () => {
  test('the task runs again after each delay, and spends neither a try nor a death', async () => {
    const { sim, runsOf, submit, started, get, result } = await scene({ workers: 2 });
    const postponesMs = [20_000, 0, 0, 500, 5_000, 0, 60_000];
    await submit('x', { postponesMs }, { maxTries: 1, maxDeaths: 2, priority: 1 });
    await started('x');
    await sim.pass(POLL_MS);
    expect(await get('x')).toMatchObject({ state: 'open', worker: undefined, error: undefined, priority: 1 });
    expect(await result('x')).toMatchObject({ state: 'done', tries: 0 });
    expect(await get('x')).toMatchObject({ deaths: 0 });
    const runs = runsOf('x');
    expect(runs.map(({ tries }) => tries)).toEqual(Array(postponesMs.length + 1).fill(0));
    for (const [n, delayMs] of postponesMs.entries()) {
      expect(runs[n + 1]!.at - runs[n]!.at).toBeGreaterThanOrEqual(delayMs);
      expect(runs[n + 1]!.at - runs[n]!.at).toBeLessThan(delayMs + 5 * POLL_MS);
    }
  });

  test('a postponed task keeps its place in an ordered group', async () => {
    const { runs, submit, result } = await scene({ workers: 2 });
    await submit('first', { postponesMs: [20_000] }, ORDERED);
    await submit('second', {}, ORDERED);
    await result('second');
    expect(runs.map(({ key }) => key)).toEqual(['first', 'first', 'second']);
    expect(runs[1]!.at - runs[0]!.at).toBeGreaterThanOrEqual(20_000);
  });

  test.each([1, LEASE_MS])('it applies once if its response is lost, and the write lands after %i ms', async (ms) => {
    const { sim, nodes, runsOf, submit, started, result } = await scene();
    await submit('x', { postponesMs: [3_000], takesMs: LEASE_MS }, { maxTries: 1 });
    await started('x');
    let isLost = false;
    nodes[0]!.script = (what) => {
      if (isLost || what !== 'UpdateItemCommand task') return undefined;
      isLost = true;
      return { landsAfterMs: ms, answers: false };
    };
    expect(await result('x')).toMatchObject({ state: 'done', tries: 0 });
    await sim.pass(SETTLE_MS);
    expect([isLost, runsOf('x').length]).toEqual([true, 2]);
  });

  test.each([-1, Number.NaN, '5', 367 * 24 * HOUR_MS])('a delay of %s is refused', (delayMs) => {
    expect(() => new PostponeError(delayMs as number)).toThrow(expect.objectContaining({ code: 'BadOption' }));
  });
});

describe('reschedule', () => {
  test('moves a task forward and back, and keeps what is omitted', async () => {
    const { sim, pool, runs, submit, get, started } = await scene();
    await submit('sooner', {}, { delayMs: HOUR_MS, priority: 3 });
    await submit('later', {}, { delayMs: 5_000 });
    const { dueAt } = (await get('sooner'))!;
    expect(await sim.answer(pool.reschedule('sooner', { priority: 1 }))).toBe(true);
    expect(await get('sooner')).toMatchObject({ priority: 1, dueAt: expect.closeTo(dueAt!, -1) });
    const movedAt = sim.world.now;
    expect(await sim.answer(pool.reschedule('later', { delayMs: 100_000 }))).toBe(true);
    expect(await get('later')).toMatchObject({ priority: 2 });
    await sim.pass(SETTLE_MS);
    expect(runs).toEqual([]);
    expect(await sim.answer(pool.reschedule('sooner', { delayMs: 0 }))).toBe(true);
    await sim.until('sooner has started', () => runs.length === 1, 5 * POLL_MS);
    await started('later');
    expect(runs[1]!.at - movedAt).toBeGreaterThanOrEqual(100_000);
    expect(runs[1]!.at - movedAt).toBeLessThan(100_000 + 5 * POLL_MS);
  });

  test('ends a backoff, and keeps the tries that were spent', async () => {
    const { sim, pool, runsOf, submit, started, result } = await scene();
    await submit('x', { fails: true }, { maxTries: 2, backoff: { initialMs: HOUR_MS, maxMs: HOUR_MS } });
    await started('x');
    await sim.pass(LEASE_MS);
    expect(await sim.answer(pool.reschedule('x', { delayMs: 0 }))).toBe(true);
    expect(await result('x')).toMatchObject({ state: 'failed', tries: 2 });
    expect(runsOf('x')).toHaveLength(2);
  });

  test('leaves running, ended and missing tasks alone, and refuses bad options and tasks behind others', async () => {
    const { sim, pool, runs, submit, started, result } = await scene();
    await submit('running', { takesMs: 2 * LEASE_MS });
    await submit('head', { postponesMs: [HOUR_MS] }, ORDERED);
    await submit('queued', {}, ORDERED);
    await submit('cancelled', {}, { delayMs: HOUR_MS });
    await sim.answer(pool.cancel('cancelled'));
    await started('running');
    await sim.pass(LEASE_MS);
    const move = (key: string, options: object = { delayMs: 0 }) => sim.answer(pool.reschedule(key, options));
    for (const key of ['running', 'cancelled', 'missing']) expect(await move(key), key).toBe(false);
    await expect(move('queued')).rejects.toMatchObject({ code: 'BadOption' });
    for (const bad of [{ delayMs: -1 }, { priority: 4 }, { delay: 1 }])
      await expect(move('running', bad)).rejects.toMatchObject({ code: 'BadOption' });
    expect(await result('running')).toMatchObject({ state: 'done' });
    expect(await move('running')).toBe(false);
    await sim.pass(SETTLE_MS);
    expect(runs.map(({ key }) => key).sort()).toEqual(['head', 'running']);
  });

  test.each([0, 20_000])('reports a move by %i ms whose response was lost', async (delayMs) => {
    await forEachWrite(async (nth) => {
      const { sim, operator, pool, runs, submit } = await scene();
      await submit('x', {}, { delayMs: HOUR_MS });
      await sim.pass(SETTLE_MS);
      const wasLost = loseResponse(operator, nth);
      expect(await sim.answer(pool.reschedule('x', { delayMs })), `write ${nth}`).toBe(true);
      await sim.pass(delayMs + SETTLE_MS);
      expect(runs).toHaveLength(1);
      return wasLost();
    });
  });

  test('in a race with a claim, the task either moves or runs', async () => {
    const outcomes = new Set<boolean>();
    for (let seed = 1; seed <= 40; seed += 1) {
      const { sim, pool, runs, submit } = await scene({ workers: 2, seed });
      await submit('x', { takesMs: 500 });
      await sim.pass(seed * 20);
      const isMoved = await sim.answer(pool.reschedule('x', { delayMs: HOUR_MS }));
      await sim.pass(LEASE_MS);
      expect(runs.length, `seed ${seed}`).toBe(isMoved ? 0 : 1);
      outcomes.add(isMoved);
    }
    expect(outcomes.size).toBe(2);
  });
});

describe('replace', () => {
  const REPLACE = { replace: true };

  test.each([
    ['unordered', {}],
    ['ordered', ORDERED],
  ])('an %s task takes the key of a done, failed, cancelled or waiting one, and starts afresh', async (_, options) => {
    const { sim, pool, submit, get, result, runsOf } = await scene();
    await submit('done', { version: 1 });
    await submit('failed', { version: 1, fails: true }, { maxTries: 1 });
    await submit('cancelled', { version: 1 }, { delayMs: HOUR_MS });
    await submit('waiting', { version: 1, fails: true }, { backoff: { initialMs: HOUR_MS, maxMs: HOUR_MS } });
    await sim.answer(pool.cancel('cancelled'));
    await sim.pass(SETTLE_MS);
    for (const key of ['done', 'failed', 'cancelled', 'waiting', 'new']) {
      expect(await submit(key, { version: 2 }, { ...REPLACE, ...options })).toEqual({ key, created: true });
      expect(await result(key)).toEqual({ key, state: 'done', tries: 0, value: 'version 2 by w0' });
      expect(await get(key)).not.toHaveProperty('failure');
      expect(runsOf(key).filter(({ version }) => version === 2)).toHaveLength(1);
    }
    await sim.pass(POLL_MS);
    expect(await sim.answer(pool.counts())).toMatchObject({ open: 0, failed: 0 });
  });

  test('a running task stays', async () => {
    const { sim, submit, started, result, runs } = await scene();
    const first = { version: 1, takesMs: LEASE_MS };
    await submit('x', first);
    await started('x');
    expect(await submit('x', first, REPLACE)).toEqual({ key: 'x', created: false });
    expect(await submit('x', { version: 2 }, REPLACE)).toEqual({ key: 'x', created: false, conflict: true });
    expect(await result('x')).toMatchObject({ value: 'version 1 by w0' });
    await sim.pass(SETTLE_MS);
    expect(runs).toHaveLength(1);
  });

  test('the handler of a cancelled task cannot end its replacement', async () => {
    const { sim, pool, submit, started, result } = await scene();
    await submit('x', { version: 1, takesMs: 500 });
    await started('x');
    expect(await sim.answer(pool.cancel('x'))).toBe(true);
    expect(await submit('x', { version: 2, takesMs: LEASE_MS }, REPLACE)).toMatchObject({ created: true });
    expect(await result('x')).toMatchObject({ state: 'done', value: 'version 2 by w0' });
  });

  test('scatter() and submitAll() replace too, and only where a task says so', async () => {
    const { sim, pool, submit, result } = await scene();
    for (const key of 'abc') await submit(key, { version: 1 });
    await sim.pass(SETTLE_MS);
    const task = (key: string, replace: boolean) => ({ key, payload: { version: 2 }, replace });
    await sim.answer(pool.scatter([task('a', true), task('c', false)]));
    expect(await sim.answer(pool.submitAll([task('b', true), task('c', false), task('d', true)]))).toEqual([
      { key: 'b', created: true },
      { key: 'c', created: false, conflict: true },
      { key: 'd', created: true },
    ]);
    for (const key of 'abcd') expect((await result(key)).value).toBe(`version ${key === 'c' ? 1 : 2} by w0`);
  });

  test.each([
    ['the same group', ORDERED],
    ['another group', { group: 'h', ordered: true }],
    ['no group', {}],
  ])('waiting tasks of an ordered group are replaced into %s, and the group goes on', async (_, options) => {
    const { sim, runs, submit, addWorker } = await scene({ workers: 0 });
    for (const key of 'abcd') await submit(key, { version: 1 }, ORDERED);
    for (const key of 'ac')
      expect(await submit(key, { version: 2 }, { ...REPLACE, ...options })).toEqual({ key, created: true });
    await addWorker('w0');
    await sim.pass(2 * SETTLE_MS);
    const order = runs.map(({ key, version }) => `${key}${version}`);
    expect(order.toSorted()).toEqual(['a2', 'b1', 'c2', 'd1']);
    expect(order.indexOf('b1')).toBeLessThan(order.indexOf('d1'));
    if (options === ORDERED) expect(order).toEqual(['b1', 'd1', 'a2', 'c2']);
  });

  test.each([
    ['unordered', 1, {}],
    ['unordered', LEASE_MS, {}],
    ['ordered', 1, ORDERED],
    ['ordered', LEASE_MS, ORDERED],
  ])('an %s replacement runs once if a response is lost, and the write lands after %i ms', async (_, ms, options) => {
    await forEachWrite(async (nth) => {
      const { sim, operator, runs, submit } = await scene();
      await submit('x', { version: 1 }, options);
      await sim.pass(SETTLE_MS);
      const wasLost = loseResponse(operator, nth, ms);
      const submitted = await submit('x', { version: 2 }, { ...REPLACE, ...options });
      expect(submitted, `write ${nth}`).toEqual({ key: 'x', created: true });
      await sim.pass(SETTLE_MS);
      expect(
        runs.map(({ version }) => version),
        `write ${nth}`,
      ).toEqual([1, 2]);
      return wasLost();
    });
  });

  test('a late copy of a replacement does not undo the next one', async () => {
    await forEachWrite(async (nth) => {
      const { sim, operator, runs, submit, get } = await scene();
      await submit('x', { version: 1 }, { delayMs: HOUR_MS });
      const wasLost = loseResponse(operator, nth, LEASE_MS);
      await submit('x', { version: 2 }, { ...REPLACE, delayMs: HOUR_MS });
      const isLost = wasLost();
      await submit('x', { version: 3 }, REPLACE);
      await sim.pass(SETTLE_MS);
      expect(await get('x'), `write ${nth}`).toMatchObject({ state: 'done', payload: { version: 3 } });
      expect(runs).toHaveLength(1);
      return isLost;
    });
  });

  test.each([
    ['unordered', {}],
    ['ordered', ORDERED],
  ])('in a race with the claim of an %s task, only the version that `created` names runs', async (_, options) => {
    const outcomes = new Set<boolean>();
    for (let seed = 1; seed <= 40; seed += 1) {
      const { sim, runs, submit, result } = await scene({ workers: 2, seed });
      await submit('x', { version: 1, takesMs: 5_000 }, options);
      await sim.pass(seed * 20);
      const { created } = await submit('x', { version: 2 }, { ...REPLACE, ...options });
      const version = created ? 2 : 1;
      expect((await result('x')).value, `seed ${seed}`).toMatch(`version ${version} `);
      await sim.pass(LEASE_MS);
      expect(runs, `seed ${seed}`).toMatchObject([{ version }]);
      outcomes.add(created);
    }
    expect(outcomes.size).toBe(2);
  });

  test.each([
    ['unordered', {}],
    ['ordered', ORDERED],
  ])('without it, the key of an %s task is free once its retention has passed', async (_, options) => {
    const { sim, pool, submit, result } = await scene();
    for (const key of 'xy') await submit(key, { version: 1 }, { ...options, retentionMs: 60_000 });
    await result('y');
    await sim.pass(50_000);
    expect(await submit('x', { version: 2 }, options)).toEqual({ key: 'x', created: false, conflict: true });
    await sim.pass(20_000);
    expect(await submit('x', { version: 2 }, options)).toEqual({ key: 'x', created: true });
    const listed = await sim.answer(pool.submitAll([{ key: 'y', payload: { version: 2 }, ...options }]));
    expect(listed).toEqual([{ key: 'y', created: true }]);
    for (const key of 'xy') expect(await result(key)).toMatchObject({ value: 'version 2 by w0' });
  });
});
