/** Measures a pool: submission rate, throughput by number of workers, and reassignment time after a worker dies. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { BatchWriteItemCommand, type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { keyOf } from '../lib/dynamo/item.js';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import { Cluster } from '../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../lib/tasks/workforce/index.js';
import { batchesOf } from '../lib/tasks/workforce/tasks/batches.js';
import { taskKey } from '../lib/tasks/workforce/tasks/dynamodb.js';
import { MAX_SUBMIT_BATCH } from '../lib/tasks/workforce/tasks/store.js';
import type { Options } from './options.js';
import type { Results } from './results.js';
import { bundle, describeSetting, FASTEST_ENGINE, load } from './setup.js';
import { spread } from './statistics.js';
import type { Duty, Said, WorkerTask } from './workforce-program.js';

/** The lease where workers are killed. It is the shortest one at which polls use their full default interval. */
const LEASE_MS = 10_000;
/** The time for all workers to get their share of the lanes. */
const SETTLE_MS = 3_000;
/** The lease elsewhere: long enough that a busy machine moves no lanes. */
const LONG_LEASE_MS = 15_000;

/** DynamoDB's typical latency within a Region, which a local engine lacks. */
const DYNAMODB_MS = 5;
/** Submission rates are the median of this many runs. */
const RUNS = 5;

type Found = NonNullable<Results['workforce']>;

export async function workforce(
  { quick, engine: asked }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const program = await bundle('workforce-program');
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  const bench = new Bench(program, engine.endpoint);
  try {
    const submitted: Found['submitted'][number][] = [];
    await bench.submitted(4, 100, 'one at a time', 0); // warms up the JIT
    for (const delayMs of [0, DYNAMODB_MS]) {
      for (const callers of quick ? [1] : [1, 2, 4]) {
        const ones: number[] = [];
        const manys: number[] = [];
        for (let run = 0; run < (quick ? 1 : RUNS); run += 1) {
          ones.push(await bench.submitted(callers, quick ? 50 : 200, 'one at a time', delayMs));
          manys.push(await bench.submitted(callers, quick ? 200 : 2_000, 'scattered', delayMs));
        }
        const one = spread(ones)!.p50;
        const many = spread(manys)!.p50;
        submitted.push({ callers, delayMs, one, many });
        log(`${callers} callers submit ${one.toFixed(0)} a second one at a time, ${many.toFixed(0)} by scatter()`);
      }
    }
    const enginePerSecond = await bench.bare(quick ? 200 : 8_000);
    const done: { workers: number; perSecond: number }[] = [];
    for (const workers of quick ? [1] : [1, 2, 4]) {
      const perSecond = await bench.done(workers, quick ? 200 : 2_000);
      done.push({ workers, perSecond });
      log(`${workers} workers: ${perSecond.toFixed(0)} tasks a second`);
    }
    const begunMs = await bench.begun(quick ? 20 : 60);
    const diedMs = await bench.died(quick ? 1 : 12);
    log(`tasks started within ${Math.max(...begunMs)} ms, and those of a dead worker within ${Math.max(...diedMs)} ms`);
    setting.load.after = load();
    return {
      setting,
      leaseMs: LEASE_MS,
      submitted,
      enginePerSecond,
      done,
      begunMs,
      claimedMs: spread(bench.claimedMs),
      diedMs,
    };
  } finally {
    await bench.end();
    await engine.stop();
  }
}

/** The engine's limit: task items per second by unconditional `BatchWriteItem`. */
export async function bareWritesPerSecond(client: DynamoDBClient, pool: Workforce, tasks: number): Promise<number> {
  const { key } = await pool.submit({});
  const { tableName, cluster, pool: name } = pool.context;
  const Key = keyOf(taskKey({ tableName, cluster: cluster.name, pool: name }, key), 'task');
  const { Item } = await client.send(new GetItemCommand({ TableName: tableName, Key, ConsistentRead: true }));
  const copy = (n: number) => ({ PutRequest: { Item: { ...Item, pk: { S: `${Item!.pk!.S}${n}` } } } });
  const batches = batchesOf(
    Array.from({ length: tasks }, (_, n) => copy(n)),
    MAX_SUBMIT_BATCH,
  );
  const write = async () => {
    for (const batch of batches) await client.send(new BatchWriteItemCommand({ RequestItems: { [tableName]: batch } }));
  };
  const began = performance.now();
  await Promise.all(Array.from({ length: 16 }, write));
  return (tasks * 1000) / (performance.now() - began);
}

/** Each measurement has its own tables. */
class Bench {
  readonly #running = new Set<SupervisedProcess<Said, never>>();
  /** Samples from the tasks of {@link done}. */
  readonly claimedMs: number[] = [];
  readonly #begun = new Map<string, { at: number; by: SupervisedProcess<Said, never> }[]>();

  constructor(
    private readonly program: string,
    private readonly endpoint: string,
  ) {}

  /** Tasks submitted per second. @param delayMs is added to each request */
  async submitted(
    callers: number,
    tasks: number,
    how: 'one at a time' | 'scattered',
    delayMs: number,
  ): Promise<number> {
    const { pool, close } = await this.#pool(0, LONG_LEASE_MS, delayMs);
    await pool.submit({});
    const began = performance.now();
    const submit = async () => {
      if (how === 'scattered') await pool.scatter(Array.from({ length: tasks }, () => ({ payload: {} })));
      else for (let n = 0; n < tasks; n += 1) await pool.submit({});
    };
    await Promise.all(Array.from({ length: callers }, submit));
    const seconds = (performance.now() - began) / 1000;
    await close();
    return (callers * tasks) / seconds;
  }

  async bare(tasks: number): Promise<number> {
    const { pool, client, close } = await this.#pool(0);
    return bareWritesPerSecond(client, pool, tasks).finally(close);
  }

  /** Tasks completed per second, from the first poll of a full pool to the last result. */
  async done(workers: number, tasks: number): Promise<number> {
    const { pool, close } = await this.#pool(workers);
    const began = performance.now();
    const keys = await pool.scatter(Array.from({ length: tasks }, () => ({ payload: {} })));
    for await (const { state } of pool.gather(keys)) if (state !== 'done') throw new Error(`A task is ${state}.`);
    const seconds = (performance.now() - began) / 1000;
    await close();
    return tasks / seconds;
  }

  /** Milliseconds from the submission of a task to its start, in an idle pool. */
  async begun(tasks: number): Promise<number[]> {
    const { pool, close } = await this.#pool(2);
    const waited: number[] = [];
    for (let n = 0; n < tasks; n += 1) {
      const sentAt = Date.now();
      const { key } = await pool.submit({ says: true } satisfies Duty);
      waited.push((await this.#begins(key, 1)).at - sentAt);
      await sleep(Math.random() * 100);
    }
    await close();
    return waited;
  }

  /** Milliseconds from a worker's death until each of its tasks restarts elsewhere. */
  async died(deaths: number): Promise<number[]> {
    const waited: number[] = [];
    for (let n = 0; n < deaths; n += 1) {
      const { pool, close } = await this.#pool(3, LEASE_MS);
      const payload: Duty = { says: true, takesMs: 60_000 };
      const keys = await pool.scatter(Array.from({ length: 30 }, () => ({ payload })));
      const first = await Promise.all(keys.map((key) => this.#begins(key, 1)));
      await sleep(Math.random() * LEASE_MS * 0.3); // at any point between two heartbeats
      const victim = [...this.#running][2]!; // the first worker is usually the assigner, whose death takes longer to recover from
      const killedAt = Date.now();
      await victim.end('SIGKILL');
      const its = keys.filter((_, at) => first[at]!.by === victim);
      const again = await Promise.all(its.map((key) => this.#begins(key, 2)));
      waited.push(...again.map(({ at }) => at - killedAt));
      await close();
    }
    return waited;
  }

  async end(): Promise<void> {
    await Promise.all([...this.#running].map((worker) => worker.end()));
    this.#running.clear();
  }

  async #begins(key: string, nth: number) {
    while ((this.#begun.get(key)?.length ?? 0) < nth) await sleep(5);
    return this.#begun.get(key)![nth - 1]!;
  }

  async #pool(workers: number, leaseMs = LONG_LEASE_MS, delayMs = 0) {
    const client = engineClient(this.endpoint);
    if (delayMs > 0) client.middlewareStack.add((next) => (request) => sleep(delayMs).then(() => next(request)));
    const leases = `bench-${randomBytes(4).toString('hex')}`;
    const tasks = `${leases}-work`;
    await createTable({ client, tableName: leases, stream: false });
    await createWorkTable({ client, tableName: tasks });
    const cluster = new Cluster({ name: 'bench', tableName: leases, client, leaseMs });
    const pool = new Workforce({ cluster, name: 'work', tableName: tasks });
    for (let n = 0; n < workers; n += 1) await this.#start({ leases, tasks, leaseMs });
    await sleep(workers > 1 ? SETTLE_MS : 0);
    const close = async () => {
      await this.end();
      await pool.close();
      await cluster.close();
      client.destroy();
    };
    return { pool, client, close };
  }

  #start(task: WorkerTask): Promise<void> {
    return new Promise((resolve, reject) => {
      const worker: SupervisedProcess<Said, never> = new SupervisedProcess<Said, never>({
        ...{ program: this.program, endpoint: this.endpoint, task },
        onReport: (said) => {
          if (said.is === 'ready') return resolve();
          if (said.is === 'done') return void this.claimedMs.push(...said.claimedMs);
          const all = this.#begun.get(said.key) ?? [];
          this.#begun.set(said.key, [...all, { at: said.at, by: worker }]);
        },
        onExit: () => reject(new Error(`A worker exited. ${worker.lastOutput}`)),
      });
      this.#running.add(worker);
    });
  }
}
