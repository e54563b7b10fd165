/** Real worker processes on a real engine, killed and paused while they work. */
import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, paginateScan } from '@aws-sdk/lib-dynamodb';
import { expect, test } from 'vitest';
import { SupervisedProcess } from '../../../../lib/local/process/supervised-process.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { assignerElectionOf } from '../../../../lib/tasks/workforce/lanes/assigner-channel.js';
import { built } from '../../../support/built.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import type { Held, WorkerReport, WorkerTask } from './worker-program.js';

ignoreStalls();

const PROGRAM = built('test/integration/tasks/workforce/worker-program.ts');
const NAME = 'shop';
/** Long enough to outlast a stall. */
const LEASE_MS = 8_000;
const TASKS = 300;

/** The worker processes of one test, and their reports. */
class WorkerProcesses {
  readonly running = new Map<string, SupervisedProcess<WorkerReport, never>>();
  /** How often each task has started. */
  readonly began = new Map<string, number>();
  readonly held: (Held & { readonly id: string })[] = [];
  readonly errors: string[] = [];
  readonly #ready = new Set<string>();
  #started = 0;

  private constructor(
    readonly table: Awaited<ReturnType<typeof freshTable>>,
    readonly tasks: string,
    private readonly owns: boolean,
  ) {}

  static async of(workers: number, { owns }: { owns: boolean }): Promise<WorkerProcesses> {
    const table = await freshTable();
    const tasks = `work-${randomBytes(4).toString('hex')}`;
    await createWorkTable({ client: table.client, tableName: tasks });
    const fleet = new WorkerProcesses(table, tasks, owns);
    for (let n = 0; n < workers; n += 1) fleet.start();
    return fleet;
  }

  start(): void {
    const { table, tasks, owns } = this;
    this.#started += 1;
    const id = `worker-${this.#started}`;
    const task: WorkerTask = { id, cluster: NAME, leases: table.tableName, tasks, leaseMs: LEASE_MS, owns };
    const onReport = (report: WorkerReport) => {
      if ('ready' in report) this.#ready.add(id);
      else if ('began' in report) this.began.set(report.began, (this.began.get(report.began) ?? 0) + 1);
      else if ('held' in report) this.held.push({ ...report.held, id });
      else this.errors.push(report.error);
    };
    const { endpoint } = table;
    this.running.set(id, new SupervisedProcess({ program: PROGRAM, task, endpoint, output: 'show errors', onReport }));
  }

  async kill(id: string): Promise<void> {
    await this.running.get(id)!.end();
    this.running.delete(id);
  }

  /** The current assigner. */
  leader(): Promise<string> {
    return until('a live assigner', async () => {
      const holder = (await this.table.item(assignerElectionOf(NAME, 'work')))?.holder?.S;
      return holder !== undefined && this.running.has(holder) ? holder : undefined;
    });
  }

  /** Sends SIGTERM, on which each worker releases its lanes and exits. */
  async end(): Promise<void> {
    await until('the last to be ready', () => [...this.running.keys()].every((id) => this.#ready.has(id)));
    const exits = await Promise.all([...this.running.values()].map((process) => process.end('SIGTERM')));
    expect(exits.filter(({ code }) => code !== 0)).toEqual([]);
  }
}

// Concurrent, because both tests mostly wait for leases.
test.concurrent('workers and their leader are killed: each task has one result, and its effects happen once', async () => {
  const fleet = await WorkerProcesses.of(4, { owns: false });
  const { client, tableName } = fleet.table;
  const { began, tasks } = fleet;
  await using cluster = new Cluster({ name: NAME, tableName, client, leaseMs: LEASE_MS });
  await using pool = new Workforce({ cluster, name: 'work', tableName: tasks, lanes: 16 });
  const keys = await pool.scatter(Array.from({ length: TASKS }, (_, n) => ({ payload: n, key: `task-${n}` })));

  const replace = async (id: string) => {
    const seen = began.size;
    await fleet.kill(id);
    fleet.start();
    await until('work continues', () => began.size > Math.min(TASKS - 1, seen + 20));
  };
  await until('work starts', () => began.size > 20);
  await replace(await fleet.leader());
  await replace([...fleet.running.keys()][0]!);
  await replace(await fleet.leader());

  const results = [];
  for await (const result of pool.gather(keys)) results.push(result);
  expect(results.map(({ key }) => key)).toEqual(keys);
  expect(results.filter(({ state }) => state !== 'done')).toEqual([]);

  const items = new Map<string, Record<string, unknown>>();
  const scan = paginateScan(
    { client: DynamoDBDocumentClient.from(client) },
    { TableName: tasks, ConsistentRead: true },
  );
  for await (const { Items = [] } of scan) for (const item of Items) items.set(item.pk, item);
  for (const key of keys) {
    expect(items.get(`effect#${key}`)).toMatchObject({ times: 1 });
    expect(items.get(`stamped#${key}`)).toMatchObject({ token: expect.any(Number) });
  }
  const again = [...began.values()].filter((times) => times > 1).length;
  console.log(`${TASKS} tasks, ${again} started more than once, ${fleet.errors.length} errors reported`);
  await fleet.end();
});

test.concurrent('owners are killed and paused: no lane has two owners, and tokens increase', async () => {
  const fleet = await WorkerProcesses.of(3, { owns: true });
  const { held, running } = fleet;
  /** Waits until every lane has been reported from now on by a running process. */
  const settled = (what: string) => {
    const seen = held.length;
    return until(what, () => {
      const now = held.slice(seen).filter(({ id }) => running.get(id)?.isPaused === false);
      return new Set(now.map(({ lane }) => lane)).size === 16;
    });
  };
  await settled('all lanes have owners');
  const stopped = running.get([...running.keys()].find((id) => held.at(-1)!.id === id)!)!;
  stopped.pause();
  await settled('the others have its lanes');
  stopped.resume();
  await fleet.kill(await fleet.leader());
  fleet.start();
  await settled('all lanes have owners again');
  await fleet.end();

  const claims = [...held].sort((a, b) => a.from - b.from);
  for (const [n, claim] of claims.entries()) {
    const next = claims.slice(n + 1).find(({ lane, id }) => lane === claim.lane && id !== claim.id);
    if (next === undefined) continue;
    expect(next.from, `${JSON.stringify(claim)} and ${JSON.stringify(next)}`).toBeGreaterThanOrEqual(claim.to);
    expect(next.token).toBeGreaterThan(claim.token);
  }
  console.log(`${claims.length} claims, by ${new Set(claims.map(({ id }) => id)).size} processes`);
});
