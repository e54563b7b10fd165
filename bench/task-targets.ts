/**
 * Measures a pool beside BullMQ: the start of a task in an idle pool, throughput, and a backlog. Tasks do nothing, and
 * Redis runs without persistence.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import type { Options } from './options.js';
import { type Server, startRedis, startTables } from './queues/servers.js';
import type { Parts, TargetRow } from './results.js';
import { bundle, installPeers, PEERS } from './setup.js';
import { type Spread, spread } from './statistics.js';
import type { Actions, Call, TargetTask, Usage } from './task-target-program.js';

const FULL = { starts: 100, polledStarts: 20, tasks: 2_000, runs: 3, backlog: 2_000, settleMs: 15_000 };
const QUICK = { starts: 5, polledStarts: 2, tasks: 100, runs: 1, backlog: 200, settleMs: 5_000 };
type Sizes = typeof FULL;
type Files = { readonly peers: string; readonly program: string };

const WORKERS = 3;

export async function taskTargets({ quick, engine }: Options): Promise<Parts['tasks']> {
  const sizes = quick ? QUICK : FULL;
  const files = { peers: await installPeers(console.log), program: await bundle('task-target-program') };
  const redis = await startRedis();
  const bullmq = await new Bench('bullmq', redis, files, sizes).row().finally(redis.stop);
  const measured = await withTables(engine, async (tables) => {
    const bench = new Bench('tenure', tables, files, sizes);
    return { polledStartMs: await bench.startMs(false), tenure: await bench.row() };
  });
  return { ...measured, bullmq, bullmqVersion: PEERS.bullmq };
}

/** A process of the benchmark: calls one of its actions, and waits for the result. */
type Caller = <Name extends keyof Actions>(name: Name, ...args: Parameters<Actions[Name]>) => ReturnType<Actions[Name]>;

class Bench {
  #queues = 0;

  constructor(
    private readonly system: TargetTask['system'],
    private readonly server: Server,
    private readonly files: Files,
    private readonly sizes: Sizes,
  ) {}

  async row(): Promise<TargetRow> {
    const startMs = await this.startMs(true);
    const perSecond = await this.perSecond();
    return { startMs, perSecond, ...(await this.#usage()) };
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
  perSecond(): Promise<number> {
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

  /** A new worker's use of resources while it works off a backlog. */
  #usage(): Promise<Usage> {
    const { backlog } = this.sizes;
    return this.#withQueue(async (start) => {
      const [submitter, worker] = await Promise.all([start(), start()]);
      await submitter('fill', backlog);
      return worker('usage', backlog / 4, backlog / 2);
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
        program: files.program,
        endpoint,
        task,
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

async function withTables<T>(engine: Options['engine'], use: (tables: Server) => Promise<T>): Promise<T> {
  const tables = await startTables(engine);
  return use(tables).finally(tables.stop);
}
