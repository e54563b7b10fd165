/** A result reaches a waiter in another process without a poll, and the wait is no worse if the datagrams fail. */
import { describe, expect, test } from 'vitest';
import { sleep } from '../../../../lib/base/clock.js';
import type { OpenSocket } from '../../../../lib/base/udp.js';
import { type Handler, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { encodeReply, idOf } from '../../../../lib/tasks/workforce/pool/end-datagrams.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const POLL_MS = LEASE_MS / 10;
const AT_ONCE_MS = POLL_MS / 10;

/** A pool whose tasks end when the test says so, and a waiter that is no member and has submitted nothing. */
async function scene({ wake = true, port = 0, handler = (() => 'sum') as Handler } = {}) {
  const sim = new WorkforceSimulation(1);
  const { cluster } = sim.observer();
  const { clock, openSocket } = cluster.context;
  /** When the table has recorded the end of each task. The simulation's checkers know only its own handlers. */
  const endedAt: number[] = [];
  sim.work.changed = (was, is) =>
    void (was?.state?.S === 'open' && is.state?.S !== 'open' && endedAt.push(sim.world.now));

  const sockets = { open: new Set<string>(), ofWorkers: new Set<string>(), canOpen: true };
  const open: OpenSocket = async (options, onMessage) => {
    if (!sockets.canOpen) throw new Error('EMFILE');
    const socket = await openSocket!(options, onMessage);
    sockets.open.add(socket.address);
    return { ...socket, close: () => void (sockets.open.delete(socket.address) && socket.close()) };
  };
  Object.assign(cluster.context, { openSocket: open });
  const requests: string[] = [];
  const send = async (command: Parameters<typeof sim.work.serve>[0]) => {
    requests.push(command.constructor.name.replace('Command', ''));
    await sleep(clock, 2);
    return sim.work.serve(command);
  };
  const waiter = new Workforce({ cluster, name: 'work', tableName: 'tasks' }, { send } as never);

  const running = new Map<string, () => void>();
  async function addWorker(id: string, settleMs = LEASE_MS) {
    const node = sim.addWorker(id, { does: 'nothing' });
    await sim.until('the worker is a member', () => node.membership !== undefined);
    node.pool.context.waker.send = () => {}; // hints leave through real sockets
    node.pool.on('failed', () => {});
    const { context } = node.cluster;
    const openOwn = context.openSocket!;
    const openSocket: OpenSocket = async (options, onMessage) => {
      const socket = await openOwn(options, onMessage);
      sockets.ofWorkers.add(id);
      return { ...socket, close: () => void (sockets.ofWorkers.delete(id) && socket.close()) };
    };
    Object.assign(context, { openSocket });
    const run: Handler = async (task) => {
      await new Promise<void>((end) => running.set(task.key, end));
      return handler(task);
    };
    const worker = node.pool.work(node.membership!, run, { wake: wake ? { port } : undefined });
    await sim.pass(settleMs);
    return { pool: node.pool, worker };
  }
  const first = await addWorker('ada');

  const untilRunning = (keys: string[]) => sim.until('the tasks run', () => keys.every((key) => running.has(key)));
  async function start(...keys: string[]) {
    await sim.answer(first.pool.scatter(keys.map((key) => ({ key, payload: 1, maxTries: 1 }))));
    await untilRunning(keys);
  }
  /** Resolves to the states, and to how long after the last end they have arrived. */
  const wait = async (...keys: string[]) => {
    const states = await Array.fromAsync(waiter.gather(keys), ({ state }) => state);
    return { states, lateMs: sim.world.now - endedAt.at(-1)! };
  };
  const end = (key: string) => running.get(key)!();
  return { sim, waiter, first, sockets, requests, addWorker, start, untilRunning, wait, end };
}

async function expectAtOnce(sim: WorkforceSimulation, waiting: Promise<{ states: string[]; lateMs: number }>) {
  const { states, lateMs } = await sim.answer(waiting);
  expect(lateMs).toBeLessThan(AT_ONCE_MS);
  return states;
}

describe('a result arrives at once', () => {
  const fail = () => Promise.reject(new Error('The sum is wrong.'));

  test.each([
    ['done', () => 'sum'],
    ['failed', fail],
  ])('for a task that has started before the wait, and ends as %s', async (state, handler) => {
    const { sim, start, wait, end, sockets } = await scene({ handler });
    await start('x');
    const waiting = wait('x');
    await sim.pass(POLL_MS / 4);
    end('x');
    expect(await expectAtOnce(sim, waiting)).toEqual([state]);
    expect(sockets.open.size).toBe(0);
  });

  test('for a task that a worker declares dead', async () => {
    const { sim, wait, first } = await scene();
    await sim.answer(first.pool.submit(1, { key: 'x', delayMs: 1.5 * POLL_MS }));
    const item = [...sim.work.items.values()].find(({ sk }) => sk!.S === 'task')!;
    Object.assign(item, { claims: { N: '100' } });
    expect(await expectAtOnce(sim, wait('x'))).toEqual(['dead']);
  });

  test("for a task that its worker's process cancels", async () => {
    const { sim, start, wait, first } = await scene();
    await start('x');
    const waiting = wait('x');
    await sim.pass(POLL_MS / 4);
    void first.pool.cancel('x');
    expect(await expectAtOnce(sim, waiting)).toEqual(['cancelled']);
  });

  test('for a task that ends while the waiter reads the addresses', async () => {
    const { sim, start, wait, end, waiter } = await scene();
    await start('x');
    const { plans } = waiter.context;
    const read = plans.read.bind(plans);
    plans.read = async () => {
      end('x');
      await sleep(waiter.context.cluster.clock, AT_ONCE_MS / 2);
      return read();
    };
    await expectAtOnce(sim, wait('x'));
  });

  test('for a whole gather(), which sends no request for the earlier ends', async () => {
    const { sim, start, wait, end, requests } = await scene();
    await start('x', 'y', 'z');
    const waiting = wait('x', 'y', 'z');
    await sim.pass(POLL_MS / 8);
    requests.length = 0;
    for (const key of ['x', 'z', 'y']) {
      await sim.pass(POLL_MS / 8);
      end(key);
    }
    await expectAtOnce(sim, waiting);
    expect(requests).toEqual(['BatchGetItem']);
  });

  test('from a worker that is closing', async () => {
    const { sim, start, wait, end, first } = await scene();
    await start('x');
    const waiting = wait('x');
    const closing = first.worker.close();
    await sim.pass(POLL_MS / 4);
    end('x');
    await expectAtOnce(sim, waiting);
    await sim.answer(closing);
  });

  test('from a worker that has joined during the wait', async () => {
    const { sim, wait, end, first, addWorker, untilRunning } = await scene();
    await sim.answer(first.worker.close());
    await sim.answer(first.pool.submit(1, { key: 'x' }));
    const waiting = wait('x');
    await addWorker('ben');
    await untilRunning(['x']);
    await sim.pass(11 * POLL_MS);
    await endAfterPoll(sim, waiting, () => end('x'));
  });

  test('for the second task of a worker that is not in the plan that the waiter has just read', async () => {
    const { sim, waiter, start, wait, end, first, addWorker } = await scene();
    await sim.answer(waiter.context.waker.recentPlan());
    await addWorker('ben', 0);
    await sim.answer(first.worker.close());
    await start('x', 'y');
    const polled = wait('x');
    await sim.pass(POLL_MS / 4);
    end('x');
    expect((await sim.answer(polled)).lateMs).toBeGreaterThan(AT_ONCE_MS);
    const waiting = wait('y');
    await sim.pass(POLL_MS / 4);
    end('y');
    await expectAtOnce(sim, waiting);
  });

  test('if only the first requests are lost', async () => {
    const { sim, start, wait, end } = await scene();
    await start('x');
    sim.sockets.passes = () => false;
    const waiting = wait('x');
    await sim.pass(POLL_MS);
    sim.sockets.passes = () => true;
    await sim.pass(10_000 + POLL_MS);
    await endAfterPoll(sim, waiting, () => end('x'));
  });

  /** Ends the task right after a poll, so that no poll can deliver its result in time. */
  async function endAfterPoll(sim: WorkforceSimulation, waiting: Parameters<typeof expectAtOnce>[1], end: () => void) {
    const serve = sim.work.serve.bind(sim.work);
    sim.work.serve = (command) => {
      if (command.constructor.name === 'BatchGetItemCommand') sim.world.after(AT_ONCE_MS, end);
      return serve(command);
    };
    await expectAtOnce(sim, waiting);
  }
});

describe('a wait', () => {
  test.each(['the datagrams are lost', 'no socket can be opened'])('polls if %s', async (trouble) => {
    const { sim, start, wait, end, sockets } = await scene();
    if (trouble === 'the datagrams are lost') sim.sockets.passes = () => false;
    else sockets.canOpen = false;
    await start('x');
    const waiting = wait('x');
    await sim.pass(POLL_MS / 4);
    end('x');
    const { states, lateMs } = await sim.answer(waiting);
    expect(states).toEqual(['done']);
    expect(lateMs).toBeGreaterThan(AT_ONCE_MS);
    expect(lateMs).toBeLessThan(POLL_MS);
  });

  test('reads once for any number of false replies, and goes on', async () => {
    const { sim, start, wait, end, sockets, requests } = await scene();
    await start('x');
    const waiting = wait('x');
    await sim.pass(POLL_MS / 4);
    requests.length = 0;
    for (let n = 0; n < 10; n += 1) {
      for (const address of sockets.open) sim.sockets.send(encodeReply(idOf('x')), 'stranger:1', address);
      await sim.pass(POLL_MS / 20);
    }
    expect(requests).toEqual(['BatchGetItem']);
    end('x');
    expect((await sim.answer(waiting)).states).toEqual(['done']);
  });

  test('without workers that listen reads the plan once, opens no socket, and otherwise only polls', async () => {
    const { sim, start, wait, sockets, requests } = await scene({ wake: false });
    await start('x');
    void wait('x');
    await sim.pass(29.5 * POLL_MS);
    expect(requests.filter((name) => name !== 'BatchGetItem')).toEqual(['GetItem']);
    expect(requests).toHaveLength(31);
    expect(sockets.open.size).toBe(0);
  });

  test('for a task that has ended takes one request', async () => {
    const { sim, start, wait, end, requests } = await scene();
    await start('x');
    end('x');
    await sim.pass(POLL_MS);
    await sim.answer(wait('x'));
    expect(requests).toEqual(['BatchGetItem']);
  });

  test('shares its socket with others, and the last one closes it, even if its consumer never continues', async () => {
    const { sim, start, waiter, end, sockets } = await scene();
    await start('x', 'y', 'z');
    const enough = new AbortController();
    const aborted = waiter.result('z', { signal: enough.signal }).catch(() => {});
    const next = waiter.gather(['x', 'y']).next();
    end('x');
    await sim.answer(next);
    expect(sockets.open.size).toBe(1);
    enough.abort();
    await sim.answer(aborted);
    expect(sockets.open.size).toBe(1);
    await sim.answer(waiter.close());
    expect(sockets.open.size).toBe(0);
  });
});

test('a closing worker frees a fixed port for its successor before its tasks have ended', async () => {
  const { sim, start, first, sockets } = await scene({ port: 7655 });
  await start('x');
  expect(sockets.ofWorkers.size).toBe(1);
  void first.worker.close();
  await sim.pass(AT_ONCE_MS);
  expect(sockets.ofWorkers.size).toBe(0);
});

test('a scatter() sends hints for its first hundred tasks', async () => {
  const { sim, waiter } = await scene();
  const hints: unknown[] = [];
  waiter.context.waker.send = (hint) => void hints.push(hint);
  await sim.answer(waiter.scatter(Array(150).fill({ payload: 1 })));
  expect(hints).toHaveLength(100);
});
