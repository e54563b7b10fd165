/**
 * A pool's workers under real faults: kills, pauses, partitions, clock faults, and late or duplicated requests. Each
 * task must have one result and one effect, and no late stamped write may succeed. The workers have `guardian` and
 * `wake`, and are killed with and without their guardians.
 */

import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { anySignal } from '../../../lib/base/latch.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { guarded } from '../../../lib/base/thrown.js';
import { createTable } from '../../../lib/dynamo/table.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import type { WorkerReport, WorkerTask } from '../../integration/tasks/workforce/worker-program.js';
import { guardiansOf } from '../../support/guardians.js';
import { type Clocks, type Fake, sweep } from './clocks.js';
import { injectFaults } from './inject-faults.js';
import { Network } from './network.js';
import { waitFor } from './work/workload.js';

const CLUSTER = 'nemesis';
/** Each of these submitters sends a batch, waits for its results, and repeats. */
const SUBMITTERS = 3;
const BATCH_SIZE = 20;
const RESULTS_LIMIT_MS = 120_000;

export interface WorkOptions {
  /** The bundled program of a worker. */
  readonly program: string;
  readonly endpoint: string;
  readonly clocks: Clocks;
  readonly seed: number;
  /** How many faults of each kind to inject. */
  readonly each: number;
  readonly processes: number;
  readonly leaseMs: number;
  readonly signal: AbortSignal;
}

export interface WorkOutcome {
  readonly tasks: number;
  /** How many tasks started more than once. */
  readonly again: number;
  readonly faults: Readonly<Record<string, number>>;
  /** The violations found. */
  readonly violations: readonly string[];
}

export async function runWorkers(options: WorkOptions): Promise<WorkOutcome> {
  const { endpoint, processes, leaseMs, seed, signal } = options;
  const client = engineClient(endpoint);
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  const tasks = `${tableName}-work`;
  await Promise.all([createTable({ client, tableName }), createWorkTable({ client, tableName: tasks })]);
  const network = await Network.open(endpoint, processes, leaseMs, new SeededRandom(seed + 3));
  const random = new SeededRandom(seed);
  const slots = await Promise.all(
    Array.from({ length: processes }, async (_, slot) => {
      const task = { id: `worker-${slot + 1}`, cluster: CLUSTER, leases: tableName, tasks, leaseMs, owns: false };
      const fake = await options.clocks.fake(slot, random, true);
      return new WorkerSlot(options, { ...task, failsOverQuickly: true }, network.endpoint(slot), fake);
    }),
  );
  const cluster = new Cluster({ name: CLUSTER, tableName, client, leaseMs });
  const pool = new Workforce({ cluster, name: 'work', tableName: tasks, lanes: 16 });
  let released = 0;
  const watching = (async () => {
    for await (const { crashed } of cluster.watch()) if (crashed) released += 1;
  })();
  try {
    const keys: string[] = [];
    const results = new Map<string, string>();
    let isStriking = true;
    const struck = injectFaults(options, slots, network, random).finally(() => {
      isStriking = false;
    });
    const rows = Array.from({ length: SUBMITTERS }, async (_, row) => {
      for (let batch = 0; isStriking; batch += 1) {
        const keyOf = (n: number) => `${row}-${batch}-${n}`;
        const some = Array.from({ length: BATCH_SIZE }, (_, n) => ({ payload: n, key: keyOf(n), ...HIGH_LIMITS }));
        const submitted = await pool.scatter(some);
        keys.push(...submitted);
        await read(pool, submitted, results, signal);
      }
    });
    const faults = await struck;
    await Promise.all(rows);
    signal.throwIfAborted();
    await Promise.all(slots.map((place) => place.process.end('SIGTERM')));
    await network.settled(); // held requests have been delivered
    const violations = await judge(pool, tasks, keys, results, DynamoDBDocumentClient.from(client));
    const began = slots.flatMap((place) => place.began);
    const again = began.length - new Set(began).size;
    return { tasks: keys.length, again, faults: { ...faults, 'released by a guardian': released }, violations };
  } finally {
    await Promise.all(slots.map((place) => place.process.end()));
    await network.close();
    await pool.close();
    await cluster.close();
    await watching;
    client.destroy();
  }
}

/** High limits, so that no task is given up because of the faults. */
const HIGH_LIMITS = { maxTries: 100, maxDeaths: 100 };

async function read(pool: Workforce, keys: readonly string[], results: Map<string, string>, signal: AbortSignal) {
  const late = anySignal(signal, AbortSignal.timeout(RESULTS_LIMIT_MS)).signal;
  try {
    for await (const { key, ...result } of pool.gather(keys, { signal: late }))
      results.set(key, JSON.stringify(result));
  } catch (error) {
    if (!late.aborted) throw error; // a missing result is reported later
  }
}

/** A slot for one worker process, with its id, connection and clock. */
class WorkerSlot {
  process: SupervisedProcess<WorkerReport, never>;
  /** The keys of all tasks that started in this slot. */
  readonly began: string[] = [];
  readonly guardian = {
    ready: () =>
      waitFor(`${this.task.id} to join`, () => this.#hasJoined || !this.process.isAlive, this.options.signal),
    kill: () => {
      for (const pid of guardiansOf(new Set([this.process.pid]))) guarded(() => process.kill(pid, 'SIGKILL'));
    },
  };
  #hasJoined = false;

  constructor(
    private readonly options: WorkOptions,
    private readonly task: WorkerTask,
    private readonly endpoint: string,
    private readonly fake: Fake,
  ) {
    this.process = this.start();
  }

  start(): SupervisedProcess<WorkerReport, never> {
    const { task, endpoint, fake, began } = this;
    this.#hasJoined = false;
    const onReport = (report: WorkerReport) => {
      if ('ready' in report) this.#hasJoined = true;
      if ('began' in report) began.push(report.began);
    };
    const { program } = this.options;
    const onExit = () => sweep(this.process.pid);
    this.process = new SupervisedProcess({ program, task, endpoint, env: fake.env, onReport, onExit });
    return this.process;
  }
}

async function judge(
  pool: Workforce,
  TableName: string,
  keys: readonly string[],
  results: ReadonlyMap<string, string>,
  documents: DynamoDBDocumentClient,
): Promise<string[]> {
  const violations: string[] = [];
  const item = async (pk: string) =>
    (await documents.send(new GetCommand({ TableName, Key: { pk, sk: 'x' }, ConsistentRead: true }))).Item ?? {};
  const last = new Map<string, string>();
  const there = keys.filter((key) => results.has(key));
  await read(pool, there, last, new AbortController().signal);
  for (const key of keys) {
    const result = results.get(key);
    if (result === undefined) violations.push(`L7: task ${key} has no result`);
    else if (!result.includes('"state":"done"')) violations.push(`L7: task ${key} was given up: ${result}`);
    else if (last.get(key) !== result) violations.push(`S16: task ${key} was ${result}, and then ${last.get(key)}`);
    const { times } = await item(`effect#${key}`);
    if (times !== 1 && result !== undefined) violations.push(`S16: the effect of task ${key} happened ${times} times`);
    const { tokens = [] } = (await item(`stamped#${key}`)) as { tokens?: number[] };
    const fell = tokens.findIndex((token, n) => token < (tokens[n - 1] ?? 0));
    if (fell > 0)
      violations.push(`S22: a write of task ${key} with token ${tokens[fell]} came after ${tokens[fell - 1]}`);
  }
  return violations;
}
