/**
 * The calls that are counted. A floor is the shortest chain that the stored data and the guarantees allow, if any number
 * of requests may be in flight. The comment beside it names the steps.
 */
import { realClock, sleep } from '../../lib/base/clock.js';
import { anySet, Latch } from '../../lib/base/latch.js';
import { MultiMutex, Mutex, Semaphore } from '../../lib/recipes/index.js';
import type { SubmitOptions } from '../../lib/tasks/workforce/index.js';
import { Library, POOL, type Programs } from './scene.js';

export interface Call<Caller> {
  readonly title: string;
  /** The usual size. A call that has one is also counted at ten times that. */
  readonly size?: number;
  floor(size: number): number;
  /**
   * Sets the scene, and returns the call to count.
   * @param other another process, whose requests are not counted
   */
  prepare(caller: Caller, other: Library, size: number): Promise<() => Promise<unknown>>;
}

const ORDERED = { group: 'account-7', ordered: true };
const YEARLY = { cron: '0 0 1 1 *' };
const TASKS = '/clusters/shop/pools/sums/tasks';

const names = (count: number): string[] => Array.from({ length: count }, (_, n) => `n${n}`);
const tasks = (count: number, options: SubmitOptions = {}) =>
  names(count).map((key) => ({ key, payload: 1, ...options }));
/** A transaction has at most 100 items, and those of one ordered group must follow each other. */
const transactions = (items: number): number => Math.ceil(items / 100);
const nothing = (): void => {};

/** Leaves tasks that have ended as the handler decides. */
async function runTasks(other: Library, list: ReturnType<typeof tasks>, handler: () => void): Promise<string[]> {
  const pool = await other.pool();
  const keys = await pool.scatter(list.map((task) => ({ ...task, maxTries: 1 })));
  const member = await other.cluster().join();
  const worker = pool.work(member, handler);
  for await (const _ of pool.gather(keys));
  await worker.close();
  return keys;
}

const failTasks = (other: Library, count: number, options?: SubmitOptions): Promise<string[]> =>
  runTasks(other, tasks(count, options), () => {
    throw new Error('The task has failed.');
  });

/** Leaves elections that have had a leader. */
async function elect(other: Library, count: number): Promise<string[]> {
  await Promise.all(names(count).map((name) => other.election(name).tryRun(nothing)));
  return names(count);
}

export const LIBRARY_CALLS: readonly Call<Library>[] = [
  {
    title: '`campaign()` for a free lease',
    floor: () => 3, // read, acquire, raise the fence
    async prepare(caller, other) {
      await other.election().tryRun(nothing);
      return () => caller.lead();
    },
  },
  {
    title: "a leader's shutdown, from the end of its work to the start of a standby's",
    floor: () => 3, // read the release, acquire, raise the fence
    async prepare(caller, other) {
      const [leader, started] = [other.election(), new Latch()];
      const leadership = await leader.campaign();
      void caller.election().run(({ signal }) => {
        started.set();
        return anySet(signal);
      });
      await sleep(realClock, 30_000); // until the standby polls in step with the heartbeats
      void leader.close();
      await anySet(leadership.signal);
      return () => Promise.all([leadership.resign(), anySet(started)]);
    },
  },
  {
    title: '`leader()`',
    floor: () => 1,
    async prepare(caller, other) {
      await other.lead();
      return () => caller.election().leader();
    },
  },
  {
    title: 'n calls of `fence.write()` at once, without `groupCommit`',
    size: 10,
    floor: (size) => size, // transactions that check one fence conflict
    async prepare(caller, _, size) {
      const { client, tableName: TableName } = caller.table;
      const { fence } = await caller.lead();
      const put = (pk: string) => fence.write(client, [{ Put: { TableName, Item: { pk, sk: 'invoice' } } }]);
      return () => Promise.all(names(size).map(put));
    },
  },
  {
    title: '`runOnce()` of a new job',
    floor: () => 6, // read, acquire, raise the fence, record the start, record the end, release
    async prepare(caller) {
      return () => caller.election().runOnce(nothing, YEARLY);
    },
  },
  {
    title: '`runOnce()` of a job that has run',
    floor: () => 1,
    async prepare(caller, other) {
      await other.election().runOnce(nothing, YEARLY);
      return () => caller.election().runOnce(nothing, YEARLY);
    },
  },
  {
    title: '`run()` of a free `Mutex`',
    floor: () => 4, // read, acquire, raise the fence, release
    async prepare(caller) {
      return () => new Mutex({ name: 'orders', ...caller.table }).run(nothing);
    },
  },
  {
    title: 'n calls of `run()` at once, of a `Semaphore` with n permits',
    size: 10,
    floor: () => 3, // read, acquire, release
    async prepare(caller, _, size) {
      const semaphore = new Semaphore({ name: 'database', permits: size, ...caller.table });
      return () => Promise.all(names(size).map(() => semaphore.run(nothing)));
    },
  },
  {
    title: '`acquire()` of a free `MultiMutex` with n keys',
    size: 2,
    floor: () => 3, // read, acquire, raise the fences
    async prepare(caller, _, size) {
      const mutex = new MultiMutex({ name: 'accounts', keys: names(size), ...caller.table });
      return async () => caller.keep(await mutex.acquire());
    },
  },
  {
    title: '`scatter()` of n tasks',
    size: 100,
    floor: () => 1,
    async prepare(caller, _, size) {
      const pool = await caller.pool();
      return () => pool.scatter(tasks(size));
    },
  },
  {
    title: 'the same in an ordered group',
    size: 100,
    floor: (size) => 1 + Math.ceil(size / 49), // read the group; write it, with a task and an entry for each
    async prepare(caller, _, size) {
      const pool = await caller.pool();
      return () => pool.scatter(tasks(size, ORDERED));
    },
  },
  {
    title: '`submit()` and `result()`, run by the same pool object',
    floor: () => 4, // submit, claim, complete, read
    async prepare(caller) {
      const pool = await caller.pool();
      pool.work(await caller.cluster().join(), nothing);
      const run = (key: string) => pool.submit(1, { key }).then(() => pool.result(key));
      await run('first');
      return () => run('second');
    },
  },
  {
    title: '`scatter()` and `gather()` of n tasks, run by three other processes with `wake`',
    size: 3,
    floor: () => 4, // submit, claim, complete, read
    async prepare(caller, other, size) {
      for (const _ of names(3)) {
        const worker = other.keep(new Library(other.table));
        (await worker.pool()).work(await worker.cluster().join({ wake: {} }), nothing);
      }
      await sleep(realClock, 10_000); // until each worker has its lanes
      const pool = await caller.pool();
      return async () => {
        for await (const _ of pool.gather(await pool.scatter(tasks(size))));
      };
    },
  },
  {
    title: '`gather()` of n finished tasks',
    size: 100,
    floor: () => 1,
    async prepare(caller, other, size) {
      const keys = await runTasks(other, tasks(size), nothing);
      const pool = await caller.pool();
      return async () => {
        for await (const _ of pool.gather(keys));
      };
    },
  },
  {
    title: '`cancelAll()` of n tasks',
    size: 100,
    floor: () => 3, // list, read, cancel
    async prepare(caller, other, size) {
      await (await other.pool()).scatter(tasks(size));
      const pool = await caller.pool();
      return () => pool.cancelAll();
    },
  },
  {
    title: 'the same in an ordered group',
    size: 100,
    floor: (size) => 5 + transactions(size), // list, read the group, its entries and tasks, cancel, move the group
    async prepare(caller, other, size) {
      await (await other.pool()).scatter(tasks(size, ORDERED));
      const pool = await caller.pool();
      return () => pool.cancelAll();
    },
  },
  {
    title: '`retryAll()` of n tasks in an ordered group',
    size: 25,
    floor: (size) => 3 + Math.ceil(size / 49), // list, read the tasks and their group, then as `scatter()`
    async prepare(caller, other, size) {
      await failTasks(other, size, ORDERED);
      const pool = await caller.pool();
      return () => pool.retryAll();
    },
  },
];

/** A command on a pool first reads its plan, to find the tasks table. */
export const PROGRAM_CALLS: readonly Call<Programs>[] = [
  {
    title: '`tenure status NAME`',
    floor: () => 4, // for the latest changes: the table's stream, its shards, an iterator, the records
    async prepare(programs, other) {
      await other.lead();
      return () => programs.tenure(['status', 'billing']);
    },
  },
  {
    title: '`tenure job status`',
    floor: () => 2, // the lease, and only then the runs
    async prepare(programs, other) {
      await other.election().runOnce(nothing, YEARLY);
      return () => programs.tenure(['job', 'status', 'billing']);
    },
  },
  {
    title: '`tenure ls` of n elections',
    size: 10,
    floor: () => 1,
    async prepare(programs, other, size) {
      await elect(other, size);
      return () => programs.tenure(['ls']);
    },
  },
  {
    title: '`tenure pause` of n elections without a leader',
    size: 3,
    floor: (size) => 2 + 3 * size, // check all; for one after another, acquire, raise the fence and pause; check all
    async prepare(programs, other, size) {
      const elections = await elect(other, size);
      return () => programs.tenure(['pause', ...elections]);
    },
  },
  {
    title: '`tenure submit --file` of n lines, with `--key`',
    size: 100,
    floor: () => 3, // the plan, compare the keys, write
    async prepare(programs, other, size) {
      await other.pool();
      return () => programs.tenure(['submit', POOL, '--file', '-', '--key', 'import'], '1\n'.repeat(size));
    },
  },
  ...['retry', 'dismiss'].flatMap((action): Call<Programs>[] => [
    {
      title: `\`tenure task ${action} --failed\` of n tasks`,
      size: 100,
      floor: () => 4, // the plan, list, read, write
      async prepare(programs, other, size) {
        await failTasks(other, size);
        return () => programs.tenure(['task', action, POOL, '--failed']);
      },
    },
    {
      title: `\`tenure task ${action}\` with n keys`,
      size: 3,
      floor: () => 3, // the plan, read, write
      async prepare(programs, other, size) {
        const keys = await failTasks(other, size);
        return () => programs.tenure(['task', action, POOL, ...keys]);
      },
    },
  ]),
  {
    title: 'HTTP: acquire a free lease',
    floor: () => 3, // read, acquire, raise the fence
    async prepare(programs) {
      await programs.startAgent();
      return () => programs.post('/elections/billing/acquire', { id: 'ann', attempt: 'the-first-attempt' });
    },
  },
  {
    title: 'HTTP: submit a task',
    floor: () => 1,
    async prepare(programs, other) {
      await other.pool();
      await programs.startAgent();
      await programs.post(TASKS, { payload: 1 });
      return () => programs.post(TASKS, { payload: 1, key: 'order-17' });
    },
  },
  {
    title: 'Python: a free `Lock`, with its release',
    floor: () => 5, // read, acquire, raise the fence, the heartbeat that starts the lease, release
    async prepare(programs) {
      await programs.startAgent('--lock', 'orders');
      return () => programs.python('with tenure.Lock(url, "orders", token="none"): pass');
    },
  },
  {
    title: 'Python: `submit_all()` of n tasks',
    size: 100,
    floor: () => 1,
    async prepare(programs, other, size) {
      await other.pool();
      await programs.startAgent();
      await programs.post(TASKS, { payload: 1 });
      const pool = `tenure.Pool(url, "${POOL}", token="none")`;
      return () => programs.python(`${pool}.submit_all({str(n): 1 for n in range(${size})})`);
    },
  },
];
