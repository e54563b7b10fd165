/** Measures a pool beside BullMQ: the start of a task in an idle pool, throughput, and a backlog. */
import { setTimeout as sleep } from 'node:timers/promises';
import { engineClient } from '../lib/local/engine/engine.js';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import { Cluster } from '../lib/tasks/cluster/index.js';
import { Workforce } from '../lib/tasks/workforce/index.js';
import { UnavailableError } from '../test/support/python.js';
import type { Options } from './options.js';
import { TABLES } from './queues/tenure.js';
import { SERVERS, type Server } from './queues.js';
import type { Results } from './results.js';
import { bundle, describeSetting, installPeers, load } from './setup.js';
import { type Spread, spread } from './statistics.js';
import type { Actions, Call, TargetTask, Usage } from './task-target-program.js';
import { bareWritesPerSecond } from './workforce.js';

type Found = NonNullable<Results['taskTargets']>;

/** The measurements of one system. */
export interface TargetRow {
  readonly system: TargetTask['system'];
  readonly on: string;
  readonly startMs: Spread;
  readonly perSecond: number;
  readonly backlogs: readonly (Usage & { readonly tasks: number })[];
}

const FULL = { starts: 100, polledStarts: 20, tasks: 3_000, runs: 3, backlog: 2_000, settleMs: 15_000 };
const QUICK = { starts: 5, polledStarts: 2, tasks: 100, runs: 1, backlog: 200, settleMs: 5_000 };
type Sizes = typeof FULL;

const WORKERS = 3;

export async function taskTargets(
  { quick, engine }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const sizes = quick ? QUICK : FULL;
  const files = { peers: await installPeers(log), program: await bundle('task-target-program') };
  const setting = await describeSetting(args, 'engine: what each row names on ');
  const using = async <T>(system: TargetTask['system'], use: (bench: Bench, server: Server) => Promise<T>) => {
    const server = await SERVERS[system](log, engine);
    return use(new Bench(system, server, files, sizes, log), server).finally(server.stop);
  };
  const { row, ...ofPool } = await using('tenure', async (bench, { endpoint }) => {
    const polledStartMs = await bench.startMs(false);
    const row = await bench.row();
    return { row, polledStartMs, barePerSecond: await engineLimit(endpoint!, sizes) };
  });
  const rows = [row];
  const missing: string[] = [];
  try {
    rows.push(await using('bullmq', (bench) => bench.row()));
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    missing.push(`bullmq is left out: ${error.message}.`);
  }
  setting.load.after = load();
  return { setting, rows, missing, ...ofPool };
}

/** A process of the benchmark: calls one of its actions, and waits for the result. */
type Caller = <Name extends keyof Actions>(name: Name, ...args: Parameters<Actions[Name]>) => ReturnType<Actions[Name]>;

class Bench {
  #queues = 0;

  constructor(
    private readonly system: TargetTask['system'],
    private readonly server: Server,
    private readonly files: { readonly peers: string; readonly program: string },
    private readonly sizes: Sizes,
    private readonly log: (line: string) => void,
  ) {}

  async row(): Promise<TargetRow> {
    const { system, server, sizes, log } = this;
    const startMs = await this.startMs(true);
    log(`${system}: a task starts after ${startMs.p50.toFixed(1)} ms`);
    const perSecond = await this.#perSecond();
    log(`${system}: ${perSecond.toFixed(0)} tasks a second`);
    const backlogs = [await this.#usage(sizes.backlog), await this.#usage(10 * sizes.backlog)];
    return { system, on: server.label, startMs, perSecond, backlogs };
  }

  /** From the call that submits a task to the call of its handler, with three idle workers. */
  startMs(wake: boolean): Promise<Spread> {
    const { starts, polledStarts, settleMs } = this.sizes;
    return this.#withQueue(async (start) => {
      const [submitter, ...workers] = await Promise.all(Array.from({ length: 1 + WORKERS }, start));
      await Promise.all(workers.map((worker) => worker('work', { wake })));
      await sleep(this.system === 'tenure' ? settleMs / 3 : 0); // until the lanes are shared out
      const count = wake ? starts : polledStarts;
      await submitter!('trickle', count, wake ? 100 : 2_000);
      for (;;) {
        const waits = (await Promise.all(workers.map((worker) => worker('waits')))).flat();
        if (waits.length >= count) return spread(waits)!;
        await sleep(100);
      }
    });
  }

  /** From the first submission to the last result, with one worker. */
  #perSecond(): Promise<number> {
    const { tasks, runs } = this.sizes;
    return this.#withQueue(async (start) => {
      const [submitter, worker] = await Promise.all([start(), start()]);
      await worker('work', { wake: true });
      await submitter('complete', Math.ceil(tasks / 3)); // warms up the JIT
      const rates: number[] = [];
      for (let run = 0; run < runs; run += 1) rates.push(await submitter('complete', tasks));
      return spread(rates)!.p50;
    });
  }

  /** A new worker's use of resources for the same number of tasks, whatever the backlog. */
  #usage(tasks: number): Promise<TargetRow['backlogs'][number]> {
    const { backlog } = this.sizes;
    return this.#withQueue(async (start) => {
      const [submitter, worker] = await Promise.all([start(), start()]);
      await submitter('fill', tasks);
      return { tasks, ...(await worker('usage', backlog / 4, backlog / 2)) };
    });
  }

  /** @param use can start processes, which share a new queue */
  async #withQueue<T>(use: (start: () => Promise<Caller>) => Promise<T>): Promise<T> {
    const { system, files } = this;
    const { endpoint = 'http://127.0.0.1:1', redisPort = 0 } = this.server;
    this.#queues += 1;
    const task: TargetTask = { system, name: `targets-${this.#queues}`, peers: files.peers, redisPort };
    const running: SupervisedProcess<{ result?: unknown }, Call>[] = [];
    const start = async () => {
      let pending: { resolve(result: unknown): void; reject(error: Error): void };
      const answer = () =>
        new Promise((resolve, reject) => {
          pending = { resolve, reject };
        });
      const one: (typeof running)[number] = new SupervisedProcess({
        ...{ program: files.program, endpoint, task },
        onReport: ({ result }) => pending.resolve(result),
        onExit: () => pending.reject(new Error(`A process of ${system} exited. ${one.lastOutput}`)),
      });
      running.push(one);
      await answer();
      return ((name: keyof Actions, ...args: unknown[]) => {
        one.send({ name, args });
        return answer();
      }) as Caller;
    };
    try {
      return await use(start);
    } finally {
      await Promise.all(running.map((one) => one.end()));
    }
  }
}

/** Task items per second by unconditional `BatchWriteItem`: the median of several runs. */
async function engineLimit(endpoint: string, { tasks, runs }: Sizes): Promise<number> {
  const client = engineClient(endpoint);
  const rates: number[] = [];
  for (let run = 0; run < runs; run += 1) {
    const cluster = new Cluster({ name: `bare-${run}`, tableName: TABLES.leases, client });
    const pool = new Workforce({ cluster, name: 'work', tableName: TABLES.tasks });
    rates.push(await bareWritesPerSecond(client, pool, tasks));
    await pool.close();
    await cluster.close();
  }
  client.destroy();
  return spread(rates)!.p50;
}
