/** Every action of an operator on a task in every state: it takes effect within two polls, or says why not. */
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../../lib/base/clock.js';
import type { TenureError } from '../../../../lib/base/errors.js';
import {
  NonRetryableError,
  PostponeError,
  RetryAfterError,
  type SubmitOptions,
  type Task,
  type Workforce,
} from '../../../../lib/tasks/workforce/index.js';
import { reasonOf } from '../../../../lib/tasks/workforce/operator/explain.js';
import { NO_FAULT, optional } from '../../../support/required-faults.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { type WorkerProcess, WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const POLL_MS = LEASE_MS / 10;
const DAY_MS = 86_400_000;
/** Two polls, and the requests of the tasks that follow. */
const PROMPT_MS = 2.7 * POLL_MS;

/** The task is `x`. As the `head` of its group it is followed by `next`; `behind`, it follows one that waits a day. */
type Place = 'plain' | 'head' | 'behind';
type State =
  | ('waiting' | 'delayed' | 'running' | 'backoff' | 'postponed')
  | ('done' | 'failed' | 'dead' | 'cancelled' | 'missing');

/** Each outcome is the response, and then what happens: the tasks that start, in order, and `abort`. */
const TABLE: [Place, State, cancel: string, replace: string, reschedule: string, retry: string][] = [
  ['plain', 'waiting', 'true', 'true x', 'true x', 'false x'],
  ['plain', 'delayed', 'true', 'true x', 'true x', 'false'],
  ['plain', 'running', 'true abort', 'false', 'false', 'false'],
  ['plain', 'backoff', 'true', 'true x', 'true x', 'false'],
  ['plain', 'postponed', 'true', 'true x', 'true x', 'false'],
  ['plain', 'done', 'false', 'true x', 'false', 'false'],
  ['plain', 'failed', 'false', 'true x', 'false', 'true x'],
  ['plain', 'dead', 'false', 'true x', 'false', 'true x'],
  ['plain', 'cancelled', 'true', 'true x', 'false', 'false'],
  ['plain', 'missing', 'false', 'true x', 'false', 'false'],
  ['head', 'waiting', 'true next', 'true next x', 'true x next', 'false x next'],
  ['head', 'delayed', 'true next', 'true next x', 'true x next', 'false'],
  ['head', 'running', 'true abort next', 'false', 'false', 'false'],
  ['head', 'backoff', 'true next', 'true next x', 'true x next', 'false'],
  ['head', 'postponed', 'true next', 'true next x', 'true x next', 'false'],
  ['head', 'done', 'false', 'true x', 'false', 'false'],
  ['head', 'failed', 'false', 'true x', 'false', 'true x'],
  ['head', 'dead', 'false', 'true x', 'false', 'true x'],
  ['head', 'cancelled', 'true', 'true x', 'false', 'false'],
  ['head', 'missing', 'false', 'true x', 'false', 'false'],
  ['behind', 'waiting', 'true', 'true', 'BadOption', 'false'],
  ['behind', 'done', 'false', 'true', 'false', 'false'],
  ['behind', 'failed', 'false', 'true', 'false', 'true'],
  ['behind', 'dead', 'false', 'true', 'false', 'true'],
  ['behind', 'cancelled', 'true', 'true', 'false', 'false'],
  ['behind', 'missing', 'false', 'true', 'false', 'false'],
];

const REASONS: Record<State, RegExp> = {
  waiting: /waits for a worker|waits behind|is paused/,
  delayed: /waits until .* reschedule it/,
  running: /is running/,
  backoff: /waits until .* reschedule it/,
  postponed: /waits until .* reschedule it/,
  done: /is done/,
  failed: /is failed.* retry it/,
  dead: /is dead.* retry it/,
  cancelled: /is cancelled/,
  missing: /no task/,
};

type Operator = { readonly sim: WorkforceSimulation; readonly operator: WorkerProcess; readonly pool: Workforce };

const ACTIONS: Record<string, (by: Operator, key: string, options: SubmitOptions) => Promise<boolean>> = {
  cancel: ({ pool }, key) => pool.cancel(key),
  replace: async ({ pool }, key, options) => (await pool.submit('done', { ...options, key, replace: true })).created,
  reschedule: ({ pool }, key) => pool.reschedule(key, { delayMs: 0 }),
  retry: ({ sim, operator }, key) => sim.retry(operator, key),
};

/** A worker whose tasks reach the state that their payload names in their first run, and an operator. */
async function scene() {
  const sim = new WorkforceSimulation(1);
  const [worker, operator] = ['worker', 'operator'].map((id) => sim.addWorker(id, { does: 'nothing' }));
  const events: string[] = [];
  const ran = new Set<string>();
  const handle = async ({ key, payload, signal }: Task) => {
    events.push(key);
    if (ran.has(key)) return;
    ran.add(key);
    if (payload === 'backoff') throw new RetryAfterError(DAY_MS);
    if (payload === 'postponed') throw new PostponeError(DAY_MS);
    if (payload === 'failed' || payload === 'dead') throw new NonRetryableError('scripted failure');
    if (payload !== 'running') return;
    await sleep(worker!.machine.clock, DAY_MS, signal);
    events.push(key.replace(/x$/, 'abort'));
  };
  await sim.until('the worker is a member', () => worker!.membership !== undefined);
  worker!.pool.on('failed', () => {});
  worker!.pool.work(worker!.membership!, handle, { concurrency: 30 });
  await sim.pass(LEASE_MS);
  return { sim, worker: worker!, operator: operator!, pool: operator!.pool, events };
}

/** Puts one task in each state of the table, and leaves the worker frozen, so that the due ones still wait. */
async function everyState(isPaused: boolean) {
  const world = await scene();
  const { sim, worker, pool } = world;
  const rows = TABLE.map(([place, state, ...outcomes]) => {
    const name = `${place} ${state}`;
    const options = place === 'plain' ? {} : { group: name, ordered: true };
    const submit = (role: string, payload: State, more = {}) =>
      pool.submit(payload, { key: `${name} ${role}`, ...options, ...more });
    return { place, state, outcomes, name, key: `${name} x`, options, submit };
  });
  const forEach = <T>(step: (row: (typeof rows)[number]) => Promise<T>) => sim.answer(Promise.all(rows.map(step)));
  const isNeverRun = (state: State) => ['waiting', 'delayed', 'cancelled', 'missing'].includes(state);
  await forEach(async ({ place, state, submit }) => {
    if (!isNeverRun(state)) await submit('x', state);
    if (!isNeverRun(state) && place === 'head') await submit('next', 'done');
    if (place === 'behind') await submit('first', 'backoff');
  });
  await sim.pass(4 * LEASE_MS); // until the worker queries quiet lanes rarely
  if (isPaused) await sim.answer(pool.pause());
  await sim.pass(2 * POLL_MS);
  worker.machine.freeze(false);
  await forEach(async ({ place, state, key, submit }) => {
    if (state === 'dead') Object.assign(sim.work.items.get(`task#shop#work#${key} task`)!, { state: { S: 'dead' } });
    if (!isNeverRun(state) || state === 'missing') return;
    await submit('x', state);
    if (state === 'delayed') await pool.reschedule(key, { delayMs: DAY_MS });
    if (state === 'cancelled') await pool.cancel(key);
    else if (place === 'head') await submit('next', 'done');
  });
  world.events.length = 0;
  return { ...world, rows, forEach };
}

describe.each([false, true])('paused: %s', (isPaused) => {
  test.each(Object.keys(ACTIONS))('%s', async (action) => {
    const world = await everyState(isPaused);
    const { sim, worker, pool, events, rows, forEach } = world;
    const responses = await forEach(async ({ place, state, name, key, options, outcomes }) => {
      const response = await ACTIONS[action]!(world, key, options).catch((error: TenureError) => error);
      if (typeof response !== 'boolean') {
        expect(response.message, name).toContain(`${name} first`);
        return response.code;
      }
      const reason = await reasonOf(pool.context, key, response);
      if (!response) expect(reason, name).toMatch(REASONS[state]);
      else if (action === 'cancel') expect(reason !== undefined, name).toBe(name === 'head running');
      else if (place === 'behind') expect(reason, name).toContain(`waits behind "${name} first"`);
      else if (action === 'replace' && outcomes[1] === 'true next x') expect(reason, name).toContain(`${name} next`);
      else expect(reason, name).toEqual(isPaused ? expect.stringContaining('is paused') : undefined);
      return `${response}`;
    });
    worker.machine.thaw();
    await sim.pass(PROMPT_MS);
    if (isPaused) {
      expect(events.filter((event) => !event.endsWith('abort'))).toEqual([]);
      await sim.answer(pool.resume());
      await sim.pass(PROMPT_MS);
    }
    const observed = () =>
      rows.map(({ name }, at) => {
        const own = events.filter((event) => event.startsWith(`${name} `)).map((event) => event.split(' ')[2]);
        return `${name}: ${[responses[at], ...own].join(' ')}`;
      });
    const column = Object.keys(ACTIONS).indexOf(action);
    const expected = rows.map(({ name, outcomes }) => `${name}: ${outcomes[column]}`);
    expect(observed()).toEqual(expected);
    await sim.pass(LEASE_MS);
    expect(observed()).toEqual(expected);
  });
});

describe('an ordered group whose first task waits a day', () => {
  const IN_GROUP = { group: 'g', ordered: true };

  async function blocked(followers: readonly string[]) {
    const world = await scene();
    const tasks = ['x', ...followers].map((key) => ({ key, payload: key === 'x' ? 'backoff' : 'done', ...IN_GROUP }));
    await world.sim.answer(world.pool.scatter(tasks));
    return world;
  }

  test.each(['cancel', 'replace', 'reschedule'])(
    'continues after %s, although the worker moves it late',
    async (how) => {
      const world = await blocked(['next']);
      const { sim, worker, events } = world;
      let isMoving = false;
      worker.script = (what) => {
        if (what !== 'UpdateItemCommand group' || isMoving) return undefined;
        isMoving = true;
        return { landsAfterMs: 900, answers: true };
      };
      await sim.until('the worker moves the group to tomorrow', () => isMoving);
      await sim.answer(ACTIONS[how]!(world, 'x', IN_GROUP));
      worker.machine.freeze(false); // until its write is in the index
      await sim.pass(2 * POLL_MS);
      worker.machine.thaw();
      await sim.until('the next task starts', () => events.includes('next'), PROMPT_MS);
    },
  );

  test.each(['cancel', 'replace', 'reschedule'])('continues if a failed %s is repeated', async (how) => {
    const world = await blocked(['next']);
    const { sim, operator, events } = world;
    await sim.pass(4 * LEASE_MS);
    operator.script = (what) => (what === 'UpdateItemCommand group' ? { answers: false } : undefined);
    await expect(sim.answer(ACTIONS[how]!(world, 'x', IN_GROUP))).rejects.toMatchObject({ code: 'RequestFailed' });
    operator.script = NO_FAULT;
    await sim.answer(ACTIONS[how]!(world, 'x', IN_GROUP).catch(() => {}));
    await sim.until('the next task starts', () => events.includes('next'), PROMPT_MS);
  });

  test.each([{}, { group: 'h', ordered: true }])(
    'continues if that task is replaced by one with %o',
    async (options) => {
      const world = await blocked(['next']);
      const { sim, events } = world;
      await sim.pass(4 * LEASE_MS);
      await sim.answer(ACTIONS.replace!(world, 'x', options));
      await sim.until('the next task starts', () => events.includes('next'), PROMPT_MS);
    },
  );

  test('continues after cancel, although its submitter of release 0.2 has not recorded the group', async () => {
    const { sim, pool, events } = await blocked(['next']);
    const item = sim.work.items.get('task#shop#work#x task')!;
    for (const name of ['group', 'ordered', 'rings']) delete item[name];
    expect(events).toEqual([]);
    await sim.pass(4 * LEASE_MS);
    await sim.answer(pool.cancel('x'));
    await sim.until('the next task starts', () => events.includes('next'), PROMPT_MS);
  });

  /** The requests that cancelling these tasks at once takes. */
  async function costOfCancelling({ sim, operator, pool }: Operator, keys: readonly string[]): Promise<number> {
    await sim.pass(4 * LEASE_MS);
    let requests = 0;
    operator.script = optional((what) => {
      if (what.includes('Command')) requests += 1;
      return undefined;
    });
    await sim.answer(Promise.all(keys.map((key) => pool.cancel(key))));
    return requests;
  }

  test.each([
    [['x'], 10],
    [['a'], 4],
    [['c'], 4],
    [['a', 'b', 'c'], 10],
  ])('cancelling %j takes at most %d requests', async (keys, requests) => {
    expect(await costOfCancelling(await blocked([...'abc']), keys)).toBeLessThanOrEqual(requests);
  });

  test('stands at its first open task, however two cancellations interleave', async () => {
    const { sim, worker, operator, pool, events } = await blocked([]);
    await sim.answer(pool.pause());
    await sim.pass(2 * POLL_MS);
    const delays = Array.from({ length: 30 }, (_, n) => n * 5);
    for (const delayMs of delays) {
      const group = `g${delayMs}`;
      const tasks = [...'abc'].map((name) => ({ key: group + name, payload: 'done', group, ordered: true }));
      await sim.answer(pool.scatter(tasks));
      await sim.answer(pool.reschedule(`${group}a`, { delayMs: DAY_MS }));
      const second = sleep(operator.machine.clock, delayMs).then(() => pool.cancel(`${group}b`));
      await sim.answer(Promise.all([worker.pool.cancel(`${group}a`), second]));
      expect(await sim.answer(pool.context.groups.firstKey(group))).toBe(`${group}c`);
    }
    await sim.answer(pool.resume());
    await sim.pass(PROMPT_MS);
    expect(events.filter((key) => key !== 'x').sort()).toEqual(delays.map((delayMs) => `g${delayMs}c`).sort());
  });

  test('continues when a later task is cancelled, if the canceller of the first has crashed', async () => {
    const { sim, worker, operator, pool, events } = await blocked([...'abc']);
    await sim.pass(4 * LEASE_MS);
    operator.script = (what) => (what === 'GetItemCommand group' ? 'hangs' : undefined);
    void pool.cancel('x');
    await sim.until('it is cancelled', () => sim.task('x').state === 'cancelled');
    sim.kill(operator);
    await sim.answer(worker.pool.cancel('b'));
    await sim.pass(PROMPT_MS);
    expect(events).toEqual([...'xac']);
  });

  test('skips a later task whose canceller has crashed', async () => {
    const { sim, worker, operator, pool, events } = await blocked([...'abc']);
    await sim.pass(4 * LEASE_MS);
    operator.script = (what) => (what === 'GetItemCommand group' ? 'hangs' : undefined);
    void pool.cancel('b');
    await sim.until('it is cancelled', () => sim.task('b').state === 'cancelled');
    sim.kill(operator);
    await sim.answer(worker.pool.reschedule('x', { delayMs: 0 }));
    await sim.pass(PROMPT_MS);
    expect(events).toEqual([...'xxac']);
  });

  test('continues at once, although the response to its move is lost', async () => {
    const { sim, operator, pool, events } = await blocked(['next']);
    await sim.pass(4 * LEASE_MS);
    const sent: string[] = [];
    operator.script = (what) => {
      const isFirstMove = what === 'UpdateItemCommand group' && !sent.includes(what);
      sent.push(what);
      return isFirstMove ? { landsAfterMs: 1, answers: false } : undefined;
    };
    await sim.answer(pool.cancel('x'));
    expect(sent).toContain('UpdateItemCommand doorbell');
    await sim.until('the next task starts', () => events.includes('next'), PROMPT_MS);
  });

  test('continues behind many tasks that are cancelled at once, with a few requests for each', async () => {
    const keys = Array.from({ length: 40 }, (_, n) => `t${n}`);
    const world = await blocked([...keys, 'last']);
    const { sim, events } = world;
    const requests = await costOfCancelling(world, ['x', ...keys]);
    await sim.pass(PROMPT_MS);
    expect(events).toEqual(['x', 'last']);
    expect(requests / keys.length).toBeLessThan(12);
  });
});
