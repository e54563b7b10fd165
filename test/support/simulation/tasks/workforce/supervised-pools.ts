/** Processes that work in one or two pools, have limited memory, and are restarted when they crash. */
import { sleep } from '../../../../../lib/base/clock.js';
import type { Sender } from '../../../../../lib/dynamo/send.js';
import { type SubmitOptions, type Task, Workforce } from '../../../../../lib/tasks/workforce/index.js';
import type { Worker } from '../../../../../lib/tasks/workforce/worker.js';
import { MemoryTable, requestsOf } from '../../../memory-table/memory-table.js';
import { NO_FAULT, optional, required } from '../../../required-faults.js';
import { type Protection, UNPROTECTED } from '../cluster/guardians.js';
import { ClusterSimulation, type Process } from '../cluster/simulation.js';
import { LEASE_MS } from '../cluster/table.js';

/** Time is scaled, so that the simulation's lease stands for the default of 30 s. */
export const SECOND = LEASE_MS / 30;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;

export interface Setup {
  readonly workers?: number;
  readonly pools?: readonly string[];
  readonly concurrency?: number;
  /** The default is the longest poll, which takes the least CPU time. */
  readonly pollMs?: number;
  /** Whether a process exits when it loses its membership. */
  readonly exitsOnLoss?: boolean;
  /** The options of the nth process. Default: no guardian and no `wake`. */
  readonly protectionOf?: (n: number) => Protection;
  /** By how much the wall clock of the nth process is ahead. */
  readonly skewOf?: (n: number) => number;
  readonly leaseMs?: number;
  readonly drainMs?: number;
  /** Default: one for each worker. */
  readonly lanes?: number;
  /** Whether the workers own lanes directly, without tasks. */
  readonly ownsLanes?: boolean;
  /** How long the supervisor takes to restart a process. */
  readonly restartMs?: number;
}

export interface Script {
  readonly ms?: number;
  /** Whether it crashes its process instead of returning. */
  readonly crashes?: boolean;
  /** Only two large tasks fit in a process. */
  readonly isLarge?: boolean;
  readonly ignoresSignal?: boolean;
  /** The key of a task whose result it awaits. */
  readonly awaits?: string;
  /** Whether it belongs to an endless stream, whose end nobody awaits. */
  readonly isTraffic?: boolean;
}

export interface Score {
  /** Healthy tasks that were given up. */
  readonly dead: number;
  readonly open: number;
  /** Tasks whose handler finished more than once. */
  readonly twice: number;
  readonly crashes: number;
  /** The most starts of a task that crashes. */
  readonly culpritStarts: number;
  /** When the last healthy task finished. */
  readonly minutes: number;
  /** The longest wait of the traffic for a first start. */
  readonly waitS: number;
}

interface Supervised extends Process {
  readonly pools: Map<string, Workforce>;
  readonly workers: Worker[];
  readonly running: Set<History>;
  /** The lanes on which its work is running, as `<pool> <lane>`. */
  readonly owned: Set<string>;
}

interface History extends Script {
  readonly key: string;
  readonly pool: string;
  readonly submittedAt: number;
  readonly starts: number[];
  readonly ends: number[];
}

type Command = Parameters<MemoryTable['serve']>[0] & { readonly input: { readonly TableName?: string } };
type Placement = SubmitOptions & { readonly pool?: string | undefined };

const TASK_TABLE = 'tasks';

type Failing = (request: { isOfTasks: boolean; uptimeMs: number }) => boolean | undefined;

export class SupervisedPools extends ClusterSimulation {
  readonly living: Supervised[] = [];
  readonly tasks = new Map<string, History>();
  /** The submitter's pools, which no fault reaches. */
  readonly pools: Map<string, Workforce>;
  /** When each crash happened. */
  readonly crashedAt: number[] = [];
  /** The lanes whose work crashes its process, as `<pool> <lane>`, and after how many ms it does so. */
  readonly poisonous = new Map<string, number>();
  /** If set, every task that starts crashes its process after so many ms. */
  brokenAfterMs: number | undefined;
  #fails: Failing = NO_FAULT;
  readonly #work = new MemoryTable((update) => update());

  constructor(
    seed: number,
    private readonly setup: Setup = {},
  ) {
    super(seed);
    this.table.minKeptMs = setup.leaseMs ?? LEASE_MS;
    this.pools = this.#poolsOf(this.observer(0, setup.leaseMs), async (command) => this.#work.serve(command));
    for (let n = 0; n < (setup.workers ?? 1); n += 1) void this.#boot();
  }

  /** Decides whether a worker's request is lost. */
  set fails(rule: Failing) {
    this.#fails = required(rule);
  }

  /** The keys of the running tasks. */
  get running(): string[] {
    return this.living.flatMap(({ running }) => [...running].map(({ key }) => key));
  }

  stateOf(key: string): string | undefined {
    return this.#work.items.get(`task#shop#${this.tasks.get(key)!.pool}#${key} task`)?.state?.S;
  }

  submit(key: string, script: Script, { pool = 'a', ...options }: Placement = {}): Promise<unknown> {
    this.tasks.set(key, { ...script, key, pool, submittedAt: this.world.now, starts: [], ends: [] });
    return this.pools.get(pool)!.submit(null, { key, ...options });
  }

  async submitMany(count: number, script: Script, options?: Placement): Promise<void> {
    await this.answer(Promise.all(Array.from({ length: count }, (_, n) => this.submit(`t${n}`, script, options))));
  }

  /** Ends a process at once. Another starts a little later. */
  crash(node: Supervised | undefined = this.living[0]): void {
    if (!node?.machine.alive) return;
    this.kill(node);
    this.living.splice(this.living.indexOf(node), 1);
    this.crashedAt.push(this.world.now);
    this.world.after(this.setup.restartMs ?? 5 * SECOND, () => void this.#boot());
  }

  /** An orderly shutdown, and then a new process. */
  async deploy(): Promise<void> {
    const node = this.living[0]!;
    await Promise.all(node.workers.map((worker) => worker.close()));
    await node.cluster.close();
    this.crash(node);
  }

  /** Waits until all tasks but the traffic have ended, or the time is up. */
  async score(maxMs = 12 * HOUR): Promise<Score> {
    const awaited = [...this.tasks.values()].filter(({ isTraffic }) => !isTraffic);
    const open = () => awaited.filter((task) => !['done', 'dead'].includes(this.stateOf(task.key) ?? '')).length;
    for (const end = this.world.now + maxMs; open() > 0 && this.world.now < end;) await this.pass(10 * SECOND);
    const healthy = [...this.tasks.values()].filter(({ crashes }) => !crashes);
    const waits = healthy
      .filter(({ isTraffic }) => isTraffic)
      .map(({ starts, submittedAt }) => (starts[0] ?? this.world.now) - submittedAt);
    return {
      dead: healthy.filter((task) => this.stateOf(task.key) === 'dead').length,
      open: open(),
      twice: healthy.filter(({ ends }) => ends.length > 1).length,
      crashes: this.crashedAt.length,
      culpritStarts: Math.max(0, ...awaited.filter(({ crashes }) => crashes).map(({ starts }) => starts.length)),
      minutes: Math.ceil(Math.max(0, ...awaited.flatMap(({ ends }) => ends)) / MINUTE),
      waitS: Math.ceil(Math.max(0, ...waits) / SECOND),
    };
  }

  #poolsOf(
    { cluster }: Pick<Process, 'cluster'>,
    send: (command: Command) => Promise<unknown>,
  ): Map<string, Workforce> {
    const { pools = ['a'], workers = 1, lanes = workers, drainMs } = this.setup;
    const client = { send } as unknown as Sender;
    const options = { cluster, tableName: TASK_TABLE, lanes, drainMs };
    return new Map(pools.map((name) => [name, new Workforce({ ...options, name }, client)]));
  }

  async #boot(): Promise<void> {
    const { concurrency = 10, leaseMs = LEASE_MS, pollMs = leaseMs / 5, exitsOnLoss, ownsLanes } = this.setup;
    const n = this.processes.length;
    const protection = this.setup.protectionOf?.(n) ?? UNPROTECTED;
    const bornAt = this.world.now;
    const script = optional((what: string) =>
      this.#fails({ isOfTasks: what === TASK_TABLE, uptimeMs: this.world.now - bornAt })
        ? { answers: false }
        : undefined,
    );
    const process = this.start(`w${n}`, { leaseMs, pollMs, script, protection, skewMs: this.setup.skewOf?.(n) ?? 0 });
    const send = requestsOf(this.network, process);
    const pools = this.#poolsOf(process, (command) =>
      send(command.input.TableName ?? TASK_TABLE, () => this.#work.serve(command)),
    );
    const work = { workers: [], running: new Set<History>(), owned: new Set<string>() };
    const node: Supervised = Object.assign(process, { pools, ...work });
    this.living.push(node);
    node.cluster.on('error', ({ code }) => {
      if (exitsOnLoss && code === 'MembershipLost') this.crash(node);
    });
    while (node.membership === undefined) await sleep(node.machine.clock, 100);
    for (const [name, pool] of pools) {
      node.workers.push(
        ownsLanes
          ? pool.own(node.membership, ({ number, signal }) => this.#own(node, `${name} ${number}`, signal))
          : pool.work(node.membership, (task) => this.#handle(node, task), { concurrency }),
      );
    }
  }

  async #own(node: Supervised, lane: string, signal: AbortSignal): Promise<void> {
    node.owned.add(lane);
    await sleep(node.machine.clock, this.poisonous.get(lane) ?? 1e9, signal);
    if (!signal.aborted) await new Promise(() => this.crash(node));
    node.owned.delete(lane);
  }

  async #handle(node: Supervised, task: Task): Promise<void> {
    const history = this.tasks.get(task.key)!;
    const { ms = 0, crashes, isLarge, ignoresSignal, awaits } = history;
    const { signal } = ignoresSignal ? new AbortController() : task;
    const crash = () => new Promise<never>(() => this.crash(node));
    history.starts.push(this.world.now);
    node.running.add(history);
    try {
      if (this.brokenAfterMs !== undefined) await sleep(node.machine.clock, this.brokenAfterMs).then(crash);
      if (isLarge) {
        await sleep(node.machine.clock, 2 * SECOND);
        if ([...node.running].filter((other) => other.isLarge).length > 2) await crash();
      }
      if (awaits !== undefined) for await (const _ of node.pools.get(this.tasks.get(awaits)!.pool)!.gather([awaits]));
      await sleep(node.machine.clock, ms, signal);
      signal.throwIfAborted();
      if (crashes) await crash();
      history.ends.push(this.world.now);
    } finally {
      node.running.delete(history);
    }
  }
}
